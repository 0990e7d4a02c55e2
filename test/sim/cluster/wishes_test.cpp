// Partitions that want nodes with a label, and nodes that come and go.
#include "cluster.hpp"

using namespace troupe;
using namespace troupe::sim;
using namespace std::chrono_literals;

namespace {

/// Partitions 0 to 3 of 12 want a label, which every third node has.
cluster_options wishing(unsigned nodes, std::chrono::milliseconds spill) {
  auto out = cluster::with(nodes, 12, false);
  out.labelled = 3;
  out.region.wants = {{{0, 3}, "kind=a"}};
  out.region.spill = spill;
  return out;
}

std::size_t parked(cluster& c) {
  std::size_t n = 0;
  for (auto& a : c.region().partitions)
    n += a.parked;
  return n;
}

std::size_t wishing_on(cluster& c, std::uint64_t id) {
  std::size_t n = 0;
  for (partition_id p = 0; p < 4; ++p)
    n += c.runs(p, node_id{id});
  return n;
}

} // namespace

TEST_CASE(
    "wishes: the only node with a label dies, and the leader with it: its "
    "partitions spill on time, and come back [AR-2] [AR-6]",
    "[sim][wishes]") {
  auto options = wishing(5, 5s);
  options.labelled = 5;
  cluster c{options};
  REQUIRE(wishing_on(c, 1) == 4);
  c.node(node_id{1}).stay_away();
  c.node(node_id{1}).crash();
  c.reach([&] { return c.w.leader() && parked(c) == 4; });
  auto since = c.w.time().now();
  c.w.run_for(2s);
  auto leader = c.w.leader()->id();
  c.node(leader).pause();
  c.reach([&] { return c.w.leader() && c.w.leader()->id() != leader; });
  c.node(leader).resume();
  c.reach([&] { return c.w.leader() && parked(c) == 0; });
  auto took = c.w.time().now() - since;
  CHECK(took >= 4900ms);
  CHECK(took <= 5500ms);
  c.node(node_id{1}).start();
  c.calm();
  CHECK(wishing_on(c, 1) == 4);
  auto at = c.map().version();
  c.w.run_for(10s);
  CHECK(c.map().version() == at);
}

TEST_CASE("wishes: a rolling restart moves and parks nothing [AR-6] [AR-8]",
          "[sim][wishes]") {
  cluster c{wishing(4, 0ms)};
  auto before = c.owners();
  for (std::uint64_t id = 1; id <= 4; ++id) {
    c.node(node_id{id}).announce_restart(500ms);
    c.w.run_for(1s);
    c.calm();
  }
  for (auto& [p, had] : before)
    CHECK(c.owner(p) == had.first);
  CHECK(c.w.count_events(proto::EVENT_KIND_PARTITION_PARKED) == 0);
}

TEST_CASE("wishes: a flapping node does not make the map flap [AR-7]",
          "[sim][wishes]") {
  cluster c{wishing(4, 60s)}; // 1 and 4 have the label
  for (int i = 0; i < 5; ++i) {
    c.w.isolate(node_id{4});
    c.w.run_for(400ms);
    c.w.net().heal_all();
    c.w.run_for(400ms);
  }
  c.calm();
  CHECK(c.w.count_events(proto::EVENT_KIND_PARTITION_PARKED) == 0);
  CHECK(wishing_on(c, 1) == 2);
  CHECK(wishing_on(c, 4) == 2);
}

TEST_CASE("wishes: they count in a cluster that has converted its map",
          "[sim][wishes]") {
  auto options = wishing(3, 60s);
  options.level = 2;
  SECTION("region") {
    cluster c{options};
    CHECK(c.map().level() == map_level_newest);
    CHECK(wishing_on(c, 1) == 4);
  }
  SECTION("node") {
    options.region.wants.clear();
    options.reserved = true;
    cluster c{options};
    CHECK(c.map().node(node_id{1})->reserved);
    CHECK(c.map().level() == map_level_newest);
    c.calm();
    for (auto& a : c.region().partitions)
      CHECK(a.owner != node_id{1});
  }
}

TEST_CASE("wishes: a node goes at once though nobody may take what it has",
          "[sim][wishes]") {
  cluster c{wishing(4, never_spills)};
  c.node(node_id{4}).stay_away();
  c.node(node_id{4}).leave();
  c.reach([&] { return c.node(node_id{4}).gone(); });
  c.calm();
  REQUIRE(wishing_on(c, 1) == 4);
  c.node(node_id{1}).stay_away();
  auto from = c.w.time().now();
  c.node(node_id{1}).leave();
  c.reach([&] { return !c.node(node_id{1}).alive(); });
  CHECK(c.w.time().now() - from < 5s);
  c.reach([&] { return c.w.leader() && parked(c) == 4; });
}

TEST_CASE("wishes: the state of a partition that was parked on its way "
          "outlives the process that has it",
          "[sim][wishes]") {
  auto options = wishing(5, never_spills); // 1 and 4 have the label
  options.region.wants = {{{0, 0}, "kind=a"}};
  cluster c{options};
  c.send_all(2);
  c.calm();
  auto& giver = c.node(c.owner(0));
  auto& taker = c.w.node(5 - giver.id().value);
  c.w.set_intent(giver.id(), proto::INTENT_DRAIN);
  c.reach([&] { return c.w.leader() && c.owner(0) == taker.id(); });
  taker.stay_away();
  taker.crash();
  c.reach([&] { return c.w.leader() && c.row(0).parked; });
  c.w.run_for(1s);
  giver.announce_restart(500ms);
  c.w.run_for(5s);
  taker.start();
  c.reach([&] { return c.w.leader() && c.row(0).stage == stage::running; });
  CHECK(c.w.reg().started_whole(c.key(0)));
}
