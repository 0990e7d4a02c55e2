// Events that are recorded elsewhere than in a plain handler.
#include "one_partition.hpp"

#include <algorithm>
#include <memory>
#include <optional>

#include <troupe/actors/partition/partition_runtime.hpp>

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;
using testing::cluster;

TEST_CASE("hooks: an event that follows from another one counts once",
          "[actor][durable][hooks]") {
  cluster c{3};
  bool always = GENERATE(true, false); // or only once it has started
  auto bank = c.spawn_region(
      "bank",
      [=](bank_partition* self) {
        auto out = account(self);
        auto derives = std::make_shared<bool>(always);
        self->on_start([=](epoch) { *derives = true; });
        self->on_event([=](const std::string& who, const Add& event) {
          self->state.money[who] += event.by_how_much();
          if (who != "fees" && *derives)
            self->persist("fees", add(1));
        });
        return out;
      },
      only_one(GENERATE(false, true)));
  c.settle();
  bank.ask<Total>(0, "alice", add(5));
  c.run_for(2s);
  for (int i = 0; i < 2; ++i) {
    CHECK(ask(bank, 0, "fees") == 1);
    crash_owner(c, bank);
  }
  CHECK(ask(bank, 0, "fees") == 1);
}

TEST_CASE("hooks: what is recorded while the actor is made comes behind what "
          "is kept",
          "[actor][durable][hooks]") {
  cluster c{3};
  std::int64_t kept = 0;
  auto bank = c.spawn_region(
      "bank",
      [&](bank_partition* self) {
        auto out = account(self);
        self->persist("owners", add(1));
        self->when_kept([&, self] { kept = self->state.money["owners"]; });
        return out;
      },
      only_one(GENERATE(false, true)));
  c.settle();
  auto before = ask(bank, 0, "owners");
  outweigh_a_state(bank);
  c.run_for(2s);
  move_on(c, bank);
  CHECK(ask(bank, 0, "owners") == before + 1);
  CHECK(kept == before + 1);
}

TEST_CASE("hooks: a helper that ends does not make a standby record",
          "[actor][durable][hooks]") {
  cluster c{3};
  auto bank = c.spawn_region(
      "bank",
      [](bank_partition* self) {
        auto out = account(self);
        self->persist("owners", add(1));
        self->spawn<caf::linked>([] {});
        return out;
      },
      only_one(true));
  c.settle();
  auto before = ask(bank, 0, "owners");
  c.run_for(2s);
  move_on(c, bank);
  CHECK(before == 1);
  CHECK(ask(bank, 0, "owners") == 2);
}

TEST_CASE("hooks: on_save records nothing", "[actor][durable][hooks]") {
  cluster c{1, {.checks_replay = false}};
  auto bank = c.spawn_region(
      "bank",
      [](bank_partition* self) {
        auto out = account(self);
        self->on_save([=] {
          self->persist("alice", add(100));
          return "alice " + std::to_string(self->state.money["alice"]);
        });
        return out;
      },
      only_one());
  outweigh_a_state(bank);
  crash_owner(c, bank);
  CHECK(ask(bank, 0, "alice") == 20);
}

TEST_CASE("hooks: without on_load nothing is lost in silence",
          "[actor][durable][hooks]") {
  cluster c{1};
  bool loads = GENERATE(false, true); // at first
  bool has_state = loads;
  auto bank = c.spawn_region(
      "bank",
      [&](bank_partition* self) {
        auto out = account(self);
        if (!loads)
          self->on_load({});
        return out;
      },
      only_one());
  outweigh_a_state(bank);
  c.run_for(1s);
  loads = false;
  crash_owner(c, bank);
  if (has_state)
    CHECK_THAT(c.picture(), troupe::test::has_text("no on_load takes"));
  else
    CHECK(ask(bank, 0, "alice") == 20);
}

