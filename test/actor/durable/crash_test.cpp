// What a durable partition acknowledged outlives the processes.
#include "accounts.hpp"

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;
using testing::cluster;

namespace {

const region_options durable{.partitions = 4,
                             .durability = durability::replicated};

} // namespace

TEST_CASE("durable: all nodes crash, and nothing acknowledged is lost",
          "[actor][durable]") {
  cluster c{3};
  auto bank = c.spawn_region("bank", account, durable);
  c.settle();
  for (int i = 0; i < 20; ++i)
    bank.ask<Total>(0, "a" + std::to_string(i), add(i));
  CHECK(bank.ask<Total>(1, "a7", add(100)).value() == 107);
  for (std::size_t n : {0, 1, 2})
    c.crash(n);
  for (std::size_t n : {0, 1, 2})
    c.start(n);
  c.settle();
  INFO(c.picture());
  for (int i = 0; i < 20; ++i)
    CHECK(ask(bank, 2, "a" + std::to_string(i)) == (i == 7 ? 107 : i));
}

TEST_CASE("durable: another node that keeps the partition goes on at once",
          "[actor][durable]") {
  cluster c{3};
  auto bank = c.spawn_region("bank", account, durable);
  c.settle();
  bank.ask<Total>(0, "alice", add(5));
  c.run_for(1s); // there are three copies
  auto owner = *bank.owner("alice");
  auto other = (owner + 1) % 3;
  auto goes_on = [&](std::size_t lost) {
    auto p = bank.partition_of("alice");
    c.crash(lost);
    c.run_until(
        [&] {
          return bank.stage(p) == stage::running && bank.owner(p) != lost;
        },
        1500ms);
  };
  goes_on(owner);
  CHECK(bank.ask<Total>(other, "alice", add(2)).value() == 7);
  c.start(owner);
  c.settle();
  c.run_for(1s);
  goes_on(*bank.owner("alice"));
  CHECK(ask(bank, c.running(0) ? 0 : 1, "alice") == 7);
}

TEST_CASE("durable: a partition waits for the only node that has its events",
          "[actor][durable]") {
  testing::cluster_options options;
  options.nodes = {{.roles = {"vault"}}, {}, {}};
  cluster c{3, options};
  auto bank = c.spawn_region("bank", account,
                             {.partitions = 4,
                              .roles = {"vault"},
                              .durability = durability::replicated});
  c.settle();
  bank.ask<Total>(1, "alice", add(5));
  c.crash(0);
  c.run_for(30s);
  CHECK_FALSE(bank.owner("alice"));
  auto late = bank.request(1, std::string{"alice"}, add(2));
  c.start(0);
  c.settle();
  CHECK(late.get<Total>().value() == 7);
}

TEST_CASE("durable: a planned move takes the state along, and crashes do not "
          "bring an older one back",
          "[actor][durable]") {
  cluster c{3};
  auto bank = c.spawn_region("bank", account, durable);
  c.settle();
  bank.ask<Total>(0, "alice", add(5));
  auto from = *bank.owner("alice");
  auto to = (from + 1) % 3;
  bank.move("alice", to);
  c.settle();
  REQUIRE(bank.owner("alice") == to);
  CHECK(bank.ask<Total>(0, "alice", add(1)).value() == 6);
  bank.move("alice", from);
  c.settle();
  CHECK(bank.ask<Total>(0, "alice", add(1)).value() == 7);
  c.crash(from);
  c.crash(to);
  c.start(to);
  c.settle();
  CHECK(ask(bank, to, "alice") == 7);
}

TEST_CASE("durable: a handler that throws behind an event undoes it",
          "[actor][durable]") {
  cluster c{1};
  auto bank = c.spawn_region("bank", account, durable);
  c.settle();
  bank.ask<Total>(0, "alice", add(5));
  auto before = bank.epoch(bank.partition_of("alice"));
  auto refused = bank.request(0, std::string{"alice"}, add(-6));
  CHECK(refused.error().find("not enough") != std::string::npos);
  CHECK(ask(bank, 0, "alice") == 5);
  CHECK(bank.epoch(bank.partition_of("alice")) > before);
}

