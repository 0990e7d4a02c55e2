// Logs of the map levels that no node serves at any more.
#include <set>

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

#include <test/recorded.hpp>
#include <troupe/cluster/map/partitioning.hpp>
#include <troupe/cluster/map/shard_map.hpp>
#include <troupe/cluster/upgrade/old_nodes.hpp>

namespace troupe {

namespace {

std::uint64_t digest_after(shard_map& map, const recorded::MapLog::Step& step) {
  proto::MapEntry entry;
  REQUIRE(entry.ParseFromString(step.entry()));
  raft::configuration members;
  for (auto id : step.members())
    members.voters.push_back(node_id{id});
  log_index at{step.index()};
  auto done =
      step.has_entry() ? map.apply(at, entry) : map.apply_members(at, members);
  proto::MapSnapshot all;
  map.save(all);
  all.mutable_events()->Assign(done.events.begin(), done.events.end());
  std::string bytes;
  {
    google::protobuf::io::StringOutputStream stream{&bytes};
    google::protobuf::io::CodedOutputStream coded{&stream};
    coded.SetSerializationDeterministic(true);
    REQUIRE(all.SerializeToCodedStream(&coded));
  }
  return hash_of(bytes);
}

} // namespace

TEST_CASE("old logs: each entry gives the map that it gave, also after a "
          "snapshot [INV-UPGRADE-1]",
          "[unit][map]") {
  auto all = test::read_recorded<recorded::MapLogs>("map_logs.bin");
  std::set<std::uint32_t> levels;
  for (auto& log : all.logs()) {
    proto::MapSnapshot snapshot;
    shard_map running, restarted;
    REQUIRE(snapshot.ParseFromString(log.snapshot()));
    REQUIRE(running.restore(snapshot));
    for (auto& step : log.steps()) {
      CAPTURE(log.origin(), step.index());
      levels.insert(running.level());
      REQUIRE(restarted.restore(snapshot));
      REQUIRE(digest_after(running, step) == step.digest());
      REQUIRE(digest_after(restarted, step) == step.digest());
      snapshot.Clear();
      restarted.save(snapshot);
    }
  }
  CHECK(levels == std::set<std::uint32_t>{1, 2, 13, 14, 15});
}

TEST_CASE("old logs: a finished upgrade counts before it is applied, and a "
          "conversion does not [INV-UPGRADE-2]",
          "[unit][map]") {
  auto is_outside = [](std::uint32_t saved, std::uint32_t raised) {
    proto::MapSnapshot snapshot;
    snapshot.set_level(saved);
    proto::MapEntry entry;
    entry.add_commands()->mutable_raise_level()->set_level(raised);
    std::vector<raft::entry> log(2);
    log[1].body =
        std::make_shared<const std::string>(entry.SerializeAsString());
    return upgrade::is_outside_level(16, snapshot.SerializeAsString(), log);
  };
  CHECK(is_outside(0, 2));
  CHECK(is_outside(14, 15));
  CHECK(is_outside(15, 17));
  CHECK(is_outside(17, 0));
  CHECK_FALSE(is_outside(15, 16));
  CHECK_FALSE(is_outside(16, 17));
}

} // namespace troupe
