// A stream that pays into accounts, while everything else fails.
#include <memory>
#include <random>

#include <troupe/proto/feed.pb.h>

#include "accounts.hpp"

#include <test/tier.hpp>

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;
using testing::cluster;

namespace {

const region_options four{.partitions = 4,
                          .durability = durability::replicated};

/// Notes each payment's number, so that order shows.
caf::behavior cashier(stateful_partition<accounts>* self) {
  account(self); // for its hooks
  self->on_event([=](const std::string& who, const Add& event) {
    auto& last = self->state.money[who];
    last = event.by_how_much() == last + 1 ? last + 1 : -1000000;
  });
  return {
      [=](const std::string& who, const Add& what) {
        self->persist(who, what);
      },
      [=](const std::string& who, const Total&) {
        return total(self->state.money[who]);
      },
  };
}

} // namespace

TEST_CASE("feed: a stream's messages reach their partitions",
          "[actor][durable][feed]") {
  cluster c{3};
  auto bank = c.spawn_region("bank", account, four);
  testing::stream paid{c, "paid", bank};
  for (int i = 1; i <= 100; ++i)
    paid.publish("k" + std::to_string(i % 7), add(i));
  paid.finish();
  std::int64_t sum = 0;
  for (int i = 0; i < 7; ++i)
    sum += ask(bank, 0, "k" + std::to_string(i));
  CHECK(sum == 5050);
  CHECK(paid.publish("late", add(1)) == 101);
  c.run_for(50ms); // no poll: it is there at once
  CHECK(ask(bank, 1, "late") == 1);
}

TEST_CASE("feed: a message that fails holds up its partition alone",
          "[actor][durable][feed]") {
  cluster c{3};
  auto bank = c.spawn_region("bank", account, four);
  testing::stream paid{c, "paid", bank};
  auto bad = paid.publish("alice", add(-5)); // there is not so much
  paid.publish("alice", add(3));
  std::string other = "a";
  while (bank.partition_of(other) == bank.partition_of("alice"))
    other += "a";
  paid.publish(other, add(7));
  c.settle();
  c.run_for(3s);
  CHECK(ask(bank, 0, other) == 7);
  auto now =
      paid.reader().ask<proto::FeedStatus>(0, std::string{}, proto::GetFeed{});
  REQUIRE(now.failing_size() == 1);
  CHECK(now.failing(0).number() == bad);
  CHECK(now.position() == 0);
  proto::SkipFeed skip;
  skip.set_partition(bank.partition_of("alice"));
  skip.set_number(bad);
  paid.reader().ask<proto::FeedStatus>(0, std::string{}, skip);
  paid.finish();
  CHECK(ask(bank, 0, "alice") == 3);
}

TEST_CASE("feed: a handler's conflict is a failure of its message",
          "[actor][durable][feed]") {
  cluster c{1};
  auto bank = c.spawn_region(
      "bank",
      [](partition*) -> caf::behavior {
        return {[](const std::string&, const Add&) -> caf::result<Total> {
          return make_error(errc::conflict, "the account is closed");
        }};
      },
      {.partitions = 1});
  testing::stream paid{c, "paid", bank};
  paid.publish("alice", add(1));
  c.settle();
  c.run_for(3s);
  auto now =
      paid.reader().ask<proto::FeedStatus>(0, std::string{}, proto::GetFeed{});
  REQUIRE(now.failing_size() == 1);
  CHECK(now.failing(0).held());
}

TEST_CASE("feed: it goes on by itself when a full disk has room again",
          "[actor][durable][feed]") {
  cluster c{1};
  auto bank = c.spawn_region("bank", account, four);
  testing::stream paid{c, "paid", bank};
  paid.publish("alice", add(1));
  paid.finish();
  c.fill_disk(0);
  paid.publish("alice", add(2));
  CHECK_THROWS_AS(paid.finish(), testing::timed_out);
  c.fill_disk(0, false);
  paid.finish();
  CHECK(ask(bank, 0, "alice") == 3);
}

TEST_CASE("feed: whatever is lost, each message counts once and in order",
          "[actor][durable][feed]") {
  testing::for_each_seed(1, troupe::test::scaled(12), [](std::uint64_t seed) {
    cluster c{3, seed};
    auto bank = c.spawn_region("bank", cashier, four);
    testing::stream paid{c, "paid", bank};
    c.settle();
    std::mt19937 random{static_cast<unsigned>(seed)};
    auto one_of = [&](unsigned n) {
      return static_cast<std::size_t>(random() % n);
    };
    constexpr int keys = 9;
    int counts[keys]{};
    for (int round = 0; round < 40; ++round) {
      for (auto n = one_of(30); n > 0; --n) {
        auto key = one_of(keys);
        paid.publish("k" + std::to_string(key), add(++counts[key]));
      }
      auto n = one_of(3);
      auto up =
          static_cast<std::size_t>(c.running(0) + c.running(1) + c.running(2));
      switch (one_of(8)) {
      case 0:
        if (up == 3)
          c.crash(n);
        break;
      case 1:
        if (auto reader = paid.reader().owner(0); reader && up == 3)
          c.crash(*reader);
        break;
      case 2:
        paid.interrupt();
        break;
      case 3:
        try {
          bank.move(static_cast<partition_id>(one_of(4)), n);
        } catch (const testing::refused&) {
          // It is there, or cannot go now.
        }
        break;
      default:
        break;
      }
      c.run_for(std::chrono::milliseconds{one_of(400)});
      for (std::size_t i = 0; i < 3; ++i)
        if (!c.running(i) && one_of(3) == 0)
          c.start(i);
    }
    for (std::size_t i = 0; i < 3; ++i)
      if (!c.running(i))
        c.start(i);
    c.settle();
    paid.finish();
    for (int i = 0; i < keys; ++i)
      CHECK(ask(bank, 0, "k" + std::to_string(i)) == counts[i]);
  });
}

