// A node that comes back with an old copy of its disk.
#include "cluster.hpp"

#include <test/sim/seeds.hpp>

using namespace troupe;
using namespace troupe::sim;
using namespace std::chrono_literals;

TEST_CASE("a node whose disk is older than what it acknowledged catches up",
          "[sim][scenario]") {
  for (auto seed : troupe::test::seeds_of(40)) {
    INFO(troupe::test::replay_of(seed));
    cluster c{3 + static_cast<unsigned>(seed % 3), 10, false, seed};
    auto& node = c.other_than(c.w.leader()->id());
    auto put_back = node.disk().copy();
    // As few changes as many: with snapshots in between, or without.
    for (std::uint64_t n = 0; n < 1 + seed % 5 * 20; ++n) {
      auto p = static_cast<partition_id>(n % 10);
      c.w.move("a", p, c.other_than(c.owner(p)).name());
      c.w.run_for(30ms);
    }
    c.w.rebalance();
    c.calm();
    node.crash();
    put_back();
    if (seed % 2 == 0)
      c.w.run_for(2s);
    node.start();
    c.calm(10s);
    CHECK(node.core().map().version() == c.map().version());
  }
}
