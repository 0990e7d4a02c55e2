// Handlers that are coroutines: under commits, leases, moves and crashes.
#include "rooms.hpp"

#include <random>

#include <test/sim/seeds.hpp>

using namespace rooms;

namespace {

auto both_durabilities() {
  return Catch::Generators::values({troupe::durability::none, durable});
}

std::size_t restarts_in(const troupe::testing::cluster& c) {
  return std::ranges::count(c.events(),
                            troupe::proto::EVENT_KIND_PARTITION_FAILED,
                            &troupe::event::kind);
}

} // namespace

TEST_CASE("await: a handler asks other keys, its own partition and entities",
          "[actor][typed]") {
  room_cluster c{GENERATE(both_durabilities())};
  c.host<vault>({.partitions = 2});
  auto sum = [&](const Relay& m) { return c.ask<room>("a", m).get()->value(); };
  CHECK(sum(relay({}, 1)) == 0);
  CHECK(sum(relay({"b", "a", "b"}, 1)) == 1 + 2 + 2);
  CHECK(sum(relay({"b", "c", "d"}, 1, Relay::AT_ONCE)) == 3 + 1 + 1);
  CHECK(sum(relay({"v", "v"}, 1, Relay::ENTITY)) == 1 + 2);
  CHECK(sum(relay({}, 1, Relay::ALL_PARTITIONS)) == 12);
  CHECK(c.total("a") == 6);
  c.tell<room>("a", relay({"b"}, 1));
  c.settle();
  CHECK(c.total("a") == 7);
  CHECK(open_frames == 0);
}

TEST_CASE("await: a key runs one handler at a time, and the arguments stay",
          "[actor][typed]") {
  room_cluster c;
  auto key = c.key_on(1, "a key that is too long for a small string");
  std::vector<decltype(c.begin(c.ask<room>(key, Read{})))> open;
  for (int amount = 1; amount <= 50; ++amount)
    open.push_back(
        c.begin(c.via(0).ask<room>(key, relay({c.key_on(2)}, amount))));
  c.run_until([&] {
    REQUIRE(open_frames <= 1);
    return open.back()->has_value();
  });
  for (auto& one : open)
    CHECK(c.await(one));
  CHECK(c.total(key) == 50 * 51 / 2);
}

TEST_CASE("await: a failure after it behaves as one before it",
          "[actor][typed]") {
  room_cluster c{durable};
  auto others =
      GENERATE(std::vector<std::string>{}, std::vector<std::string>{"b"});
  auto end_with = [&](Relay::Ending ending) {
    return c.ask<room>("a", relay(others, 1, Relay::IN_TURN, ending)).get();
  };
  CHECK(end_with(Relay::REJECT).why() == "too late");
  CHECK(c.total("a") == 1); // a rejection undoes nothing

  auto thrown = end_with(Relay::THROW);
  CHECK(thrown.code() == errc::handler_failed);
  CHECK_THAT(thrown.why(), has_text("boom"));
  CHECK(restarts_in(c) == 0);

  auto code = end_with(Relay::PERSIST_AND_THROW).code();
  CHECK((code == errc::handler_failed || code == errc::outcome_unknown));
  CHECK(c.total("a") == 1);
  CHECK(restarts_in(c) == 1);
  CHECK(open_frames == 0);
}

TEST_CASE("await: an error that is passed on never says that nothing has run",
          "[actor][typed]") {
  room_cluster c;
  auto key = c.key_on(0), other = c.key_on(1);
  CHECK(c.ask<room>(key, relay({other}, -1)).get().code() == errc::rejected);

  auto no_entity = c.ask<room>(key, relay({other}, 1, Relay::ENTITY)).get();
  CHECK(no_entity.code() == errc::handler_failed);
  CHECK_THAT(no_entity.why(), has_text("vault"));

  c.rooms.suspend(c.rooms.partition_of(other));
  c.run_for(1s);
  auto refused = c.ask<room>(key, relay({other}, 1)).get();
  CHECK(refused.code() == errc::outcome_unknown);
  CHECK_THAT(refused.why(), has_text("quarantined"));

  auto reported = c.count_local(troupe::proto::EVENT_KIND_PARTITION_FAILED);
  c.tell<room>(key, relay({other}, 1));
  c.run_for(1s);
  CHECK(c.count_local(troupe::proto::EVENT_KIND_PARTITION_FAILED)
        == reported + 1);
}

