// Durable partitions of which no keeper is up.
#include "accounts.hpp"

#include <algorithm>

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;
using testing::cluster;

namespace {

/// Nodes 4 to 6 may keep the partition, and four others hold the majority.
/// Alice has 1 on the disk of node 4, 2 on that of node 5 and 3 on the last.
struct dwindling {
  static testing::cluster_options options() {
    testing::node_traits vault{.roles = {"vault"}};
    return {.nodes = {{}, {}, {}, {}, vault, vault, vault}};
  }

  dwindling() {
    c.spawn_region(
        "other", account,
        {.durability = durability::none}); // who hosts nothing does not vote
    c.settle();
    c.run_for(10s);
    for (std::size_t node : {4, 5, 6}) {
      bank.ask<Total>(3, "alice", add(1));
      c.run_for(2s); // the logs know that it is kept
      c.crash(node);
      c.run_for(3s);
    }
    c.start(4);
    c.start(5);
    c.run_for(8s);
    REQUIRE_FALSE(bank.owner(0));
  }

  cluster c{7, options()};
  testing::region bank = c.spawn_region("bank", account,
                                        {.partitions = 1,
                                         .roles = {"vault"},
                                         .durability = durability::replicated,
                                         .copies_min = 1});
};

} // namespace

TEST_CASE("stranded: nodes say whose disk is missed, and it goes on with that",
          "[actor][durable][stranded]") {
  dwindling d;
  auto told = d.c.local_events(3);
  std::erase_if(
      told, [](auto& one) { return one.kind() != proto::EVENT_KIND_STRANDED; });
  REQUIRE(told.size() == 1);
  CHECK(told[0].region() == "bank");
  CHECK(told[0].text().ends_with("replicas are on n6"));
  CHECK_THROWS_WITH(d.bank.move(0, 4), has_text("--accept-loss"));
  d.c.start(6);
  CHECK(ask(d.bank, 3, "alice") == 3);
}

TEST_CASE("stranded: who accepts the loss gets the newest copy that is left, "
          "and what was given up stays so",
          "[actor][durable][stranded]") {
  dwindling d;
  d.bank.accept_loss(0, GENERATE(4u, 5u));
  CHECK(d.bank.ask<Total>(3, "alice", add(10)).value() == 12);
  auto lost = std::ranges::find_if(d.c.events(), [&](const event& x) {
    return x.kind() == proto::EVENT_KIND_STATE_LOST
           && x.region() == d.bank.name();
  });
  REQUIRE(lost != d.c.events().end());
  CHECK(lost->text().ends_with("on n5"));
  d.c.start(6);
  d.c.run_until([&] { return d.bank.keepers(0).size() == 3; }, 10s);
  d.c.crash(4);
  d.c.run_for(3s);
  d.c.crash(5);
  d.c.run_until([&] { return d.bank.owner(0) == 6; }, 10s);
  CHECK(ask(d.bank, 3, "alice") == 12);
}

TEST_CASE("stranded: the copy of a node that has just come up counts",
          "[actor][durable][stranded][long]") {
  dwindling d;
  d.c.crash(5);
  d.c.run_for(8s);
  d.c.start(5);
  d.c.run_for(GENERATE(300ms, 450ms, 900ms));
  d.bank.accept_loss(0, 4);
  CHECK(ask(d.bank, 3, "alice") == 2);
}

TEST_CASE("stranded: without any copy no loss is accepted",
          "[actor][durable][stranded]") {
  dwindling d;
  auto fresh = d.c.add_node({.roles = {"vault"}});
  for (std::size_t node : {4, 5}) {
    d.c.crash(node);
    d.c.run_for(3s);
  }
  CHECK_THROWS_WITH(d.bank.accept_loss(0, fresh), has_text("--empty"));
}

