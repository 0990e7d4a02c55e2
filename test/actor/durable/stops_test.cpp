// Stops of nodes that cannot give everything away.
#include "two_regions.hpp"

#include <algorithm>
#include <array>

#include <test/tier.hpp>

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;
using testing::cluster;

namespace {

auto stops_in(std::chrono::seconds span) {
  return [span](stateful_partition<accounts>* self) {
    self->before_stop([=] { // it waits for its timeout
      auto deaf = self->spawn<caf::linked>(
          [](caf::stateful_actor<caf::response_promise>* child) {
            return caf::behavior{[=](int) {
              return child->state = child->make_response_promise();
            }};
          });
      self->request(deaf, span, 1).then([](int) {}, [](caf::error&) {});
    });
    return account(self);
  };
}

} // namespace

TEST_CASE("stops: the last host of a region saves it, though other nodes run",
          "[actor][durable][restart]") {
  testing::cluster_options options{.nodes = {{.roles = {"vault"}}, {}, {}}};
  cluster c{3, options};
  auto how = GENERATE(durability::none, durability::replicated);
  auto vault = c.spawn_region("vault", account,
                              {.partitions = 4,
                               .roles = {"vault"},
                               .durability = how,
                               .copies_min = 1});
  if (GENERATE(false, true))
    c.spawn_region("shared", account,
                   {.partitions = 6, .durability = durability::none});
  c.settle();
  c.run_for(3s);
  REQUIRE(vault.ask<Total>(1, "alice", add(3)).value() == 3);
  c.stop(0);
  c.run_for(GENERATE(1s, 50s));
  c.start(0);
  c.settle();
  CHECK(ask(vault, 1, "alice") == 3);
}

TEST_CASE(
    "stops: a keeper waits for no copy whose owner is away since all stopped",
    "[actor][durable][restart]") {
  cluster c{3};
  auto bank = c.spawn_region(
      "bank", account, {.partitions = 1, .durability = durability::replicated});
  c.settle();
  c.run_for(3s);
  c.stop(0);
  REQUIRE(bank.ask<Total>(1, "alice", add(3)).value() == 3);
  c.stop(1);
  c.stop(2);
  c.start(0);
  c.start(1);
  c.run_for(5s);
  auto began = c.now();
  c.stop(1);
  CHECK(c.now() - began < 10s);
  c.start(1);
  c.start(2);
  c.settle();
  CHECK(ask(bank, 1, "alice") == 3);
}

TEST_CASE("stops: all stop in any order, and one is the only host of a region",
          "[actor][durable][restart]") {
  testing::cluster_options options{.nodes = {{.roles = {"vault"}}, {}, {}}};
  if (GENERATE(false, true))
    options.nodes[2].weight = 0;
  std::array<std::size_t, 3> order{0, 1, 2};
  for (auto turns = GENERATE(range(0, 6)); turns > 0; --turns)
    std::ranges::next_permutation(order);
  CAPTURE(order, options.nodes[2].weight);
  cluster c{3, options};
  std::array regions{
      c.spawn_region("vault", account,
                     {.partitions = 2,
                      .roles = {"vault"},
                      .durability = durability::none}),
      c.spawn_region("shared", account,
                     {.partitions = 6, .durability = durability::none})};
  c.settle();
  c.run_for(3s);
  for (auto& one : regions)
    REQUIRE(one.ask<Total>(1, "alice", add(3)).value() == 3);
  for (auto node : order)
    c.stop(node);
  for (auto node : order)
    c.start(node);
  c.settle();
  for (auto& one : regions)
    CHECK(ask(one, 1, "alice") == 3);
}

TEST_CASE("stops: only states in memory wait long for the last node of all",
          "[actor][durable][restart][long]") {
  cluster c{3, GENERATE(range(1u, 6u))};
  auto bank = c.spawn_region(
      "bank", account, {.partitions = 6, .durability = durability::replicated});
  auto cache = c.spawn_region(
      "cache", account, {.partitions = 6, .durability = durability::none});
  c.settle();
  c.run_for(3s);
  cache.ask<Total>(1, "alice", add(5));
  bank.ask<Total>(1, "alice", add(3));
  c.stop(0);
  if (GENERATE(false, true)) // node 0 is no keeper any more
    bank.ask<Total>(1, "alice", add(0));
  c.stop(1);
  c.stop(2);
  c.start(0);
  c.start(1);
  c.run_for(25s);
  CHECK(bank.owner("alice") == 2);
  c.run_for(15s);
  for (partition_id p = 0; p < 6; ++p)
    REQUIRE(bank.stage(p) == stage::running);
  CHECK(bank.ask<Total>(0, "alice", add(1)).value() == 4);
  c.run_for(5min);
  c.start(2);
  c.settle();
  CHECK(ask(cache, 0, "alice") == 5);
  CHECK(ask(bank, 2, "alice") == 4);
}