TEST_CASE("await: the reply waits for the commit", "[actor][typed]") {
  room_cluster c{durable};
  auto key = c.key_on(0);
  for (std::size_t node = 0; node < 3; ++node)
    c.slow_disk(node, 200ms);
  auto result =
      c.begin(c.via(GENERATE(0, 1)).ask<room>(key, relay({c.key_on(1)}, 1)));
  c.run_until([] { return open_frames == 1; });
  c.run_until([] { return open_frames == 0; });
  auto returned = c.now();
  CHECK(c.await(result));
  CHECK(c.now() - returned >= 200ms);
}

TEST_CASE("await: an ask and an entity call wait for earlier events",
          "[actor][typed]") {
  struct eager : room_actor {
    using room_actor::on;
    using room_actor::room_actor;
    task<Total> on(const std::string& key, const Relay& m) {
      persist(key, add(1));
      return ask_others(m);
    }
  };
  troupe::testing::cluster c{3};
  auto rooms = c.spawn_region<eager>({.partitions = 12, .durability = durable});
  c.host<vault>({.partitions = 2, .durability = troupe::durability::none});
  c.settle();
  for (std::size_t node = 0; node < 3; ++node)
    c.slow_disk(node, 300ms);
  c.tell<room>("a", relay({"v"}, 1, Relay::ENTITY));
  c.tell<room>("a", relay({"b"}, 1));
  c.run_for(200ms);
  REQUIRE(rooms.partition_of("a") != rooms.partition_of("b"));
  CHECK(c.call<vault>("v", Read{}).get()->value() == 0);
  CHECK(c.ask<room>("b", Read{}).get()->value() == 0);
  c.run_for(2s);
  CHECK(c.call<vault>("v", Read{}).get()->value() == 1);
  CHECK(c.ask<room>("b", Read{}).get()->value() == 1);
}

TEST_CASE("await: without a lease the handler neither resumes nor replies",
          "[actor][typed]") {
  room_cluster c;
  std::size_t node = (*c.leader() + 1) % 3;
  auto key = c.key_on(node);
  auto result =
      c.begin(c.via(node).ask<room>(key, relay({c.key_on(*c.leader())}, 1)));
  c.run_until([] { return open_frames == 1; });
  c.pause(node); // the inner reply arrives meanwhile
  c.run_for(30s);
  REQUIRE(c.rooms.owner(key) != node);
  c.resume(node);
  CHECK(c.await(result).code() == errc::outcome_unknown);
  c.settle();
  CHECK(open_frames == 0);
  CHECK(c.total(key) == 0);
}

TEST_CASE(
    "await: a move or a crash meanwhile frees the frame, and tells the caller",
    "[actor][typed]") {
  room_cluster c{GENERATE(both_durabilities())};
  auto key = c.key_on(0);
  auto result =
      c.begin(c.via(2).ask<room>(key, relay({c.key_on(1)}, 1, Relay::HANG)));
  c.run_for(1s);
  REQUIRE(open_frames == 1);
  SECTION("its node is drained") {
    c.drain(0);
    CHECK(c.await(result).code() == errc::moved);
  }
  SECTION("its node crashes") {
    c.crash(0);
    CHECK(c.await(result).code() == errc::outcome_unknown);
  }
  SECTION("the asked node crashes") {
    c.crash(1);
    CHECK(c.await(result).code() == errc::outcome_unknown);
  }
  c.settle();
  CHECK(open_frames == 0);
  CHECK(c.total(key) == 0);
}

TEST_CASE(
    "await: a handler may ask its own key while its partition waits to move",
    "[actor][typed]") {
  room_cluster c{GENERATE(both_durabilities())};
  auto key = c.key_on(0);
  std::vector<std::string> others(200, c.key_on(1));
  others.push_back(key);
  auto result = c.begin(c.via(2).ask<room>(key, relay(others, 1)));
  c.run_until([] { return open_frames == 1; });
  auto began = c.now();
  c.rooms.move(key, 2);
  CHECK(c.await(result));
  c.settle();
  CHECK(c.rooms.owner(key) == 2);
  CHECK(c.now() - began < 2s);
  CHECK(open_frames == 0);
}

TEST_CASE("await: a handler that asks through the node is refused",
          "[actor][typed]") {
  struct careless : room_actor {
    using room_actor::on;
    using room_actor::room_actor;
    task<Total> on(const std::string& key, const Relay&) {
      troupe::typed_region<room> rooms{region(room::name)};
      co_return co_await rooms.ask(key, Read{});
    }
  };
  troupe::testing::cluster c{1};
  c.spawn_region<careless>(
      {.partitions = 1, .durability = troupe::durability::none});
  c.settle();
  CHECK_THAT(c.ask<room>("a", Relay{}).get().why(), has_text("ask(self, ...)"));
}

