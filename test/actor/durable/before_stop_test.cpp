// What `before_stop` asks others.
#include "one_partition.hpp"

#include <functional>
#include <stdexcept>
#include <string>
#include <utility>

#include <caf/after.hpp>
#include <caf/send.hpp>

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;
using testing::cluster;

namespace {

caf::behavior late_echo(caf::event_based_actor* self,
                        std::chrono::milliseconds late) {
  return {[=](const std::string&, const Total&) {
    auto out = self->make_response_promise<Total>();
    self->become(caf::after(late) >> [=]() mutable {
      out.deliver(total(7));
      self->quit();
    });
    return out;
  }};
}

// A partition with 1 on an account, that adds what it is told in its stop.
struct collecting {
  collecting() {
    c.settle();
    bank.ask<Total>(0, "alice", add(1));
    first = *bank.owner(0);
  }

  caf::behavior make(bank_partition* self) {
    self->before_stop([this, self] {
      self->send(self, std::string{"alice"}, add(100));
      self->request(whom(self), caf::infinite, std::string{"alice"}, Total{})
          .then(
              [=](const Total& x) { self->persist("alice", add(x.value())); });
    });
    return account(self);
  }

  static region_options of_any_durability() {
    return {.partitions = 1,
            .durability = GENERATE(durability::none, durability::replicated)};
  }

  std::function<caf::actor(partition*)> whom;
  cluster c{2};
  testing::region bank = c.spawn_region(
      "bank", [this](bank_partition* self) { return make(self); },
      of_any_durability());
  std::size_t first = 0;
};

} // namespace

TEST_CASE_METHOD(collecting,
                 "before_stop: answers get into the state, and no timer does",
                 "[actor][durable][hooks]") {
  whom = [](partition* self) { return self->spawn(late_echo, 300ms); };
  if (GENERATE(false, true))
    move_on(c, bank);
  else
    c.restart(first);
  CHECK(ask(bank, 0, "alice") == 8);
}

TEST_CASE_METHOD(collecting,
                 "before_stop: a partition that pauses is not waited for",
                 "[actor][durable][hooks]") {
  const bool throws = GENERATE(false, true);
  whom = [&, again = !throws](partition*) mutable {
    if (!std::exchange(again, true))
      throw std::runtime_error{"not yet"};
    return bank.router(first);
  };
  bank.move(0, 1 - first);
  c.run_for(throws ? 1500ms : 500ms);
  CHECK(bank.owner(0) == 1 - first);
  CHECK(ask(bank, 0, "alice") == (throws ? 101 : 1)); // it went on meanwhile
  CHECK(logs(c, first, "is stopping before the"));
}

TEST_CASE_METHOD(collecting,
                 "before_stop: an answer that is too late costs no state",
                 "[actor][durable][hooks]") {
  whom = [](partition* self) { return self->spawn(late_echo, 60000ms); };
  bank.move(0, 1 - first);
  c.run_for(11s);
  CHECK(bank.owner(0) == 1 - first);
  CHECK(ask(bank, 0, "alice") == 1);
  CHECK(logs(c, first, "is stopping before the"));
}

TEST_CASE_METHOD(collecting, "before_stop: a child can hand in what it has",
                 "[actor][durable][hooks]") {
  whom = [](partition* self) {
    return self->spawn([parent = caf::actor{self}] {
      return caf::behavior{[=](const std::string& who, const Total&) {
        caf::anon_send(parent, who, add(20));
        return total(7);
      }};
    });
  };
  move_on(c, bank);
  CHECK(ask(bank, 0, "alice") == 28);
}

TEST_CASE("before_stop: the handler of an answer cannot lose the state",
          "[actor][durable][hooks]") {
  const bool quits = GENERATE(false, true);
  cluster c{2};
  auto bank = c.spawn_region("bank",
                             [=](bank_partition* self) {
                               self->before_stop([=] {
                                 self->request(self->spawn(late_echo, 1ms), 1s,
                                               std::string{}, Total{})
                                     .then([=](const Total&) {
                                       if (!quits)
                                         throw std::runtime_error{"no"};
                                       self->quit();
                                     });
                               });
                               return account(self);
                             },
                             {.partitions = 1,
                              .on_exception = exception_policy::restart,
                              .durability = durability::none});
  bank.ask<Total>(0, "alice", add(5));
  c.settle();
  move_on(c, bank);
  CHECK(ask(bank, 0, "alice") == 5);
}

TEST_CASE("before_stop: the waits of many partitions do not use up a drain",
          "[actor][durable][hooks]") {
  const bool asks = GENERATE(false, true); // or keeps a promise
  constexpr partition_id many = 200;
  testing::cluster_options options;
  options.settings.moves_max = 1;
  cluster c{2, options};
  auto bank = c.spawn_region(
      "bank",
      [=](bank_partition* self) -> caf::behavior {
        account(self);
        self->before_stop([=] {
          if (asks)
            self->request(self->spawn(late_echo, 2000ms), 5s, std::string{},
                          Total{})
                .then([](const Total&) {});
        });
        return {[=, kept = caf::response_promise{}](const std::string& who,
                                                    const Add& what) mutable {
                  self->persist(who, what);
                  if (!asks)
                    kept = self->make_response_promise();
                },
                [=](const std::string& who, const Total&) {
                  return total(self->state.money[who]);
                }};
      },
      {.partitions = many, .durability = durability::none});
  c.settle();
  for (partition_id p = 0; p < many; ++p)
    bank.tell(0, to_partition{p, "alice"}, add(1));
  c.settle();
  c.stop(1);
  for (partition_id p = 0; p < many; ++p)
    REQUIRE(bank.ask<Total>(0, to_partition{p, "alice"}, Total{}).value() == 1);
}
