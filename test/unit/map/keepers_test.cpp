// Who keeps a durable partition when nodes are lost.
#include <test/catch.hpp>

#include <troupe/cluster/map/shard_map.hpp>

using namespace troupe;

namespace {

/// Nodes 1 to 4 are up. Node 1 owns the only partition, 1 to 3 keep it.
struct kept_partition {
  shard_map map;
  std::uint64_t at = 1;
  proto::MapEntry entry;

  kept_partition() {
    std::vector<founder> all;
    for (std::uint64_t id = 1; id <= 4; ++id)
      all.push_back({node_id{id}, "u" + std::to_string(id),
                     "n" + std::to_string(id), ""});
    map = shard_map::found("c", all, log_index{1});
    for (std::uint64_t id = 1; id <= 4; ++id) {
      auto& up = *entry.add_commands()->mutable_node_up();
      up.set_node(id);
      up.set_incarnation(1);
      up.set_boot_id(id);
      up.set_weight(100);
      up.set_keeps_disk(true);
      auto& host = *entry.add_commands()->mutable_announce_region();
      host.set_node(id);
      host.set_incarnation(1);
      host.mutable_settings()->set_name("r");
      host.mutable_settings()->set_partitions(1);
      host.mutable_settings()->set_durability(1);
      host.set_hosts(true);
    }
    apply();
    assign(1);
    row(*entry.add_commands()->mutable_started()->add_rows(), 1);
    apply();
    keep({1, 2, 3});
  }

  const assignment& now() { return *map.find({region_id{1}, 0}); }
  std::vector<node_id> keepers() { return now().replicas->nodes; }
  void row(proto::PartitionRow& to, std::uint64_t node) {
    to.set_region(1);
    to.set_epoch(now().epoch.value);
    to.set_node(node);
  }
  applied apply() {
    auto out = map.apply(log_index{++at}, entry);
    entry.Clear();
    return out;
  }
  void assign(std::uint64_t node) {
    row(*entry.add_commands()->mutable_assign()->add_rows(), node);
    apply();
  }
  void keep(std::initializer_list<std::uint64_t> nodes) {
    auto& keep = *entry.add_commands()->mutable_keep()->add_rows();
    keep.set_region(1);
    keep.set_epoch(now().epoch.value);
    for (auto id : nodes)
      keep.mutable_keepers()->add_nodes(id);
    keep.mutable_keepers()->set_changed_at(now().replicas->changed_at.value);
    apply();
  }
  void down(std::uint64_t id) {
    auto& cmd = *entry.add_commands()->mutable_node_down();
    cmd.set_node(id);
    cmd.set_incarnation(1);
    apply();
  }
  void leave(std::uint64_t id, std::uint64_t start = 1) {
    entry.set_time_us(at);
    auto& cmd = *entry.add_commands()->mutable_node_left();
    cmd.set_node(id);
    cmd.set_incarnation(start);
    apply();
  }
};

std::vector<node_id> ids(std::initializer_list<std::uint64_t> all) {
  std::vector<node_id> out;
  for (auto id : all)
    out.push_back(node_id{id});
  return out;
}

} // namespace

TEST_CASE(
    "keepers: a lost owner is one until there is another, and enough are up",
    "[unit][map][keepers]") {
  kept_partition r;
  r.down(1);
  CHECK(r.keepers() == ids({1, 2, 3}));
  SECTION("the others are up") {
    r.assign(2);
    CHECK(r.keepers() == ids({2, 3}));
  }
  SECTION("another one was dead too") {
    r.down(3);
    r.assign(2);
    CHECK(r.keepers() == ids({1, 2, 3}));
  }
}

TEST_CASE("keepers: where the others are down a lost owner stays one",
          "[unit][map][keepers]") {
  kept_partition r;
  r.down(2);
  r.down(3);
  r.down(1);
  CHECK(r.keepers() == ids({1, 2, 3}));
}