TEST_CASE("durable: what is said behind an event that is undone is not said",
          "[actor][durable]") {
  cluster c{1};
  auto heard = c.spawn_region(
      "heard", account, {.partitions = 1, .durability = durability::none});
  auto bank = c.spawn_region(
      "bank",
      [router = heard.router(0)](stateful_partition<accounts>* self) {
        self->on_event([](const std::string&, const Add&) {});
        return caf::behavior{
            [=](const std::string& who, const Add& what) -> caf::result<Total> {
              self->persist(who, what);
              self->send(router, who, what);
              auto promise = self->make_response_promise<Total>();
              promise.deliver(total(1));
              if (what.by_how_much() < 0)
                throw std::runtime_error{"not enough"};
              return promise;
            },
        };
      },
      durable);
  c.settle();
  CHECK(bank.ask<Total>(0, "alice", add(5)).value() == 1);
  CHECK(bank.request(0, std::string{"alice"}, add(-6)).code()
        == errc::handler_failed);
  c.settle();
  CHECK(ask(heard, 0, "alice") == 5);
}

TEST_CASE("durable: on a full disk events are refused, and the state is served",
          "[actor][durable]") {
  cluster c{1};
  auto options = durable;
  options.on_exception =
      GENERATE(exception_policy::keep, exception_policy::restart);
  auto bank = c.spawn_region("bank", account, options);
  c.settle();
  bank.ask<Total>(0, "alice", add(5));
  c.fill_disk(0);
  auto refused = bank.request(0, std::string{"alice"}, add(2));
  CHECK(refused.code() == errc::overloaded);
  CHECK(refused.error().find("too little room") != std::string::npos);
  CHECK(ask(bank, 0, "alice") == 5);
  c.fill_disk(0, false);
  CHECK(bank.ask<Total>(0, "alice", add(2)).value() == 7);
}

