// The machine's limit for one durable event at a time: sockets and disks with
// nothing behind them.
//
//   bench_bare_copies [DIRECTORY]
//
// As in bench_durable, two of three requests go to another node. That sends to
// two keepers, writes its own copy, and answers when they have written theirs.
// Each node is one thread that waits for its disk. Rounds of that alternate
// with rounds of one fdatasync.
#include <algorithm>
#include <array>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <iostream>
#include <string>
#include <thread>
#include <vector>

#include <poll.h>

#include "bare_parts.hpp"

namespace {

using namespace bare;

constexpr std::size_t nodes = 3;

enum class word : char { request, row, kept, answer };
using frame = std::array<word, 100>;
const std::string row(sizeof(frame), 'x');
const std::string page(4096, 'x');

void say(int to, word what) {
  frame bytes{what};
  checked(::send(to, bytes.data(), bytes.size(), 0), "send");
}

struct bare_node {
  log_file log;
  std::vector<pollfd> peers = {};

  void record() {
    for (auto& one : peers)
      say(one.fd, word::row);
    log.write(row);
    for (std::size_t i = 0; i < peers.size(); ++i)
      serve_until(word::kept);
  }

  void serve_until(word awaited) {
    for (frame got{};;) {
      checked(::poll(peers.data(), peers.size(), -1), "poll");
      int from = std::ranges::find_if(peers, &pollfd::revents)->fd;
      checked(::recv(from, got.data(), got.size(), MSG_WAITALL), "recv");
      if (got[0] == awaited)
        return;
      if (got[0] == word::row)
        log.write(row);
      else
        record();
      say(from, got[0] == word::row ? word::kept : word::answer);
    }
  }
};

double median(std::vector<double> all) {
  std::ranges::sort(all);
  return all[all.size() / 2];
}

template <class F>
double median_us(F f) {
  std::vector<double> all;
  for (std::size_t i = 0; i < 600; ++i) {
    auto began = std::chrono::steady_clock::now();
    f(i);
    std::chrono::duration<double, std::micro> took =
        std::chrono::steady_clock::now() - began;
    all.push_back(took.count());
  }
  return median(std::move(all));
}

void measure(const std::filesystem::path& directory) {
  std::vector<bare_node> all;
  all.reserve(nodes);
  for (std::size_t i = 0; i < nodes; ++i) {
    all.push_back({{directory, O_DIRECT | O_DSYNC}});
    for (std::size_t j = 0; j < i; ++j) {
      auto [one, other] = tcp_pair();
      all[i].peers.push_back({one, POLLIN, 0});
      all[j].peers.push_back({other, POLLIN, 0});
    }
  }
  for (std::size_t i = 1; i < nodes; ++i)
    std::thread{[&node = all[i]] { node.serve_until(word::answer); }}.detach();
  log_file plain{directory, 0};
  std::vector<double> events, syncs, ratios;
  for (int round = 0; round < 21; ++round) {
    syncs.push_back(median_us([&](std::size_t) {
      plain.write(page);
      plain.sync();
    }));
    events.push_back(median_us([&first = all[0]](std::size_t i) {
      if (i % nodes == 0)
        return first.record();
      say(first.peers[i % nodes - 1].fd, word::request);
      first.serve_until(word::answer);
    }));
    ratios.push_back(events.back() / syncs.back());
  }
  std::cout << "p50 " << median(events) << " us, one fdatasync "
            << median(syncs) << " us: " << median(ratios) << " times\n"
            << std::flush;
  std::_Exit(0); // the others wait for ever
}

} // namespace

int main(int argc, char** argv) try {
  measure(argc > 1 ? argv[1] : std::filesystem::temp_directory_path());
} catch (const std::exception& why) {
  std::cerr << why.what() << '\n';
  return 1;
}
