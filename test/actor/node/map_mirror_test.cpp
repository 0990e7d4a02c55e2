// What those see who read the map while it changes.
#include <test/catch.hpp>

#include <troupe/runtime/node/membership/map_mirror.hpp>

using namespace troupe;

TEST_CASE("mirror: a copy of a region stays as it was", "[actor][node]") {
  region_record record;
  record.id = region_id{1};
  record.settings.name = "r";
  record.settings.partitions = 1000;
  record.partitions.resize(1000, log_index{1});
  for (partition_id p = 0; p < 1000; ++p)
    record.partitions.change(p).owner = node_id{1 + p % 2};
  map_mirror mirror;
  mirror.update(record);
  auto change = [&](std::uint64_t owner) {
    record.partitions.change(999).owner = node_id{owner};
    mirror.update(record, 999);
  };
  auto before = mirror.find("r");
  change(3);
  auto between = mirror.regions().at(0);
  change(4);
  change(5);
  REQUIRE(before);
  CHECK(before->partitions[999].owner == node_id{2});
  CHECK(between.partitions[999].owner == node_id{3});
  CHECK(mirror.find("r")->partitions[999].owner == node_id{5});
  SECTION("a region that has shrunk changes as a whole") {
    record.partitions.resize(10, log_index{2});
    mirror.update(record, 5);
    CHECK(mirror.find("r")->partitions.size() == 1000);
    mirror.update(record);
    CHECK(mirror.find("r")->partitions.size() == 10);
    return;
  }
  CHECK(mirror.owned()[node_id{1}]["r"] == 500);
  CHECK(mirror.owned()[node_id{2}]["r"] == 499);
}

TEST_CASE("mirror: a node is needed for a state until its partition is parked",
          "[actor][node]") {
  region_record record;
  record.id = region_id{1};
  record.settings.name = "r";
  record.settings.partitions = 1;
  record.settings.spill = never_spills;
  record.partitions.resize(1, log_index{1});
  record.partitions.change(0).source = node_id{1};
  map_mirror mirror;
  auto is_needed = [&] {
    mirror.update(record);
    return mirror.is_needed(node_id{1});
  };
  CHECK(is_needed());
  record.partitions.change(0).parked = true;
  CHECK_FALSE(is_needed());
  record.settings.spill = std::chrono::seconds{5}; // nobody else has it then
  CHECK(is_needed());
}