TEST_CASE("hooks: an event whose on_event has thrown is not kept, though the "
          "handler goes on",
          "[actor][durable][hooks]") {
  cluster c{1};
  auto bank = c.spawn_region(
      "bank",
      [](bank_partition* self) {
        self->on_event([=](const std::string& who, const Add& event) {
          if (event.by_how_much() < 0)
            throw std::runtime_error{"not that"};
          self->state.money[who] += event.by_how_much();
        });
        return caf::behavior{[=](const std::string& who, const Add& what) {
          try {
            self->persist(who, what);
          } catch (const std::exception&) {
            return total(-1);
          }
          return total(self->state.money[who]);
        }};
      },
      only_one());
  bank.ask<Total>(0, "alice", add(5));
  CHECK(bank.request(0, "alice", add(-1)).code() == errc::handler_failed);
  c.settle();
  crash_owner(c, bank);
  CHECK(bank.ask<Total>(0, "alice", add(1)).value() == 6);
}

TEST_CASE("hooks: what on_keys recorded before it threw is undone, also behind "
          "an answer that on_start awaited",
          "[actor][durable][hooks]") {
  cluster c{1};
  auto other = c.spawn_region(
      "other", account, {.partitions = 1, .durability = durability::none});
  c.settle();
  bool has_thrown = false;
  auto bank = c.spawn_region(
      "bank",
      [&, router = other.router(0)](bank_partition* self) {
        self->on_start([=](epoch) {
          self->request(router, 1s, std::string{"x"}, Total{})
              .await([](const Total&) {});
        });
        self->on_keys([&, self](const key_changes&) {
          if (std::exchange(has_thrown, true))
            return;
          self->persist("alice", add(1));
          throw std::runtime_error{"once"};
        });
        return account(self);
      },
      only_one());
  bank.set_keys(0, {{"a", 1}});
  c.run_until([&] { return has_thrown; });
  c.settle();
  CHECK(ask(bank, 0, "alice") == 0);
}

TEST_CASE("hooks: who waits while another message ends the actor is not told "
          "that its own has failed",
          "[actor][durable][hooks]") {
  cluster c{1};
  auto bank = c.spawn_region(
      "bank",
      [](bank_partition* self) {
        auto open = std::make_shared<caf::response_promise>();
        caf::message_handler waits{[=](const std::string& who, int cents) {
          self->persist(who, add(cents));
          return *open = self->make_response_promise();
        }};
        return caf::behavior{waits.or_else(account(self))};
      },
      only_one());
  c.settle();
  auto waits = bank.request(0, "alice", 5);
  c.run_for(100ms);
  CHECK(bank.request(0, "bob", add(-1)).code() == errc::handler_failed);
  CHECK(waits.code() == errc::outcome_unknown);
  CHECK(ask(bank, 0, "alice") == 5);
}

TEST_CASE("hooks: a request that has recorded something is not refused for a "
          "full disk later",
          "[actor][durable][hooks]") {
  cluster c{1};
  auto other = c.spawn_region(
      "other", account, {.partitions = 1, .durability = durability::none});
  c.settle();
  auto bank = c.spawn_region(
      "bank",
      [&, router = other.router(0)](bank_partition* self) {
        caf::message_handler twice{[=, &c](const std::string& who, int cents) {
          self->persist(who, add(cents));
          c.fill_disk(0, true);
          auto promise = self->make_response_promise();
          self->request(router, 1s, who, Total{})
              .then([=](const Total& x) mutable {
                self->persist(who, add(cents));
                promise.deliver(x);
              });
          return promise;
        }};
        return caf::behavior{twice.or_else(account(self))};
      },
      only_one());
  c.settle();
  CHECK(bank.request(0, "alice", 5).code() == errc::outcome_unknown);
  CHECK(ask(bank, 0, "alice") == 5);
}

TEST_CASE("hooks: a request that was recorded and handed on is not called "
          "refused",
          "[actor][durable][hooks]") {
  cluster c{1};
  auto never = c.spawn_region("never", account,
                              {.partitions = 1,
                               .roles = {"of nobody"},
                               .durability = durability::none});
  auto bank = c.spawn_region(
      "bank",
      [router = never.router(0)](bank_partition* self) {
        caf::message_handler on{[=](const std::string& who, int cents) {
          self->persist(who, add(cents));
          return self->delegate(router, who, add(cents));
        }};
        return caf::behavior{on.or_else(account(self))};
      },
      only_one());
  auto handed_on = bank.request(0, "alice", 5);
  CHECK(handed_on.code() == errc::outcome_unknown);
  CHECK_THAT(handed_on.error(), troupe::test::has_text("expired"));
  CHECK(ask(bank, 0, "alice") == 5);
}

