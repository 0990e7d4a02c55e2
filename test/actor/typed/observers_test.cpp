// Views of the cluster, and the actors that observe them.
#include "rooms.hpp"

#include <random>

#include <test/sim/seeds.hpp>

using namespace rooms;
using troupe::cluster_view;
namespace proto = troupe::proto;

namespace {

/// Checks that it gets the current view, and then each event or a gap.
struct observed {
  void add(const cluster_view& view, const troupe::event& cause) {
    bool is_first = !last;
    if (is_first)
      CHECK(cause.seq() == 0);
    if (cause.kind() == proto::EVENT_KIND_GAP) {
      ++gaps;
      CHECK(cause.seq() == view.seq());
    } else if (cause.seq() != 0) {
      CHECK(cause.seq() == seq + 1);
      kinds.push_back(cause.kind());
    }
    seq = cause.seq() != 0 ? cause.seq() : view.seq();
    CHECK(view.seq() >= seq);
    if (cause.kind() == proto::EVENT_KIND_PARTITION_STARTED) {
      CHECK(view.owner(cause.region(), cause.partition()) == cause.node_name());
      CHECK(view.stage(cause.region(), cause.partition())
            == troupe::stage::running);
    }
    last = view;
  }

  caf::actor start(troupe::testing::cluster& c, std::size_t node) {
    auto actor = c.system(node).spawn(
        [this](caf::event_based_actor* self) -> caf::behavior {
          return {
              [this](const cluster_view& view, const troupe::event& cause) {
                add(view, cause);
              },
              [self](caf::actor slow) { // it handles nothing until that answers
                self->request(slow, caf::infinite, 1).await([](int) {});
              }};
        });
    c.observe(node, actor);
    return actor;
  }

  std::optional<cluster_view> last;
  std::uint64_t seq = 0;
  std::vector<proto::EventKind> kinds;
  int gaps = 0;
};

void check_owners(const cluster_view& view,
                  const troupe::testing::region& region) {
  for (troupe::partition_id p = 0; p < region.partitions(); ++p) {
    auto owner = region.owner(p);
    REQUIRE(view.owner(region.name(), p).value_or("")
            == (owner ? "n" + std::to_string(*owner) : ""));
    REQUIRE(view.stage(region.name(), p) == region.stage(p));
  }
  for (const auto* key : {"a", "b", "c", "d"})
    REQUIRE(view.partition_of(region.name(), key) == region.partition_of(key));
}

} // namespace

TEST_CASE("observe: the current view comes first, and then each step of a move",
          "[actor][typed]") {
  observed seen;
  room_cluster c;
  c.observe(1, seen.start(c, 1)); // a second call changes nothing
  c.run_for(1ms);
  REQUIRE(seen.last);
  auto before = *seen.last;
  check_owners(before, c.rooms);
  CHECK(before.regions() == std::vector<std::string>{"room"});
  CHECK(before.partitions("room") == 12);
  REQUIRE(before.members().size() == 3);
  CHECK(before.members()[2].name == "n2");
  CHECK(before.members()[2].liveness == troupe::liveness::up);
  CHECK_FALSE(before.owner("room", 12));
  CHECK_FALSE(before.partition_of("other", "a"));

  auto key = c.key_on(0);
  c.rooms.move(key, 2);
  c.settle();
  CHECK(seen.kinds
        == std::vector{proto::EVENT_KIND_PARTITION_PAUSED,
                       proto::EVENT_KIND_PARTITION_CONFIRMED,
                       proto::EVENT_KIND_PARTITION_STARTED});
  CHECK(seen.last->owner("room", key) == "n2");
  CHECK(before.owner("room", key) == "n0");
  CHECK(c.rooms.on(1).owner(key) == "n2");
  CHECK(c.rooms.on(1).partition_of(key) == c.rooms.partition_of(key));
  CHECK(c.view(1).seq() == seen.last->seq());
}

