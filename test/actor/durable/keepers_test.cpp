// Who keeps durable partitions when nodes go.
#include "keepers.hpp"

#include <test/tier.hpp>

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;
using testing::cluster;

TEST_CASE("durable: a node that leaves hands on what it keeps",
          "[actor][durable][keepers]") {
  cluster c{5};
  auto bank = c.spawn_region("bank", account, eight);
  c.settle();
  deposit(bank, 0);
  c.run_for(2s);
  REQUIRE(keeps_any(bank, 3));
  c.stop(3);
  CHECK_FALSE(keeps_any(bank, 3));
  for (partition_id p = 0; p < bank.partitions(); ++p)
    CHECK(bank.keepers(p).size() == 3);
  // Two of the others may be lost at once.
  c.crash(1);
  c.crash(2);
  c.start(1);
  c.settle();
  CHECK(all_have(bank, 0, 1));
}

TEST_CASE("durable: a node that only keeps what others own ends when another "
          "has that",
          "[actor][durable][keepers]") {
  testing::cluster_options options;
  options.disk_delay_max = 50ms;
  cluster c{7, options};
  auto bank = c.spawn_region(
      "bank", account, {.partitions = 1, .durability = durability::replicated});
  c.settle();
  c.run_for(10s);
  auto replicas = bank.keepers(0);
  std::erase(replicas, *bank.owner(0));
  c.stop(replicas.back());
  CHECK_FALSE(keeps_any(bank, replicas.back()));
  CHECK(bank.keepers(0).size() == 3);
}

TEST_CASE("durable: answers do not wait for a keeper that left, though nobody "
          "could take its place",
          "[actor][durable][keepers]") {
  cluster c{3};
  auto bank = c.spawn_region("bank", account, eight);
  c.settle();
  deposit(bank, 0);
  c.run_for(2s);
  REQUIRE(keeps_any(bank, 2));
  c.stop(2);
  CHECK(keeps_any(bank, 2)); // it has all until something is written
  auto began = c.now();
  bank.ask<Total>(0, "a1", add(0));
  CHECK(c.now() - began < 50ms);
  deposit(bank, 0);
  CHECK_FALSE(keeps_any(bank, 2));
  c.start(2); // and has all again
  c.settle();
  c.run_for(2s);
  for (partition_id p = 0; p < bank.partitions(); ++p)
    CHECK(bank.keepers(p).size() == 3);
  c.crash(0);
  c.settle();
  CHECK(all_have(bank, 1, 2));
}

TEST_CASE(
    "durable: nodes are replaced one after the other, and nothing is lost",
    "[actor][durable][keepers]") {
  cluster c{3};
  auto bank = c.spawn_region("bank", account, eight);
  c.settle();
  for (std::size_t old = 0; old < 3; ++old) {
    deposit(bank, old);
    auto fresh = c.add_node();
    c.settle();
    c.stop(old);
    c.settle();
    REQUIRE_FALSE(keeps_any(bank, old));
    REQUIRE(all_have(bank, fresh, static_cast<int>(old) + 1));
  }
}

TEST_CASE(
    "durable: two of three keepers are lost at once, and the third goes on",
    "[actor][durable][keepers]") {
  cluster c{5};
  auto bank = c.spawn_region("bank", account, eight);
  c.settle();
  deposit(bank, 0);
  c.run_for(2s);
  auto all = bank.keepers(bank.partition_of("a1"));
  REQUIRE(all.size() == 3);
  auto owner = *bank.owner("a1");
  std::erase(all, owner);
  c.crash(owner);
  c.crash(all[0]);
  c.run_until([&] { return bank.owner("a1") == all[1]; }, 3s);
  auto began = c.now();
  CHECK(bank.ask<Total>(all[1], "a1", add(1)).value() == 2);
  CHECK(c.now() - began < 2s);
}

TEST_CASE("durable: what a lost node had is shared by those who keep it, and "
          "nothing moves after that",
          "[actor][durable][keepers]") {
  cluster c{3};
  auto bank = c.spawn_region("bank", account, eight);
  c.settle();
  deposit(bank, 0);
  c.run_for(1s);
  auto seen = c.events().size();
  c.crash(0);
  c.run_for(5s);
  auto& all = c.events();
  CHECK(std::none_of(all.begin() + static_cast<std::ptrdiff_t>(seen), all.end(),
                     [](auto& one) {
                       return one.kind() == proto::EVENT_KIND_PARTITION_PAUSED;
                     }));
  CHECK(all_have(bank, 1, 1));
}