TEST_CASE("hooks: nor is it if a later step, on another node, finds no owner",
          "[actor][durable][hooks]") {
  cluster c{2, {.nodes = {{.roles = {"first"}}, {.roles = {"second"}}}}};
  auto never = c.spawn_region("never", account,
                              {.partitions = 1,
                               .roles = {"of nobody"},
                               .durability = durability::none});
  auto between = c.spawn_region(
      "between",
      [never](partition* self) {
        return caf::behavior{[=](const std::string& who, const Add& what) {
          return self->delegate(never.router(self->system()), who, what);
        }};
      },
      {.partitions = 1, .roles = {"second"}});
  auto options = only_one();
  options.roles = {"first"};
  auto bank = c.spawn_region(
      "bank",
      [between](bank_partition* self) {
        caf::message_handler on{[=](const std::string& who, int cents) {
          self->persist(who, add(cents));
          return self->delegate(between.router(self->system()), who,
                                add(cents));
        }};
        return caf::behavior{on.or_else(account(self))};
      },
      options);
  auto handed_on = bank.request(0, "alice", 5);
  CHECK(handed_on.code() == errc::outcome_unknown);
  CHECK_THAT(handed_on.error(), troupe::test::has_text("expired"));
  CHECK(ask(bank, 0, "alice") == 5);
}

TEST_CASE("hooks: nor is it if the next partition has no room",
          "[actor][durable][hooks]") {
  cluster c{2};
  bool promises = GENERATE(false, true);
  auto next =
      c.spawn_region("next",
                     [promises](partition* self) {
                       return caf::behavior{[=](const std::string&, int) {
                         auto promise = promises ? self->make_response_promise()
                                                 : caf::response_promise{};
                         throw refusal_thrown{errc::overloaded, "no room"};
                       }};
                     },
                     {.partitions = 1, .durability = durability::none});
  auto bank = c.spawn_region(
      "bank",
      [router = next.router(0)](bank_partition* self) {
        caf::message_handler on{[=](const std::string& who, int cents) {
          self->persist(who, add(cents));
          return self->delegate(router, who, cents);
        }};
        return caf::behavior{on.or_else(account(self))};
      },
      only_one());
  c.settle();
  auto put = [&](testing::region& which, std::size_t on) {
    if (which.owner(0) != on)
      which.move(0, on);
    c.settle();
  };
  put(bank, 0);
  put(next, GENERATE(0, 1));
  std::size_t asker = GENERATE(0, 1);
  auto handed_on = bank.request(asker, "alice", 5);
  CHECK(handed_on.code() == errc::outcome_unknown);
  CHECK_THAT(handed_on.error(), troupe::test::has_text("no room"));
  CHECK(next.request(asker, "alice", 5).code() == errc::overloaded);
}

TEST_CASE("hooks: who asked hears of an exception, wherever the request is by "
          "then",
          "[actor][durable][hooks]") {
  cluster c{2};
  auto next = c.spawn_region("next", account,
                             {.partitions = 1, .durability = durability::none});
  bool hands_on = GENERATE(false, true);
  auto bank = c.spawn_region(
      "bank",
      [hands_on, router = next.router(0)](bank_partition* self) {
        caf::message_handler on{[=](const std::string& who, int cents) {
          self->persist(who, add(cents));
          if (hands_on)
            self->delegate(router, who, add(cents));
          else
            self->when_kept([to = self->make_response_promise()]() mutable {
              to.deliver(total(1));
            });
          throw std::runtime_error{"too late"};
        }};
        return caf::behavior{on.or_else(account(self))};
      },
      only_one());
  c.settle();
  if (bank.owner(0) != 0)
    bank.move(0, 0);
  c.settle();
  auto asked = bank.request(GENERATE(0, 1), "alice", 5);
  c.run_for(1s);
  REQUIRE(asked.ready());
  CHECK(asked.code() == errc::handler_failed);
  CHECK(ask(bank, 0, "alice") == 0);
  CHECK(ask(next, 0, "alice") == 0);
}

