// A region is deleted under nodes whose programs have it still.
#include "cluster.hpp"

using namespace troupe;
using namespace troupe::sim;
using namespace std::chrono_literals;

namespace {

errc delete_region(cluster& c, bool force, const std::string& name = "a") {
  proto::CommandRequest what;
  auto& cmd = *what.mutable_map()->mutable_delete_region();
  cmd.set_region(name);
  cmd.set_force(force);
  std::optional<errc> out;
  c.w.leader()->request(what, [&](const proto::CommandReply& reply) {
    out = static_cast<errc>(reply.code());
  });
  c.reach([&] { return out.has_value(); });
  return out.value_or(errc::none);
}

/// Only node 1 may run partitions.
cluster_options on_one_node(std::uint64_t seed) {
  auto out = cluster::with(5, 6, false, seed);
  out.labelled = 5;
  out.region.wants = {{{0, 5}, "kind=a"}};
  out.region.spill = never_spills;
  return out;
}

} // namespace

TEST_CASE("deletion: the owner hears of it last, when the region is made again "
          "[INV-MAP-7]",
          "[sim][regions][long]") {
  auto options = on_one_node(GENERATE(range(1, 9)));
  options.region.keep_running = GENERATE(false, true);
  if (GENERATE(false, true)) { // it gets a snapshot
    options.settings.snapshot_every = 2;
    options.settings.keep_tail = 0;
  }
  cluster c{options};
  c.send_all(2);
  c.calm();
  CHECK(delete_region(c, true) == errc::conflict);
  c.w.isolate(node_id{1});
  c.reach([&] {
    return c.w.leader() != nullptr && c.w.leader()->id() != node_id{1}
           && c.row(5).parked;
  });
  c.w.run_for(1s);
  CHECK(delete_region(c, false) == errc::conflict);
  REQUIRE(delete_region(c, true) == errc::none);
  c.w.run_for(2s);
  c.w.stop_faults();
  c.calm();
  CHECK(c.map().is_deleted(region_id{1}));
  CHECK(c.region().id == region_id{2});
  auto& owner = c.node(node_id{1});
  CHECK(owner.core().degraded_since() == boot_time{0});
  for (partition_id p = 0; p < 6; ++p) {
    CHECK(c.runs(p, owner.id()));
    CHECK_FALSE(owner.has_actor(c.key(p)));
  }
}

TEST_CASE("deletion: who runs and does not host the region does not make it "
          "again",
          "[sim][regions]") {
  auto options = on_one_node(GENERATE(range(1, 5)));
  options.labelled = 0;
  cluster c{options};
  auto b = options.region;
  b.name = "b";
  auto& other = c.node(node_id{c.w.leader()->id().value % 5 + 1});
  bool sends = GENERATE(true, false); // else its program has lost the region
  other.core().announce(b, !sends);
  c.w.run_for(1s);
  REQUIRE(c.map().region("b") != nullptr);
  if (!sends) // what it says is on its way while the region is deleted
    other.core().actor_unknown(other.now(), {region_id{2}, 0}, epoch{1});
  REQUIRE(delete_region(c, !sends, "b") == errc::none);
  c.w.run_for(2s);
  CHECK(c.map().region("b") == nullptr);

  b.partitions += 1;
  c.w.leader()->core().announce(b, true);
  c.w.run_for(2s);
  c.hold_promises();
  CHECK(other.alive());
  REQUIRE(c.map().region("b") != nullptr);
  CHECK(c.map().region("b")->settings.partitions == b.partitions);
}
