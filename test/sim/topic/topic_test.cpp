#include <test/sim/seeds.hpp>

#include "world.hpp"

using namespace topic_sim;

TEST_CASE("topics: moves, splits, lost requests and slow readers cause no gap",
          "[sim][topic]") {
  std::uint32_t partitions = 0;
  for (auto seed : test::seeds_of(600, 100)) {
    INFO(test::replay_of(seed));
    world all{seed,
              {.loss_percent = seed % 2 == 0 ? 0u : 5u,
               .moves = true,
               .splits = true,
               .churn = seed % 3 == 0,
               .slow_readers = true}};
    all.run();
    CHECK(all.violation() == "");
    CHECK(all.gaps == 0);
    CHECK(all.refusals == 0);
    CHECK(all.publications > 500);
    partitions = std::max(partitions, all.partitions());
  }
  CHECK(partitions > 4);
}

TEST_CASE("topics: nothing is lost silently under any fault", "[sim][topic]") {
  int gaps = 0;
  for (auto seed : test::slow_seeds_of(1000, 200)) {
    INFO(test::replay_of(seed));
    world all{seed,
              {.loss_percent = 10,
               .moves = true,
               .splits = true,
               .churn = true,
               .crashes = seed % 4 != 0,
               .cuts = seed % 2 == 0,
               .slow_readers = true,
               .small_limits = seed % 3 == 0}};
    all.run();
    CHECK(all.violation() == "");
    gaps += all.gaps;
  }
  CHECK(gaps > 0);
}
