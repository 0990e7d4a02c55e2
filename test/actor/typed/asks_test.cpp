// Asks and tells from each kind of caller, and their limits.
#include "rooms.hpp"

#include <map>

#include <caf/typed_event_based_actor.hpp>

using namespace rooms;

namespace {

struct local_only {
  int value = 0;
};

/// The same region as an older program has it.
caf::behavior untyped_room(troupe::stateful_partition<Totals>* self) {
  return {[self](const std::string& key, const Add& m) {
            Total out;
            out.set_value((*self->state.mutable_by_key())[key] += m.amount());
            return out;
          },
          [](const std::string&, const Read&) { return "no protobuf"; },
          [](const std::string&, const Hang&) { return Match{}; },
          [](const std::string&, const Echo&) { return Echo{}; },
          [](const std::string&, const local_only& m) { return m.value; }};
}

} // namespace

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(local_only)

TEST_CASE("ask: the reply is deduced, through any node and across a move",
          "[actor][typed]") {
  room_cluster c;
  for (std::size_t node = 0; node < 3; ++node)
    CHECK(c.via(node).ask<room>("a", add(2)).get()->value()
          == 2 * (int(node) + 1));
  c.rooms.move("a", (*c.rooms.owner("a") + 1) % 3);
  CHECK(c.rooms.on(1).ask("a", add(1)).get()->value() == 7);
  reply<void> bumped = c.ask<room>("a", Bump{}).get();
  CHECK(bumped);
  CHECK(c.tell<room>("a", Bump{}) == errc::none);
  CHECK(c.rooms.on(2).tell("a", Bump{}) == errc::none);
  CHECK(c.rooms.on(2).send("a", Bump{}) == errc::none);
  c.settle();
  CHECK(c.total("a") == 11);
  CHECK(c.dead_letters().empty());
}

TEST_CASE("ask: a rejection reaches the caller, or becomes a dead letter",
          "[actor][typed]") {
  room_cluster c;
  auto key = c.key_on(GENERATE(0, 1));
  auto result = c.via(0).ask<room>(key, add(-1)).get();
  CHECK(result.code() == errc::rejected);
  CHECK(result.why() == "negative");
  CHECK(c.dead_letters().empty());
  c.via(0).tell<room>(key, add(-1));
  c.settle();
  REQUIRE(c.dead_letters().size() == 1);
  CHECK(c.dead_letters()[0].what.why == errc::rejected);
  CHECK(c.dead_letters()[0].what.key == key);
}

TEST_CASE("typed region: a rejection does not hold up an entity's messages",
          "[actor][typed]") {
  room_cluster c{GENERATE(troupe::durability::none, durable)};
  c.host<vault>();
  c.settle();
  CHECK(c.call<vault>("v", seek("a")).get());
  c.run_for(10s);
  CHECK(c.total("a") == 11);
  REQUIRE(c.dead_letters().size() == 2);
  for (auto& one : c.dead_letters())
    CHECK(one.what.why == errc::rejected);
}

TEST_CASE("ask: an actor's callbacks run in that actor", "[actor][typed]") {
  room_cluster c;
  std::vector<std::string> seen;
  c.system(0).spawn([&, rooms = c.rooms.on(0)](caf::event_based_actor* self) {
    auto note = [&, self](const std::string& text) {
      CHECK(self->current_mailbox_element()->mid.is_response());
      seen.push_back(text);
    };
    rooms.tell(self, "a", Bump{});
    rooms.ask(self, "a", add(2)).then([=](reply<Total> total) {
      note(std::to_string(total->value()));
      rooms.ask(self, "a", Hang{}).timeout(1s).then([=](reply<Total> none) {
        note(std::string{to_string(none.code())});
        rooms.ask(self, "a", Read{}).timeout(1h).then([=](reply<Total> late) {
          note(std::string{to_string(late.code())});
          rooms.ask_all(self, Read{}).then([=](auto all) {
            note(std::to_string(all->size()));
          });
        });
      });
    });
    CHECK_THROWS_AS(rooms.ask(self, "a", Read{}).get(), std::logic_error);
  });
  c.run_for(2s);
  CHECK(seen
        == std::vector<std::string>{"3", "outcome_unknown", "invalid_setting",
                                    "12"});
}

