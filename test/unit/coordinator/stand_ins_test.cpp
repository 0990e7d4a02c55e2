// Whether the leader waits for a node that stands still.
#include "lab.hpp"

using namespace troupe;
using namespace std::chrono_literals;

namespace {

/// Three nodes that all keep each partition, and have standbys. The third one
/// is about to stand still.
struct standby_lab : coordinator_lab {
  static constexpr node_id still{3};
  std::map<node_id, proto::Facts> says; // those that are heard

  explicit standby_lab(std::uint32_t partitions = 6)
      : coordinator_lab{
          3, partitions, {}, {}, "balanced", {}, durability::replicated} {
    run();
    for (partition_id p = 0; p < partitions; ++p)
      keep(p, {1, 2, 3});
    for (auto id : {node_id{1}, node_id{2}})
      says[id].add_standbys(1);
  }

  void keep(partition_id p, std::initializer_list<std::uint64_t> nodes) {
    proto::MapEntry entry;
    auto& to = *entry.add_commands()->mutable_keep()->add_rows();
    to.set_region(1);
    to.set_partition(p);
    to.set_epoch(row(p).epoch.value);
    to.mutable_keepers()->set_changed_at(row(p).replicas->changed_at.value);
    for (auto id : nodes)
      to.mutable_keepers()->add_nodes(id);
    apply(entry);
    REQUIRE(row(p).replicas->nodes.size() == nodes.size());
  }

  boot_time until_down() {
    hear_all();
    auto began = now;
    while (map.is_up(still) && now - began < 60s) {
      now += 50ms;
      for (auto& [id, facts] : says)
        hear(id, facts);
      leader.acknowledges(still, now);
      if (auto entry = next())
        take(*entry);
    }
    return now - began;
  }
};

constexpr boot_time after_lease = 1150ms;
constexpr boot_time after_grace = after_lease + 5s;

} // namespace

TEST_CASE("stand-ins: a node whose partitions have standbys gets its lease, "
          "and no more",
          "[unit][coordinator]") {
  standby_lab l;
  SECTION("all are ready") {
  }
  SECTION("one keeper is still loading") {
    l.fill(*l.says[node_id{1}].add_loading(), l.owned_by(3));
  }
  SECTION("both are loading a partition of another node") {
    for (auto& [id, facts] : l.says)
      l.fill(*facts.add_loading(), l.owned_by(1));
  }
  CHECK(l.until_down() == after_lease);
}

TEST_CASE("stand-ins: it is waited for if one partition could not go on at "
          "once",
          "[unit][coordinator]") {
  standby_lab l;
  auto p = l.owned_by(3);
  SECTION("nobody has standbys") {
    for (auto& [id, facts] : l.says)
      facts.clear_standbys();
  }
  SECTION("they are of another region") {
    for (auto& [id, facts] : l.says)
      facts.set_standbys(0, 2);
  }
  SECTION("both are loading it") {
    for (auto& [id, facts] : l.says)
      l.fill(*facts.add_loading(), p);
  }
  SECTION("one has none, and the other is loading it") {
    l.says[node_id{1}].clear_standbys();
    l.fill(*l.says[node_id{2}].add_loading(), p);
  }
  SECTION("the only one is on a node that is drained") {
    l.says[node_id{1}].clear_standbys();
    l.intend(2, proto::INTENT_DRAIN);
  }
  SECTION("too few keepers would be left") {
    l.keep(p, {1, 3});
  }
  SECTION("it has states in memory besides") {
    proto::MapEntry entry;
    l.add_host(entry, 3, 1, "balanced");
    entry.mutable_commands(0)
        ->mutable_announce_region()
        ->mutable_settings()
        ->set_name("memory");
    l.apply(entry);
    l.run();
    REQUIRE(l.map.region("memory")->partitions[0].owner == l.still);
  }
  CHECK(l.until_down() == after_grace);
}

TEST_CASE("stand-ins: a node that owns nothing is waited for",
          "[unit][coordinator]") {
  standby_lab l{1};
  REQUIRE(l.row(0).owner != l.still);
  CHECK(l.until_down() == after_grace);
}
