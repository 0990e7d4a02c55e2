// Who keeps durable partitions when nodes go.
#include "accounts.hpp"

#include <algorithm>
#include <set>

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;
using testing::cluster;

namespace {

const region_options eight{.partitions = 8,
                           .durability = durability::replicated};

bool keeps_any(const testing::region& bank, std::size_t node) {
  for (partition_id p = 0; p < bank.partitions(); ++p) {
    auto all = bank.keepers(p);
    if (std::find(all.begin(), all.end(), node) != all.end())
      return true;
  }
  return false;
}

void deposit(const testing::region& bank, std::size_t node) {
  for (int i = 0; i < 40; ++i)
    bank.ask<Total>(node, "a" + std::to_string(i), add(1));
}

bool all_have(const testing::region& bank, std::size_t node, int cents) {
  for (int i = 0; i < 40; ++i)
    if (ask(bank, node, "a" + std::to_string(i)) != cents)
      return false;
  return true;
}

testing::node_traits in_zone(std::size_t zone) {
  return {.labels = {{"zone", std::to_string(zone)}}};
}

std::vector<std::vector<std::size_t>> all_keepers(const testing::region& bank) {
  std::vector<std::vector<std::size_t>> out;
  for (partition_id p = 0; p < bank.partitions(); ++p)
    out.push_back(bank.keepers(p));
  return out;
}

std::ptrdiff_t copies_on(const testing::region& bank, std::size_t node) {
  return std::ranges::count_if(all_keepers(bank), [&](auto& all) {
    return std::ranges::count(all, node) > 0;
  });
}

bool all_have_three(const testing::region& bank) {
  return std::ranges::all_of(all_keepers(bank),
                             [](auto& all) { return all.size() == 3; });
}

/// Three nodes after one another share a zone.
bool all_span(const testing::region& bank, std::size_t zones) {
  for (partition_id p = 0; p < bank.partitions(); ++p) {
    std::set<std::size_t> seen;
    for (auto node : bank.keepers(p))
      seen.insert(node / 3);
    if (seen.size() != zones || bank.keepers(p).size() != 3)
      return false;
  }
  return true;
}

} // namespace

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
  auto keepers = bank.keepers(0);
  std::erase(keepers, *bank.owner(0));
  c.stop(keepers.back());
  CHECK_FALSE(keeps_any(bank, keepers.back()));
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