TEST_CASE("ask: a CAF typed actor uses request on the typed handle",
          "[actor][typed]") {
  using player = caf::typed_actor<caf::reacts_to<int>>;
  room_cluster c;
  auto matchmakers = c.spawn_region<matchmaker_actor>(
      {.durability = troupe::durability::none});
  std::vector<std::int64_t> totals;
  auto count = [&](const Total& total) { totals.push_back(total.value()); };
  auto play = [&](player::pointer self) -> player::behavior_type {
    auto rooms = c.rooms.on(1).handle();
    self->send(rooms, "a", Bump{});
    self->request(rooms, 5s, "a", Bump{}).then([=] {
      self->request(rooms, 5s, "a", add(3)).then(count);
    });
    auto one = matchmakers.on(1).handle();
    self->send(one, Bump{});
    self->request(one, 5s, Read{}).then(count);
    c.rooms.on(1).ask(self, "b", add(9)).then([=](reply<Total> total) {
      count(*total);
    });
    return {[](int) {}};
  };
  c.system(1).spawn(play);
  c.run_for(2s);
  std::ranges::sort(totals);
  CHECK(totals == std::vector<std::int64_t>{1, 5, 9});
}

TEST_CASE("ask: a procedure asks and tells partition actors",
          "[actor][typed]") {
  room_cluster c;
  c.host<vault>({.partitions = 2});
  CHECK(c.call<vault>("v", relay({"a", "b", "a"}, 2)).get()->value() == 8);
  CHECK(c.call<vault>("v", relay({"a"}, -1)).get().code() == errc::rejected);
  CHECK(c.call<vault>("v", relay({}, 0, Relay::ALL_PARTITIONS)).get()->value()
        == 12);
  CHECK(c.call<vault>("b", Bump{}).get());
  c.settle();
  CHECK(c.total("b") == 3);

  SECTION("a repeated procedure asks again") {
    for (int total : {1, 2})
      CHECK(c.call<vault>("v", relay({"c"}, 1))
                .idempotency_key("x")
                .get()
                ->value()
            == total);
  }
  SECTION("an ask that has run never ends it with a code that denies that") {
    auto waiting = c.begin(c.call<vault>("v", relay({"a"}, 0, Relay::HANG)));
    c.run_for(1s);
    c.rooms.move("a", (*c.rooms.owner("a") + 1) % 3);
    CHECK(c.await(waiting).code() == errc::outcome_unknown);
  }
}