TEST_CASE(
    "durable: among many nodes, few of a lost one's partitions move twice",
    "[actor][durable][keepers]") {
  cluster c{7};
  auto bank =
      c.spawn_region("bank", account,
                     {.partitions = 420, .durability = durability::replicated});
  c.settle();
  c.run_for(10s);
  auto seen = std::ssize(c.events());
  c.crash(3);
  c.run_for(10s);
  c.settle();
  CHECK(std::count_if(c.events().begin() + seen, c.events().end(),
                      [](auto& one) {
                        return one.kind() == proto::EVENT_KIND_PARTITION_PAUSED;
                      })
        <= 6); // of 60
}

TEST_CASE("durable: an answer means that the others' disks have the event, too",
          "[actor][durable][keepers]") {
  testing::for_each_seed(1, troupe::test::scaled(10), [](std::uint64_t seed) {
    testing::cluster_options options;
    options.seed = seed;
    options.disk_delay_max = 20ms;
    cluster c{3, options};
    auto bank = c.spawn_region("bank", account, eight);
    c.settle();
    c.run_for(2s); // there are three copies
    auto owner = *bank.owner("alice");
    auto answer = bank.request(owner, std::string{"alice"}, add(5));
    c.run_until([&] { return answer.ready(); }, 1s);
    for (std::size_t node : {0, 1, 2})
      c.crash(node);
    c.start((owner + 1) % 3);
    c.start((owner + 2) % 3);
    c.settle();
    CHECK(ask(bank, (owner + 1) % 3, "alice") == 5);
  });
}

TEST_CASE("durable: a new owner restarts before it is a keeper, and has all",
          "[actor][durable][keepers]") {
  cluster c{4};
  auto bank = c.spawn_region("bank", account, eight);
  c.settle();
  deposit(bank, 0);
  c.run_for(1s); // there are three copies
  auto p = bank.partition_of("a1");
  auto replicas = bank.keepers(p);
  std::size_t other = 0;
  while (std::find(replicas.begin(), replicas.end(), other) != replicas.end())
    ++other;
  bank.move(p, other);
  c.run_until(
      [&] { return bank.owner(p) == other && bank.stage(p) == stage::running; },
      5s);
  c.restart(other, 50ms);
  c.run_for(10s);
  c.settle();
  CHECK(all_have(bank, other, 1));
}

TEST_CASE("durable: a keeper's place stays open during its restart",
          "[actor][durable][keepers]") {
  cluster c{5};
  auto bank =
      c.spawn_region("bank", account,
                     {.partitions = 20, .durability = durability::replicated});
  c.settle();
  c.run_for(5s);
  auto before = all_keepers(bank);
  auto had = copies_on(bank, 4);
  c.stop(4, node::stop_kind::restart);
  for (int i = 0; i < 200; ++i)
    bank.tell(0, "k" + std::to_string(i), add(1));
  c.run_for(5s);
  REQUIRE(copies_on(bank, 4) < had);
  for (partition_id p = 0; p < bank.partitions(); ++p)
    for (auto node : bank.keepers(p))
      CHECK(std::ranges::count(before[p], node) == 1);
  SECTION("it gets it back") {
    c.start(4);
    c.run_for(5s);
    CHECK(copies_on(bank, 4) >= had - 1);
  }
  SECTION("not for longer than restart_grace") {
    c.run_for(30s);
    for (int i = 0; i < 200; ++i)
      bank.tell(0, "k" + std::to_string(i), add(1));
    c.run_for(5s);
  }
  CHECK(all_have_three(bank));
}

TEST_CASE("durable: answers do not wait for a node that was lost while it came "
          "to keep them",
          "[actor][durable][keepers][long]") {
  for (auto after = 0ms; after < 1200ms; after += 20ms) {
    cluster c{3};
    auto bank =
        c.spawn_region("bank", account,
                       {.partitions = 1, .durability = durability::replicated});
    c.settle();
    c.run_for(1s);
    auto late = c.add_node(in_zone(1));
    c.run_for(after);
    c.crash(late);
    c.run_for(3s);
    INFO(after.count() << " ms");
    REQUIRE(bank.ask<Total>(0, "alice", add(1)).value() == 1);
  }
}

