// Actors that have the state before they own their partition.
#include "accounts.hpp"

#include <atomic>
#include <memory>

#include <caf/after.hpp>

#include <troupe/cluster/replication/standby_scheduler.hpp>

#include <test/tier.hpp>

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;
using testing::cluster;

namespace {

const region_options ready{
    .partitions = 4, .durability = durability::replicated, .standby = true};

std::atomic<int> events_applied{0};

caf::behavior counted_account(stateful_partition<accounts>* self) {
  auto out = account(self);
  self->on_event([=](const std::string& who, const Add& event) {
    ++events_applied;
    self->state.money[who] += event.by_how_much();
  });
  return out;
}

} // namespace

TEST_CASE("standby: the next owner has the state already",
          "[actor][durable][standby]") {
  cluster c{3};
  auto bank = c.spawn_region("bank", counted_account, ready);
  c.settle();
  for (int i = 0; i < 100; ++i)
    bank.ask<Total>(0, std::string{"alice"}, add(1));
  c.run_for(3s);
  for (int i = 0; i < 100; ++i)
    bank.ask<Total>(0, std::string{"alice"}, add(1));
  c.run_for(1s);
  auto applied = events_applied.load();
  CHECK(applied >= 600); // here and on both others
  auto owner = *bank.owner("alice");
  c.crash(owner);
  c.run_until(
      [&] {
        return bank.owner("alice") && bank.owner("alice") != owner
               && bank.stage(bank.partition_of("alice")) == stage::running;
      },
      3s);
  CHECK(events_applied == applied);
  CHECK(ask(bank, (owner + 1) % 3, "alice") == 200);
}

TEST_CASE("standby: crashes at any time lose and double nothing",
          "[actor][durable][standby]") {
  testing::for_each_seed(1, troupe::test::scaled(60), [](std::uint64_t seed) {
    cluster c{3, seed};
    auto bank = c.spawn_region("bank", account, ready);
    c.settle();
    std::int64_t sum = 0;
    for (int round = 0; round < 4; ++round) {
      for (int i = 0; i < 30; ++i)
        sum = bank.ask<Total>(0, std::string{"alice"}, add(1)).value();
      auto owner = *bank.owner("alice");
      std::vector<testing::answer> late;
      for (int i = 0; i < 5; ++i)
        late.push_back(bank.request(owner, std::string{"alice"}, add(1)));
      c.run_for(std::chrono::microseconds{(seed * 137 + round * 61) % 3000});
      c.crash(owner);
      c.run_for(std::chrono::milliseconds{seed * 29 % 2500});
      c.start(owner);
      c.settle();
      auto has = ask(bank, 0, "alice");
      REQUIRE(has >= sum);
      REQUIRE(has <= sum + 5);
    }
  });
}

TEST_CASE("standby: one that is made as its partition arrives does not begin "
          "empty",
          "[actor][durable][standby][long]") {
  testing::for_each_seed(1, 6, [](std::uint64_t seed) {
    testing::cluster_options options;
    options.seed = seed;
    options.disk_delay_max = 10ms;
    cluster c{1, options};
    auto many = ready;
    many.partitions = 512; // more than are made at once
    auto bank = c.spawn_region("bank", account, many);
    c.settle();
    auto ask_all = [&](const auto& what) {
      std::vector<testing::answer> all;
      for (partition_id p = 0; p < many.partitions; ++p)
        all.push_back(bank.request(0, to_partition{p, "k"}, what));
      for (auto& one : all)
        REQUIRE(one.get<Total>().value() == 7);
    };
    ask_all(add(7));
    c.add_node();
    c.settle();
    ask_all(Total{});
  });
}

TEST_CASE("standby: large ones leave workers to others, and small ones pass "
          "them",
          "[actor][durable][standby]") {
  std::vector<partition_id> made;
  replication::standby_scheduler<caf::actor> all{
      {[&](partition_key key) {
         made.push_back(key.partition);
         return true;
       },
       [](partition_key, const caf::actor&) {},
       [](partition_key key) { return key.partition < 3; }},
      1};
  for (partition_id p = 0; p < 5; ++p)
    all.want({region_id{1}, p}, true);
  all.make_some(1s);
  all.make_some(2s);
  CHECK(made == std::vector<partition_id>{0, 3, 4});
  all.loaded({region_id{1}, 0});
  all.make_some(2s);
  all.want({region_id{1}, 1}, false);
  all.make_some(2s);
  CHECK(made == std::vector<partition_id>{0, 3, 4, 1, 2});
  CHECK(all.loading().size() == 1);
}

TEST_CASE("standby: one of an earlier release names the event that it lacks",
          "[actor][durable][standby]") {
  cluster c{3, {.checks_replay = false}};
  int made = 0;
  auto bank = c.spawn_region(
      "bank",
      [&](stateful_partition<accounts>* self) {
        ++made;
        self->on_start([=](epoch) { // owners alone know it
          self->on_event([](const std::string&, const Total&) {});
        });
        caf::message_handler newer{
            [=](const std::string& who, int) { self->persist(who, Total{}); }};
        return caf::behavior{newer.or_else(account(self))};
      },
      ready);
  c.settle();
  c.run_for(1s);
  REQUIRE(bank.request(0, "alice", 1).ok());
  c.run_for(1s);
  CHECK_THAT(c.local_events((*bank.owner("alice") + 1) % 3).back().cause(),
             troupe::test::has_text("no on_event takes"));
  c.run_for(15s);
  made = 0;
  c.run_for(20s);
  CHECK(made == 2); // once on each keeper, after 12.8 s
}