TEST_CASE("stops: a restart has time for a slow partition that is on its way",
          "[actor][durable][restart]") {
  cluster c{3};
  auto bank = c.spawn_region("bank", stops_in(9s),
                             {.partitions = 1, .durability = durability::none});
  bank.ask<Total>(0, "alice", add(3));
  auto next = (*bank.owner(0) + 1) % 3;
  bank.move(0, next);
  c.restart(next);
  c.settle();
  CHECK(ask(bank, 0, "alice") == 3);
}

TEST_CASE("stops: a leader goes though the other voters are drained",
          "[actor][durable][restart]") {
  cluster c{3};
  c.spawn_region("bank", account,
                 {.partitions = 2, .durability = durability::none});
  c.settle();
  c.add_node();
  c.run_for(3s);
  auto leader = *c.leader();
  c.drain((leader + 1) % 3);
  c.drain((leader + 2) % 3);
  auto began = c.now();
  c.stop(leader);
  CHECK(c.now() - began < 5s);
}

TEST_CASE("stops: the empty one of two does not leave with the only vote",
          "[actor][durable][restart]") {
  cluster c{2};
  auto bank = c.spawn_region("bank", account,
                             {.partitions = 1, .durability = durability::none});
  bank.ask<Total>(0, "alice", add(3));
  c.drain(0);
  c.stop(1);
  auto began = c.now();
  c.stop(0);
  CHECK(c.now() - began < 5s);
  c.start(0);
  c.start(1);
  c.settle();
  CHECK(ask(bank, 0, "alice") == 3);
}

TEST_CASE("stops: who takes the majority along waits for others' slow stops",
          "[actor][durable][restart]") {
  testing::cluster_options options;
  options.settings.stop_deadline = 20s;
  cluster c{3, options};
  auto bank = c.spawn_region("bank", stops_in(18s),
                             {.partitions = 1, .durability = durability::none});
  bank.ask<Total>(0, "alice", add(3));
  auto owner = *bank.owner(0);
  for (std::size_t i = 1; i <= 3; ++i)
    c.stop((owner + i) % 3);
  for (std::size_t node = 0; node < 3; ++node)
    c.start(node);
  c.settle();
  CHECK(ask(bank, 0, "alice") == 3);
}

TEST_CASE("stops: an only host that runs nothing lets others save first",
          "[actor][durable][restart]") {
  cluster c{2, {.nodes = {{}, {.weight = 0}}}};
  auto cache = c.spawn_region(
      "cache", account, {.partitions = 1, .durability = durability::none});
  c.settle();
  REQUIRE(cache.ask<Total>(0, "alice", add(3)).value() == 3);
  auto third = c.add_node({.roles = {"vault"}, .weight = 0});
  c.settle();
  cache.set_roles({"vault"});
  c.run_for(3s);
  REQUIRE(cache.owner(0) == 0);
  for (std::size_t node : {std::size_t{1}, third, std::size_t{0}})
    c.stop(node);
  start_all(c);
  CHECK(ask(cache, 0, "alice") == 3);
}

TEST_CASE("stops: a drain that is taken back at any time loses nothing",
          "[actor][durable][restart][long]") {
  for (auto after = 100ms; after < 300ms; after += 4ms) {
    CAPTURE(after.count());
    two_regions c{{.delay_max = 8ms, .disk_delay_max = 8ms, .nodes = {{}, {}}},
                  {.partitions = 1},
                  {.partitions = 6}};
    c.request_stop(1);
    c.run_for(after);
    try {
      c.undrain(1);
    } catch (const testing::refused&) {
      continue; // it has gone
    }
    c.stop(0);
    c.run_until([&] { return !c.running(1); });
    c.check_money();
  }
}

TEST_CASE("stops: nobody waits for a partition that lacks keepers to move",
          "[actor][durable][restart]") {
  two_regions c{{.nodes = {{}, {}, {}}},
                {.partitions = 3, .copies_min = 3},
                {.partitions = 1}};
  c.stop(2);
  c.pay(0);
  c.run_for(650ms);
  c.drain(0);
  c.stop_in_turn({1});
  c.check_money();
}

