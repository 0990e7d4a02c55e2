// The commands of backups and restores.
#include <test/catch.hpp>

#include "lab.hpp"

using namespace troupe;

TEST_CASE("restore: a cancelled one starts the partitions again",
          "[unit][coordinator]") {
  coordinator_lab lab{3, 6, {}, {}, "balanced", {}, durability::replicated};
  lab.run();
  proto::MapEntry entry;
  auto& restore = *entry.add_commands()->mutable_restore();
  restore.add_targets()->set_region(1);
  restore.set_phase(proto::Restore::BEGIN);
  lab.apply(entry);
  REQUIRE(lab.row(0).awaits_restore());
  restore.set_phase(proto::Restore::CANCEL);
  restore.set_epoch(lab.at);
  lab.apply(entry);
  for (auto& row : lab.rows())
    CHECK_FALSE(row.is_suspended());
}

TEST_CASE("restore: an entry has no field that the map's level lacks",
          "[unit][coordinator]") {
  auto level = GENERATE(map_level_streams, map_level_unhosted_backups);
  coordinator_lab lab{1};
  lab.map = shard_map::found("c", {{node_id{1}, "u1", "n1", ""}},
                             log_index{lab.at}, 4096, level);
  proto::CommandRequest request;
  request.mutable_map()->mutable_backup_taken()->set_interval_ms(1);
  lab.leader.request(lab.now, {node_id{1}, 7}, request, lab.map);
  request.mutable_map()->mutable_restore()->add_absent();
  request.mutable_map()->mutable_restore()->add_deleted_regions("gone");
  lab.leader.request(lab.now, {node_id{1}, 8}, request, lab.map);
  std::uint64_t fields = 0;
  auto proposed = lab.step();
  for (auto& one : proposed.entry.commands())
    fields += one.backup_taken().interval_ms() + one.restore().absent_size()
              + one.restore().deleted_regions_size();
  CHECK(fields == (level == map_level_streams ? 0 : 3));
}