TEST_CASE("durable: an owner says which disk its answers wait for, and when "
          "that is over",
          "[actor][durable][keepers]") {
  auto options = eight;
  options.copies_min = GENERATE(2, 3);
  cluster c{3};
  auto bank = c.spawn_region("bank", account, options);
  c.settle();
  c.run_for(2s);
  auto owner = *bank.owner("alice");
  auto told = [&](proto::EventKind kind) {
    auto out = c.local_events(owner);
    std::erase_if(out, [&](auto& one) { return one.kind() != kind; });
    return out;
  };
  c.crash((owner + 1) % 3);
  auto answer = bank.request(owner, std::string{"alice"}, add(1));
  c.run_for(6s);
  auto blocked = told(proto::EVENT_KIND_BLOCKED);
  CHECK(told(proto::EVENT_KIND_UNBLOCKED).empty());
  if (options.copies_min == 2) {
    CHECK(answer.ready());
    CHECK(blocked.empty());
    return;
  }
  CHECK_FALSE(answer.ready());
  REQUIRE(blocked.size() == 1);
  CHECK(blocked[0].region() == "bank");
  auto down =
      std::ranges::find(c.events(), proto::EVENT_KIND_NODE_DOWN, &event::kind);
  REQUIRE(down != c.events().end());
  CHECK(blocked[0].to_name() == down->node_name());
  c.start((owner + 1) % 3);
  CHECK(answer.get<Total>().value() == 1);
  c.run_for(4s);
  CHECK(told(proto::EVENT_KIND_UNBLOCKED).size() == 1);
}

TEST_CASE("durable: the very first answer survives the loss of its node "
          "[INV-KEEP-12]",
          "[actor][durable][keepers]") {
  testing::for_each_seed(1, troupe::test::scaled(10), [](std::uint64_t seed) {
    cluster c{3, seed};
    auto bank = c.spawn_region("bank", account, eight);
    CHECK(bank.ask<Total>(0, "alice", add(5)).value() == 5);
    auto owner = *bank.owner("alice");
    c.crash(owner);
    c.run_for(3s);
    CHECK(ask(bank, (owner + 1) % 3, "alice") == 5);
  });
}

TEST_CASE("durable: first answers do not wait for nodes that can take no copy",
          "[actor][durable][keepers]") {
  cluster c{3, {.nodes = {{}, {.weight = 0}, {.weight = 0}}}};
  auto bank = c.spawn_region("bank", account, eight);
  CHECK(bank.ask<Total>(0, "alice", add(5)).value() == 5);
}

TEST_CASE("durable: copies follow the roles of their region",
          "[actor][durable][keepers][long]") {
  cluster c{3};
  auto bank = c.spawn_region("bank", account, eight);
  c.settle();
  deposit(bank, 0);
  std::size_t vaults = GENERATE(1, 2, 3);
  for (std::size_t i = 0; i < vaults; ++i)
    c.add_node({.roles = {"vault"}});
  c.settle();
  bank.set_roles({"vault"});
  c.run_for(60s);
  auto copies = [&] {
    std::vector<std::vector<std::size_t>> out;
    for (partition_id p = 0; p < bank.partitions(); ++p)
      out.push_back(bank.keepers(p));
    return out;
  };
  auto settled = copies();
  for (auto& all : settled) { // the others stay while they are needed
    CHECK(all.size() == 3);
    CHECK(std::cmp_equal(
        std::ranges::count_if(all, [](auto n) { return n >= 3; }), vaults));
  }
  for (int i = 0; i < 50; ++i) {
    c.run_for(70ms);
    REQUIRE(copies() == settled);
  }
  CHECK(all_have(bank, 0, 1));
}

TEST_CASE("durable: a start that waits for a disk is no handler that hangs",
          "[actor][durable][keepers]") {
  cluster c{3};
  auto options = eight;
  options.copies_min = 3;
  options.overrun = overrun_policy::fence;
  auto bank = c.spawn_region("bank", account, options);
  bank.ask<Total>(0, "alice", add(5));
  auto owner = *bank.owner("alice");
  c.crash(owner);
  c.run_for(120s);
  CHECK(std::ranges::count(c.events(), proto::EVENT_KIND_PARTITION_FAILED,
                           &event::kind)
        == 0);
  for (auto other : {(owner + 1) % 3, (owner + 2) % 3})
    CHECK(std::ranges::count(c.local_events(other), proto::EVENT_KIND_OVERRUN,
                             &event::kind)
          == 0);
  c.start(owner);
  c.settle();
  CHECK(ask(bank, owner, "alice") == 5);
}