TEST_CASE("observe: on a restarted node it knows all owners",
          "[actor][typed]") {
  observed seen;
  room_cluster c;
  c.crash(2);
  c.settle();
  c.start(2);
  CHECK(c.view(2).members().empty());
  seen.start(c, 2);
  c.run_until([&] { return seen.last.has_value(); });
  for (troupe::partition_id p = 0; p < 12; ++p)
    CHECK(seen.last->owner("room", p));
  c.settle();
  check_owners(*seen.last, c.rooms);
}

TEST_CASE("observe: a slow observer gets one gap with the newest view",
          "[actor][typed]") {
  observed seen;
  troupe::testing::cluster c{1};
  c.settle();
  auto blocker = c.system(0).spawn(
      [](caf::stateful_actor<caf::response_promise>* self) -> caf::behavior {
        return {
            [self](int) { return self->state = self->make_response_promise(); },
            [self](caf::ok_atom) { self->state.deliver(1); }};
      });
  caf::anon_send(seen.start(c, 0), blocker);
  c.run_for(1ms);
  auto rooms = c.spawn_region<room_actor>(
      {.partitions = 2100, .durability = troupe::durability::none});
  c.settle();
  REQUIRE(seen.kinds.empty());
  caf::anon_send(blocker, caf::ok_atom::value);
  c.settle();
  CHECK(seen.kinds.size() == troupe::event_receivers::backlog_max);
  CHECK(seen.gaps == 1);
  check_owners(*seen.last, rooms);
  rooms.suspend(0);
  c.run_for(1s);
  CHECK(seen.kinds.size() > troupe::event_receivers::backlog_max);
  check_owners(*seen.last, rooms);
}

TEST_CASE("observe: a node that installs a snapshot reports a gap",
          "[actor][typed]") {
  observed seen;
  troupe::testing::cluster_options options;
  options.settings.snapshot_every = 8;
  options.settings.keep_tail = 2;
  room_cluster c{troupe::durability::none, options};
  std::size_t node = (*c.leader() + 1) % 3;
  seen.start(c, node);
  c.isolate(node);
  c.settle();
  for (int i = 0; i < 20; ++i) {
    c.rooms.move(0u, 3 - node - *c.rooms.owner(0u));
    c.settle();
  }
  c.heal();
  c.settle();
  CHECK(seen.gaps >= 1);
  check_owners(*seen.last, c.rooms);
}

TEST_CASE("observe: under random changes the last view is the map",
          "[actor][typed]") {
  for (auto seed : troupe::test::slow_seeds_of(100, 20)) {
    INFO(troupe::test::replay_of(seed));
    observed seen;
    room_cluster c{seed % 2 ? durable : troupe::durability::none,
                   {.seed = seed}};
    seen.start(c, 0);
    auto vaults = c.host<vault>({.partitions = 2});
    c.settle();
    std::mt19937_64 random{seed};
    for (int step = 0; step < 8; ++step) {
      auto node = 1 + random() % (c.size() - 1);
      auto partition = static_cast<troupe::partition_id>(random() % 12);
      auto check = [&] {
        c.run_for(5s);
        check_owners(*seen.last, c.rooms);
        check_owners(*seen.last, vaults);
        auto& member = seen.last->members().at(node);
        CHECK((member.liveness == troupe::liveness::up) == c.running(node));
      };
      switch (random() % 6) {
      case 0:
        c.crash(node);
        check();
        c.start(node);
        break;
      case 1:
        c.restart(node);
        break;
      case 2:
        c.add_node();
        break;
      case 3:
        vaults.grow_to(vaults.partitions() + 2);
        c.run_until([&] { return !vaults.is_growing(); });
        break;
      case 4:
        c.rooms.suspend(partition);
        check();
        c.rooms.resume(partition);
        break;
      default:
        c.drain(node);
        check();
        CHECK(seen.last->members().at(node).intent == troupe::intent::drain);
        c.undrain(node);
      }
      c.settle();
      check();
    }
    CHECK(seen.gaps == 0);
  }
}
