// Real nodes in the program's own actor system, and handles that outlive them.
#include "rooms.hpp"

#include <future>
#include <thread>

#include <caf/forwarding_actor_proxy.hpp>
#include <caf/io/middleman.hpp>
#include <caf/scoped_actor.hpp>

#include <test/actor/node/directory.hpp>
#include <test/actor/node/http_client.hpp>
#include <troupe/actors/plane/addresses/sender_table.hpp>

using namespace rooms;
using troupe::test::eventually;

namespace {

struct host_config : caf::actor_system_config {
  explicit host_config(bool has_module) {
    if (has_module)
      load<troupe::module>();
    load<caf::io::middleman>();
  }
};

troupe::node_options quiet(std::vector<std::string> join = {}) {
  troupe::node_options options;
  options.join = std::move(join);
  options.log = "error";
  options.temporary_data = true;
  return options;
}

/// The code with which a CAF request ends.
template <class... Ts>
errc code_of_request(caf::actor_system& system, const caf::actor& to,
                     Ts... xs) {
  auto code = errc::none;
  caf::scoped_actor {
    system
    } -> request(to, 30s, xs...)
        .receive([](const Total&) {},
                 [&](const caf::error& why) {
                   code = troupe::code_of(why);
                   REQUIRE(code != errc::none);
                 });
  return code;
}

void check_is_stopped(const troupe::typed_region<room>& rooms) {
  CHECK(rooms.ask("a", Read{}).get().code() == errc::stopping);
  CHECK(rooms.ask_all(Read{}).get().code() == errc::stopping);
  CHECK(rooms.tell("a", Bump{}) == errc::stopping);
  CHECK(rooms.send("a", Bump{}) == errc::stopping);
  CHECK(rooms.send_within(1s, "a", Bump{}) == errc::stopping);
  CHECK(rooms.set_keys({}) == errc::stopping);
  CHECK(rooms.partition_of("a") == troupe::partition_of("a", 12));
  CHECK_FALSE(rooms.owner("a"));
  int refusals = 0;
  std::function<void(reply<Total>)> ask_again = [&](reply<Total>) {
    ++refusals;
    rooms.ask("a", Read{}).then(ask_again);
  };
  rooms.ask("a", Read{}).then(ask_again);
  CHECK(refusals > 0);
}

} // namespace

TEST_CASE("own system: two nodes serve the program's actors across a drain",
          "[actor][typed]") {
  bool has_module = GENERATE(true, false);
  host_config config{has_module};
  caf::actor_system system{config};
  CHECK(system.has_middleman());
  if (has_module)
    CHECK(system.render(troupe::make_error(errc::moved, "away"))
          == "moved: away");
  auto first = std::make_unique<troupe::node>(system, quiet());
  first->spawn_region<room_actor>(
      {.partitions = 12, .durability = troupe::durability::none});
  REQUIRE_FALSE(first->start());
  CHECK(&first->system() == &system);
  troupe::node second{system, quiet({first->address()})};
  auto rooms = second.spawn_region<room_actor>(
      {.partitions = 12, .durability = troupe::durability::none});
  REQUIRE_FALSE(second.start());
  REQUIRE(eventually([&] { // a drain needs the second host in the map
    auto view = second.view();
    for (troupe::partition_id p = 0; p < 12; ++p)
      if (view.owner("room", p) == second.name())
        return true;
    return false;
  }));
  for (int i = 1; i <= 200; ++i) {
    if (i == 100) {
      first->stop();
      first.reset();
    }
    auto key = std::to_string(i % 20);
    REQUIRE(code_of_request(system, rooms.router(), key, add(1)) == errc::none);
  }
  for (int key = 0; key < 20; ++key)
    CHECK(rooms.ask(std::to_string(key), Read{}).get()->value() == 10);
}

TEST_CASE("own system: actors and threads that outlive the node get stopping",
          "[actor][typed]") {
  host_config config{GENERATE(true, false)};
  caf::actor_system system{config};
  auto how = GENERATE(0, 1, 2);
  troupe::test::directory data;
  auto options = quiet();
  options.data = data / "node";
  auto node = std::make_unique<troupe::node>(system, options);
  auto rooms =
      node->spawn_region<room_actor>({.partitions = 12,
                                      .blocking_threads = how == 2 ? 2u : 0u,
                                      .durability = durable});
  node->host<vault>({.partitions = 2});
  REQUIRE_FALSE(node->start());

  std::atomic<int> replies{0};
  std::promise<void> actor_ended;
  std::function<void(caf::event_based_actor*)> ask =
      [&](caf::event_based_actor* self) {
        rooms.ask(self, "a", relay({"v"}, 1, Relay::ENTITY))
            .then([&, self](reply<Total> result) {
              ++replies;
              result.code() == errc::stopping ? actor_ended.set_value()
                                              : ask(self);
            });
      };
  system.spawn([&](caf::event_based_actor* self) { ask(self); });
  std::atomic<bool> is_gone{false};
  std::jthread thread{[&] {
    while (!is_gone) {
      rooms.ask("b", relay({"c", "d"}, 1, Relay::AT_ONCE)).get().ignore();
      rooms.send("b", Bump{});
      (void)rooms.owner("b");
    }
  }};
  auto hanging = std::async(
      [&] { return rooms.ask("e", relay({"b"}, 1, Relay::HANG)).get(); });
  CHECK(eventually([&] { return replies > 20; }));
  if (how > 0)
    node->stop(how == 1 ? troupe::node::stop_kind::drain
                        : troupe::node::stop_kind::now);
  node.reset();
  CHECK(open_frames == 0);
  is_gone = true;
  actor_ended.get_future().wait();
  CHECK_FALSE(hanging.get());
  check_is_stopped(rooms);
  CHECK(code_of_request(system, rooms.router(), "a", Read{}) == errc::stopping);

  // Nothing of it keeps the data directory.
  troupe::node next{system, options};
  auto again =
      next.spawn_region<room_actor>({.partitions = 12, .durability = durable});
  next.host<vault>({.partitions = 2});
  REQUIRE_FALSE(next.start());
  CHECK(again.ask("a", Read{}).get()->value() >= 20);
}