TEST_CASE("standby: one that throws for an event says why",
          "[actor][durable][standby]") {
  cluster c{3, {.checks_replay = false}};
  auto bank = c.spawn_region(
      "bank",
      [](stateful_partition<accounts>* self) {
        auto out = account(self);
        self->on_event([](const std::string&, const Add&) {
          throw std::runtime_error{"no such currency"};
        });
        self->on_start([=](epoch) { account(self); });
        return out;
      },
      ready);
  c.settle();
  c.run_for(1s);
  REQUIRE(bank.request(0, "alice", add(1)).ok());
  c.run_for(1s);
  CHECK_THAT(c.local_events((*bank.owner("alice") + 1) % 3).back().cause(),
             troupe::test::has_text("no such currency"));
}

TEST_CASE("standby: one that has died is made again",
          "[actor][durable][standby]") {
  cluster c{3, {.checks_replay = false}};
  auto bank = c.spawn_region(
      "bank",
      [dies = std::make_shared<int>(2)](stateful_partition<accounts>* self) {
        if (!self->epoch() && (*dies)-- > 0)
          throw std::runtime_error{"not now"};
        return account(self);
      },
      {.partitions = 1, .durability = durability::replicated, .standby = true});
  bank.ask<Total>(0, "alice", add(5));
  c.run_for(2s);
  auto owner = *bank.owner(0);
  c.crash(owner);
  c.settle();
  CHECK(ask(bank, (owner + 1) % 3, "alice") == 5);
}

TEST_CASE("standby: so is one whose constructor has thrown",
          "[actor][durable][standby]") {
  struct fussy : partition {
    fussy(caf::actor_config& cfg, partition_context context, int* tries)
        : partition(cfg, std::move(context)) {
      if (!epoch() && ++*tries <= 2)
        throw std::runtime_error{"not now"};
    }
    caf::behavior make_behavior() override {
      return {[](const std::string&, int) {}};
    }
  };
  int tries = 0;
  cluster c{2};
  auto one = ready;
  one.partitions = 1;
  c.spawn_region<fussy>("fussy", one, &tries);
  c.settle();
  c.run_for(10s);
  CHECK(tries == 3);
}

TEST_CASE("standby: a region that is spawned late has them for what its node "
          "keeps already",
          "[actor][durable][standby]") {
  cluster c{3};
  auto without = ready;
  without.standby = false;
  auto bank = c.spawn_region("bank", counted_account, without);
  bank.ask<Total>(0, "alice", add(5));
  c.settle();
  c.run_for(2s);
  events_applied = 0;
  c.spawn_region("bank", counted_account, ready);
  c.run_for(2s);
  CHECK(events_applied == 2);
}

TEST_CASE("standby: timeouts of its behavior do not pile up",
          "[actor][durable][standby]") {
  cluster c{2};
  std::size_t waiting = 0;
  auto bank = c.spawn_region(
      "bank",
      [&](partition* self) {
        self->on_event([&, self](const std::string&, const Add&) {
          waiting = std::max(
              waiting, self->get_normal_queue().cache().total_task_size());
        });
        return caf::behavior{[=](const std::string& who, const Add& what) {
                               self->persist(who, what);
                             },
                             caf::after(100ms) >> [] {}};
      },
      ready);
  c.run_for(3s);
  for (int i = 0; i < 30; ++i) {
    REQUIRE(bank.request(0, "alice", add(1)).ok());
    c.run_for(300ms);
  }
  CHECK(waiting <= 1);
}

TEST_CASE("standby: one that has more to apply than to load is made anew",
          "[actor][durable][standby]") {
  testing::cluster_options options;
  bool has_room = GENERATE(true, false);
  options.settings.unkept_bytes_max = has_room ? 64u << 20 : 64u << 10;
  options.checks_replay = false;
  cluster c{3, options};
  int made = 0;
  auto bank = c.spawn_region(
      "bank",
      [&](stateful_partition<accounts>* self) {
        ++made;
        return account(self);
      },
      {.partitions = 1, .durability = durability::replicated, .standby = true});
  bank.ask<Total>(0, "alice", add(5));
  c.run_for(2s);
  auto before = made;
  auto large = add(1);
  large.set_blob(std::string(100'000, 'x'));
  bank.ask<Total>(0, "alice", large);
  c.run_for(2s);
  CHECK(made - before == (has_room ? 0 : 2));
  auto owner = *bank.owner(0);
  c.crash(owner);
  c.settle();
  CHECK(ask(bank, (owner + 1) % 3, "alice") == 6);
}

TEST_CASE("standby: few are asked for at a time, and kept only if still wanted",
          "[actor][durable][standby]") {
  cluster c{1};
  int asked = 0;
  replication::standby_scheduler<caf::actor> all{
      {[&](partition_key) { return ++asked > 0; },
       [](partition_key, const caf::actor&) {},
       [](partition_key) { return false; }},
      1};
  auto key = [](partition_id p) { return partition_key{region_id{1}, p}; };
  for (partition_id p = 0; p < 100; ++p)
    all.want(key(p), true);
  all.make_some(1s);
  all.want(key(0), true);
  all.make_some(2s);
  CHECK(asked == 16);
  all.want(key(1), false);
  auto actor = c.system(0).spawn([] {});
  CHECK(all.made(key(0), actor, 2s));
  CHECK_FALSE(all.made(key(1), actor, 2s));
  CHECK(all.has(key(0)));
  CHECK_FALSE(all.has(key(1)));
  all.make_some(3s);
  CHECK(asked == 18);
}
