// Nodes that cannot read what their disks had.
#include "keepers.hpp"
#include "one_partition.hpp"

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;
using testing::cluster;

namespace {

caf::behavior without_states(bank_partition* self) {
  auto out = account(self);
  self->on_save({});
  return out;
}

// The states of the first partitions take many writes, and others wait for
// them.
template <partition_id Large, std::size_t MiB>
caf::behavior with_large_states(bank_partition* self) {
  auto out = account(self);
  self->on_save([self] {
    std::string saved(self->number() < Large ? MiB << 20U : 0, ' ');
    for (auto& [who, has] : self->state.money)
      saved += who + ' ' + std::to_string(has) + '\n';
    return saved;
  });
  return out;
}

void mends(cluster& c, std::size_t node) {
  c.run_until([&] { return !c.is_damaged(node); }, 120s);
}

void restart_all(cluster& c) {
  for (std::size_t n = 0; n < c.size(); ++n)
    if (c.running(n))
      c.crash(n);
  for (std::size_t n = 0; n < c.size(); ++n)
    c.start(n);
  c.settle();
}

} // namespace

TEST_CASE("damage: two of three nodes get all from the third, with no actor's "
          "help",
          "[actor][durable]") {
  cluster c{3};
  auto bank = c.spawn_region("bank", without_states, eight);
  c.settle();
  deposit(bank, 0);
  auto large = add(0); // a state of several pieces
  large.set_blob(std::string(900'000, 'x'));
  for (int i = 0; i < 4; ++i)
    bank.ask<Total>(0, "a0", large);
  auto replicas = all_keepers(bank);
  c.damage_disk(0);
  c.damage_disk(1);
  REQUIRE((c.is_damaged(0) && c.is_damaged(1)));
  deposit(bank, 0);
  mends(c, 0);
  mends(c, 1);
  CHECK(all_keepers(bank) == replicas);
  c.damage_disk(2); // what they have got is good for others
  mends(c, 2);
  restart_all(c);
  CHECK(all_have(bank, 0, 2));
}

TEST_CASE("damage: if no disk gives a partition, its actor does",
          "[actor][durable]") {
  cluster c{GENERATE(1u, 3u)};
  auto bank = c.spawn_region("bank", account, eight);
  c.settle();
  deposit(bank, 0);
  for (std::size_t n = 0; n < c.size(); ++n)
    c.damage_disk(n);
  for (std::size_t n = 0; n < c.size(); ++n)
    mends(c, n);
  restart_all(c);
  CHECK(all_have(bank, 0, 1));
}

TEST_CASE("damage: an actor that stops leaves what no disk gives any more",
          "[actor][durable][long]") {
  cluster c{3};
  auto* actor = GENERATE(&with_large_states<1, 16>, &with_large_states<8, 8>);
  auto bank = c.spawn_region("bank", actor, eight);
  c.settle();
  deposit(bank, 0);
  auto node = *bank.owner(0);
  for (std::size_t n = 0; n < c.size(); ++n) {
    c.slow_disk(n, n == node ? 20ms : 100ms);
    c.damage_disk(n);
  }
  if (GENERATE(true, false))
    c.drain(node);
  else
    c.restart(node);
  for (std::size_t n = 0; n < c.size(); ++n)
    if (c.running(n))
      mends(c, n);
  CHECK(std::ranges::count(c.events(), proto::EVENT_KIND_PARTITION_FAILED,
                           &event::kind)
        == 0);
  restart_all(c);
  CHECK(all_have(bank, 0, 1));
}

TEST_CASE("damage: the only good copy is used when its node is back",
          "[actor][durable]") {
  cluster c{3};
  auto bank = c.spawn_region("bank", without_states, only_one());
  c.settle();
  deposit(bank, 0);
  c.run_for(2s);
  auto owner = *bank.owner(0);
  auto second = (owner + 1) % 3;
  auto third = (owner + 2) % 3;
  c.crash(owner);
  c.damage_disk(second);
  c.damage_disk(third);
  c.run_for(30s);
  CHECK(c.is_damaged(second));
  CHECK(bank.stage(0) != stage::running);
  c.start(owner);
  mends(c, second);
  mends(c, third);
  c.run_until([&] { return bank.stage(0) == stage::running; }, 10s);
  CHECK(all_have(bank, second, 1));
}

TEST_CASE("damage: keepers that have not heard of the last state get it while "
          "no actor runs",
          "[actor][durable]") {
  cluster c{3};
  auto bank = c.spawn_region("bank", account, only_one());
  c.settle();
  auto owner = *bank.owner(0);
  auto second = (owner + 1) % 3;
  auto third = (owner + 2) % 3;
  deposit(bank, owner);
  auto large = add(0); // a state follows it, once it is kept
  large.set_blob(std::string(100'000, 'x'));
  bank.ask<Total>(owner, "a0", large);
  c.crash(second);
  c.crash(third);
  c.run_for(100ms);
  c.crash(owner);
  for (auto node : {second, third}) {
    c.start(node);
    c.damage_disk(node);
  }
  c.run_for(30s);
  REQUIRE((c.is_damaged(second) && bank.stage(0) != stage::running));
  c.start(owner);
  mends(c, second);
  mends(c, third);
  c.run_until([&] { return bank.stage(0) == stage::running; }, 10s);
  CHECK(all_have(bank, second, 1));
}

TEST_CASE("damage: a keeper that came after the last event hears that it is "
          "kept",
          "[actor][durable]") {
  cluster c{2};
  auto bank = c.spawn_region("bank", without_states, only_one());
  c.settle();
  deposit(bank, 0);
  c.run_for(2s);
  auto late = c.add_node();
  c.run_until([&] { return all_have_three(bank); });
  c.damage_disk(late);
  REQUIRE(c.is_damaged(late));
  mends(c, late);
}

TEST_CASE("damage: a copy of long ago, which nobody can mend, is deleted",
          "[actor][durable]") {
  cluster c{3};
  auto bank = c.spawn_region("bank", account, only_one());
  c.settle();
  deposit(bank, 0);
  auto out = *bank.owner(0) == 2 ? 1u : 2u;
  c.fill_disk(out);
  c.run_for(1s);
  outweigh_a_state(bank);
  REQUIRE(!keeps_any(bank, out));
  REQUIRE(bank.disks(0).size() == 3);
  c.damage_disk(out);
  c.run_until([&] { return bank.disks(0).size() == 2; }, 10s);
  CHECK(!keeps_any(bank, out));
}

TEST_CASE("damage: an owner that cannot read what a needed keeper lacks gives "
          "way",
          "[actor][durable]") {
  auto copies_min = GENERATE(2u, 3u);
  bool others_may_own = GENERATE(true, false);
  CAPTURE(copies_min, others_may_own);
  testing::cluster_options with;
  with.nodes = {{.labels = {{"suits", "yes"}}}};
  cluster c{5, with};
  auto options = only_one();
  options.copies_min = copies_min;
  options.wants = {{"0", "suits=yes"}};
  if (!others_may_own)
    options.spill = never_spills;
  auto bank =
      c.spawn_region("bank", GENERATE(&account, &without_states), options);
  c.settle();
  deposit(bank, 0);
  auto others = bank.keepers(0);
  std::erase(others, 0);
  others.resize(4 - copies_min);
  for (auto node : others)
    c.crash(node);
  auto open = bank.request(0, "a0", add(0));
  c.run_for(10ms);
  REQUIRE(!open.ready());
  c.damage_disk(0);
  for (auto node : others)
    c.start(node);
  mends(c, 0);
  c.settle();
  deposit(bank, 0);
  restart_all(c);
  CHECK(all_have(bank, 0, 2));
}

TEST_CASE("damage: an owner whose actor has the only good copy stays",
          "[actor][durable]") {
  cluster c{3};
  auto bank = c.spawn_region("bank", account, only_one());
  c.settle();
  auto owner = bank.owner(0).value();
  auto others = {(owner + 1) % 3, (owner + 2) % 3};
  for (auto node : others)
    c.copy_disk(node);
  deposit(bank, owner);
  for (auto node : others)
    c.crash(node);
  bank.request(owner, "a0", add(0));
  c.run_for(10ms);
  c.damage_disk(owner);
  bool restored = GENERATE(true, false);
  for (auto node : others) {
    if (restored)
      c.restore_disk(node);
    c.start(node);
    if (!restored)
      c.damage_disk(node);
  }
  c.run_for(30s);
  REQUIRE(c.is_damaged(owner));
  bank.set_copies_min(1);
  mends(c, owner);
  CHECK(all_have(bank, owner, 1));
}
