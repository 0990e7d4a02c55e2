#include <test/catch.hpp>

#include <troupe/cluster/coordinator/partitions_under_way.hpp>

using namespace troupe;
using namespace std::chrono_literals;

namespace {

/// Partitions become what a test says; a step may take a second.
struct under_way_lab : partitions_under_way {
  static constexpr partition_key first{region_id{1}, 0};
  boot_time now = 100s;
  assignment a;

  under_way_lab() : partitions_under_way{1s} {
    a.owner = node_id{1};
    a.epoch = epoch{5};
  }
  void become(stage next, partition_key key = first) {
    a.stage = next;
    changed(now, key, &a);
  }
  /// From node 1 to 2.
  void pause() {
    a.owner = node_id{1};
    a.target = node_id{2};
    become(stage::pausing);
  }
  /// With the state that node 1 saved.
  void start_at(std::uint64_t id) {
    a.owner = node_id{id};
    a.source = node_id{1};
    become(stage::starting);
  }
  boot_time closed_for() { return closed_until(node_id{1}, node_id{2}) - now; }
};

} // namespace

TEST_CASE("under way: a partition moves, is stranded or neither, as its stage "
          "says",
          "[unit][coordinator]") {
  under_way_lab l;
  l.pause();
  l.become(stage::starting, {region_id{1}, 7});
  l.become(stage::starting, {region_id{2}, 0});
  CHECK(l.count(region_id{1}).moving == 2);
  CHECK(l.count(region_id{1}).starting == 1);
  CHECK(l.count(region_id{3}).moving == 0);
  SECTION("it runs") {
    l.become(stage::running);
    CHECK(l.stranded().empty());
  }
  SECTION("it is cut off") {
    l.changed(l.now, l.first, nullptr);
    CHECK(l.stranded().empty());
  }
  SECTION("its owner is lost, and nothing is left of it") {
    l.become(stage::unassigned);
    CHECK(l.stranded().empty());
  }
  SECTION("its owner is lost, and somebody has its state") {
    l.a.source_epoch = epoch{5};
    l.become(stage::unassigned);
    CHECK_FALSE(l.stranded().empty());
    CHECK_FALSE(l.is_long_stranded(l.now + 1s, l.first));
    CHECK(l.is_long_stranded(l.now + 1001ms, l.first));
    l.start_at(2);
    CHECK(l.stranded().empty());
    CHECK(l.count(region_id{1}).moving == 2);
    return;
  }
  CHECK(l.count(region_id{1}).moving == 1);
}

TEST_CASE("under way: a step counts from when it began",
          "[unit][coordinator]") {
  under_way_lab l;
  l.pause();
  l.now += 3s;
  l.start_at(2);
  CHECK(l.moving().at(l.first).since == l.now);
}

TEST_CASE(
    "under way: a way on which moves are rolled back is closed for longer "
    "each time, until one comes over",
    "[unit][coordinator]") {
  under_way_lab l;
  node_id from{1}, to{2};
  for (auto wait : {1s, 2s, 4s, 8s, 12s, 12s}) {
    l.pause();
    CHECK(l.close(l.now, from, to));
    CHECK_FALSE(l.close(l.now, from, to)); // another one at the same time
    l.start_at(1);                         // again where it was
    CHECK(l.closed_for() == wait);
    CHECK(l.any_closed(l.now));
    l.become(stage::running);
    l.now += wait;
    CHECK_FALSE(l.any_closed(l.now));
  }
  SECTION("one comes over") {
    l.pause();
    l.start_at(2);
    l.become(stage::running);
  }
  SECTION("nodes have changed") {
    l.open_all();
  }
  CHECK(l.close(l.now, from, to));
  CHECK(l.closed_for() == 1s);
}

TEST_CASE("under way: so is one behind which starts fail",
          "[unit][coordinator]") {
  under_way_lab l;
  for (auto wait : {1s, 2s, 4s}) {
    l.pause();
    l.start_at(2);
    l.become(stage::starting); // its keepers have changed
    l.a.target = std::exchange(l.a.owner, {});
    l.become(stage::unassigned);
    CHECK(l.closed_for() == wait);
    l.now += wait;
  }
}
