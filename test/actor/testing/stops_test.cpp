// What is under way in a partition without durability when it has to move.
#include "world.hpp"

#include <functional>
#include <stdexcept>
#include <utility>

using namespace troupe;
using namespace troupe::test;

namespace {

/// Answers after so many milliseconds.
caf::behavior tardy_store(caf::event_based_actor* self) {
  return {[=](int ms) {
    auto promise = self->make_response_promise<int>();
    auto never = self->spawn([](caf::event_based_actor* mute) -> caf::behavior {
      return {[mute, kept = caf::response_promise{}](int) mutable {
        kept = mute->make_response_promise();
      }};
    });
    self->request(never, std::chrono::milliseconds{ms}, 0)
        .then([] {},
              [=](const caf::error&) mutable {
                caf::anon_send_exit(never, caf::exit_reason::kill);
                promise.deliver(ms);
              });
    return promise;
  }};
}

} // namespace

TEST_CASE("stops: second steps are done, however long the mailbox is",
          "[actor][testing]") {
  cluster c{2};
  int first = 0;
  int second = 0;
  bool second_awaits = GENERATE(false, true);
  int messages = GENERATE(100, 1500); // the latter take too long
  CAPTURE(second_awaits, messages);
  auto work = c.spawn_region(
      "work",
      [&](partition* self) -> caf::behavior {
        auto store = self->spawn(tardy_store);
        return {[&, self, store](const std::string&, int x) {
                  ++first;
                  self->send(self, x);
                  self->request(store, 5s, 10).await([](int) {});
                },
                [&, self, store](int) {
                  ++second;
                  if (second_awaits)
                    self->request(store, 5s, 1).await([](int) {});
                }};
      },
      {.partitions = 1});
  c.settle();
  for (int i = 0; i < messages; ++i)
    work.tell(0, "alice", i);
  work.move(0, 1 - *work.owner(0));
  c.run_for(60s);
  CHECK(first == messages);
  CHECK(second == messages);
}

TEST_CASE("stops: who never ends asking moves, though on_save has thrown once",
          "[actor][testing]") {
  cluster c{2};
  bool throws = true;
  std::function<void(partition*, const caf::actor&)> poll =
      [&](partition* self, const caf::actor& store) {
        self->request(store, 5s, 500).then([&, self, store](int) {
          poll(self, store);
        });
      };
  auto logs = c.spawn_region("log",
                             [&](stateful_partition<log_state>* self) {
                               auto out = logger(self);
                               self->on_start([&, self](epoch) {
                                 poll(self, self->spawn(tardy_store));
                               });
                               self->on_save([&, self] {
                                 if (std::exchange(throws, false))
                                   throw std::runtime_error{"not now"};
                                 return self->state.lines;
                               });
                               return out;
                             },
                             {.partitions = 1, .durability = durability::none});
  c.settle();
  logs.tell(0, "alice", 1);
  auto next = 1 - *logs.owner(0);
  logs.move(0, next);
  c.run_for(60s);
  CHECK_FALSE(throws);
  CHECK(logs.owner(0) == next);
  CHECK(logs.ask<std::string>(0, "alice", whole) == "1 ");
}

TEST_CASE("stops: a start that throws behind an await keeps the state, also "
          "where exceptions end the actor",
          "[actor][testing]") {
  cluster c{2};
  bool throws = false;
  auto logs = c.spawn_region(
      "log",
      [&](stateful_partition<log_state>* self) {
        self->on_start([&, self](epoch) {
          self->request(self->spawn(tardy_store), 5s, 50).await([&](int) {
            if (std::exchange(throws, false))
              throw std::runtime_error{"not now"};
          });
        });
        return logger(self);
      },
      {.partitions = 1,
       .on_exception = exception_policy::restart,
       .durability = durability::none});
  c.settle();
  logs.tell(0, "alice", 1);
  REQUIRE(logs.ask<std::string>(0, "alice", whole) == "1 ");
  throws = true;
  logs.move(0, 1 - *logs.owner(0));
  c.run_for(10s);
  CHECK_FALSE(throws);
  CHECK(logs.ask<std::string>(0, "alice", whole) == "1 ");
}

TEST_CASE("stops: what has not begun goes on, though it is more than a link "
          "takes",
          "[actor][testing]") {
  cluster c{2};
  int done = 0;
  auto work = c.spawn_region(
      "work",
      [&](partition* self) -> caf::behavior {
        auto store = self->spawn(tardy_store);
        return {[&, self, store](const std::string&, const std::string&) {
          ++done;
          self->request(store, 5s, 200).await([](int) {});
        }};
      },
      {.partitions = 3});
  c.settle();
  for (partition_id p = 0; p < 3; ++p) {
    if (work.owner(p) != 0)
      work.move(p, 0);
    c.settle();
  }
  region here{"work", work.router(0)};
  int taken = 0;
  for (partition_id i = 0; i < 1350; ++i)
    taken += here.send(to_partition{i % 3, "k"}, std::string(100'000, 'x'))
                     == errc::none
                 ? 1
                 : 0;
  REQUIRE(taken == 1350);
  for (partition_id p = 0; p < 3; ++p)
    work.move(p, 1);
  c.run_for(200s);
  CHECK(done == taken);
}
