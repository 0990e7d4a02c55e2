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
