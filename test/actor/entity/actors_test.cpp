// Entities together with partition actors and feeds.
#include "fixture.hpp"

namespace probe {

TEST_CASE("entity: actors reach it through its router", "[actor][entity]") {
  probed_cluster c;
  CHECK(c.probes.ask<Count>(0, "a", step(1)).steps() == 1);
  auto rejected = step(2);
  rejected.set_ending(Step::REJECT);
  CHECK(c.probes.request(1, "a", rejected).code() == errc::rejected);
  CHECK_THAT(c.probes.request(1, "a", Note{}).error(), has_text("internal"));
  CHECK_THAT(c.probes.request(1, "a", Count{}).error(), has_text("probe.Step"));
  CHECK(c.probes.request(1, "a", 7).code() == errc::malformed_message);
  Spread procedure;
  procedure.add_keys("a");
  CHECK(c.probes.ask<Count>(2, "p", procedure).steps() == 2);
}

TEST_CASE("entity: it exchanges messages with durable partition actors "
          "[INV-ENTITY-11]",
          "[actor][entity]") {
  probed_cluster c;
  auto actors = c.spawn_region(
      "actors",
      [&c](troupe::stateful_partition<Record>* self) -> caf::behavior {
        self->on_event([=](const std::string&, const Note& note) {
          self->state.add_notes(note.id());
        });
        return {[=](const std::string& key, const Note& note) {
                  self->persist(key, note);
                },
                [=](const std::string& key, const Step& request) {
                  return self->delegate(self->region("probe").router(), key,
                                        request);
                },
                [=](const std::string& key, const Work&) { self->region(key); },
                [&c](const std::string& key, const Count&) {
                  c.tell<recorder>(key, step(0));
                },
                [=](const std::string&, const Read&) { return self->state; }};
      },
      {.partitions = 2, .durability = troupe::durability::replicated});
  c.settle();
  ids sent;
  for (std::uint64_t id = 1; id <= 12; ++id) {
    auto request = step(id);
    request.set_target("actors");
    REQUIRE(actors.ask<Count>(id % 3, "a", request).steps() == id);
    sent.push_back(id);
    if (id % 4 == 0)
      c.crash_all();
  }
  c.run_for(2s);
  CHECK(ids_in(actors.ask<Record>(0, "a", Read{}).notes()) == sent);
  CHECK_THAT(actors.request(0, "nowhere", Work{}).error(),
             has_text("no region 'nowhere'"));
  CHECK_THAT(actors.request(0, "a", Count{}).error(),
             has_text("must not call through the node"));
  auto astray = step(1);
  astray.set_target("nowhere");
  CHECK_THAT(c.ask("a", astray).why(), has_text("no such region"));
}

TEST_CASE(
    "entity: a feed's messages take effect once, and a rejection is final",
    "[actor][entity]") {
  probed_cluster c;
  troupe::testing::stream feed{c, "steps", c.probes};
  c.settle();
  ids accepted;
  for (std::uint64_t id = 1; id <= 30; ++id) {
    auto request = step(id);
    if (id == 1)
      request.set_ending(Step::REJECT_IF_ODD);
    else
      accepted.push_back(id);
    feed.publish("a", request);
    c.run_for(1ms);
    if (id % 10 == 0)
      c.crash_all();
  }
  feed.finish();
  CHECK(ids_in(c.read("a").steps()) == accepted);
  CHECK(c.dead_letters().at(0).what.why == errc::rejected);
}

TEST_CASE(
    "entity: a message from a feed's handler waits for that handler's commit",
    "[actor][entity]") {
  probed_cluster c{{1, troupe::durability::none}};
  auto relay = c.spawn_region(
      "relay",
      [](troupe::partition* self) -> caf::behavior {
        self->on_event([](const std::string&, const Step&) {});
        return {[=](const std::string& key, const Step& request) {
          self->persist(key, request);
          self->region("probe").send(key, request);
        }};
      },
      {.partitions = 1, .durability = troupe::durability::replicated});
  troupe::testing::stream feed{c, "steps", relay};
  feed.publish("warm", step(1));
  feed.finish();
  c.slow_disk(*relay.owner(0), 300ms);
  feed.publish("a", step(2));
  c.run_for(250ms);
  CHECK(c.read("a").steps().empty());
  feed.finish();
  CHECK(c.read("a").steps_size() == 1);
}

TEST_CASE("partition: a protobuf state moves, and every() runs once per period",
          "[actor][entity]") {
  bool cannot_stop = false;
  troupe::testing::cluster c{2};
  auto region = c.spawn_region(
      "clock",
      [&](troupe::stateful_partition<Record>* self) -> caf::behavior {
        self->every(1s, [=] { self->state.add_steps(1); });
        self->on_start([=](troupe::epoch) {
          self->every(1s, [=] {
            self->state.add_rings(1);
            throw std::runtime_error{"the timer goes on"};
          });
        });
        self->before_stop([&] {
          if (cannot_stop)
            throw std::runtime_error{"the move is rolled back"};
        });
        return {[=](const std::string&, const Read&) { return self->state; }};
      },
      {.partitions = 1, .durability = troupe::durability::none});
  c.settle();
  c.run_for(3s);
  cannot_stop = GENERATE(false, true);
  auto epoch = region.epoch(0);
  region.move(0, 1 - *region.owner(0));
  c.run_until([&] {
    return region.epoch(0) != epoch
           && region.stage(0) == troupe::stage::running;
  });
  c.run_for(300ms);
  auto before = region.ask<Record>(0, "k", Read{});
  CHECK(before.steps_size() >= 3);
  c.run_for(5s);
  auto after = region.ask<Record>(0, "k", Read{});
  CHECK(after.steps_size() - before.steps_size() == 5);
  CHECK(after.rings_size() - before.rings_size() == 5);
}

} // namespace probe