TEST_CASE("hooks: an exception in when_kept is told to who waits for it",
          "[actor][durable][hooks]") {
  cluster c{1};
  auto bank = c.spawn_region(
      "bank",
      [](partition* self) {
        return caf::behavior{[=](const std::string&, int) {
          auto promise = self->make_response_promise();
          self->when_kept([promise] { throw std::runtime_error{"too late"}; });
          return promise;
        }};
      },
      only_one());
  CHECK(bank.request(0, "alice", 5).code() == errc::handler_failed);
}

TEST_CASE("hooks: what goes on by way of another actor waits for its events",
          "[actor][durable][hooks]") {
  cluster c{1};
  auto next = c.spawn_region("next", account,
                             {.partitions = 1, .durability = durability::none});
  bool refuses = GENERATE(false, true);
  auto bank = c.spawn_region(
      "bank",
      [refuses, router = next.router(0)](bank_partition* self) {
        auto helper = self->spawn<caf::linked>([=](caf::event_based_actor* it) {
          return caf::behavior{
              [=](const std::string& who, int cents) -> caf::result<Total> {
                if (refuses)
                  return make_error(errc::overloaded);
                it->delegate(router, who, add(cents));
                return caf::delegated<Total>{};
              }};
        });
        caf::message_handler on{[=](const std::string& who, int cents) {
          self->persist(who, add(cents));
          return self->delegate(helper, who, cents);
        }};
        return caf::behavior{on.or_else(account(self))};
      },
      only_one());
  c.settle();
  c.slow_disk(0, 300ms);
  auto asked = bank.request(0, "alice", 5);
  c.run_for(100ms);
  CHECK_FALSE(asked.ready());
  CHECK(ask(next, 0, "alice") == 0);
  CHECK(asked.code() == (refuses ? errc::outcome_unknown : errc::none));
  CHECK(ask(next, 0, "alice") == (refuses ? 0 : 5));
}

TEST_CASE("hooks: so does what is sent to another node without a sender",
          "[actor][durable][hooks]") {
  cluster c{2};
  auto bank = c.spawn_region(
      "bank",
      [](bank_partition* self) {
        account(self);
        return caf::behavior{[=](const std::string& who, int cents) {
          self->persist(who, add(cents));
          caf::anon_send(caf::actor_cast<caf::actor>(self->current_sender()),
                         add(cents));
        }};
      },
      only_one());
  c.settle();
  auto owner = *bank.owner(0);
  c.slow_disk(owner, 300ms);
  auto heard = std::make_shared<bool>(false);
  auto listener = c.system(1 - owner).spawn(
      [heard, router = bank.router(1 - owner)](caf::event_based_actor* self) {
        self->send(router, std::string{"alice"}, 5);
        return caf::behavior{[heard](const Add&) { *heard = true; }};
      });
  c.run_for(100ms);
  CHECK_FALSE(*heard);
  c.run_for(1s);
  CHECK(*heard);
}

TEST_CASE(
    "hooks: an actor that asks its own partition while it is to move does "
    "not wait for that",
    "[actor][durable][hooks]") {
  cluster c{3};
  auto nobody = c.spawn_region("nobody", account,
                               {.partitions = 1,
                                .roles = {"of nobody"},
                                .durability = durability::none});
  std::optional<testing::region> bank;
  bool asked = false, awaits = GENERATE(false, true);
  bank = c.spawn_region(
      "bank",
      [&](bank_partition* self) {
        caf::message_handler transfer{[&, self](const std::string&, int cents) {
          auto promise = self->make_response_promise();
          auto credit = [&, self, cents, promise] {
            auto to_bob = self->request(bank->router(*bank->owner(0)), 30s,
                                        std::string{"bob"}, add(cents));
            auto done = [to = promise](const Total& x) mutable {
              to.deliver(x);
            };
            if (awaits)
              to_bob.await(done);
            else
              to_bob.then(done);
          };
          // By the time that this has failed it pauses.
          self->request(nobody.router(*bank->owner(0)), 300ms, std::string{"k"},
                        Total{})
              .then([] {}, [=](const caf::error&) { credit(); });
          asked = true;
          return promise;
        }};
        return caf::behavior{transfer.or_else(account(self))};
      },
      only_one());
  c.run_until([&] { return bank->keepers(0).size() == 3; });
  auto open = bank->request(0, "alice", 5);
  c.run_until([&] { return asked; });
  CHECK_NOTHROW(move_on(c, *bank));
  CHECK(open.code() == errc::moved);
  CHECK(ask(*bank, 0, "bob") == 5);
}

