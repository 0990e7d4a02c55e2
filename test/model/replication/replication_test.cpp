#include <test/catch.hpp>

#include <cstdio>
#include <string>

#include <test/model/explorer.hpp>

#include "world.hpp"

using namespace troupe;
using namespace troupe::model;

namespace {

constexpr std::size_t states_max = 2'000'000;
constexpr std::size_t states_max_full = 40'000'000;

void expect_sound(const scenario& what, std::size_t most = states_max) {
  world w{what};
  auto found = explore(w, most);
  std::printf("%-50s %9zu states %10zu steps  depth %2zu  %6zu quiet "
              "%6.1f s  %s\n",
              what.name.c_str(), found.states, found.steps, found.depth,
              found.quiet, found.seconds,
              !found.broken.empty() ? found.broken.c_str()
              : found.whole         ? "ok"
                                    : "too many");
  std::size_t i = 1;
  for (auto& step : found.trace)
    std::printf("    %2zu. %s\n", i++, step.c_str());
  std::fflush(stdout);
  INFO(what.name);
  CHECK(found.broken == "");
  CHECK(found.whole);
  CHECK(found.quiet > 0);
}

void expect_sound_if_cut(scenario what, std::size_t most = states_max) {
  what.gives_way = false;
  expect_sound(what, most);
}

} // namespace

TEST_CASE("model: small scenarios of replication lose nothing",
          "[model][keep]") {
  expect_sound({.name = "2 keepers: 1 event, 2 new owners",
                .replicas = 2,
                .events = 1,
                .losses = 2});
  expect_sound({.name = "1 event, 1 keeper dropped, 1 cut",
                .events = 1,
                .cuts = 1,
                .drops = 1,
                .learners = true});
  expect_sound({.name = "the same, and it deletes its copy",
                .events = 1,
                .cuts = 1,
                .drops = 1,
                .learners = true,
                .wanted = 2});
}

TEST_CASE("model: what a durable partition answered is never lost",
          "[model][keep][long]") {
  expect_sound({.name = "1 event, 1 new owner", .events = 1, .losses = 1});
  expect_sound({.name = "1 event, 1 move", .events = 1, .moves = 1});
  expect_sound_if_cut(
      {.name = "2 events, 1 new owner", .events = 2, .losses = 1});
  expect_sound_if_cut({.name = "2 events, 1 move", .events = 2, .moves = 1});
  expect_sound_if_cut({.name = "1 event, 1 new owner, 1 cut",
                       .events = 1,
                       .losses = 1,
                       .cuts = 1});
  expect_sound({.name = "2 keepers: 1 event, 1 new owner, 1 crash",
                .replicas = 2,
                .events = 1,
                .losses = 1,
                .crashes = 1});
  expect_sound_if_cut({.name = "2 keepers: 2 events, 1 new owner, states",
                       .replicas = 2,
                       .events = 2,
                       .losses = 1,
                       .saves = 1,
                       .cleans = 1,
                       .rests = 1});
}

TEST_CASE("model: keepers leave and join, and nothing is lost",
          "[model][keep][long]") {
  expect_sound({.name = "1 keeper and learners: 2 events, 1 cut",
                .replicas = 1,
                .events = 2,
                .cuts = 1,
                .learners = true});
  expect_sound_if_cut({.name = "1 event, 1 keeper dropped, 1 crash",
                       .events = 1,
                       .crashes = 1,
                       .drops = 1,
                       .learners = true});
  expect_sound_if_cut({.name = "the same, and it deletes its copy",
                       .events = 1,
                       .crashes = 1,
                       .drops = 1,
                       .learners = true,
                       .wanted = 2});
  expect_sound_if_cut({.name = "1 keeper and learners: 1 event, 1 new owner",
                       .replicas = 1,
                       .events = 1,
                       .losses = 1,
                       .learners = true});
}

TEST_CASE("model: spare copies are deleted, and no others [INV-KEEP-14]",
          "[model][keep][long]") {
  expect_sound({.name = "1 keeper and learners: 1 event, 1 offer",
                .replicas = 1,
                .events = 1,
                .learners = true,
                .wanted = 1,
                .offers = 1});
  expect_sound_if_cut({.name = "1 event, 1 new owner, 1 offer",
                       .events = 1,
                       .losses = 1,
                       .learners = true,
                       .wanted = 2,
                       .offers = 1});
}

TEST_CASE("model: earlier copies of disks are put back, and nothing is lost",
          "[model][keep][long]") {
  expect_sound({.name = "2 events, 1 disk", .events = 2, .restored = 1});
  expect_sound({.name = "2 keepers: 1 event, 1 disk, 1 new owner",
                .replicas = 2,
                .events = 1,
                .losses = 1,
                .restored = 1});
}

// The large ones, by name: up to some minutes and gigabytes each.
TEST_CASE("model: durable partitions, all of it", "[.][full]") {
  SECTION("giving way") {
    expect_sound({.name = "2 events, 1 new owner", .events = 2, .losses = 1},
                 states_max_full);
    expect_sound({.name = "2 events, 1 move", .events = 2, .moves = 1},
                 states_max_full);
    expect_sound({.name = "1 event, 1 keeper dropped, 1 crash",
                  .events = 1,
                  .crashes = 1,
                  .drops = 1,
                  .learners = true},
                 states_max_full);
  }
  SECTION("disks") {
    expect_sound({.name = "1 event, 2 disks", .events = 1, .restored = 2},
                 states_max_full);
  }
  SECTION("crash") {
    expect_sound_if_cut({.name = "1 event, 1 new owner, 1 crash",
                         .events = 1,
                         .losses = 1,
                         .crashes = 1},
                        states_max_full);
  }
  SECTION("states") {
    expect_sound_if_cut({.name = "2 events, 1 new owner, states",
                         .events = 2,
                         .losses = 1,
                         .saves = 1,
                         .cleans = 1},
                        states_max_full);
  }
  SECTION("dropped") {
    expect_sound_if_cut({.name = "1 event, 1 keeper dropped, 1 new owner",
                         .events = 1,
                         .losses = 1,
                         .drops = 1,
                         .learners = true},
                        states_max_full);
  }
  SECTION("moves") {
    expect_sound_if_cut({.name = "1 event, 1 keeper dropped, 1 move",
                         .events = 1,
                         .drops = 1,
                         .learners = true,
                         .moves = 1},
                        states_max_full);
  }
  SECTION("learners") {
    expect_sound_if_cut({.name = "1 keeper and learners: 1 event, 1 crash",
                         .replicas = 1,
                         .events = 1,
                         .crashes = 1,
                         .learners = true},
                        states_max_full);
  }
}