TEST_CASE(
    "durable: a node that was cut off deletes the copies that others have "
    "since [INV-KEEP-14]",
    "[actor][durable][keepers]") {
  cluster c{5};
  auto bank = c.spawn_region("bank", account, eight);
  c.settle();
  deposit(bank, 0);
  c.isolate(4);
  c.run_until([&] { return !keeps_any(bank, 4); }, 10min);
  deposit(bank, 0);
  for (partition_id p = 0; p < bank.partitions(); ++p) // new owners never knew
    bank.move(p, (*bank.owner(p) + 1) % 4);
  c.run_for(5s);
  c.heal();
  c.run_for(800ms);        // it is up, and no plan has given it replicas yet
  c.drain(GENERATE(3, 4)); // if 3 drains, node 4 gets replicas back
  c.settle();
  c.run_for(70s);
  for (partition_id p = 0; p < bank.partitions(); ++p)
    CHECK_THAT(bank.disks(p),
               Catch::Matchers::UnorderedEquals(bank.keepers(p)));
  CHECK(all_have(bank, 0, 2));
}

TEST_CASE("durable: a slow disk is waited for when another keeper is lost",
          "[actor][durable][keepers]") {
  cluster c{3};
  auto bank = c.spawn_region(
      "bank", account, {.partitions = 1, .durability = durability::replicated});
  c.settle();
  c.run_for(2s);
  auto owner = *bank.owner(0);
  auto slow = (owner + GENERATE(1, 2)) % 3;
  auto lost = 3 - owner - slow;
  c.slow_disk(slow, 40ms);
  std::int64_t sum = 0;
  auto write = [&] { sum = bank.ask<Total>(owner, "alice", add(1)).value(); };
  while (bank.keepers(0).size() == 3) {
    REQUIRE(c.now() < 1min);
    write();
  }
  for (auto end = c.now() + 3s; c.now() < end; c.run_for(50ms))
    write();
  if (GENERATE(true, false)) {
    c.crash(lost);
  } else { // it waits until the slow one keeps the partition
    c.drain(lost);
    for (auto since = c.now(); c.now() < since + 20s; write())
      if (c.now() > since + 3s)
        REQUIRE(std::ranges::count(bank.keepers(0), slow) == 1);
  }
  auto began = c.now();
  auto had = sum;
  write();
  CHECK(c.now() - began < 2s);
  CHECK(sum == had + 1);
  CHECK(std::ranges::count(bank.keepers(0), slow) == 1);
}

TEST_CASE("durable: a node that joins takes the place of a slow learner",
          "[actor][durable][keepers]") {
  cluster c{3};
  auto bank = c.spawn_region(
      "bank", account, {.partitions = 1, .durability = durability::replicated});
  c.settle();
  c.run_for(2s);
  auto owner = *bank.owner(0);
  auto slow = (owner + 1) % 3;
  c.slow_disk(slow, 40ms);
  auto write_for = [&](std::chrono::seconds span) {
    for (auto end = c.now() + span; c.now() < end; c.run_for(50ms))
      bank.ask<Total>(owner, "alice", add(1));
  };
  write_for(20s);
  REQUIRE(bank.keepers(0).size() == 2);
  auto fresh = c.add_node();
  write_for(5s);
  CHECK(bank.keepers(0).size() == 3);
  CHECK(keeps_any(bank, fresh));
  CHECK_FALSE(keeps_any(bank, slow));
}

TEST_CASE("durable: answers find their way in each of many regions",
          "[actor][durable]") {
  cluster c{2};
  std::vector<testing::region> banks;
  for (std::uint32_t i = 0; i < 70; ++i)
    banks.push_back(c.spawn_region(
        "bank" + std::to_string(i), account,
        {.partitions = 1 + i % 3, .durability = durability::replicated}));
  c.settle();
  for (auto& bank : banks) {
    bank.ask<Total>(0, "alice", add(1));
    CHECK(ask(bank, 1, "alice") == 1);
  }
}
