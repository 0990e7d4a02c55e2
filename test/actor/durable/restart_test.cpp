// Announced restarts of nodes that own durable partitions.
#include "accounts.hpp"

#include <algorithm>

#include <test/tier.hpp>

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;
using testing::cluster;

namespace {

constexpr partition_id twelve = 12;

testing::cluster_options handing_over(std::uint64_t seed = 1) {
  testing::cluster_options out;
  out.seed = seed;
  out.settings.restart_hands_over = true;
  return out;
}

testing::region spawn_bank(cluster& c, region_options options = {}) {
  options.partitions = twelve;
  options.durability = durability::replicated;
  auto out = c.spawn_region("bank", account, options);
  c.settle();
  c.run_for(1s); // there are three copies
  return out;
}

/// Each partition answers through the node, with this total.
void deposit(const testing::region& bank, std::size_t node, std::int64_t then) {
  for (partition_id p = 0; p < twelve; ++p)
    REQUIRE(bank.ask<Total>(node, to_partition{p, "k"}, add(1)).value()
            == then);
}

std::size_t owned(const testing::region& by, std::size_t node) {
  std::size_t out = 0;
  for (partition_id p = 0; p < by.partitions(); ++p)
    out += by.owner(p) == node ? 1 : 0;
  return out;
}

} // namespace

TEST_CASE("durable restart: keepers go on while each node is away in turn",
          "[actor][durable][restart][long]") {
  std::size_t nodes = GENERATE(3, 4, 6);
  testing::for_each_seed(1, 4, [&](std::uint64_t seed) {
    cluster c{nodes, handing_over(seed)};
    auto bank = spawn_bank(c, {.standby = seed % 2 == 0});
    std::int64_t sum = 0;
    for (std::size_t node = 0; node < nodes; ++node) {
      c.stop(node, node::stop_kind::restart);
      REQUIRE(owned(bank, node) == 0);
      ++sum;
      for (partition_id p = 0; p < twelve; ++p) {
        auto began = c.now();
        auto has =
            bank.ask<Total>((node + 1) % nodes, to_partition{p, "k"}, add(1));
        REQUIRE(has.value() == sum);
        REQUIRE(c.now() - began < cluster_settings{}.keeper_patience);
      }
      c.start(node);
      c.run_for(3s);
      c.settle();
      REQUIRE(owned(bank, node) == twelve / nodes);
    }
  });
}

TEST_CASE("durable restart: what no keeper is to take waits for its owner",
          "[actor][durable][restart]") {
  auto options = handing_over();
  region_options region;
  SECTION("without the setting") {
    options.settings.restart_hands_over = false;
  }
  SECTION("answers need the disk of the owner") {
    region.copies_min = 3;
  }
  SECTION("only the owner has what the partitions want") {
    options.nodes = {{.labels = {{"gpu", "yes"}}}, {}, {}};
    region.wants = {{"0-11", "gpu=yes"}};
  }
  cluster c{3, options};
  auto bank = spawn_bank(c, region);
  deposit(bank, 1, 1);
  auto before = owned(bank, 0);
  REQUIRE(before > 0);
  c.stop(0, node::stop_kind::restart);
  c.run_for(2s);
  CHECK(owned(bank, 0) == before);
  c.start(0);
  c.settle();
  deposit(bank, 1, 2);
}

TEST_CASE("durable restart: regions in memory keep their owner beside it",
          "[actor][durable][restart]") {
  cluster c{3, handing_over()};
  auto memory =
      c.spawn_region("memory", account,
                     {.partitions = twelve, .durability = durability::none});
  auto bank = spawn_bank(c);
  deposit(memory, 1, 1);
  c.stop(0, node::stop_kind::restart);
  CHECK(owned(bank, 0) == 0);
  CHECK(owned(memory, 0) == 4);
  c.start(0);
  c.settle();
  deposit(memory, 1, 2);
}

TEST_CASE("a node that stops does not say that nothing came of an open request",
          "[actor][durable][restart]") {
  testing::cluster c{3};
  auto silent = c.spawn_region(
      "silent",
      [](stateful_partition<std::vector<caf::response_promise>>* self) {
        return caf::behavior{[=](const std::string&, const Add&) {
          return self->state.emplace_back(self->make_response_promise());
        }};
      },
      {.partitions = 1, .disposable = true});
  c.settle();
  auto asks = (*silent.owner(0) + 1) % 3;
  auto open = silent.request(asks, "alice", add(1));
  c.run_for(10ms);
  c.stop(asks, node::stop_kind::restart);
  CHECK(open.code() == errc::outcome_unknown);
}

TEST_CASE("durable stops: partitions that lack a keeper do not cost those in "
          "memory their states",
          "[actor][durable][restart]") {
  testing::for_each_seed(1, troupe::test::scaled(12), [&](std::uint64_t seed) {
    cluster c{3, {.seed = seed}};
    auto memory =
        c.spawn_region("memory", account,
                       {.partitions = twelve, .durability = durability::none});
    auto bank = spawn_bank(c, {.copies_min = 3});
    deposit(memory, 0, 1);
    deposit(bank, 0, 1);
    c.stop(2);
    for (std::uint64_t i = 0; i < seed * seed; ++i)
      bank.tell(0, "waits" + std::to_string(i), add(1));
    c.run_for(1s);
    auto began = c.now();
    c.stop(1);
    CHECK(c.now() - began < 15s);
    c.stop(0);
    for (std::size_t node = 0; node < 3; ++node)
      c.start((node + seed) % 3);
    c.settle();
    deposit(memory, 0, 2);
    deposit(bank, 0, 2);
  });
}
