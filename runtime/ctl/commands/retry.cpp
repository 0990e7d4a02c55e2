#include <troupe/runtime/ctl/commands/commands.hpp>

#include <troupe/cluster/fit.hpp>
#include <troupe/runtime/ctl/client/waiting.hpp>
#include <troupe/runtime/ctl/output/failure.hpp>

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

namespace troupe::ctl {

namespace {

using names = std::vector<std::string>;

bool has(const names& all, const std::string& one) {
  return std::ranges::count(all, one) > 0;
}

struct taker {
  std::string name;
  std::map<std::string, std::string> labels;
  bool reserved = false;
};

/// Hosts of the region that may be given partitions now.
std::vector<taker> takers_of(session& with, const json& region) {
  auto hosts = region.value("hosts", names{});
  auto roles = region.value("settings", json::object()).value("roles", names{});
  std::vector<taker> out;
  for (const auto& node : rows_of(with.get("/v1/nodes"), "nodes")) {
    auto has_role = [&](const auto& role) {
      return has(node.value("roles", names{}), role);
    };
    if (text_of(node, "status") == "up" && node.value("weight", 1.0) > 0
        && has(hosts, text_of(node, "name"))
        && std::ranges::all_of(roles, has_role))
      out.push_back({text_of(node, "name"),
                     node.value("labels", decltype(taker::labels){}),
                     node.value("reserved", false)});
  }
  return out;
}

/// Of those that suit it best, one that has its state; each in its turn.
std::string next_owner(const json& partition, std::vector<taker> takers,
                       std::size_t turn) {
  auto holders = partition.value("keepers", names{});
  holders.push_back(text_of(partition, "state_on"));
  auto wants = text_of(partition, "wants");
  auto first = static_cast<std::ptrdiff_t>(turn % takers.size());
  std::rotate(takers.begin(), takers.begin() + first, takers.end());
  auto rank = [&](const taker& one) {
    return std::pair{fit_of(one, wants), !has(holders, one.name)};
  };
  return std::ranges::min_element(takers, {}, rank)->name;
}

void retry(session& with, const std::string& name) {
  auto region = read_region(with, name);
  auto takers = takers_of(with, region);
  auto moves = json::array();
  epoch_table before;
  std::vector<failure> refused; // the others are tried all the same
  for (const auto& p : rows_of(region, "partitions")) {
    if (!p.value("quarantined", false) || p.contains("suspended"))
      continue;
    if (takers.empty())
      throw failure{exit_code::refused,
                    "no node may take partitions of " + name,
                    "start or undrain a node that hosts it"};
    auto number = number_of(p, "partition");
    const json move{{"region", name},
                    {"partition", number},
                    {"to", next_owner(p, takers, moves.size())}};
    try {
      with.post_text("/v1/moves", move.dump());
      moves.push_back(move);
      before[{name, number}] = number_of(p, "epoch");
    } catch (const failure& why) {
      if (why.code != exit_code::refused)
        throw;
      refused.push_back(why);
    }
  }
  wait_for_starts(with, moves, before);
  if (!refused.empty())
    throw failure{exit_code::refused,
                  std::to_string(refused.size())
                      + " partitions stay quarantined; the first retry was "
                      + refused.front().what,
                  refused.front().hint};
  with.record(json{{"region", name}, {"started", moves.size()}}.dump(),
              [](const json& x) {
                return text_of(x, "started")
                       + " partitions were quarantined, and run again\n";
              });
}

} // namespace

void add_retry(CLI::App& app, session& with) {
  auto region = std::make_shared<std::string>();
  auto* x =
      add_command(app, "retry", "Restart a region's quarantined partitions",
                  "troupectl retry counter");
  x->add_option("REGION", *region, "The region's name")->required();
  x->callback([&with, region] { retry(with, *region); });
}

} // namespace troupe::ctl
