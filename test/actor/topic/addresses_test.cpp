// Addresses, handles in messages, and monitors.
#include "beats.hpp"

using namespace beats;

namespace {

struct club {
  static constexpr auto name = "club";
  using api = troupe::messages<void(Befriend), void(Greet)>;
};

/// The reasons of the down messages that all clubs have got.
std::vector<caf::error> downs;

struct club_actor : troupe::typed_partition<club, Befriend> {
  using typed_partition::typed_partition;

  caf::behavior make_behavior() override {
    set_down_handler([](const caf::down_msg& m) { downs.push_back(m.reason); });
    on_event([this](const std::string&, const Befriend& m) { state = m; });
    on_start([this](troupe::epoch) {
      if (state.has_address())
        monitor(resolve(state.address()));
    });
    return {};
  }
  void on(const std::string& key, const Befriend& m) {
    persist(key, m);
    monitor(resolve(m.address()));
  }
  void on(const std::string& key, const Greet& m) {
    persist(key, state);
    send(resolve(state.address()), m);
  }
};

struct club_cluster : troupe::testing::cluster {
  club_cluster()
      : cluster(3),
        clubs(spawn_region<club_actor>(
            {.partitions = 1, .durability = troupe::durability::replicated})) {
    downs.clear();
    settle();
  }

  std::size_t node(std::size_t offset) const {
    return (*clubs.owner(0u) + offset) % 3;
  }
  caf::actor spawn_friend(std::size_t on) {
    return system(on).spawn([this]() -> caf::behavior {
      return {[this](const Greet&) { ++greetings; }};
    });
  }
  void befriend(const troupe::Address& address) {
    Befriend message;
    *message.mutable_address() = address;
    ask<club>("k", message).get().value();
    run_for(100ms);
  }
  void greet() {
    ask<club>("k", Greet{}).get().value();
    run_for(100ms);
  }

  troupe::testing::typed_region<club> clubs;
  int greetings = 0;
};

} // namespace

TEST_CASE("addresses: one can be stored, and works from every owner",
          "[actor][topic]") {
  club_cluster c;
  auto ann = c.spawn_friend(1);
  c.befriend(c.address_of(1, ann));
  for (std::size_t move = 0; move < 3; ++move) {
    c.greet();
    c.clubs.move(0u, c.node(1));
    c.settle();
  }
  CHECK(c.greetings == 3);
  CHECK(downs.empty());
  CHECK(c.address_of(2, c.resolve(2, c.address_of(1, ann))).SerializeAsString()
        == c.address_of(1, ann).SerializeAsString());
}

TEST_CASE("addresses: a message to a local one waits for the commit too",
          "[actor][topic]") {
  club_cluster c;
  auto ann = c.spawn_friend(c.node(0));
  c.befriend(c.address_of(c.node(0), ann));
  for (std::size_t node = 0; node < 3; ++node)
    c.slow_disk(node, 200ms);
  c.via(c.node(0)).tell<club>("k", Greet{});
  c.run_for(150ms);
  CHECK(c.greetings == 0);
  c.run_for(1s);
  CHECK(c.greetings == 1);
}

TEST_CASE("monitor: it reports an exit with its reason, on any node",
          "[actor][topic]") {
  club_cluster c;
  auto home = c.node(GENERATE(0, 1));
  auto ann = c.spawn_friend(home);
  auto address = c.address_of(home, ann);
  c.befriend(address);
  caf::anon_send(
      ann, caf::exit_msg{{}, troupe::make_error(errc::rejected, "goodbye")});
  c.run_for(100ms);
  REQUIRE(downs.size() == 1);
  CHECK(troupe::text_of(downs[0]) == "goodbye");
  c.befriend(address);
  REQUIRE(downs.size() == 2);
  CHECK(downs[1] == caf::exit_reason::unknown);
}

TEST_CASE("monitor: an address keeps no actor alive", "[actor][topic]") {
  club_cluster c;
  auto ann = c.spawn_friend(c.node(1));
  c.befriend(c.address_of(c.node(1), ann));
  ann = nullptr;
  c.run_for(100ms);
  CHECK(downs.size() == 1);
}

TEST_CASE("monitor: it reports the loss of the actor's node, once",
          "[actor][topic]") {
  club_cluster c;
  auto home = c.node(1);
  auto ann = c.spawn_friend(home);
  auto address = c.address_of(home, ann);
  c.befriend(address);
  c.isolate(home); // so that it cannot report the actor's exit
  ann = nullptr;
  c.crash(home);
  c.heal();
  c.run_for(10s);
  CHECK(downs.size() == 1);
  c.befriend(address);
  CHECK(downs.size() == 2);
  c.start(home);
  c.settle();
  CHECK(downs.size() == 2);
  c.befriend(address); // an earlier start
  CHECK(downs.size() == 3);
}

TEST_CASE("monitor: an exit during a cut is reported after it",
          "[actor][topic]") {
  club_cluster c;
  auto ann = c.spawn_friend(c.node(1));
  c.befriend(c.address_of(c.node(1), ann));
  c.cut(c.node(0), c.node(1));
  caf::anon_send_exit(ann, caf::exit_reason::kill);
  c.run_for(GENERATE(1s, 60s));
  c.heal();
  c.run_for(10s);
  CHECK(downs.size() >= 1);
}

TEST_CASE("monitor: other senders do not end it", "[actor][topic]") {
  club_cluster c;
  auto ann = c.spawn_friend(c.node(1));
  auto address = c.address_of(c.node(1), ann);
  c.befriend(address);
  for (int i = 0; i < 10'000; ++i) { // they share its part of the table
    address.set_actor(address.actor() + 16);
    c.resolve(c.node(0), address);
  }
  c.run_for(1s);
  CHECK(downs.empty());
}

TEST_CASE("addresses: one of another cluster is down, and a dead letter",
          "[actor][topic]") {
  club_cluster c;
  auto ann = c.spawn_friend(1);
  auto address = c.address_of(1, ann);
  address.set_cluster("another");
  c.befriend(GENERATE(true, false) ? address : troupe::Address{});
  CHECK(downs.size() == 1);
  c.greet();
  CHECK(c.greetings == 0);
  REQUIRE(c.dead_letters().size() == 1);
  CHECK(c.dead_letters()[0].what.why == errc::unknown_node);
}

TEST_CASE("handles: one travels as an element, and returns as itself",
          "[actor][topic]") {
  troupe::testing::cluster c{2, {.checks_local_messages = true}};
  auto echo =
      c.spawn_region("echo",
                     [](troupe::partition* self) -> caf::behavior {
                       return {[=](const std::string&, const caf::actor& who) {
                                 if (who)
                                   self->send(who, 7);
                                 return who;
                               },
                               [](const std::string&,
                                  const caf::actor_addr& who) { return who; }};
                     },
                     {.partitions = 1});
  c.settle();
  auto node = GENERATE(0u, 1u);
  int got = 0;
  auto ann = c.system(node).spawn(
      [&]() -> caf::behavior { return {[&](int x) { got = x; }}; });
  CHECK(echo.ask<caf::actor>(node, "k", ann) == ann);
  CHECK(echo.ask<caf::actor_addr>(node, "k", ann.address()) == ann.address());
  CHECK_FALSE(echo.ask<caf::actor>(node, "k", caf::actor{}));
  c.run_for(100ms);
  CHECK(got == 7);
  CHECK_THAT(echo.request(node, "k", std::vector{ann}).error(),
             has_text("troupe::Address"));
}
