// Moves while two nodes have no link, and the leader hears both.
#include "lab.hpp"

using namespace troupe;
using namespace std::chrono_literals;

namespace {

/// n2 and n3 have no link until it is `healed`.
struct cut_lab : coordinator_lab {
  bool healed = false;
  std::set<std::pair<std::uint64_t, std::uint64_t>> ways; // of moves

  explicit cut_lab(durability how)
      : coordinator_lab{3, 6, {}, {}, "balanced", {}, how} {
    run();
  }

  void tell_of_cut() {
    for (auto [from, to] : {std::pair{2U, 3U}, {3U, 2U}}) {
      proto::Facts facts;
      if (!healed)
        to_proto({{node_id{from}, node_id{to}}}, *facts.mutable_outages());
      hear(node_id{from}, facts);
    }
  }

  /// Longer than any move waits for a copy.
  void go_on() {
    for (auto until = now + 60s; now < until;) {
      pass(50ms);
      for (partition_id p = 0; p < rows().size(); ++p)
        if (row(p).stage == stage::pausing)
          ways.emplace(row(p).owner.value, row(p).target.value);
      tell_of_cut();
      while (auto entry = next())
        take(*entry);
    }
  }
};

} // namespace

TEST_CASE("cuts: a drain goes to the node that is reached",
          "[unit][coordinator]") {
  cut_lab l{GENERATE(durability::none, durability::replicated)};
  l.intend(2, proto::INTENT_DRAIN);
  l.go_on();
  CHECK(l.ways.contains({2, 1}));
  CHECK_FALSE(l.ways.contains({2, 3}));
  for (const auto& a : l.rows())
    CHECK_FALSE((a.owner == node_id{2} && a.stage == stage::running));
}

TEST_CASE("cuts: a move that balances waits for the link",
          "[unit][coordinator]") {
  cut_lab l{GENERATE(durability::none, durability::replicated)};
  l.intend(3, proto::INTENT_DRAIN);
  for (int i = 0; i < 60; ++i)
    l.run_for(1s);
  if (l.row(0).replicas) // a keeper would need no link to the owner
    l.keep([&](partition_id p) { return std::vector{l.row(p).owner}; });
  l.intend(3, proto::INTENT_UNSPECIFIED);
  l.go_on();
  CHECK(l.ways == decltype(l.ways){{1, 3}});
  l.healed = true;
  l.go_on();
  CHECK(l.ways.contains({2, 3}));
}

TEST_CASE("cuts: a move that could not end is refused", "[unit][coordinator]") {
  cut_lab l{durability::replicated};
  auto refused = [&](std::uint64_t from, std::uint64_t to) {
    l.tell_of_cut();
    l.move(l.owned_by(from), to);
    auto all = l.leader.take_answers();
    return all.empty() ? "" : all[0].reply.detail();
  };
  CHECK(refused(2, 3).starts_with("'n3' has no link to 'n2'"));
  CHECK(refused(1, 3).empty());
  proto::MapEntry entry;
  auto& change = *entry.add_commands()->mutable_configure_region();
  change.set_region("r");
  change.set_copies_min(3);
  l.apply(entry);
  REQUIRE(l.map.region("r")->settings.copies_min == 3);
  CHECK(refused(1, 3).starts_with("'n3' has no link to 'n2'"));
}