TEST_CASE("feed: a move repeats no message, though it recorded nothing "
          "[INV-FEED-3]",
          "[actor][durable][feed]") {
  cluster c{3};
  auto begun = std::make_shared<int>(0);
  auto bank = c.spawn_region(
      "bank",
      [=](partition*) {
        return caf::behavior{[=](const std::string&, const Add&) { ++*begun; }};
      },
      {.partitions = 1, .durability = durability::replicated});
  testing::stream paid{c, "paid", bank};
  c.settle();
  c.run_for(2s);
  for (int i = 0; i < 10; ++i)
    paid.publish("alice", add(1));
  c.run_until([&] { return *begun == 10; });
  auto reader = *paid.reader().owner(0);
  auto to = (*bank.owner(0) + 1) % 3;
  to = to == reader ? (to + 1) % 3 : to;
  bank.move(0, to);
  c.run_until(
      [&] { return bank.owner(0) == to && bank.stage(0) == stage::running; });
  c.crash(reader); // before it has recorded how far it is
  paid.finish();
  CHECK(*begun == 10);
}

TEST_CASE("feed: the stream is put back to what the reader's record knows "
          "[INV-FEED-6]",
          "[actor][durable][feed]") {
  cluster c{3, {.seed = GENERATE(range<std::uint64_t>(1, 5))}};
  auto bank = c.spawn_region("bank", account, four);
  testing::stream paid{c, "paid", bank};
  paid.publish("alice", add(1));
  paid.finish();
  c.run_for(2s);
  for (int i = 0; i < 2; ++i)
    paid.publish("alice", add(1));
  c.run_for(20ms);
  auto crash_all = [&] {
    for (std::size_t node = 0; node < 3; ++node)
      c.crash(node);
    for (std::size_t node = 0; node < 3; ++node)
      c.start(node);
  };
  crash_all();
  paid.put_back(1);
  paid.publish("alice", add(10));
  paid.finish();
  crash_all(); // the partition's log has the numbers 1, 2, 3, 2
  for (int cents : {100, 1000})
    paid.publish("alice", add(cents));
  paid.finish();
  CHECK(ask(bank, 0, "alice") == 1113);
}

TEST_CASE("feed: a reader begins empty after its stream was put back "
          "[INV-FEED-6]",
          "[actor][durable][feed]") {
  testing::node_traits own{.labels = {{"for", "bank"}}, .reserved = true};
  cluster c{7, {.nodes = {own, own, own, own}}};
  auto bank = c.spawn_region("bank", account,
                             {.partitions = 1,
                              .durability = durability::replicated,
                              .wants = {{"0", "for=bank"}}});
  testing::stream paid{c, "paid", bank};
  c.settle();
  c.run_for(10s);
  for (int i = 0; i < 3; ++i)
    paid.publish("alice", add(1));
  paid.finish();
  paid.put_back(2);
  paid.publish("alice", add(10));
  paid.finish();
  REQUIRE(ask(bank, 0, "alice") == 13);
  for (auto node : paid.reader().keepers(0))
    c.crash(node);
  c.run_for(8s);
  auto next = c.add_node();
  c.run_for(2s);
  paid.reader().start_empty(0, next);
  paid.publish("alice", add(100));
  paid.finish();
  CHECK(ask(bank, 0, "alice") == 113);
}

TEST_CASE("feed: a stream is put back while a message fails, and its reader "
          "moves [INV-FEED-6]",
          "[actor][durable][feed]") {
  cluster c{3};
  auto bank = c.spawn_region("bank", account, four);
  testing::stream paid{c, "paid", bank};
  std::string other = "a";
  while (bank.partition_of(other) == bank.partition_of("alice"))
    other += "a";
  paid.publish("alice", add(-5)); // there is not so much
  for (int cents : {1, 10, 100})
    paid.publish(other, add(cents));
  c.settle();
  c.run_for(2s);
  paid.put_back(3);
  c.run_for(2s);
  paid.reader().move(0, (*paid.reader().owner(0) + 1) % 3);
  paid.publish(other, add(1000));
  c.run_for(5s);
  CHECK(ask(bank, 0, other) == 1111);
}

TEST_CASE("feed: a stream of a test is not finished before its reader knows "
          "that it was put back",
          "[actor][durable][feed]") {
  cluster c{1};
  auto bank = c.spawn_region("bank", account, {.durability = durability::none});
  testing::stream paid{c, "paid", bank};
  CHECK_THROWS(paid.publish("alice", bank.router(0))); // it cannot travel
  paid.publish("alice", add(1));
  paid.finish();
  paid.put_back(0);
  paid.publish("alice", add(10));
  paid.finish();
  CHECK(ask(bank, 0, "alice") == 11);
}