TEST_CASE("keepers: a region says how many are left at least",
          "[unit][map][keepers]") {
  kept_partition r;
  auto least = [&](std::uint32_t copies) {
    auto& cmd = *r.entry.add_commands()->mutable_configure_region();
    cmd.set_region("r");
    cmd.set_copies_min(copies);
    REQUIRE_FALSE(r.apply().results[0].refused);
    return r.map.replicas_min(*r.map.region("r"));
  };
  CHECK(least(3) == 3);
  r.down(1);
  r.assign(2);
  CHECK(r.keepers() == ids({1, 2, 3})); // what it had is waited for
  r.keep({2, 3});
  CHECK(r.keepers() == ids({1, 2, 3}));
  CHECK(least(1) == 1);
  r.keep({2});
  CHECK(r.keepers() == ids({2}));
  r.leave(3);
  r.leave(4);
  CHECK(least(3) == 2);
  CHECK(least(2) == 1);
  CHECK(least(1) == 1);
  r.leave(1);
  CHECK(least(3) == 1);
}

TEST_CASE("keepers: who has left with the last copies is not forgotten",
          "[unit][map][keepers]") {
  kept_partition r;
  for (std::uint64_t id : {2, 3, 1})
    r.leave(id);
  for (int i = 0; i < 20; ++i) {
    auto& admit = *r.entry.add_commands()->mutable_admit_node();
    admit.set_uuid("x" + std::to_string(i));
    admit.set_name("x" + std::to_string(i));
    auto result = r.apply().results[0];
    auto& up = *r.entry.add_commands()->mutable_node_up();
    up.set_node(result.node.value);
    up.set_incarnation(result.next_incarnation.value);
    r.leave(result.node.value, result.next_incarnation.value);
  }
  CHECK(r.map.nodes().size() == 1 + 16);
  CHECK(r.map.node("n1") != nullptr);
}

TEST_CASE("keepers: a node that was replaced is none", "[unit][map][keepers]") {
  kept_partition r;
  r.down(2);
  auto& cmd = *r.entry.add_commands()->mutable_admit_node();
  cmd.set_name("n2");
  cmd.set_uuid("another");
  auto done = r.apply();
  CHECK(r.keepers() == ids({1, 3}));
  CHECK(done.partitions.size() == 1);
}

TEST_CASE("keepers: of three two stay [INV-KEEP-8]", "[unit][map][keepers]") {
  kept_partition r;
  r.keep({1});
  CHECK(r.keepers() == ids({1, 2, 3}));
  r.keep({1, 3});
  CHECK(r.keepers() == ids({1, 3}));
  r.keep({1});
  CHECK(r.keepers() == ids({1, 3}));
}

TEST_CASE("map: a node that has stopped is told from a dead one without events",
          "[unit][map]") {
  kept_partition x;
  auto& wish = *x.entry.add_commands()->mutable_set_intent();
  wish.set_node(2);
  wish.set_intent(proto::INTENT_DRAIN);
  bool stops = GENERATE(false, true);
  auto& down = *x.entry.add_commands()->mutable_node_down();
  down.set_node(2);
  down.set_incarnation(1);
  down.set_cause(stops ? "stopped" : "silent");
  x.apply();
  proto::MapSnapshot saved;
  x.map.save(saved);
  saved.clear_events();
  REQUIRE(x.map.restore(saved));
  CHECK(x.map.node(node_id{2})->stopped == stops);
  x.leave(2);
  CHECK_FALSE(x.map.node(node_id{2})->stopped);
}

TEST_CASE("keepers: one whose program lacks the region stays one",
          "[unit][map]") {
  bool unhosted = GENERATE(false, true);
  kept_partition x;
  auto& row = *x.entry.add_commands()->mutable_failed()->add_rows();
  x.row(row, 1);
  row.set_unstarted(true);
  row.set_unhosted(unhosted);
  x.apply();
  CHECK(x.now().replicas->has(node_id{1}) == unhosted);
}