TEST_CASE("durable: an answer means that the others' disks have the event, too",
          "[actor][durable][keepers]") {
  testing::for_each_seed(1, 10, [](std::uint64_t seed) {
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
  auto keepers = bank.keepers(p);
  std::size_t other = 0;
  while (std::find(keepers.begin(), keepers.end(), other) != keepers.end())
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

TEST_CASE("durable: keepers spread over zones as those come, and a whole zone "
          "may be lost",
          "[actor][durable][keepers]") {
  cluster c{3, {.nodes = {in_zone(0), in_zone(0), in_zone(0)}}};
  auto bank =
      c.spawn_region("bank", account,
                     {.partitions = 32, .durability = durability::replicated});
  c.settle();
  deposit(bank, 0);
  for (std::size_t zone : {1, 2}) {
    for (int i = 0; i < 3; ++i)
      c.add_node(in_zone(zone));
    c.settle();
    c.run_for(20s);
    REQUIRE(all_span(bank, zone + 1));
    auto before = all_keepers(bank);
    c.run_for(1500ms);
    CHECK(all_keepers(bank) == before);
  }
  for (std::size_t to = 0; to < 9; ++to) // a new owner replaces its neighbour
    if (bank.owner(0) != to) {
      bank.move(0, to);
      c.run_until(
          [&] { return bank.owner(0) == to && bank.keepers(0).size() == 3; },
          1s);
      REQUIRE(all_span(bank, 3));
      c.settle();
    }
  deposit(bank, 0);
  for (std::size_t node : {0, 1, 2})
    c.crash(node);
  c.settle();
  CHECK(all_have(bank, 4, 2));
}

TEST_CASE("durable: keepers spread again each time that a zone is back",
          "[actor][durable][keepers]") {
  cluster c{4, {.nodes = {in_zone(0), in_zone(0), in_zone(0), in_zone(1)}}};
  auto bank = c.spawn_region("bank", account, eight);
  c.settle();
  for (int round = 0; round < 4; ++round) {
    c.drain(3);
    c.run_for(3s);
    REQUIRE(copies_on(bank, 3) == 0);
    c.undrain(3);
    c.run_for(5s);
    REQUIRE(all_span(bank, 2));
  }
}

TEST_CASE("durable: nodes that come take copies off the others, by weight",
          "[actor][durable][keepers]") {
  cluster c{3};
  auto bank =
      c.spawn_region("bank", account,
                     {.partitions = 130, .durability = durability::replicated});
  c.settle();
  deposit(bank, 0);
  for (std::uint32_t weight : {100, 100, 100, 50})
    c.add_node({.weight = weight});
  c.settle();
  c.run_for(15s);
  for (std::size_t node = 0; node < 7; ++node)
    CHECK(copies_on(bank, node) == Approx(node < 6 ? 60 : 30).epsilon(0.15));
  CHECK(all_have_three(bank));
  auto before = all_keepers(bank);
  c.run_for(3500ms);
  CHECK(all_keepers(bank) == before);
  c.crash(0);
  c.settle();
  CHECK(all_have(bank, 4, 1));
}

TEST_CASE(
    "durable: no copies go to a disk that is full, only to fill it evenly",
    "[actor][durable][keepers]") {
  cluster c{3};
  auto bank =
      c.spawn_region("bank", account,
                     {.partitions = 40, .durability = durability::replicated});
  c.settle();
  auto late = c.add_node();
  c.fill_disk(late);
  c.run_for(10s);
  CHECK(copies_on(bank, late) <= 10); // what it owns
  c.fill_disk(late, false);
  c.run_for(10s);
  CHECK(copies_on(bank, late) > 25);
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

TEST_CASE("durable: keepers spread over zones as far as their wishes allow",
          "[actor][durable][keepers]") {
  auto gpu = in_zone(0);
  gpu.labels["gpu"] = "yes";
  bool comes_later = GENERATE(false, true); // the second that has one
  cluster c{3, {.nodes = {gpu, comes_later ? in_zone(0) : gpu, in_zone(0)}}};
  auto bank = c.spawn_region("bank", account,
                             {.partitions = 1,
                              .durability = durability::replicated,
                              .wants = {{"0", "gpu=yes"}}});
  c.settle();
  deposit(bank, 0);
  c.run_for(2s);
  if (comes_later)
    c.add_node(gpu);
  auto far = c.add_node(in_zone(1));
  c.settle();
  c.run_for(20s);
  CHECK(std::ranges::count(bank.keepers(0), far) == 1);
}

TEST_CASE("durable: answers do not wait for a node that was lost while it came "
          "to keep them",
          "[actor][durable][keepers]") {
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
  testing::for_each_seed(1, 10, [](std::uint64_t seed) {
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

TEST_CASE("durable: a keeper that its owner alone does not reach is replaced",
          "[actor][durable][keepers]") {
  cluster c{5};
  auto options = eight;
  options.partitions = 40;
  options.copies_min = 3;
  auto bank = c.spawn_region("bank", account, options);
  c.settle();
  c.run_for(2s);
  auto p = bank.partition_of("alice");
  if (bank.owner(p) == c.leader())
    bank.move(p, (*c.leader() + 1) % 5);
  c.settle();
  c.run_for(2s);
  auto owner = *bank.owner(p);
  auto others = bank.keepers(p);
  std::erase(others, owner);
  std::erase(others, *c.leader());
  c.cut(owner, others.front());
  auto paid = bank.request(owner, "alice", add(5));
  c.run_until([&] { return paid.ready(); }, 10s);
  CHECK(paid.ok());
  CHECK(bank.owner(p) == owner);
  c.run_for(5s);
  for (p = 0; p < bank.partitions(); ++p) // also where nothing was written
    if (bank.owner(p) == owner) {
      CHECK(bank.keepers(p).size() == 3);
      CHECK(std::ranges::count(bank.keepers(p), others.front()) == 0);
    }
}

TEST_CASE("durable: an owner that reaches too few disks gives way to a keeper",
          "[actor][durable][keepers]") {
  std::size_t nodes = GENERATE(3, 5);
  bool drains = GENERATE(false, true);
  CAPTURE(nodes, drains);
  cluster c{nodes};
  auto options = eight;
  options.copies_min = 3;
  auto bank = c.spawn_region("bank", account, options);
  c.settle();
  auto leader = *c.leader();
  auto lonely = (leader + 1) % nodes;
  auto p = bank.partition_of("alice");
  bank.move(p, lonely);
  c.settle();
  c.run_for(2s);
  REQUIRE(bank.owner(p) == lonely);
  auto pay = [&] {
    auto paid = bank.request(leader, "alice", add(5));
    c.run_for(1s);
    return paid;
  };
  REQUIRE(pay().ok());
  for (std::size_t other = 0; other < nodes; ++other)
    if (other != leader && other != lonely)
      c.cut(lonely, other);
  CHECK_FALSE(pay().ready());
  if (drains)
    c.drain(lonely);
  c.run_for(20s);
  for (int second = 0; second < 30; ++second) { // it does not go back
    REQUIRE(bank.owner(p) != lonely);
    REQUIRE(pay().ok());
  }
}

TEST_CASE("durable: partitions of two nodes that reach only each other go on",
          "[actor][durable][keepers]") {
  cluster c{6};
  auto options = eight;
  options.partitions = 30;
  options.copies_min = 3;
  auto bank = c.spawn_region("bank", account, options);
  c.settle();
  c.run_for(2s);
  auto leader = *c.leader();
  c.drain(leader);
  c.settle();
  c.run_for(2s);
  auto node = [&](std::size_t i) { return (leader + i) % 6; };
  for (std::size_t a : {1, 2})
    for (std::size_t b : {3, 4, 5})
      c.cut(node(a), node(b));
  auto pay_all = [&] {
    std::vector<decltype(bank.request(leader, "", add(1)))> all;
    for (int i = 0; i < 200; ++i)
      all.push_back(bank.request(leader, "k" + std::to_string(i), add(1)));
    c.run_for(1s);
    return std::ranges::count_if(all, [](auto& one) { return one.ok(); });
  };
  CHECK(pay_all() < 200);
  c.run_for(20s);
  CHECK(pay_all() == 200);
}

TEST_CASE("durable: owners give copies to the nodes that they reach",
          "[actor][durable][keepers]") {
  cluster c{5};
  auto bank = c.spawn_region("bank", account, eight);
  c.settle();
  std::vector<std::size_t> others{0, 1, 2, 3, 4};
  std::erase(others, *c.leader());
  for (int a : {0, 1})
    for (int b : {2, 3})
      c.cut(others[a], others[b]);
  for (int second = 0; second < 10; ++second) {
    for (int i = 0; i < 40; ++i)
      bank.tell(*c.leader(), "k" + std::to_string(i), add(1));
    c.run_for(1s);
  }
  for (partition_id p = 0; p < bank.partitions(); ++p)
    CHECK(bank.keepers(p).size() == 3);
}

TEST_CASE("durable: copies follow the roles of their region",
          "[actor][durable][keepers]") {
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
  c.drain(3); // what it owns gets owners that never knew of the other one
  c.heal();
  c.settle();
  c.run_for(70s);
  for (partition_id p = 0; p < bank.partitions(); ++p)
    CHECK_THAT(bank.disks(p),
               Catch::Matchers::UnorderedEquals(bank.keepers(p)));
  CHECK(all_have(bank, 0, 2));
}
