#include <test/catch.hpp>
#include <test/sim/seeds.hpp>

#include "world.hpp"

using namespace troupe::sim;

namespace {

// The first of these seeds that shows the defect; 0: none.
std::uint64_t seed_that_finds(planted bug, std::uint64_t upto) {
  for (std::uint64_t seed = 1; seed <= upto; ++seed) {
    auto plan = plan_of(seed);
    plan.bug = bug;
    if (bug == planted::forgets_votes) {
      // Members that come back in the middle of an election.
      plan.voters = 3;
      plan.learners = plan.spares = 0;
      plan.membership = plan.disk_faults = plan.pauses = plan.cuts = 0;
      plan.kills = 20;
      plan.fault_every = std::chrono::milliseconds{30};
      plan.loss = 100;
    }
    if (!world{plan}.run().empty())
      return seed;
  }
  return 0;
}

} // namespace

TEST_CASE("[HR-8] group: every history is linearizable, and every run heals",
          "[sim][group]") {
  auto all = troupe::test::slow_seeds_of(800, 200);
  world::reached sum;
  for (auto seed : all) {
    INFO(troupe::test::replay_of(seed));
    world x{plan_of(seed)};
    auto flaw = x.run();
    REQUIRE(flaw == "");
    auto& one = x.count();
    sum.answered += one.answered;
    sum.unknown += one.unknown;
    sum.crashes += one.crashes;
    sum.pauses += one.pauses;
    sum.restores += one.restores;
    sum.joined += one.joined;
    sum.removed += one.removed;
    sum.disk_faults += one.disk_faults;
    sum.lease_reads += one.lease_reads;
  }
  auto seeds = all.size();
  WARN(seeds << " seeds: " << sum.answered << " operations answered, "
             << sum.unknown << " not, " << sum.lease_reads << " lease reads, "
             << sum.crashes << " crashes, " << sum.pauses << " pauses, "
             << sum.restores << " snapshots installed, " << sum.joined
             << " joined, " << sum.removed << " removed, " << sum.disk_faults
             << " disk faults");
  if (seeds < 50)
    return;
  // The runs must reach what they are to test.
  CHECK(sum.answered > 100 * seeds);
  CHECK(sum.lease_reads > 10 * seeds);
  CHECK(sum.crashes > seeds);
  CHECK(sum.pauses > seeds);
  CHECK(sum.restores > seeds / 10);
  CHECK(sum.joined > seeds / 10);
  CHECK(sum.removed > seeds / 20);
  CHECK(sum.disk_faults > seeds / 10);
}

TEST_CASE("group: the same seed gives the same run", "[sim][group]") {
  world a{plan_of(11)};
  world b{plan_of(11)};
  CHECK(a.run() == b.run());
  auto& x = a.operations().operations();
  auto& y = b.operations().operations();
  REQUIRE(x.size() == y.size());
  for (std::size_t i = 0; i < x.size(); ++i)
    REQUIRE(to_string(x[i]) == to_string(y[i]));
}

TEST_CASE("group: a term and a vote that do not reach the disk are found",
          "[sim][group][long]") {
  CHECK(seed_that_finds(planted::forgets_votes, 2000) != 0);
}

TEST_CASE("group: acknowledging what is not on the disk is found",
          "[sim][group][long]") {
  CHECK(seed_that_finds(planted::acks_before_sync, 200) != 0);
}

TEST_CASE("[HR-7] group: a lease that outlasts a stopped process is found",
          "[sim][group][long]") {
  CHECK(seed_that_finds(planted::lease_without_end, 400) != 0);
}

TEST_CASE("group: an unknown outcome told as not done is found",
          "[sim][group]") {
  CHECK(seed_that_finds(planted::denies_unknown, 200) != 0);
}

TEST_CASE("group: a snapshot without its state is found", "[sim][group]") {
  CHECK(seed_that_finds(planted::empty_snapshots, 200) != 0);
}
