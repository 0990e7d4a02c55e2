#pragma once

#include <cmath>
#include <ctime>
#include <deque>
#include <filesystem>
#include <sstream>
#include <thread>

#include <test/free_port.hpp>
#include <troupe/troupe.hpp>

#include "compare/load.hpp"

namespace compare {

inline double median(std::vector<double> values) {
  std::sort(values.begin(), values.end());
  return values[values.size() / 2];
}

/// Rounds, and separates the thousands.
inline std::string grouped(double number) {
  auto text = std::to_string(std::llround(number));
  for (auto end = text.size(); end > 3;)
    text.insert(end -= 3, ",");
  return text;
}

/// The stores apply and compact data long after its commit.
inline void await_rest() {
  constexpr int applier_period = 5;
  for (int left = 120, quiet = 0; left > 0 && quiet <= applier_period; --left) {
    auto before = std::clock();
    std::this_thread::sleep_for(std::chrono::seconds{1});
    quiet = std::clock() - before < CLOCKS_PER_SEC / 8 ? quiet + 1 : 0;
  }
}

/// Runs a cluster in this process, and passes its first node to `work`. The
/// variable BENCH_LINKS may list a relay's address and its target for each
/// node.
void with_three_nodes(auto set_up, auto work) {
  auto folder = std::filesystem::temp_directory_path()
                / ("troupe-bench-" + std::to_string(::getpid()));
  troupe::node_options options;
  options.expect = 3;
  options.log = "error";
  options.http = "127.0.0.1:0";
  options.settings = *troupe::settings_preset("wan"); // no move under load
  std::vector<std::string> targets(3);
  std::istringstream links{is_relayed() ? std::getenv("BENCH_LINKS") : ""};
  for (auto& target : targets)
    if (auto& address = options.join.emplace_back();
        !(links >> address >> target))
      address = target = "127.0.0.1:" + troupe::test::free_port("127.0.0.1");
  {
    std::deque<troupe::node> nodes;
    std::vector<std::jthread> starts;
    for (auto& address : options.join) {
      options.listen = targets[nodes.size()];
      options.advertise = address;
      options.data = folder / address;
      auto& node = nodes.emplace_back(options);
      set_up(node);
      starts.emplace_back([&node] {
        if (auto why = node.start())
          fail(why.detail);
      });
    }
    starts.clear();
    work(nodes[0]);
  }
  std::filesystem::remove_all(folder);
}

} // namespace compare
