// What a map may hold: levels, bytes, and what one node can go on with.
#include <test/catch.hpp>

#include <troupe/cluster/map/codec.hpp>
#include <troupe/cluster/map/survivor.hpp>

using namespace troupe;

namespace {

const std::vector<founder> two = {{node_id{1}, "u1", "a", "a:1"},
                                  {node_id{2}, "u2", "b", "b:1"}};

shard_map made(std::uint32_t level) {
  return shard_map::found("c", two, log_index{1}, 4096, level);
}

proto::NodeUp& up(proto::MapEntry& entry, std::uint64_t id) {
  auto& cmd = *entry.add_commands()->mutable_node_up();
  cmd.set_node(id);
  cmd.set_incarnation(1);
  cmd.set_boot_id(7);
  cmd.set_weight(100);
  return cmd;
}

std::string bytes_of(const shard_map& map) {
  proto::MapSnapshot all;
  map.save(all);
  return all.SerializeAsString();
}

} // namespace

TEST_CASE("map: below a level its fields have no meaning", "[unit][map]") {
  proto::MapEntry plain, full;
  up(plain, 1);
  auto& more = up(full, 1);
  more.set_lease_ms(6000);
  more.set_margin_ms(600);
  more.set_keeps_disk(true);
  auto old = made(1), same = made(1), now = made(2);
  old.apply(log_index{2}, plain);
  same.apply(log_index{2}, full);
  CHECK(bytes_of(old) == bytes_of(same));
  now.apply(log_index{2}, full);
  CHECK(now.node(node_id{1})->lease == std::chrono::seconds{6});

  proto::MapEntry raise;
  raise.add_commands()->mutable_raise_level()->set_level(2);
  auto done = same.apply(log_index{3}, raise);
  CHECK(same.level() == 2);
  REQUIRE(done.events.size() == 1);
  same.apply(log_index{4}, full); // it says it again
  CHECK(same.node(node_id{1})->keeps_disk);
  shard_map copy;
  proto::MapSnapshot all;
  same.save(all);
  REQUIRE(copy.restore(all));
  CHECK(bytes_of(copy) == bytes_of(same));
  all.set_level(map_level_newest + 1);
  CHECK_FALSE(copy.restore(all));
}

TEST_CASE("map: who asked stands in its events, except in the oldest logs",
          "[unit][map]") {
  auto level = GENERATE(2u, map_level_newest);
  auto map = made(level);
  proto::MapEntry entry;
  up(entry, 1);
  auto& region = *entry.add_commands()->mutable_announce_region();
  region.set_node(1);
  region.set_incarnation(1);
  region.mutable_settings()->set_name("r");
  region.mutable_settings()->set_partitions(4);
  map.apply(log_index{2}, entry);
  proto::MapEntry change;
  auto& cmd = *change.add_commands()->mutable_configure_region();
  cmd.set_region("r");
  cmd.set_strategy("round_robin");
  auto& left = *change.add_commands()->mutable_node_left();
  left.set_node(1);
  left.set_incarnation(1);
  auto causes = [&](const shard_map& from, const proto::MapEntry& next) {
    auto copy = from;
    std::string out;
    for (auto& event : copy.apply(log_index{3}, next).events)
      out += event.cause() + ", ";
    return out;
  };
  CHECK(causes(map, change) == "asked for, leave, ");
  cmd.set_cause("asked for by alice");
  left.set_cause("asked for by bob");
  CHECK(causes(map, change)
        == (level == 2 ? "asked for, leave, "
                       : "asked for by alice, asked for by bob, "));
  // What raises the level is of that level itself.
  proto::MapEntry raise;
  auto& to = *raise.add_commands()->mutable_raise_level();
  to.set_level(map_level_newest);
  to.set_cause("asked for by alice");
  CHECK(causes(map, raise) == (level == 2 ? "asked for by alice, " : ""));
}

TEST_CASE("map: an intent for an earlier start of a node is not one for the "
          "next",
          "[unit][map]") {
  auto level = GENERATE(1u, 2u);
  auto map = made(level);
  proto::MapEntry entry;
  up(entry, 1).set_incarnation(2);
  auto& cmd = *entry.add_commands()->mutable_set_intent();
  cmd.set_node(1);
  cmd.set_intent(proto::INTENT_RESTART);
  cmd.set_incarnation(1);
  auto done = map.apply(log_index{2}, entry);
  CHECK(bool{done.results[1].refused} == (level == 2));
  auto wanted = level == 2 ? intent::none : intent::restart;
  CHECK(map.node(node_id{1})->intent == wanted);
}

TEST_CASE("map: what this release does not know in an entry is found",
          "[unit][map]") {
  proto::MapEntry entry;
  auto& row = *entry.add_commands()->mutable_pause()->add_rows();
  row.set_region(1);
  CHECK(unknown_part(entry).empty());
  // As a later release would write it: field 99, a number.
  const std::string later = "\x98\x06\x01";
  auto parsed = [&](proto::MapEntry& to, const std::string& bytes) {
    REQUIRE(to.ParseFromString(bytes));
  };
  row.GetReflection()->MutableUnknownFields(&row)->AddVarint(99, 1);
  proto::MapEntry nested;
  parsed(nested, entry.SerializeAsString());
  CHECK(unknown_part(nested) == "a field of troupe.proto.PartitionRow");
  proto::MapEntry outer;
  parsed(outer, later);
  CHECK(unknown_part(outer) == "a field of troupe.proto.MapEntry");
  proto::MapEntry command;
  command.add_commands();
  CHECK(unknown_part(command) == "a command");
}