TEST_CASE("stops: all is saved though a voter has died unnoticed",
          "[actor][durable][restart][long]") {
  auto grace = GENERATE(0s, 10s, 60s);
  auto lease = grace == 60s ? 20s : 1s;
  auto weight = GENERATE(0U, 100U);
  CAPTURE(grace.count(), lease.count(), weight);
  testing::for_each_seed(1, 8, [&](std::uint64_t seed) {
    cluster c{3,
              {.seed = seed,
               .settings = {.lease = lease,
                            .margin = lease / 1s * 100ms,
                            .crash_grace = grace},
               .nodes = {{}, {}, {.weight = weight}}}};
    auto cache = c.spawn_region(
        "cache", account, {.partitions = 1, .durability = durability::none});
    cache.ask<Total>(0, "alice", add(3));
    c.run_for(2s);
    REQUIRE(cache.owner(0) != 2);
    c.crash(2);
    c.stop(seed % 2);
    c.stop(1 - seed % 2);
    start_all(c);
    CHECK(ask(cache, 0, "alice") == 3);
  });
}

TEST_CASE("stops: all is saved though a voter is about to restart",
          "[actor][durable][restart]") {
  cluster c{3};
  auto cache = c.spawn_region(
      "cache", account, {.partitions = 1, .durability = durability::none});
  auto slow = c.spawn_region("slow", stops_in(GENERATE(2s, 8s)),
                             {.partitions = 1, .durability = durability::none});
  cache.ask<Total>(0, "alice", add(3));
  c.settle();
  auto last = *cache.owner(0);
  auto restarts = *slow.owner(0);
  REQUIRE(last != restarts);
  c.request_stop(restarts, node::stop_kind::restart);
  c.stop(3 - last - restarts);
  c.run_until([&] { return !c.running(restarts); });
  c.stop(last);
  start_all(c);
  CHECK(ask(cache, 0, "alice") == 3);
}

TEST_CASE("stops: partitions go on when a voter that was in doubt is back",
          "[actor][durable][restart]") {
  cluster c{
      3, {.settings = {.slow_grace = 1min}, .nodes = {{}, {}, {.weight = 0}}}};
  auto cache = c.spawn_region(
      "cache", account, {.partitions = 1, .durability = durability::none});
  cache.ask<Total>(0, "alice", add(3));
  c.run_for(2s);
  auto stays = *cache.owner(0);
  c.pause(2);
  c.request_stop(1 - stays);
  c.run_for(10s);
  REQUIRE(c.running(1 - stays));
  c.resume(2);
  c.run_until([&] { return !c.running(1 - stays); });
  CHECK(ask(cache, stays, "alice") == 3);
}

TEST_CASE("stops: when all restart, a majority stays for who saves slowly",
          "[actor][durable][restart]") {
  testing::for_each_seed(1, 6, [](std::uint64_t seed) {
    cluster c{3 + seed % 3, seed};
    auto cache =
        c.spawn_region("cache", stops_in(6s),
                       {.partitions = 1, .durability = durability::none});
    cache.ask<Total>(0, "alice", add(3));
    auto began = c.now();
    for (std::size_t one = 0; one < c.size(); ++one)
      c.request_stop(one, node::stop_kind::restart);
    for (std::size_t one = 0; one < c.size(); ++one)
      c.run_until([&] { return !c.running(one); });
    CHECK(c.now() - began < 10s);
    start_all(c);
    CHECK(ask(cache, 0, "alice") == 3);
  });
}

TEST_CASE("stops: a drain waits for the only taker, which restarts",
          "[actor][durable][restart]") {
  const testing::node_traits host{.roles = {"cache"}};
  cluster c{GENERATE(2U, 3U), {.nodes = {host, host}}};
  auto cache = c.spawn_region(
      "cache", account,
      {.partitions = 1, .roles = {"cache"}, .durability = durability::none});
  c.spawn_region("shared", account,
                 {.partitions = 1, .durability = durability::none});
  cache.ask<Total>(0, "alice", add(3));
  c.settle();
  auto goes = *cache.owner(0);
  auto takes = 1 - goes;
  c.stop(takes, node::stop_kind::restart);
  c.request_stop(goes);
  c.run_for(3s);
  c.start(takes);
  c.run_until([&] { return !c.running(goes); });
  CHECK(ask(cache, takes, "alice") == 3);
}

TEST_CASE("stops: a restart saves though the majority is only just back",
          "[actor][durable][restart]") {
  testing::for_each_seed(1, troupe::test::scaled(40), [](std::uint64_t seed) {
    cluster c{2, {.seed = seed, .delay_max = 10ms}};
    auto cache = c.spawn_region(
        "cache", account, {.partitions = 1, .durability = durability::none});
    cache.ask<Total>(0, "alice", add(3));
    auto owner = *cache.owner(0);
    auto ups = [&] {
      return std::ranges::count(c.events(), proto::EVENT_KIND_NODE_UP,
                                &event::kind);
    };
    auto before = ups();
    c.restart(1 - owner, 4s);
    c.run_until([&] { return ups() > before; });
    c.restart(owner);
    c.settle();
    CHECK(ask(cache, 0, "alice") == 3);
  });
}