TEST_CASE("ask_all: each partition answers once, or has its own error",
          "[actor][typed]") {
  troupe::testing::cluster c{3};
  auto rooms = c.spawn_region<room_actor>(
      {.partitions = 700, .durability = troupe::durability::none});
  c.settle();
  auto all = *c.ask_all<room>(add(1)).get();
  REQUIRE(all.size() == 700);
  for (std::uint32_t p = 0; p < 700; ++p)
    REQUIRE(std::pair{all[p]->partition(), all[p]->value()}
            == std::pair{p, 1L});

  rooms.suspend(300);
  c.run_for(1s);
  all = *c.ask_all<room>(Read{}).get();
  CHECK(std::ranges::count(all, errc::none, &reply<Total>::code) == 699);
  CHECK(all[300].code() == errc::quarantined);

  auto began = c.now();
  all = *c.ask_all<room>(Hang{}).timeout(2s).get();
  CHECK(c.now() - began < 3s);
  CHECK(all.front().code() == errc::outcome_unknown);
  CHECK(all.back().code() == errc::expired);

  Echo large;
  large.set_reply_bytes(100'000);
  CHECK_THAT(c.ask_all<room>(large).get().why(), has_text("16 MiB"));
}

TEST_CASE("ask_all: a node that hangs costs only its own partitions",
          "[actor][typed]") {
  troupe::testing::cluster c{3};
  auto rooms = c.spawn_region<room_actor>(
      {.partitions = 1024, .durability = troupe::durability::none});
  c.settle();
  c.pause(2);
  auto all = *c.via(0).ask_all<room>(Read{}).timeout(500ms).get();
  for (troupe::partition_id p = 0; p < 1024; ++p)
    REQUIRE(static_cast<bool>(all[p]) == (rooms.owner(p) != 2));
}

TEST_CASE("ask_all: too many at once are refused, until some have ended",
          "[actor][typed]") {
  troupe::testing::cluster c{1};
  c.spawn_region<room_actor>(
      {.partitions = 300, .durability = troupe::durability::none});
  c.settle();
  std::map<errc, int> ended;
  for (int i = 0; i < 70; ++i)
    c.ask_all<room>(Read{}).then([&](auto all) { ++ended[all.code()]; });
  c.run_until([&] { return ended[errc::none] == 64; });
  CHECK(ended[errc::overloaded] == 6);
  CHECK(c.ask_all<room>(Read{}).get());
}

TEST_CASE("ask: a mistake of the caller names its cause", "[actor][typed]") {
  room_cluster c;
  c.host<vault>({.partitions = 2});
  c.settle();
  auto unknown = c.ask<matchmaker>(Read{}).get();
  CHECK(unknown.code() == errc::unknown_region);
  CHECK_THAT(unknown.why(), has_text("matchmaker"));
  CHECK(c.tell<matchmaker>(Bump{}) == errc::unknown_region);
  CHECK(c.dead_letters().size() == 1);
  CHECK(c.ask<room>(std::string(70'000, 'k'), Read{}).get().code()
        == errc::key_too_long);
  CHECK_THROWS_AS(troupe::typed_region<matchmaker>{c.rooms.on(0)},
                  std::invalid_argument);

  c.ask<room>("a", Read{}).then([](reply<Total>) {
    throw std::runtime_error{"oops"};
  });
  c.settle();
  CHECK(c.count_local(troupe::proto::EVENT_KIND_PARTITION_FAILED) == 1);
  CHECK(c.total("a") == 0);
}

TEST_CASE("ask: timeouts of different lengths each end on time",
          "[actor][typed]") {
  room_cluster c;
  auto slow = c.begin(c.via(0).ask<room>("a", Hang{}).timeout(20s));
  auto quick = c.begin(c.via(0).ask<room>("a", Hang{}).timeout(50ms));
  auto began = c.now();
  CHECK(c.await(quick).code() == errc::outcome_unknown);
  CHECK((c.now() - began) / 10ms == 5);
  CHECK(c.await(slow).code() == errc::outcome_unknown);
  CHECK((c.now() - began) / 10ms == 2000);
}

TEST_CASE("ask: a node that stops ends its open asks, and its handles refuse",
          "[actor][typed]") {
  room_cluster c;
  auto handle = c.rooms.on(0);
  auto open = c.begin(handle.ask(c.key_on(1), Hang{}));
  c.run_for(1s);
  c.crash(0);
  REQUIRE(*open);
  CHECK((*open)->code() == errc::outcome_unknown);
  CHECK(handle.ask("a", Read{}).get().code() == errc::stopping);
  CHECK(handle.tell("a", Bump{}) == errc::stopping);
}

TEST_CASE("typed region: a message has the same fate wherever its key lives",
          "[actor][typed]") {
  troupe::testing::cluster_options options;
  options.settings.frame_bytes_max = 2 << 20;
  room_cluster c{troupe::durability::none, options};
  auto key = c.key_on(GENERATE(0, 1));
  auto both = [&](const Echo& m) {
    return std::pair{c.via(0).ask<room>(key, m).get().code(),
                     c.rooms.request(0, key, m).code()};
  };
  Echo m;
  m.mutable_text()->resize(2'090'000);
  CHECK(both(m) == std::pair{errc::none, errc::none});
  m.mutable_text()->resize(2'095'000);
  CHECK(both(m) == std::pair{errc::message_too_large, errc::message_too_large});
  CHECK(c.via(0).tell<room>(key, m) == errc::message_too_large);
  CHECK(both(nested(1000)) == std::pair{errc::none, errc::none});
  CHECK(both(nested(1001))
        == std::pair{errc::malformed_message, errc::message_too_large});

  m.Clear();
  m.set_reply_bytes(2'095'000);
  CHECK(both(m) == std::pair{errc::outcome_unknown, errc::outcome_unknown});
  m.set_reply_bytes(0);
  m.set_reply_depth(1001);
  CHECK(both(m) == std::pair{errc::outcome_unknown, errc::outcome_unknown});

  CHECK(c.rooms.request(0, key, local_only{}).code() == errc::unknown_type);
  auto undeclared = c.rooms.request(0, key, Seek{});
  CHECK(undeclared.code() == errc::unknown_type);
  CHECK_THAT(undeclared.error(), has_text("does not accept rooms.Seek"));
}

TEST_CASE("typed region: untyped senders and untyped regions work with it",
          "[actor][typed]") {
  std::size_t node = GENERATE(0, 1, 2);
  SECTION("an untyped sender") {
    room_cluster c;
    c.rooms.tell(node, "a", Bump{});
    CHECK(c.rooms.ask<Total>(node, "a", add(2)).value() == 3);
    CHECK(c.rooms.ask<Total>(node, troupe::to_partition{5, "x"}, Read{})
              .partition()
          == 5);
  }
  SECTION("an untyped region") {
    troupe::testing::cluster c{3};
    c.spawn_region("room", untyped_room,
                   {.partitions = 3, .durability = troupe::durability::none});
    c.settle();
    CHECK(c.via(node).ask<room>("a", add(2)).get()->value() == 2);
    CHECK_THAT(c.via(node).ask<room>("a", Read{}).get().why(),
               has_text("not a protobuf"));
    CHECK_THAT(c.via(node).ask<room>("a", Hang{}).get().why(),
               has_text("rooms.Match"));
    CHECK(c.via(node).ask<room>("a", Bump{}).get().code()
          == errc::handler_failed);
    Echo large;
    large.mutable_text()->resize(17 << 20);
    CHECK(c.via(node).ask<room>("a", large).get().code()
          == errc::message_too_large);
  }
}

TEST_CASE("untyped region: a simulation can refuse what works only locally",
          "[actor][typed]") {
  bool checks = GENERATE(false, true);
  troupe::testing::cluster c{1, {.checks_local_messages = checks}};
  auto rooms =
      c.spawn_region("room", untyped_room,
                     {.partitions = 1, .durability = troupe::durability::none});
  c.settle();
  CHECK(rooms.request(0, "a", local_only{}).code()
        == (checks ? errc::unknown_type : errc::none));
  CHECK(rooms.request(0, "a", add(1)).ok());
}

TEST_CASE("singleton: it has one actor, whose state moves", "[actor][typed]") {
  troupe::testing::cluster c{3};
  auto one = c.spawn_region<matchmaker_actor>(
      {.partitions = 7, .durability = troupe::durability::none});
  c.settle();
  CHECK(one.partitions() == 1);
  c.tell<matchmaker>(Bump{});
  one.on(2).tell(Bump{});
  c.settle();
  one.move(0u, (*one.owner(0u) + 1) % 3);
  CHECK(c.ask<matchmaker>(Read{}).get()->value() == 2);
  CHECK(one.on(1).ask(Read{}).get()->value() == 2);
  CHECK(one.ask<Total>(0, "any key", Read{}).value() == 2);
}