TEST_CASE("own system: promises, senders and partitions may outlive their node",
          "[actor][typed]") {
  host_config config{GENERATE(true, false)};
  caf::actor_system system{config};
  struct kept {
    caf::response_promise promise;
    caf::actor sender;
    caf::actor partition;
  };
  std::promise<kept> leaked;
  auto leaky = [&](troupe::partition* self) -> caf::behavior {
    return {[&, self](const std::string&, const Read&) {
      auto sender = caf::actor_cast<caf::actor>(self->current_sender());
      self->delayed_send(self->region("leaky").router(), 100ms, "k", Bump{});
      leaked.set_value({self->make_response_promise(), sender, self});
    }};
  };
  auto owner = std::make_unique<troupe::node>(system, quiet());
  owner->spawn_region("leaky", leaky, {.partitions = 1, .blocking_threads = 1});
  REQUIRE_FALSE(owner->start());
  auto caller =
      std::make_unique<troupe::node>(system, quiet({owner->address()}));
  auto region = caller->proxy_region("leaky", {.partitions = 1});
  REQUIRE_FALSE(caller->start());
  auto code = std::async(
      [&] { return code_of_request(system, region.router(), "k", Read{}); });
  auto left = leaked.get_future().get();
  if (GENERATE(true, false))
    caller.reset();
  owner.reset();
  caller.reset();
  CHECK(code.get() == errc::outcome_unknown);

  caf::response_promise{left.promise}.deliver(Total{});
  left.promise.delegate(region.router(), "k", Read{});
  caf::anon_send(left.sender, Total{});
  CHECK(code_of_request(system, left.sender, Read{}) == errc::stopping);
  caf::scoped_actor self{system};
  self->request(left.partition, 30s, "k", Read{})
      .receive([] { FAIL("an ended partition has answered"); },
               [](const caf::error&) {});
}

TEST_CASE("own system: a node leaves no actor behind", "[actor][typed]") {
  host_config config{true};
  caf::actor_system system{config};
  auto before = system.registry().running();
  int views = 0;
  for (bool starts : {false, true}) {
    troupe::node node{system, quiet()};
    node.spawn_region<room_actor>(
        {.partitions = 12, .durability = troupe::durability::none});
    node.observe(
        [&](const troupe::cluster_view&, const troupe::event&) { ++views; });
    if (starts)
      REQUIRE_FALSE(node.start());
    CHECK(node.ask<room>("a", Read{}).get().code()
          == (starts ? errc::none : errc::wrong_state));
  }
  CHECK(views > 0);
  CHECK(eventually([&] { return system.registry().running() == before; }));
}

TEST_CASE("own system: configure_caf is refused", "[actor][typed]") {
  host_config config{true};
  caf::actor_system system{config};
  auto options = quiet();
  options.configure_caf = [](caf::actor_system_config&) {};
  CHECK(troupe::node{system, options}.start().code == errc::invalid_setting);
}

TEST_CASE("own system: a remote sender is not a local one with the same id",
          "[actor][typed]") {
  host_config config{true};
  caf::actor_system system{config};
  caf::scoped_actor local{system};
  caf::actor_config proxy_config;
  auto remote =
      caf::make_actor<caf::forwarding_actor_proxy, caf::strong_actor_ptr>(
          local->id(), *caf::make_node_id(1, std::string(40, 'a')), &system,
          proxy_config, caf::actor{local});
  auto senders = std::make_shared<troupe::sender_table>();
  auto local_id = senders->remember(system, local->ctrl());
  CHECK(senders->find(senders->remember(system, remote)) == remote);
  CHECK(senders->find(local_id) == local->ctrl());
}

TEST_CASE("singleton: its CAF handle works on a node without its declaration",
          "[actor][typed]") {
  troupe::node host{quiet()};
  host.spawn_region<matchmaker_actor>({.durability = troupe::durability::none});
  REQUIRE_FALSE(host.start());
  troupe::node other{quiet({host.address()})};
  auto untyped = other.proxy_region(matchmaker::name, {.partitions = 1});
  REQUIRE_FALSE(other.start());
  auto handle = troupe::typed_region<matchmaker>{untyped}.handle();
  CHECK(code_of_request(other.system(), caf::actor_cast<caf::actor>(handle),
                        Read{})
        == errc::none);
}

TEST_CASE("node: a handle may outlive a node that has its own system",
          "[actor][typed]") {
  auto node = std::make_unique<troupe::node>(quiet());
  auto rooms = node->spawn_region<room_actor>(
      {.partitions = 12, .durability = troupe::durability::none});
  REQUIRE_FALSE(node->start());
  std::atomic<int> replies{0};
  std::jthread thread{[&](const std::stop_token& stop) {
    node->observe([](const troupe::cluster_view&, const troupe::event&) {});
    for (; !stop.stop_requested(); ++replies) {
      rooms.ask("a", add(1)).get().ignore();
      rooms.send("b", Bump{});
    }
  }};
  CHECK(eventually([&] { return replies > 20; }));
  node.reset();
  check_is_stopped(rooms);
}

TEST_CASE("node: its name is known before its start", "[actor][typed]") {
  auto options = quiet();
  options.name = "early";
  CHECK(troupe::node{options}.name() == "early");
}
