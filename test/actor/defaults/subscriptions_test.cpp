// The subscriptions, watches and monitors of a partition follow it.
#include "followers.hpp"

#include <test/expose.hpp>

TROUPE_FIELD(attachables, caf::monitorable_actor, attachables_head_)

using namespace alarms;
using beats::beat;
using beats::follow;

namespace {

struct audience : beats::band {
  explicit audience(bool is_durable,
                    beats::kind publisher = beats::kind::durable)
      : band(publisher),
        followers(spawn_region<follower_actor>(is_durable ? durable : in_memory,
                                               seen)) {
    settle();
  }

  void order(const std::string& what, key_type key = "k") {
    ask<follower>(key, follow(what)).get().value();
    run_for(100ms);
  }
  const troupe::test::stream_check& stream(key_type key = "k") {
    run_for(200ms);
    return seen->streams[key];
  }

  const std::shared_ptr<diary> seen = std::make_shared<diary>();
  const troupe::testing::region followers;
};

/// Takes its items with `on`, and fails at those that it is told to.
struct clumsy_follower : troupe::typed_partition<follower> {
  clumsy_follower(caf::actor_config& cfg, troupe::partition_context context,
                  beats::names* to)
      : typed_partition(cfg, std::move(context)), got(to) {}

  void on(key_type key, const beats::Follow& m) {
    subscribe<beats::drum>(this, key, m);
  }
  void on(key_type, const beats::Befriend&) { failures = 2; }
  void on(key_type, const beats::Welcome&) { take("welcome"); }
  void on(key_type, const beats::Tick&) { take("tick"); }
  void on(key_type, const troupe::gap&) { got->push_back("gap"); }

  void take(const std::string& what) {
    if (failures > 0 && failures-- > 0)
      throw std::runtime_error{"not now"};
    got->push_back(what);
  }

  beats::names* got;
  int failures = 0;
};

/// Waits in each tick, and then fails at the one with this number.
struct slow_follower : troupe::typed_partition<follower> {
  slow_follower(caf::actor_config& cfg, troupe::partition_context context,
                beats::names* to, int failing)
      : typed_partition(cfg, std::move(context)),
        got(to),
        failing_tick(failing) {}

  void on(key_type key, const beats::Follow& m) {
    subscribe<beats::drum>(this, key, m);
  }
  void on(key_type, const beats::Befriend&) {}
  void on(key_type, const beats::Welcome&) { got->push_back("welcome"); }
  task<void> on(key_type key, const beats::Tick&) {
    *co_await ask<sleeper>(key, sleep_of(50));
    if (++ticks == failing_tick)
      throw std::runtime_error{"not now"};
    got->push_back("tick");
  }
  void on(key_type, const troupe::gap&) { got->push_back("gap"); }

  beats::names* got;
  int failing_tick;
  int ticks = 0;
};

} // namespace

TEST_CASE("own subscriptions: an item whose handler fails is a gap",
          "[actor][defaults]") {
  beats::names got;
  beats::band c{beats::kind::durable};
  c.spawn_region<clumsy_follower>({.partitions = 1}, &got);
  c.settle();
  c.ask<follower>("k", follow("ann")).get().value();
  c.run_for(1s);
  *c.send(beat());
  c.run_for(1s);
  c.ask<follower>("k", beats::Befriend{}).get().value();
  *c.send(beat(3));
  c.run_for(5s);
  *c.send(beat());
  c.run_for(1s);
  CHECK(got
        == beats::names{"welcome", "tick", "gap", "gap", "welcome", "tick"});
}

TEST_CASE("own subscriptions: a handler that fails after a wait gets a gap",
          "[actor][defaults]") {
  beats::names got;
  beats::band c{beats::kind::durable};
  c.spawn_region<sleeper_actor>({.partitions = 1});
  c.spawn_region<slow_follower>({.partitions = 1}, &got, 2);
  c.settle();
  c.ask<follower>("k", follow("ann")).get().value();
  c.run_for(1s);
  *c.send(beat(GENERATE(2, 4))); // with and without a backlog
  c.run_for(900ms);
  CHECK(got == beats::names{"welcome", "tick"});
  c.run_for(5s);
  *c.send(beat());
  c.run_for(1s);
  CHECK(got == beats::names{"welcome", "tick", "gap", "welcome", "tick"});
}

