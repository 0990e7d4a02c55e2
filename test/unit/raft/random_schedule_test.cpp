#include <test/catch.hpp>
#include <test/sim/seeds.hpp>

#include "simulation.hpp"

using namespace troupe::raft;

namespace {

// A different group for each seed: sizes, settings and faults.
sim::plan plan_of(std::uint64_t seed) {
  random_engine random{seed * 977 + 5};
  sim::plan out;
  out.seed = seed;
  auto& cfg = out.cfg;
  cfg.election_ticks = 5;
  cfg.pre_vote = random.below(3) != 0;
  cfg.check_quorum = random.below(3) != 0;
  cfg.step_down_on_removal = random.below(4) != 0;
  cfg.batch_appends = random.below(2) == 0;
  cfg.append_bytes_max = random.below(2) == 0 ? 0 : 64;
  cfg.inflight_max = 1 + random.below(4);
  cfg.uncommitted_bytes_max = random.below(4) == 0 ? 8 : 0;
  cfg.applying_bytes_max = random.below(2) == 0 ? 1 : 1 << 20;
  cfg.log_tail = random.below(8);
  cfg.priority = static_cast<std::int32_t>(random.below(3)) - 1;
  constexpr std::size_t sizes[] = {1, 2, 3, 3, 3, 4, 5};
  out.voters = sizes[random.below(7)];
  out.spares = random.below(3);
  out.crash = random.below(3) * 4;
  out.write = 20 + random.below(70);
  out.drop = random.below(15);
  out.cut = random.below(4) * 2;
  out.change = random.below(2) * 3;
  out.compact = random.below(2) * 2;
  switch (seed % 4) {
  case 1: // leaders that come and go before their entries are everywhere
    cfg.append_bytes_max = 0;
    cfg.pre_vote = cfg.check_quorum = false;
    out.voters = 3 + 2 * random.below(2);
    out.spares = out.change = out.compact = 0;
    out.campaign = 15;
    out.write = 60;
    out.cut = 4;
    break;
  case 2: // changes that are committed long before they are applied
    out.voters = 3 + random.below(3);
    out.apply = 2;
    out.change = 20;
    out.remove = 60;
    out.crash = 0;
    out.cut = 4;
    break;
  case 3: // leaders that probe anywhere, members with long lost tails
    out.spares = out.change = out.compact = out.crash = 0;
    out.voters = 3;
    out.resend = 80;
    out.drop = 20;
    out.cut = 3;
    out.campaign = 4;
    break;
  default:
    break;
  }
  cfg.lease_reads = cfg.check_quorum && random.below(3) == 0;
  if (random.below(3) == 0)
    cfg.inflight_bytes_max = 8;
  cfg.eager_learners_max = random.below(2);
  return out;
}

} // namespace

TEST_CASE(
    "raft: no schedule of faults breaks an invariant, and every one heals",
    "[unit][raft]") {
  auto seeds = troupe::test::seeds_of(320);
  std::size_t elections = 0;
  std::size_t reads = 0;
  std::size_t changes = 0;
  std::size_t installs = 0;
  std::uint64_t committed = 0;
  for (auto seed : seeds) {
    INFO(troupe::test::replay_of(seed));
    auto plan = plan_of(seed);
    sim::simulation x{plan};
    x.run();
    REQUIRE(x.failure() == "");
    if (plan.change + plan.spares == 0 && seed % 8 > 3)
      x.heal_by_quorum();
    else
      x.heal();
    REQUIRE(x.failure() == "");
    elections += x.elections();
    reads += x.reads_answered();
    changes += x.changes_applied();
    installs += x.installs();
    committed += x.committed().value;
  }
  if (seeds.size() == 1)
    return;
  // The schedules must reach what they are to test.
  CHECK(elections > 5 * seeds.size());
  CHECK(reads > 5 * seeds.size());
  CHECK(changes > seeds.size());
  CHECK(installs > seeds.size() / troupe::test::by_tier(20, 5));
  CHECK(committed > 30 * seeds.size());
}

TEST_CASE("raft: the same seed gives the same run", "[unit][raft]") {
  sim::simulation a{plan_of(7)};
  sim::simulation b{plan_of(7)};
  a.run();
  b.run();
  CHECK(a.committed() == b.committed());
  CHECK(a.elections() == b.elections());
  CHECK(a.reads_answered() == b.reads_answered());
}
