// Requests that come to a durable partition by its handle, and by no router.
#include "one_partition.hpp"

#include <memory>
#include <optional>

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;
using testing::cluster;

TEST_CASE(
    "direct: the answer to a request that came by no router waits for its "
    "events too",
    "[actor][durable][direct]") {
  cluster c{2};
  auto next = c.spawn_region("next", account,
                             {.partitions = 1, .durability = durability::none});
  caf::actor_addr direct;
  auto bank = c.spawn_region(
      "bank",
      [&](bank_partition* self) {
        self->on_start([&, self](epoch) { direct = self->address(); });
        caf::message_handler on{
            [=](const std::string& who, int cents) {
              self->persist(who, add(cents));
              auto key =
                  cents == 7 ? std::string(100'000, 'x') : who; // too long
              return self->delegate(next.router(self->system()), key,
                                    add(cents));
            },
            [=](const std::string& who, std::int64_t steps) {
              if (steps > 0)
                self->delegate(caf::actor{self}, who, steps - 1);
              else
                self->delegate(caf::actor{self}, who, add(5));
            },
            [=](const std::string& who, double) {
              self->persist(who, add(5));
              return self->delegate(
                  self->spawn([=, router = next.router(self->system())](
                                  caf::event_based_actor* child) {
                    return caf::behavior{[=](int cents) {
                      return child->delegate(router, who, add(cents));
                    }};
                  }),
                  5);
            },
            [=](const std::string& who, bool comes_back) {
              self->persist(who, add(5));
              auto to =
                  comes_back ? caf::actor{self} : next.router(self->system());
              return self->delegate(
                  self->spawn([=](caf::event_based_actor* child) {
                    return caf::behavior{[=](int) {
                      return child->delegate(to, who, 1.F); // nobody takes it
                    }};
                  }),
                  5);
            },
            [=](const std::string& who, const std::string&) -> Total {
              throw std::runtime_error{who + " has been paid already"};
            }};
        return caf::behavior{on.or_else(account(self))};
      },
      only_one());
  c.settle();
  c.run_for(1s);
  auto owner = *bank.owner(0);
  if (next.owner(0) == owner)
    move_on(c, next);
  c.slow_disk(owner, 200ms);
  auto heard = std::make_shared<std::optional<errc>>();
  auto asks = [&](auto what) {
    c.system(owner).spawn([=, to = caf::actor_cast<caf::actor>(direct)](
                              caf::event_based_actor* self) {
      self->request(to, 10s, std::string{"alice"}, what)
          .then([=](const Total&) { *heard = errc::none; },
                [=](const caf::error& why) { *heard = code_of(why); });
    });
  };
  auto is_kept = [&] {
    c.run_for(100ms);
    CHECK_FALSE(*heard);
    c.run_for(1s);
    CHECK(*heard == errc::none);
    CHECK(ask(bank, 0, "alice") == 5);
  };
  SECTION("from its handler") {
    asks(add(5));
    is_kept();
  }
  SECTION("from another node, to which it was handed on") {
    asks(5);
    is_kept();
  }
  SECTION("by way of a child") {
    asks(0.5);
    c.run_for(50ms);
    CHECK(ask(next, 0, "alice") == 0);
    is_kept();
  }
  SECTION("after many steps") {
    asks(std::int64_t{50'000});
    is_kept();
  }
  SECTION("that another partition has handed to it") {
    auto front =
        c.spawn_region("front",
                       [&](partition* self) {
                         return caf::behavior{[&, self](const std::string& who,
                                                        const Add& what) {
                           return self->delegate(
                               caf::actor_cast<caf::actor>(direct), who, what);
                         }};
                       },
                       {.partitions = 1});
    c.settle();
    if (front.owner(0) != owner) {
      front.move(0, owner);
      c.run_for(5s);
    }
    auto asked = front.request(1 - owner, "alice", add(5));
    c.run_for(100ms);
    CHECK_FALSE(asked.ready());
    CHECK(asked.ok());
  }
  SECTION("and so does what it throws") {
    auto before = bank.request(owner, "alice", add(5));
    c.run_for(1ms);
    asks(std::string{"again"});
    c.run_for(100ms);
    CHECK_FALSE(*heard);
    c.run_for(1s);
    CHECK(*heard == errc::handler_failed);
  }
  SECTION("a later refusal does not say that nothing was done") {
    asks(7);
    c.run_for(1s);
    CHECK(*heard == errc::outcome_unknown);
  }
  SECTION("nor does one that a child has caused") {
    bool comes_back = GENERATE(true, false);
    CAPTURE(comes_back);
    asks(comes_back);
    c.run_for(100ms);
    CHECK_FALSE(*heard);
    c.run_for(1s);
    CHECK(*heard == errc::handler_failed);
    CHECK(ask(bank, 0, "alice") == 5);
  }
  SECTION("unless they are undone") {
    asks(add(-1));
    c.run_for(1s);
    CHECK(*heard == errc::handler_failed);
    CHECK(ask(bank, 0, "alice") == 0);
  }
  direct = nullptr;
}

TEST_CASE("direct: a request that goes round by handles and routers is counted",
          "[actor][durable][direct]") {
  cluster c{2};
  caf::actor_addr direct;
  std::optional<testing::region> first, last;
  int rounds = 0;
  auto hands_to = [](auto next) {
    return [next](partition* self) {
      return caf::behavior{[=](const std::string& who, int x) {
        return self->delegate(next(self), who, x);
      }};
    };
  };
  auto middle = c.spawn_region(
      "middle",
      [&](partition* self) {
        self->on_start([&, self](epoch) { direct = self->address(); });
        return hands_to(
            [&](partition* by) { return last->router(by->system()); })(self);
      },
      only_one());
  first = c.spawn_region("first", hands_to([&](partition*) {
                           return ++rounds < 20
                                      ? caf::actor_cast<caf::actor>(direct)
                                      : caf::actor{};
                         }),
                         {.partitions = 1});
  last = c.spawn_region("last", hands_to([&](partition* by) {
                          return first->router(by->system());
                        }),
                        {.partitions = 1});
  c.settle();
  if (first->owner(0) != middle.owner(0))
    move_on(c, *first);
  if (last->owner(0) == middle.owner(0))
    move_on(c, *last);
  CHECK_THAT(first->request(0, "alice", 1).error(), has_text("hop_limit"));
  CHECK(rounds < 4);
  direct = nullptr;
}