TEST_CASE("own subscriptions: a backlog moves, and a crash does not repeat it",
          "[actor][defaults]") {
  beats::names got;
  beats::band c{beats::kind::durable};
  c.spawn_region<sleeper_actor>({.partitions = 1});
  auto followers = c.spawn_region<slow_follower>(durable, &got, 0);
  c.settle();
  c.ask<follower>("k", follow("ann")).get().value();
  c.run_for(1s);
  *c.send(beat(100));
  c.run_for(200ms);
  auto next = next_node(followers);
  followers.move(0u, next);
  c.run_until([&] { return followers.owner(0u) == next; });
  REQUIRE(got.size() < 50);
  c.run_for(10s);
  CHECK(std::ranges::count(got, "tick") == 100);
  CHECK(got.size() == 101);
  got.clear();
  crash_owner(c, followers);
  c.run_for(20s);
  CHECK(std::ranges::count(got, "tick") == 0);
  CHECK(std::ranges::contains(got, "gap"));
}

TEST_CASE("own subscriptions: publications during a move and a restart arrive",
          "[actor][defaults]") {
  audience c{GENERATE(true, false)};
  c.order("ann");
  c.followers.move(0u, next_node(c.followers));
  for (int n = 0; n < 50; ++n)
    *c.send(beat());
  c.settle();
  if (c.followers.owner(0u) == c.region.owner(0u))
    move_on(c, c.followers);
  auto home = c.followers.owner(0u).value();
  c.stop(home, troupe::node::stop_kind::restart);
  *c.send(beat(50));
  c.run_for(25s);
  c.start(home);
  c.settle();
  CHECK(c.stream().violation == "");
  CHECK(c.stream().publications == 100);
  CHECK(c.stream().gaps == 0);
  CHECK(c.changes() == beats::names{"+ann"});
}

TEST_CASE("own subscriptions: a crash is a gap, or ends them with the state",
          "[actor][defaults]") {
  bool is_durable = GENERATE(true, false);
  audience c{is_durable};
  c.order("ann");
  move_on(c, c.followers);
  *c.send(beat());
  CHECK(c.stream().publications == 1);
  crash_owner(c, c.followers);
  c.run_for(20s);
  *c.send(beat());
  CHECK(c.stream().violation == "");
  CHECK(c.stream().gaps == (is_durable ? 1 : 0));
  CHECK(c.stream().publications == (is_durable ? 2 : 1));
  CHECK(c.members().size() == (is_durable ? 1 : 0));
}

TEST_CASE("own subscriptions: one that on_start repeats gets another welcome",
          "[actor][defaults]") {
  audience c{GENERATE(true, false)};
  c.order("ann");
  c.seen->on_start = [](auto& self) {
    self.template subscribe<beats::drum>(&self, "k", follow("ann"));
  };
  c.followers.move(0u, next_node(c.followers));
  for (int n = 0; n < 50; ++n)
    *c.send(beat());
  c.settle();
  CHECK(c.stream().welcomes == 2);
  CHECK(c.stream().publications == 50);
  CHECK(c.members() == beats::names{"ann"});
}

TEST_CASE("own subscriptions: a crash is a gap even if on_start repeats them",
          "[actor][defaults]") {
  audience c{true};
  c.seen->on_start = [](auto& self) {
    self.template subscribe<beats::drum>(&self, "k", follow("ann"));
  };
  move_on(c, c.followers);
  CHECK(c.stream().welcomes == 1);
  CHECK(c.stream().gaps == 0);
  crash_owner(c, c.followers);
  CHECK(c.stream().violation == "");
  CHECK(c.stream().gaps >= 1);
}

TEST_CASE("own subscriptions: an item that arrives in a failed stop is handled",
          "[actor][defaults]") {
  audience c{GENERATE(true, false)};
  c.order("ann");
  c.seen->fails_to_stop = true;
  auto owner = c.followers.owner(0u);
  c.followers.move(0u, next_node(c.followers));
  c.run_for(1s);
  *c.send(beat());
  c.run_until([&] { return c.seen->streams["k"].publications == 1; }, 1min);
  CHECK(c.followers.owner(0u) == owner);
}

TEST_CASE("own subscriptions: one that has ended does not return",
          "[actor][defaults]") {
  audience c{true};
  c.order("ann");
  c.order("leave");
  c.order("banned", "other");
  CHECK(c.stream("other").has_ended);
  move_on(c, c.followers);
  crash_owner(c, c.followers);
  *c.send(beat());
  CHECK(c.stream().publications == 0);
  CHECK(c.stream("other").violation == "");
  CHECK(c.members().empty());
}