TEST_CASE("stranded: one in quarantine does not keep the cluster at rest",
          "[actor][durable][stranded]") {
  cluster c{3};
  bool broken = false;
  auto bank =
      c.spawn_region("bank",
                     [&](stateful_partition<accounts>* self) {
                       self->on_start([&](epoch) {
                         if (broken)
                           throw std::runtime_error{"not in this release"};
                       });
                       return account(self);
                     },
                     {.partitions = 1, .durability = durability::replicated});
  auto other = c.spawn_region(
      "other", account, {.partitions = 3, .durability = durability::none});
  c.settle();
  c.run_for(2s);
  broken = true;
  for (std::size_t n : {0, 1, 2})
    c.stop(n);
  for (std::size_t n : {0, 1, 2})
    c.start(n);
  c.settle();
  REQUIRE_FALSE(bank.owner(0));
  auto away = *other.owner(0);
  c.stop(away, node::stop_kind::restart);
  c.run_for(1min); // twice the restart_grace
  CHECK(other.stage(0) == stage::running);
}

TEST_CASE("stranded: a start that never ran does not make a copy the newest",
          "[actor][durable][stranded][long]") {
  cluster c{7, dwindling::options()};
  auto bank = c.spawn_region("bank", account,
                             {.partitions = 1,
                              .roles = {"vault"},
                              .durability = durability::replicated});
  c.spawn_region("other", account, {.durability = durability::none});
  c.settle();
  c.run_for(10s);
  if (bank.owner(0) != 6)
    bank.move(0, 6);
  c.settle();
  auto pay = [&](int cents) {
    bank.ask<Total>(3, "alice", add(cents));
    c.run_for(2s); // the logs know that it is kept
  };
  auto crash = [&](std::size_t node) {
    c.crash(node);
    c.run_for(3s);
  };
  pay(1);
  c.copy_disk(4);
  if (GENERATE(false, true))
    pay(10);
  else // node 5 has it, and does not know that it was answered
    bank.ask<Total>(3, "alice", add(10));
  crash(5);
  pay(100);
  c.crash(4);
  crash(6);
  c.restore_disk(4);
  c.start(4);
  c.run_until([&] { return bank.owner(0) == 4; });
  c.run_for(2s);
  REQUIRE(bank.stage(0) == stage::starting); // it waits for node 6
  crash(4);
  bank.set_copies_min(1);
  c.start(6);
  c.run_until([&] { return bank.stage(0) == stage::running; });
  crash(6);
  c.start(4);
  c.start(5);
  c.run_for(8s);
  bank.accept_loss(0, GENERATE(4u, 5u));
  CHECK(ask(bank, 3, "alice") == 11);
}

TEST_CASE("stranded: a partition that is only parked does not begin empty",
          "[actor][durable][stranded]") {
  cluster c{4, {.nodes = {{}, {}, {}, {.labels = {{"gpu", "a"}}}}}};
  auto bank = c.spawn_region("bank", account,
                             {.partitions = 1,
                              .durability = durability::replicated,
                              .wants = {{"0", "gpu=a"}},
                              .spill = never_spills});
  bank.ask<Total>(0, "alice", add(1));
  c.settle();
  c.run_for(10s);
  c.crash(3);
  c.run_for(10s);
  REQUIRE_FALSE(bank.owner(0));
  CHECK_THROWS_WITH(bank.start_empty(0, 0),
                    troupe::test::has_text("without --empty"));
  c.start(3);
  CHECK(ask(bank, 0, "alice") == 1);
}

TEST_CASE("stranded: who was to give the state of a partition that is parked "
          "by now does not wait for its start",
          "[actor][durable][stranded]") {
  const testing::node_traits gpu{.labels = {{"gpu", "a"}}};
  cluster c{5, {.nodes = {gpu, gpu}}};
  auto bank = c.spawn_region("bank", account,
                             {.partitions = 1,
                              .durability = durability::replicated,
                              .wants = {{"0", "gpu=a"}},
                              .spill = never_spills});
  bank.ask<Total>(2, "alice", add(1));
  c.settle();
  c.run_for(10s);
  auto owner = bank.owner(0).value();
  auto next = 1 - owner;
  auto replicas = bank.keepers(0);
  auto third = std::ranges::max(replicas);
  REQUIRE(replicas.size() == 3);
  c.pause(next); // it counts as up, and says nothing of its disk
  c.crash(owner);
  c.run_until([&] { return bank.owner(0) == next; });
  c.crash(next);
  c.run_until([&] { return !bank.owner(0); });
  auto since = c.now();
  c.stop(third);
  CHECK(c.now() - since < cluster_settings{}.drain / 2);
}