TEST_CASE("map: texts are any bytes, and labels are read as they always were "
          "written",
          "[unit][map]") {
  const std::string latin1 = "K\xfc"
                             "che";
  proto::MapEntry entry;
  auto& cmd = up(entry, 1);
  to_proto({{latin1, latin1}}, *cmd.mutable_labels());
  auto& region = *entry.add_commands()->mutable_announce_region();
  region.set_node(1);
  region.set_incarnation(1);
  region.mutable_settings()->set_name(latin1);
  region.mutable_settings()->set_partitions(1);
  proto::MapEntry again;
  REQUIRE(again.ParseFromString(entry.SerializeAsString()));
  auto map = made(1);
  map.apply(log_index{2}, again);
  REQUIRE(map.region(latin1));
  CHECK(map.node(node_id{1})->labels.at(latin1) == latin1);
  // An entry of a map<string, string>: key 1, value 2, in field 7.
  proto::NodeUp old;
  REQUIRE(old.ParseFromString("\x3a\x09\x0a\x04zone\x12\x01"
                              "a"));
  CHECK(from_proto(old.labels()).at("zone") == "a");
}

TEST_CASE("map: one node goes on with regions, weights and what it saved; "
          "epochs go on above",
          "[unit][map]") {
  auto map = made(2);
  proto::MapEntry entry;
  for (std::uint64_t id : {1, 2}) {
    up(entry, id);
    auto& cmd = *entry.add_commands()->mutable_announce_region();
    cmd.set_node(id);
    cmd.set_incarnation(1);
    cmd.mutable_settings()->set_name("r");
    cmd.mutable_settings()->set_partitions(4);
    cmd.set_hosts(true);
  }
  auto& weights = *entry.add_commands()->mutable_configure_region();
  weights.set_region("r");
  (*weights.mutable_weights())[3] = 9;
  map.apply(log_index{2}, entry);
  auto rows = [](auto& to, std::uint64_t epoch,
                 std::vector<std::uint64_t> nodes) {
    for (std::uint32_t p = 0; p < nodes.size(); ++p) {
      auto& row = *to.add_rows();
      row.set_region(1);
      row.set_partition(p);
      row.set_epoch(epoch);
      row.set_node(nodes[p]);
    }
  };
  entry.Clear();
  rows(*entry.add_commands()->mutable_assign(), 0, {1, 2, 1, 2});
  map.apply(log_index{3}, entry);
  entry.Clear();
  rows(*entry.add_commands()->mutable_started(), 3, {0, 0, 0, 0});
  // 0 and 1 wait where they are, 2 runs on node 1, 3 on node 2.
  rows(*entry.add_commands()->mutable_pause(), 3, {1, 2});
  map.apply(log_index{4}, entry);

  proto::MapSnapshot kept;
  map.save(kept);
  for (auto& a : *kept.mutable_regions(0)->mutable_partitions())
    for (std::uint64_t node : {1, 2, 3})
      a.mutable_keepers()->add_nodes(node);
  REQUIRE(map.restore(kept));

  auto next = survivor_map(map, node_id{1}, "d", log_index{1000});
  CHECK(next.version() == log_index{1000});
  CHECK(next.cluster_id() == "d");
  CHECK(next.nodes().size() == 1);
  auto& r = *next.region("r");
  CHECK(r.hosts == std::vector{node_id{1}});
  CHECK(r.partitions[0].awaits_restart());
  CHECK(r.partitions[1].stage == stage::unassigned);
  CHECK(r.partitions[1].source_epoch.value == 3); // to be told as lost
  CHECK(r.partitions[2].stage == stage::unassigned);
  CHECK_FALSE(r.partitions[2].source_epoch);
  CHECK(r.partitions[3].weight == 9);
  CHECK(r.partitions[3].epoch.value == 3);
  // Others may get the ids of those that had copies.
  for (partition_id p = 0; p < 4; ++p)
    CHECK_FALSE(r.partitions[p].replicas);

  // Node 1 was dropped as a keeper of a durable one, perhaps in its last epoch.
  kept.mutable_regions(0)->mutable_settings()->set_durability(1);
  auto& replicas =
      *kept.mutable_regions(0)->mutable_partitions(3)->mutable_keepers();
  replicas.mutable_nodes()->erase(replicas.nodes().begin());
  REQUIRE(map.restore(kept));
  auto sought = [&](std::set<node_id> also) {
    return survivor_map(map, node_id{1}, "d", log_index{1000}, std::move(also))
        .region("r")
        ->partitions[3]
        .source_epoch.value;
  };
  CHECK(sought({}) == 1000);
  CHECK(sought({node_id{3}}) == 3);
  auto& last = *kept.mutable_regions(0)->mutable_partitions(3);
  last.set_stage(proto::STAGE_STARTING);
  last.set_source(2);
  last.set_source_epoch(2);
  REQUIRE(map.restore(kept));
  CHECK(sought({node_id{3}}) == 2);
  // One that is not durable has saved that state on a disk.
  kept.mutable_regions(0)->mutable_settings()->set_durability(0);
  REQUIRE(map.restore(kept));
  CHECK(sought({}) == 2);
}

TEST_CASE("map: at level 2 no node is reserved", "[unit][map]") {
  proto::MapEntry plain, full;
  up(plain, 1);
  up(full, 1).set_reserved(true);
  auto old = made(2), same = made(2), now = made(13);
  old.apply(log_index{2}, plain);
  same.apply(log_index{2}, full);
  CHECK(bytes_of(old) == bytes_of(same));
  now.apply(log_index{2}, full);
  CHECK(now.node(node_id{1})->reserved);
}
