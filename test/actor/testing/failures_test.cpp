// What handlers and hooks do wrong, in a cluster.
#include "world.hpp"

#include <stdexcept>

using namespace troupe;
using namespace troupe::test;

namespace {

struct trouble {
  bool saving = false;
  bool loading = false;
  bool starting = false;
};

// As `logger`, with hooks that throw.
auto troubled(std::shared_ptr<trouble> now) {
  return [now](stateful_partition<log_state>* self) -> caf::behavior {
    auto look = [](bool fails) {
      if (fails)
        throw std::runtime_error("no room");
    };
    auto out = logger(self);
    self->on_start([=](epoch) { look(now->starting); });
    self->on_save([=] {
      look(now->saving);
      return self->state.lines;
    });
    self->on_load([=](std::string_view bytes) {
      look(now->loading);
      self->state.lines = bytes;
    });
    return out;
  };
}

std::size_t count(const std::vector<event>& events, proto::EventKind kind) {
  std::size_t out = 0;
  for (auto& one : events)
    out += one.kind() == kind;
  return out;
}

} // namespace

TEST_CASE("testing: a partition that cannot be saved stays, with its state",
          "[actor][testing]") {
  cluster c{2};
  auto now = std::make_shared<trouble>();
  auto logs = c.spawn_region("log", troubled(now),
                             {.partitions = 1, .durability = durability::none});
  c.settle();
  auto owner = *logs.owner(0);
  auto before = logs.epoch(0);
  logs.tell(0, "alice", 1);
  now->saving = true;
  logs.move(0, 1 - owner);
  c.run_for(5s); // it is held for `held_message`, which is less than all of it
  logs.tell(0, "alice", 2);
  c.run_until([&] {
    return logs.epoch(0) > before && logs.stage(0) == stage::running;
  });
  CHECK(logs.owner(0) == owner);
  CHECK(logs.ask<std::string>(1, "alice", whole) == "1 2 ");
  now->saving = false;
  c.settle();
  logs.move(0, 1 - owner);
  c.settle();
  CHECK(logs.owner(0) == 1 - owner);
  CHECK(logs.ask<std::string>(0, "alice", whole) == "1 2 ");
  CHECK(c.dead_letters().empty());
  check_books(c);
}

TEST_CASE("testing: a state that does not load is kept until it does",
          "[actor][testing]") {
  bool loads = GENERATE(false, true), restarts = GENERATE(false, true);
  bool again = GENERATE(false, true);
  INFO("on_load " << loads << ", restart " << restarts << ", again " << again);
  cluster c{2};
  auto now = std::make_shared<trouble>();
  auto logs = c.spawn_region("log", troubled(now),
                             {.partitions = 1, .durability = durability::none});
  c.settle();
  logs.tell(0, "alice", 1);
  c.settle();
  (loads ? now->loading : now->starting) = true;
  auto owner = *logs.owner(0);
  if (restarts) {
    c.stop(owner, node::stop_kind::restart);
    c.start(owner);
  } else {
    logs.move(0, 1 - owner);
  }
  c.run_until(
      [&] { return count(c.events(), proto::EVENT_KIND_QUARANTINED) > 0; });
  CHECK(count(c.events(), proto::EVENT_KIND_PARTITION_FAILED) == 3);
  c.run_for(30s);
  if (again) // all memory of it is gone
    for (std::size_t i = 0; i < 2; ++i) {
      c.stop(i, node::stop_kind::restart);
      c.start(i);
      c.run_for(5s);
    }
  *now = {};
  logs.move(0, owner);
  c.settle();
  CHECK(logs.ask<std::string>(0, "alice", whole) == "1 ");
  CHECK(count(c.events(), proto::EVENT_KIND_STATE_LOST) == 0);
}

TEST_CASE("testing: an exception is an event of its node, and ends nothing",
          "[actor][testing]") {
  cluster c{2};
  auto r = c.spawn_region("r",
                          [](partition*) {
                            return caf::behavior{[](const std::string&, int x) {
                              if (x < 0)
                                throw std::runtime_error("out of paper");
                              return x;
                            }};
                          },
                          {.partitions = 1});
  c.settle();
  auto at = r.epoch(0);
  auto answer = r.request(0, "alice", -1);
  CHECK(answer.code() == errc::handler_failed);
  CHECK(answer.error().find("out of paper") != std::string::npos);
  CHECK(r.ask<int>(1, "alice", 1) == 1);
  CHECK(r.epoch(0) == at);
  auto& events = c.local_events(*r.owner(0));
  REQUIRE(count(events, proto::EVENT_KIND_PARTITION_FAILED) == 1);
  CHECK(events.back().cause() == "out of paper");
}

TEST_CASE("testing: with restart an exception ends the partition",
          "[actor][testing]") {
  cluster c{2};
  auto r = c.spawn_region(
      "r",
      [](partition*) {
        return caf::behavior{[](const std::string&, int) -> int {
          throw std::runtime_error("out of paper");
        }};
      },
      {.partitions = 1, .on_exception = exception_policy::restart});
  c.settle();
  auto at = r.epoch(0);
  CHECK(r.request(0, "alice", 1).code() == errc::handler_failed);
  c.run_until([&] { return r.epoch(0) > at; });
  c.settle();
  CHECK(count(c.events(), proto::EVENT_KIND_PARTITION_FAILED) == 1);
}

TEST_CASE("testing: a crash ends a partition that awaits an answer",
          "[actor][testing]") {
  testing::cluster c{1};
  auto never = c.spawn_region(
      "never", [](partition*) { return caf::behavior{[](int) {}}; },
      {.partitions = 1, .roles = {"of nobody"}});
  bool ended = false;
  auto asks = c.spawn_region(
      "asks",
      [&ended, router = never.router(0)](partition* self) {
        self->attach_functor([&ended] { ended = true; });
        return caf::behavior{[=](const std::string& key, int what) {
          self->request(router, caf::infinite, key, what).await([] {});
        }};
      },
      {.partitions = 1});
  REQUIRE(asks.request(0, "k", 1).ok());
  c.crash(0);
  CHECK(ended);
}

TEST_CASE("testing: a kill answers what waited for such an answer",
          "[actor][testing]") {
  testing::cluster c{1};
  auto never = c.spawn_region(
      "never", [](partition*) { return caf::behavior{[](int) {}}; },
      {.partitions = 1, .roles = {"of nobody"}});
  auto asks = c.spawn_region(
      "asks",
      [router = never.router(0)](partition* self) {
        return caf::behavior{[=](const std::string& key, int what) {
          auto promise = self->make_response_promise();
          self->request(router, caf::infinite, key, what).await([promise] {});
          caf::anon_send_exit(self, caf::exit_reason::kill);
          return promise;
        }};
      },
      {.partitions = 1});
  CHECK(asks.request(0, "k", 1).code() == errc::handler_failed);
}