TEST_CASE("hooks: an earlier program names a field that it does not know, and "
          "keeps its event for a while",
          "[actor][durable][hooks]") {
  cluster c{1, {.checks_replay = false}};
  int newer = 0, saves = 0;
  auto bank = c.spawn_region(
      "bank",
      [&](bank_partition* self) {
        self->on_event([&](const std::string&, const Add& event) {
          newer += !Add::GetReflection()->GetUnknownFields(event).empty();
        });
        self->on_save([&] { return std::to_string(++saves); });
        self->on_load([](std::string_view) {});
        return caf::behavior{[=](const std::string& who, const Add& what) {
          // As a later release, because `persist` refuses the field.
          partition_runtime::of(*self).journal()->record(who, what);
          return total(0);
        }};
      },
      only_one());
  auto event = add(1);
  Add::GetReflection()->MutableUnknownFields(&event)->AddVarint(99, 1);
  bank.ask<Total>(0, "alice", event);
  crash_owner(c, bank);
  CHECK(logs(c, 0, "does not know a field of"));
  outweigh_a_state(bank);
  newer = 0;
  crash_owner(c, bank);
  CHECK(newer == 1);
  CHECK(saves == 0);
  event = add(1);
  event.set_blob(std::string(1u << 20, 'x'));
  bank.ask<Total>(0, "alice", event);
  CHECK(saves == 1);
}

TEST_CASE("hooks: a state in memory that no on_load takes is named",
          "[actor][durable][hooks]") {
  cluster c{2};
  auto bank = c.spawn_region("bank",
                             [](bank_partition* self) {
                               auto out = account(self);
                               self->on_load({});
                               return out;
                             },
                             {.partitions = 1, .disposable = true});
  bank.ask<Total>(0, "alice", add(1));
  move_on(c, bank);
  c.run_for(1s);
  CHECK(logs(c, *bank.owner(0), "without its saved state"));
}

TEST_CASE("hooks: an event that follows from another one is applied behind it",
          "[actor][durable][hooks]") {
  cluster c{1};
  auto options = only_one();
  options.durability = GENERATE(durability::replicated, durability::none);
  auto bank = c.spawn_region(
      "bank",
      [](bank_partition* self) {
        auto out = account(self);
        self->on_event([=](const std::string& who, const Add& event) {
          auto digit = event.by_how_much();
          if (digit > 1)
            self->persist(who, add(digit - 1));
          self->state.money[who] = self->state.money[who] * 10 + digit;
        });
        return out;
      },
      options);
  CHECK(bank.ask<Total>(0, "alice", add(3)).value() == 321);
  CHECK(bank.ask<Total>(0, "alice", add(2)).value() == 32121);
}

TEST_CASE(
    "hooks: a large event leaves no memory behind when it is applied again",
    "[actor][durable][hooks]") {
  cluster c{1};
  std::size_t room = 0;
  auto bank = c.spawn_region(
      "bank",
      [&](bank_partition* self) {
        auto out = account(self);
        self->on_save(nullptr);
        self->on_event([&](const std::string&, const Add& event) {
          room = event.blob().capacity();
        });
        return out;
      },
      only_one());
  auto large = add(1);
  large.set_blob(std::string(100'000, 'x'));
  bank.ask<Total>(0, "alice", large);
  large.set_blob("x");
  bank.ask<Total>(0, "alice", large);
  room = 0;
  crash_owner(c, bank);
  CHECK(room > 0);
  CHECK(room < 1000);
}