TEST_CASE("own subscriptions: they follow a split that happens during a stop",
          "[actor][defaults]") {
  audience c{true, beats::kind::entity};
  for (auto key : {"a", "b", "c", "d", "e"})
    c.order("gong", key);
  c.followers.suspend(0);
  c.region.grow_to(4);
  c.run_until([&] { return !c.region.is_growing(); });
  for (auto key : {"a", "b", "c", "d", "e"})
    *c.send(beat(), key);
  c.followers.resume(0);
  c.settle();
  c.run_for(2s);
  for (auto& [key, stream] : c.seen->streams) {
    CAPTURE(key);
    CHECK(stream.violation == "");
    CHECK(stream.publications == 1);
  }
}

TEST_CASE("own subscriptions: a watch follows its partition",
          "[actor][defaults]") {
  audience c{GENERATE(true, false), beats::kind::entity};
  c.order("watch");
  move_on(c, c.followers);
  *c.send(beat());
  c.run_for(1s);
  CHECK(c.seen->boards.back() == beats::last_tick);
}

TEST_CASE("own subscriptions: a publication without a handler is a dead letter",
          "[actor][defaults]") {
  audience c{false};
  c.seen->handles_ticks = false;
  move_on(c, c.followers);
  auto epoch = c.followers.epoch(0);
  c.order("ann");
  *c.send(beat());
  c.run_for(1s);
  REQUIRE(c.dead_letters().size() == 1);
  CHECK(c.dead_letters()[0].what.type == "beats.Tick");
  CHECK(c.followers.epoch(0) == epoch);
}

TEST_CASE("subscriptions: a plain actor outlives what it has no handler for",
          "[actor][defaults]") {
  beats::band c{beats::kind::durable};
  auto home = c.node(1);
  auto ticks = std::make_shared<int>();
  c.via(home).subscribe<beats::drum>(
      c.system(home).spawn([ticks]() -> caf::behavior {
        return {[ticks](key_type, const beats::Tick&) { ++*ticks; }};
      }),
      "k", follow("ann"));
  c.run_for(1s);
  crash_owner(c, c.region);
  c.run_for(1s);
  *c.send(beat());
  c.run_for(1s);
  CHECK(*ticks == 1);
}

TEST_CASE("monitors: one follows its partition, and fires once",
          "[actor][defaults]") {
  bool is_durable = GENERATE(true, false);
  bool repeats = GENERATE(false, true);
  audience c{is_durable};
  auto friendly =
      c.system(0).spawn(beats::listener, std::make_shared<beats::heard>());
  beats::Befriend befriend;
  *befriend.mutable_address() = c.address_of(0, friendly);
  c.ask<follower>("k", befriend).get().value();
  if (repeats)
    c.seen->on_start = [&](auto& self) {
      self.monitor(self.resolve(befriend.address()));
    };
  for (int n = 0; n < 4; ++n)
    move_on(c, c.followers);
  CHECK(c.seen->downs.empty());
  c.seen->on_start = nullptr;
  caf::anon_send(friendly, caf::close_atom::value);
  c.run_for(1s);
  move_on(c, c.followers);
  REQUIRE(c.seen->downs.size() == 1);
  CHECK(c.seen->downs[0].actor() == befriend.address().actor());
}

TEST_CASE("monitors: an ended actor leaves none at a local actor",
          "[actor][defaults]") {
  audience c{false};
  auto home = c.followers.owner(0u).value();
  auto lasting =
      c.system(home).spawn(beats::listener, std::make_shared<beats::heard>());
  auto& monitors = troupe::field<attachables>(
      *caf::actor_cast<caf::monitorable_actor*>(lasting));
  c.seen->on_start = [&](auto& self) {
    if (&self.system() == &c.system(home))
      self.monitor(lasting);
  };
  for (int n = 0; n < 3; ++n)
    move_on(c, c.followers);
  CHECK(monitors != nullptr);
  move_on(c, c.followers);
  CHECK(monitors == nullptr);
  c.seen->on_start = nullptr;
}

TEST_CASE("monitors: one that has moved to its actor's node can be ended",
          "[actor][defaults]") {
  audience c{false};
  auto home = next_node(c.followers);
  auto friendly =
      c.system(home).spawn(beats::listener, std::make_shared<beats::heard>());
  beats::Befriend befriend;
  *befriend.mutable_address() = c.address_of(home, friendly);
  c.ask<follower>("k", befriend).get().value();
  c.seen->on_start = [&](auto& self) {
    self.every(1s, [&] { self.demonitor(friendly); });
  };
  move_on(c, c.followers);
  c.run_for(2s);
  caf::anon_send(friendly, caf::close_atom::value);
  c.run_for(1s);
  CHECK(c.seen->downs.empty());
}