TEST_CASE("durable: states replace events on the disk", "[actor][durable]") {
  cluster c{1};
  auto bank = c.spawn_region("bank", account, durable);
  c.settle();
  auto blob = add(1);
  blob.set_blob(std::string(10'000, 'x'));
  for (int i = 0; i < 100; ++i)
    bank.ask<Total>(0, "alice", blob);
  c.crash(0);
  c.start(0);
  c.settle();
  CHECK(ask(bank, 0, "alice") == 100);
}

TEST_CASE("durable: in a region that is not, events only change the state",
          "[actor][durable]") {
  cluster c{1};
  auto bank = c.spawn_region("bank", account,
                             {.partitions = 1, .durability = durability::none});
  c.settle();
  CHECK(bank.ask<Total>(0, "alice", add(5)).value() == 5);
  CHECK(bank.request(0, std::string{"alice"}, add(-6)).error() != "");
  CHECK(ask(bank, 0, "alice") == -1); // as any actor that throws
  c.crash(0);
  c.start(0);
  c.settle();
  CHECK(ask(bank, 0, "alice") == 0);
}

TEST_CASE("durable: what waits for other disks is bounded",
          "[actor][durable]") {
  testing::cluster_options options;
  options.settings.unkept_bytes_max = 1 << 20;
  options.settings.keeper_patience = 20s;
  cluster c{3, options};
  auto bank = c.spawn_region("bank", account, durable);
  c.settle();
  bank.ask<Total>(0, "alice", add(1));
  c.run_for(2s);
  auto owner = *bank.owner("alice");
  c.pause((owner + 1) % 3);
  auto large = add(1);
  large.set_blob(std::string(10'000, 'x'));
  std::vector<testing::answer> all;
  for (int i = 0; i < 600; ++i) {
    all.push_back(bank.request(owner, std::string{"alice"}, large));
    c.run_for(1ms);
  }
  CHECK(c.books(owner).under_way() > 350); // not begun
  c.resume((owner + 1) % 3);
  c.settle();
  CHECK(ask(bank, owner, "alice") == 601);
}

TEST_CASE("durable: what waits for a keeper that is down is bounded",
          "[actor][durable]") {
  testing::cluster_options options;
  options.settings.unkept_bytes_max = 1 << 20;
  options.checks_replay = false;
  cluster c{3, options};
  int saves = 0;
  auto bank = c.spawn_region(
      "bank",
      [&](stateful_partition<accounts>* self) {
        auto out = account(self);
        self->on_save([&saves, self] {
          ++saves;
          return "alice " + std::to_string(self->state.money["alice"]);
        });
        return out;
      },
      {.partitions = 1, .durability = durability::replicated, .copies_min = 3});
  c.settle();
  c.run_for(2s);
  auto owner = *bank.owner("alice");
  c.crash((owner + 1) % 3);
  c.run_for(4s);
  auto large = add(1);
  large.set_blob(std::string(10'000, 'x'));
  for (int i = 0; i < 600; ++i) {
    bank.tell(owner, std::string{"alice"}, large);
    c.run_for(1ms);
  }
  CHECK(c.books(owner).under_way() > 450); // not begun
  CHECK(saves == 1);
  c.start((owner + 1) % 3);
  c.settle();
  CHECK(ask(bank, owner, "alice") == 600);
}

TEST_CASE("durable: what waits for the own disk is bounded",
          "[actor][durable]") {
  testing::cluster_options options;
  options.settings.unkept_bytes_max = 1 << 20;
  options.checks_replay = false;
  cluster c{1, options};
  std::int64_t begun = 0;
  auto bank = c.spawn_region(
      "bank",
      [&](stateful_partition<accounts>* self) {
        auto out = account(self);
        self->on_event([&](const std::string&, const Add&) { ++begun; });
        return out;
      },
      durable);
  c.settle();
  c.slow_disk(0, 700ms);
  auto large = add(1);
  large.set_blob(std::string(10'000, 'x'));
  for (int i = 0; i < 600; ++i) {
    // Many keys, so that no partition reaches its own limit.
    bank.tell(0, std::to_string(i), large);
    c.run_for(1ms);
  }
  CHECK(begun < 250);
  c.slow_disk(0, 0ms);
  c.run_until([&] { return begun == 600; });
}

TEST_CASE("durable: a slow disk that nobody waits for does not set the pace",
          "[actor][durable]") {
  testing::cluster_options options;
  options.settings.unkept_bytes_max = 1 << 20;
  cluster c{3, options};
  auto bank = c.spawn_region(
      "bank", account, {.partitions = 1, .durability = durability::replicated});
  c.settle();
  c.run_for(2s);
  auto owner = *bank.owner(0);
  auto slow = (owner + 1) % 3;
  c.slow_disk(slow, 100ms);
  std::int64_t sum = 0;
  while (bank.keepers(0).size() == 3 && c.now() < 1min)
    sum = bank.ask<Total>(owner, "alice", add(1)).value();
  auto large = add(1);
  large.set_blob(std::string(100'000, 'x'));
  std::chrono::nanoseconds longest{};
  for (auto end = c.now() + 3s; c.now() < end;) {
    auto began = c.now();
    sum = bank.ask<Total>(owner, "alice", large).value();
    longest = std::max(longest, c.now() - began);
  }
  CHECK(longest < 20ms);
  c.slow_disk(slow, 0ms);
  while (bank.keepers(0).size() < 3) {
    REQUIRE(c.now() < 5min);
    sum = bank.ask<Total>(owner, "alice", add(1)).value();
    c.run_for(20ms);
  }
  bank.move(0, slow);
  c.settle();
  CHECK(ask(bank, slow, "alice") == sum);
}

TEST_CASE("durable: answers of any size wait for the disks, and arrive whole",
          "[actor][durable]") {
  cluster c{3};
  auto echo = c.spawn_region(
      "echo",
      [](partition* self) {
        self->on_event([](const std::string&, const Add&) {});
        return caf::behavior{[=](const std::string& who, const Add& what) {
          self->persist(who, what);
          return what;
        }};
      },
      durable);
  c.settle();
  c.run_for(2s);
  auto owner = *echo.owner("alice");
  c.pause((owner + 1) % 3);
  std::vector<testing::answer> all;
  for (std::size_t size = 0; size < 400; ++size) {
    Add what;
    what.set_blob(std::string(size, 'x'));
    all.push_back(echo.request(size % 7 == 6 ? owner : (owner + 2) % 3,
                               std::string{"alice"}, what));
  }
  c.run_for(100ms);
  for (auto& one : all)
    REQUIRE_FALSE(one.ready());
  c.resume((owner + 1) % 3);
  for (std::size_t size = 0; size < all.size(); ++size)
    REQUIRE(all[size].get<Add>().blob() == std::string(size, 'x'));
}

TEST_CASE("durable: an owner that was cut off saves nothing that others lack "
          "[INV-KEEP-9]",
          "[actor][durable]") {
  cluster c{3};
  auto bank = c.spawn_region(
      "bank", account, {.partitions = 1, .durability = durability::replicated});
  c.settle();
  c.run_for(2s);
  auto first = *bank.owner("alice");
  c.isolate(first);
  auto large = add(1000);
  large.set_blob(std::string(100'000, 'x')); // each is worth a state
  for (int i = 0; i < 5; ++i)
    bank.request(first, std::string{"alice"}, large);
  c.run_for(5s);
  c.heal();
  c.settle();
  c.run_for(3s);
  auto second = *bank.owner("alice");
  REQUIRE(second != first);
  auto third = 3 - first - second;
  c.crash(third); // so that the first one has to go on
  c.settle();
  CHECK(bank.ask<Total>(second, "alice", add(1)).value() == 1);
  c.crash(second);
  c.start(third);
  c.settle();
  CHECK(ask(bank, first, "alice") == 1);
}

TEST_CASE("durable: the events of a message may be larger than a message, up "
          "to a limit",
          "[actor][durable]") {
  cluster c{3};
  auto bank = c.spawn_region(
      "bank",
      [](stateful_partition<accounts>* self) {
        auto plain = account(self);
        return caf::behavior{
            caf::message_handler{[=](const std::string& who, const Add& mib) {
              auto event = add(1);
              event.mutable_blob()->resize(
                  static_cast<std::size_t>(mib.by_how_much()) << 20);
              self->persist(who, event);
              return total(self->state.money[who]);
            }}.or_else(plain)};
      },
      durable);
  c.settle();
  c.run_for(1s);
  CHECK(bank.request(0, std::string{"alice"}, add(224)).code()
        == errc::message_too_large);
  CHECK(bank.ask<Total>(0, "alice", add(20)).value() == 1);
  auto owner = *bank.owner("alice");
  c.crash(owner);
  c.settle();
  CHECK(ask(bank, (owner + 1) % 3, "alice") == 1);
}

TEST_CASE("durable: answers that waited in an actor that has failed come to an "
          "end",
          "[actor][durable]") {
  cluster c{3};
  auto options = durable;
  options.copies_min = GENERATE(2, 3);
  auto bank = c.spawn_region("bank", account, options);
  c.settle();
  c.run_for(1s);
  auto owner = *bank.owner("alice");
  auto slow = (owner + 1) % 3 == c.leader() ? (owner + 2) % 3 : (owner + 1) % 3;
  c.pause(slow);
  auto good = bank.request(owner, std::string{"alice"}, add(5));
  auto bad = bank.request(owner, std::string{"alice"}, add(-6));
  c.run_until([&] { return good.ready() && bad.ready(); }, 2s);
  CHECK(good.code()
        == (options.copies_min == 2 ? errc::none : errc::outcome_unknown));
  CHECK_FALSE(bad.ok());
}

TEST_CASE("durable: the error for a broken promise waits like any answer",
          "[actor][durable]") {
  cluster c{1};
  auto options = durable;
  if (GENERATE(false, true))
    options.on_exception = exception_policy::restart;
  auto bank = c.spawn_region(
      "bank",
      [](stateful_partition<accounts>* self) {
        auto plain = account(self);
        return caf::behavior{
            caf::message_handler{[=](const std::string&, bool) {
              auto promise = self->make_response_promise();
              throw std::runtime_error{"she has paid already"};
            }}.or_else(plain)};
      },
      options);
  c.settle();
  c.slow_disk(0, 200ms);
  bank.tell(0, "alice", add(5));
  auto second = bank.request(0, std::string{"alice"}, true);
  c.run_for(100ms);
  CHECK_FALSE(second.ready());
  CHECK(second.code() == errc::handler_failed);
}

TEST_CASE("durable: a cluster is not settled before what was recorded is kept",
          "[actor][durable]") {
  cluster c{GENERATE(1u, 3u)};
  auto bank = c.spawn_region("bank", account, durable);
  c.settle();
  c.slow_disk(0, 60ms);
  auto asked = bank.request(0, "alice", add(5));
  c.settle();
  CHECK(asked.ready());
}

TEST_CASE("durable: a write that a crash has ended holds up no later one",
          "[actor][durable]") {
  cluster c{1};
  auto bank = c.spawn_region("bank", account, durable);
  c.settle();
  c.slow_disk(0, 1h);
  bank.tell(0, "alice", add(5));
  c.run_for(10ms);
  c.crash(0);
  c.slow_disk(0, 0s);
  c.start(0);
  c.settle();
  CHECK(ask(bank, 0, "alice") == 0);
}
