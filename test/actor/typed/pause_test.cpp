// The hook `on_pause`.
#include "rooms.hpp"

using namespace rooms;

TEST_CASE("on_pause: it ends a waiting request, so the move is quick",
          "[actor][typed]") {
  room_cluster c;
  auto waiting = c.begin(c.via(2).ask<room>(c.key_on(0), Hang{}));
  c.run_for(1s);
  auto began = c.now();
  c.stop(0);
  CHECK(c.now() - began < 1s);
  CHECK(c.await(waiting).code() == errc::moved);
}

TEST_CASE("on_pause: it can pass a waiting request on to the next owner",
          "[actor][typed]") {
  room_cluster c;
  auto one = c.spawn_region<matchmaker_actor>(
      {.durability = troupe::durability::none});
  c.settle();
  auto first = c.begin(c.via(GENERATE(0, 1, 2)).ask<matchmaker>(seek("ann")));
  c.run_for(1s);
  auto began = c.now();
  one.move(0u, (*one.owner(0u) + 1) % 3);
  c.settle();
  CHECK(c.now() - began < 1s);
  CHECK_FALSE(*first);
  CHECK(c.ask<matchmaker>(seek("bob")).get()->opponent() == "ann");
  CHECK(c.await(first)->opponent() == "bob");
}

TEST_CASE("on_pause: it runs after the mailbox, and again after a rollback",
          "[actor][typed]") {
  troupe::testing::cluster c{2};
  std::vector<std::string> calls;
  bool fails = true;
  auto region = c.spawn_region(
      "r",
      [&](troupe::partition* self) -> caf::behavior {
        auto note = [&, self](const std::string& what) {
          auto text = what + (self->is_pausing() ? "!" : "");
          if (calls.empty() || calls.back() != text)
            calls.push_back(text);
        };
        self->on_start([=](troupe::epoch) { note("start"); });
        self->on_pause([=] { note("pause"); });
        self->before_stop([&, note] {
          note("stop");
          if (fails)
            throw std::runtime_error{"not now"};
        });
        return {[=](const std::string&, int) { note("message"); }};
      },
      {.partitions = 1});
  c.settle();
  auto to = 1 - *region.owner(0u);
  region.tell(0, "k", 1);
  region.move(0u, to);
  c.run_until([&] { return calls.size() == 5; });
  fails = false;
  c.settle();
  if (region.owner(0u) != to)
    region.move(0u, to);
  c.settle();
  CHECK(calls
        == std::vector<std::string>{"start", "message", "pause!", "stop!",
                                    "start", "pause!", "stop!", "start"});
}

TEST_CASE("on_pause: an exception is reported, and costs no state",
          "[actor][typed]") {
  struct failing : room_actor {
    failing(caf::actor_config& cfg, troupe::partition_context context,
            bool persists)
        : room_actor(cfg, std::move(context)), persists_(persists) {}
    caf::behavior make_behavior() override {
      room_actor::make_behavior();
      on_pause([this] {
        if (persists_)
          persist("a", add(100));
        throw std::runtime_error{"boom"};
      });
      return {};
    }
    bool persists_;
  };
  bool persists = GENERATE(false, true);
  troupe::testing::cluster c{3};
  auto rooms = c.spawn_region<failing>(
      {.partitions = 1,
       .on_exception = troupe::exception_policy::restart,
       .durability = persists ? durable : troupe::durability::none},
      persists);
  c.settle();
  REQUIRE(c.ask<room>("a", add(1)).get());
  auto from = *rooms.owner(0u);
  rooms.move(0u, (from + 1) % 3);
  c.settle();
  CHECK(c.ask<room>("a", Read{}).get()->value() == 1);
  auto& events = persists ? c.events() : c.local_events(from);
  CHECK(std::ranges::count(events, troupe::proto::EVENT_KIND_PARTITION_FAILED,
                           &troupe::event::kind)
        == 1);
}

TEST_CASE("typed region: a promise in a member does not keep an ended actor",
          "[actor][typed]") {
  struct forgetful : room_actor {
    forgetful(caf::actor_config& cfg, troupe::partition_context context,
              std::weak_ptr<int>* last)
        : room_actor(cfg, std::move(context)) {
      *last = alive;
    }
    caf::behavior make_behavior() override { return {}; } // without on_pause
    std::shared_ptr<int> alive = std::make_shared<int>();
  };
  std::weak_ptr<int> last;
  troupe::testing::cluster c{3};
  auto rooms = c.spawn_region<forgetful>(
      {.partitions = 1, .durability = troupe::durability::none}, &last);
  c.settle();
  auto first = last;
  auto owner = *rooms.owner(0u);
  auto result = room_cluster::begin(c.via(owner).ask<room>("a", Hang{}));
  c.tell<room>("a", Hang{});
  c.run_for(1s);
  rooms.move(0u, (owner + 1) % 3);
  c.settle();
  REQUIRE(*result);
  CHECK((*result)->code() == errc::moved);
  c.run_for(10s); // CAF's test clock keeps an actor until its timers are due
  CHECK(first.expired());
}