TEST_CASE("await: a handler that awaits a call of its node is refused",
          "[actor][typed]") {
  static troupe::testing::cluster* cluster = nullptr;
  struct careless : room_actor {
    using room_actor::on;
    using room_actor::room_actor;
    task<Total> on(const std::string& key, const Relay&) {
      ask<room>(key, Hang{}).then([](const reply<Total>&) {});
      co_return co_await cluster->call<vault>(key, add(1));
    }
    void on_exit() override { hanging.clear(); } // the caller is this actor
  };
  troupe::testing::cluster c{1};
  cluster = &c;
  c.spawn_region<careless>(
      {.partitions = 1, .durability = troupe::durability::none});
  c.host<vault>({.partitions = 1});
  c.settle();
  CHECK_THAT(c.ask<room>("a", Relay{}).get().why(), has_text("own ask()"));
  CHECK(c.call<vault>("a", Read{}).get()->value() == 0);
}

TEST_CASE(
    "await: a stream's message takes effect once, whenever a node crashes",
    "[actor][typed]") {
  room_cluster c{durable};
  c.host<vault>({.partitions = 3});
  c.settle();
  auto key = c.key_on(0);
  c.call<vault>("v", seek(key)).then([](const reply<void>&) {});
  c.run_until([] { return open_frames == 1; });
  c.run_until([] { return open_frames == 0; });
  c.run_for(std::chrono::microseconds{GENERATE(range(0, 4000, 200))});
  c.crash(0);
  c.run_for(60s);
  CHECK(c.total(key) == 11);
}

TEST_CASE("await: a call to an entity that stops too does not stall a restart",
          "[actor][typed]") {
  std::size_t nodes = GENERATE(1, 3);
  auto kind = GENERATE(both_durabilities());
  troupe::testing::cluster c{nodes};
  c.spawn_region<room_actor>({.partitions = 6, .durability = kind});
  c.host<vault>({.partitions = 6, .durability = kind});
  c.settle();
  std::vector<std::string> vaults;
  for (int i = 0; i < 400; ++i) // they run on while the restart waits
    vaults.push_back(std::to_string(i % 20));
  for (int i = 0; i < 12; ++i)
    c.tell<room>(std::to_string(i), relay(vaults, 1, Relay::ENTITY));
  c.run_until([] { return open_frames > 0; });
  auto began = c.now();
  c.stop(0, troupe::node::stop_kind::restart);
  CHECK(c.now() - began < 5s);
}

TEST_CASE("await: under random faults each ask ends once, and honestly",
          "[actor][typed]") {
  for (auto seed : troupe::test::slow_seeds_of(120, 40)) {
    INFO(troupe::test::replay_of(seed));
    room_cluster c{durable, {.seed = seed}};
    c.host<vault>({.partitions = 2});
    c.settle();
    std::mt19937_64 random{seed};
    struct counts {
      std::int64_t certain = 0, possible = 0;
    };
    std::map<std::string, counts> keys; // only their own relays add to these
    int open = 0;
    for (int step = 0; step < 12; ++step) {
      for (int i = 0; i < 20; ++i) {
        auto key = "own" + std::to_string(random() % 8);
        auto way = static_cast<Relay::Way>(random() % 3);
        auto m =
            relay({std::to_string(random() % 8), std::to_string(random() % 8)},
                  1, way);
        ++open;
        c.via(random() % 3)
            .ask<room>(key, m)
            .then([&, key](reply<Total> result) {
              --open;
              CHECK(result.code() != errc::handler_failed);
              keys[key].certain += result ? 1 : 0;
              keys[key].possible += result
                                    || result.code() == errc::outcome_unknown
                                    || result.code() == errc::moved;
            });
        c.run_for(std::chrono::microseconds{random() % 300});
      }
      std::size_t node = random() % 3;
      switch (random() % 5) {
      case 0:
        c.crash(node);
        c.run_for(std::chrono::milliseconds{random() % 3000});
        c.start(node);
        break;
      case 1:
        c.restart(node);
        break;
      case 2:
        c.isolate(node);
        c.run_for(std::chrono::milliseconds{random() % 3000});
        c.heal();
        break;
      default:
        c.drain(node);
        c.run_for(std::chrono::milliseconds{random() % 50});
        c.undrain(node);
      }
      c.settle();
    }
    c.run_until([&] { return open == 0 && open_frames == 0; });
    std::int64_t answered = 0;
    for (auto& [key, count] : keys) {
      CHECK(c.total(key) >= count.certain);
      CHECK(c.total(key) <= count.possible);
      answered += count.certain;
    }
    CHECK(answered > 100);
  }
}
