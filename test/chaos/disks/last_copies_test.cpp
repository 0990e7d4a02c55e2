// A node is drained, and nobody has taken what it keeps.
#include <test/catch.hpp>
#include <test/chaos/harness/cluster.hpp>

#include <csignal>

using namespace troupe::chaos;
using troupe::test::has_text;

namespace {

// Three voters that keep nothing, and n4 with the only copies.
counter_node& start_with_one_keeper(cluster& c) {
  auto& keeper = c.add();
  for (std::size_t i = 0; i < 3; ++i)
    c[i].flags.insert(c[i].flags.end(), {"--weight", "0"});
  for (std::size_t i = 0; i < 4; ++i)
    c[i].start();
  c.wait_settled();
  REQUIRE(eventually(seconds{20}, [&] { return c[0].all_have_keepers(1, 1); }));
  return keeper;
}

} // namespace

TEST_CASE("a stop that leaves the last copies behind says so",
          "[chaos][durable]") {
  cluster c{{3, 4, {"--durable", "--set", "drain=2s"}}};
  auto& keeper = start_with_one_keeper(c);
  keeper.child.signal(SIGTERM);
  CHECK(keeper.child.wait(seconds{60}) == 1);
  CHECK_THAT(keeper.child.output(),
             has_text("4 durable partitions are on no disk of a node that goes "
                      "on; keep "
                      + keeper.data));
  keeper.start();
  c.add().start();
  c.wait_settled();
  REQUIRE(eventually(seconds{20}, [&] { return c[0].all_have_keepers(2); }));
  keeper.child.signal(SIGTERM);
  CHECK(keeper.child.wait(seconds{60}) == 0);
}
