// What is usual with other actor frameworks: stashes, children, passivation.
#include "one_partition.hpp"

#include <memory>
#include <string>
#include <vector>

#include <caf/after.hpp>
#include <caf/send.hpp>
#include <caf/skip.hpp>

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;
using testing::cluster;

namespace {

auto tells_total(bank_partition* self) {
  return [=](const std::string& who, const Total&) {
    return total(self->state.money[who]);
  };
}

// The first payment opens the account, which takes two steps.
caf::behavior opens_first(bank_partition* self) {
  account(self); // for its hooks
  self->once([](const Add& x) { return std::to_string(x.by_how_much()); });
  return {
      [=](const std::string& who, const Add& what) -> caf::result<Total> {
        if (self->state.money["steps"] == 0) {
          self->persist("steps", add(1));
          self->send(self, true);
        }
        if (self->state.money["steps"] < 2)
          return caf::skip();
        self->persist(who, what);
        return total(0);
      },
      [=](bool) { self->persist("steps", add(1)); },
      tells_total(self),
  };
}

// Lets its parent record each payment, one after the other.
caf::behavior entity(caf::event_based_actor* self, const caf::actor& parent) {
  return {[=](const Add& what) {
    auto out = self->make_response_promise<Total>();
    self->request(parent, 10s, what).await([=](const Total& x) mutable {
      out.deliver(x);
    });
    return out;
  }};
}

caf::behavior parent_of_entity(bank_partition* self) {
  account(self);
  return {
      [=, child = self->spawn(entity, caf::actor{self})](const std::string&,
                                                         const Add& what) {
        return self->delegate(child, what);
      },
      [=](const std::string&, bool) { // stands still for a while
        auto mute = self->spawn([] {
          return caf::behavior{[](bool) { return caf::delegated<bool>{}; }};
        });
        self->request(mute, 300ms, true)
            .await([](bool) {}, [](const caf::error&) {});
      },
      [=](const Add& what) {
        self->persist("alice", what);
        return total(0);
      },
      tells_total(self),
  };
}

} // namespace

TEST_CASE("patterns: a message that records and is skipped runs again",
          "[actor][durable][patterns]") {
  cluster c{3};
  auto bank = c.spawn_region("bank", opens_first, only_one());
  testing::stream paid{c, "paid", bank};
  c.settle();
  const std::string how = GENERATE("stream", "tell", "ask");
  for (const int cents : {1, 10, 1, 100}) {
    if (how == "stream")
      paid.publish("alice", add(cents));
    else if (how == "tell")
      bank.tell(0, "alice", add(cents));
    else
      bank.ask<Total>(0, "alice", add(cents));
  }
  c.run_for(5s);
  CHECK(ask(bank, 0, "alice") == 111);
}

TEST_CASE("patterns: a move waits for plain messages that a child has",
          "[actor][durable][patterns][long]") {
  cluster c{3, GENERATE(1U, 2U, 3U)};
  auto bank = c.spawn_region("bank", parent_of_entity, only_one());
  c.settle();
  c.run_for(3s);
  if (GENERATE(false, true)) // they begin when it is stopping
    bank.tell(0, "alice", true);
  for (int i = 0; i < 2000; ++i) // for some seconds
    bank.tell(0, "alice", add(1));
  auto next = (*bank.owner(0) + 1) % 3;
  bank.move(0, next);
  c.run_for(9s);
  CHECK(bank.owner(0) == next);
  CHECK(ask(bank, 0, "alice") == 2000);
}

TEST_CASE("patterns: the promise of a plain message holds a move for a second",
          "[actor][durable][patterns]") {
  cluster c{2};
  const bool keeps = GENERATE(false, true);
  auto r = c.spawn_region(
      "r",
      [=](stateful_partition<std::vector<caf::response_promise>>* self) {
        return caf::behavior{[=](const std::string&, int) {
                               if (auto promise = self->make_response_promise();
                                   keeps)
                                 self->state.push_back(promise);
                               return caf::delegated<int>{};
                             },
                             [](const std::string&, bool) {},
                             [](const std::string&, double x) { return x; }};
      },
      {.partitions = 1, .disposable = true});
  c.settle();
  r.tell(0, "k", true);
  r.tell(0, "k", 1);
  r.tell(0, "k", 1.0);
  c.settle();
  auto first = *r.owner(0);
  auto began = c.now();
  r.move(0, 1 - first);
  c.run_until([&] { return r.owner(0) == 1 - first; });
  CHECK((c.now() - began) / 500ms == (keeps ? 2 : 0));
  CHECK(logs(c, first, "for 1 one-way") == keeps);
}

TEST_CASE("patterns: who quits at its first message has answered it",
          "[actor][durable][patterns]") {
  cluster c{3, GENERATE(1U, 2U, 3U)};
  auto bank = c.spawn_region(
      "bank",
      [](bank_partition* self) -> caf::behavior {
        account(self);
        return {[=](const std::string& who, const Add& what) {
          self->persist(who, what);
          self->quit();
          return total(self->state.money[who]);
        }};
      },
      only_one());
  c.settle();
  for (int i = 1; i <= 10; ++i)
    REQUIRE(bank.ask<Total>(0, "alice", add(1)).value() == i);
}

TEST_CASE(
    "patterns: a standby gathers no timeouts, and tells of other messages",
    "[actor][durable][patterns]") {
  cluster c{2};
  const bool is_sent_to = GENERATE(false, true);
  auto timeouts = std::make_shared<int>();
  auto bank = c.spawn_region(
      "bank",
      [=](bank_partition* self) {
        auto next = [=]() -> caf::behavior {
          return {[=](const std::string& who, const Add& x) {
                    self->persist(who, x);
                  },
                  [](bool) {}, caf::after(10ms) >> [=] { ++*timeouts; }};
        };
        self->on_event([=](const std::string&, const Add&) {
          self->become(next());
          if (is_sent_to)
            self->send(self, true);
        });
        return next();
      },
      only_one(true));
  c.run_for(3s);
  for (int i = 0; i < 300; ++i) {
    bank.tell(0, "alice", add(1));
    c.run_for(20ms);
  }
  CHECK(logs(c, 1 - *bank.owner(0), "accumulating messages") == is_sent_to);
  move_on(c, bank);
  *timeouts = 0;
  c.run_for(100ms);
  CHECK(*timeouts > 5);
}

TEST_CASE("patterns: what comes while a stopping actor awaits has its turn",
          "[actor][durable][patterns]") {
  cluster c{3};
  auto bank = c.spawn_region(
      "bank",
      [](bank_partition* self) {
        auto out = parent_of_entity(self);
        self->set_default_handler(
            [=](caf::scheduled_actor*,
                caf::message_view&) -> caf::result<caf::message> {
              self->send(self, std::string{"alice"}, true);
              caf::anon_send(caf::actor{self}, add(5));
              return caf::message{};
            });
        return out;
      },
      only_one());
  c.run_for(3s);
  bank.ask(0, "alice", 1.0);
  move_on(c, bank);
  CHECK(ask(bank, 0, "alice") == 5);
}
