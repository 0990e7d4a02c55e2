#include <troupe/cluster/coordinator/node_reports.hpp>
#include <troupe/cluster/handoff/fact_number.hpp>

#include "lab.hpp"

using namespace troupe;

namespace {

/// Three nodes that are up, and a partition without an owner whose state
/// somebody may have, since version 10 of the map.
struct reports_lab : node_reports {
  static constexpr partition_key key{region_id{1}, 0};
  shard_map map = coordinator_lab{3}.map;
  assignment a;

  reports_lab() {
    a.epoch = a.source_epoch = epoch{7};
    a.version = log_index{10};
  }
  bool hear(std::uint64_t id, std::uint64_t applied,
            const proto::Facts& facts = {}) {
    return heard(node_id{id}, log_index{applied}, facts, map);
  }
  /// The node's heartbeat says that it holds the state.
  void hold(std::uint64_t id, std::uint64_t at, bool can_read = true) {
    proto::Facts facts;
    fill(*facts.add_holding(), at);
    if (!can_read)
      fill(*facts.add_unreadable(), at);
    hear(id, 10, facts);
  }
  static void fill(proto::PartitionRow& row, std::uint64_t at) {
    row.set_region(key.region.value);
    row.set_partition(key.partition);
    row.set_epoch(at);
  }
  /// Zero: it is lost; nothing: somebody has to say more.
  std::optional<std::uint64_t> source(bool long_ago = false) {
    auto found = source_of(key, a, map, long_ago);
    return found ? std::optional{found->value} : std::nullopt;
  }
};

} // namespace

TEST_CASE("reports: [INV-COORD-5] a state is lost when all who live have told "
          "all, or nothing for long",
          "[unit][coordinator]") {
  reports_lab l;
  CHECK_FALSE(l.source());
  CHECK(l.source(true) == 0);
  l.hear(1, 10);
  l.hear(2, 9); // of a map in which the partition had an owner
  proto::Facts part;
  part.set_end(5);
  l.hear(3, 10, part);
  CHECK_FALSE(l.source(true)); // the rest of it may say more
  l.hear(3, 10);
  CHECK_FALSE(l.source());
  CHECK(l.source(true) == 0);
  SECTION("the last one has it") {
    l.hold(2, 7);
    CHECK(l.source() == 2);
  }
  SECTION("the last one has an earlier one") {
    l.hold(2, 6);
    CHECK(l.source() == 0);
  }
}

TEST_CASE("reports: after a failed start who gave the state is asked first",
          "[unit][coordinator]") {
  reports_lab l;
  l.a.failures = 1;
  l.a.source = node_id{1};
  l.hold(2, 7);
  CHECK_FALSE(l.source());
  CHECK(l.source(true) == 2);
  l.hear(1, 10);
  CHECK(l.source() == 2);
}

TEST_CASE("reports: of two who hold a state the one that can read it counts",
          "[unit][coordinator]") {
  reports_lab l;
  l.hold(1, 7, GENERATE(true, false));
  l.hold(2, 7);
  l.hold(3, 7, false);
  CHECK(l.holder_of(l.key, l.a) == node_id{2});
}

TEST_CASE("reports: nobody holds what runs, or what went with its process",
          "[unit][coordinator]") {
  reports_lab l;
  l.hold(2, 7);
  l.a.stage = stage::starting;
  l.changed(l.key, &l.a);
  CHECK(l.holder_of(l.key, l.a));
  SECTION("it runs") {
    l.a.stage = stage::running;
    l.changed(l.key, &l.a);
  }
  SECTION("it is cut off") {
    l.changed(l.key, nullptr);
  }
  SECTION("the process is gone") {
    l.lost(node_id{2});
    CHECK(l.of(node_id{2}).told.seen() == log_index{});
  }
  CHECK_FALSE(l.holder_of(l.key, l.a));
}

TEST_CASE("reports: a heartbeat says all anew, other facts add to it",
          "[unit][coordinator]") {
  reports_lab l;
  proto::Facts facts;
  l.fill(*facts.add_started(), 7);
  l.fill(*facts.add_hanging(), 7);
  (*facts.mutable_lingering())[2] = 4;
  CHECK(l.hear(1, 10, facts)); // there may be room
  l.told(node_id{1}, facts, l.map);
  CHECK(l.facts().at(node_id{1}).started_size() == 2);
  CHECK_FALSE(l.hear(1, 11, facts));
  CHECK(l.facts().at(node_id{1}).started_size() == 1);
  CHECK(l.of(node_id{1}).hanging.count(l.key) == 1);
  CHECK(l.hear(1, 12));
  CHECK(l.facts().at(node_id{1}).started_size() == 0);
  CHECK(l.of(node_id{1}).hanging.empty());
}

TEST_CASE("reports: who is no keeper of a durable partition has nothing of it "
          "[INV-KEEP-3]",
          "[unit][coordinator]") {
  coordinator_lab lab{2};
  proto::MapEntry entry;
  coordinator_lab::add_host(entry, 1, 1, "balanced");
  auto& settings = *entry.mutable_commands(0)->mutable_announce_region();
  settings.mutable_settings()->set_name("durable");
  settings.mutable_settings()->set_durability(1);
  lab.apply(entry);
  partition_key key{region_id{2}, 0};
  auto fill = [&](proto::PartitionRow& row) {
    row.set_region(key.region.value);
    row.set_epoch(lab.map.find(key)->epoch.value);
    row.set_node(1);
  };
  entry.Clear();
  fill(*entry.add_commands()->mutable_assign()->add_rows());
  lab.apply(entry);
  entry.Clear();
  fill(*entry.add_commands()->mutable_started()->add_rows());
  lab.apply(entry);
  auto& a = *lab.map.find(key);
  REQUIRE(a.replicas);
  proto::Facts facts;
  fill(*facts.add_holding());
  node_reports all;
  all.heard(node_id{2}, log_index{9}, facts, lab.map);
  CHECK_FALSE(all.holder_of(key, a));
  all.heard(node_id{1}, log_index{9}, facts, lab.map);
  CHECK(all.holder_of(key, a) == node_id{1});
}

TEST_CASE("reports: a part of the facts replaces only that part",
          "[unit][coordinator]") {
  reports_lab l;
  auto part = [](std::uint64_t begin, std::uint64_t end) {
    proto::Facts out;
    out.set_begin(begin);
    out.set_end(end);
    return out;
  };
  auto behind = fact_number({region_id{1}, 1});
  auto first = part(0, behind);
  reports_lab::fill(*first.add_started(), 7);
  auto started = [&] { return l.facts().at(node_id{1}).started_size(); };
  l.hear(1, 10, first);
  l.hear(1, 10, part(behind, 0));
  CHECK(started() == 1);
  l.hear(1, 10, first);
  CHECK(started() == 1);
  l.hear(1, 10, part(0, GENERATE(true, false) ? behind : 0));
  CHECK(started() == 0);
}
