// Who keeps durable partitions while nodes have no link.
#include "keepers.hpp"

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;
using testing::cluster;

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

TEST_CASE("a move across a cut link never pauses the partition [INV-COORD-14]",
          "[actor][durable]") {
  cluster c{5};
  auto bank = c.spawn_region("bank", account, eight);
  c.settle();
  auto leader = *c.leader();
  auto owner = (leader + 1) % 5;
  c.run_for(2s);
  for (std::size_t other = 0; other < 5; ++other)
    if (other != leader)
      c.cut(owner, other);
  c.drain(owner);
  for (int step = 0; step < 100; ++step) { // until the cuts are reported
    c.run_for(40ms);
    for (partition_id p = 0; p < bank.partitions(); ++p)
      c.run_until([&] { return bank.stage(p) == stage::running; }, 1s);
  }
  c.run_for(10s);
  for (partition_id p = 0; p < bank.partitions(); ++p)
    CHECK(bank.owner(p) != owner);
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
