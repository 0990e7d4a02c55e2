// What subscribers get, and when.
#include "beats.hpp"

using namespace beats;

TEST_CASE("topics: a subscriber on any node gets its welcome, and then all "
          "publications",
          "[actor][topic]") {
  band c{GENERATE(all_kinds())};
  c.send(beat(3)).value();
  std::vector<heard_ptr> all{c.listen(0), c.listen(1), c.listen(2)};
  auto other = c.listen(1, "bob", "another key");
  c.send(beat(500)).value();
  for (auto& one : all) {
    c.check_complete(*one);
    CHECK(one->publications == 500);
    CHECK(one->welcomes == 1);
  }
  CHECK(other->publications == 0);
  CHECK(c.dead_letters().empty());
}

TEST_CASE("topics: a publication crosses a link once for all subscribers",
          "[actor][topic]") {
  auto requests_for = [](int subscribers) {
    band c{kind::memory};
    std::vector<heard_ptr> all(subscribers);
    for (auto& one : all)
      one = c.listen(c.node(1));
    c.run_for(1s);
    auto before = c.books(c.node(1)).accepted;
    c.post(c.node(0), beat(10));
    c.run_for(100ms);
    CHECK(all.back()->publications == 10);
    return c.books(c.node(1)).accepted - before;
  };
  CHECK(requests_for(1) == 1);
  CHECK(requests_for(100) == 1);
}

TEST_CASE("topics: moves and planned restarts cause no gap, join or leave",
          "[actor][topic]") {
  band c{GENERATE(all_kinds())};
  auto home = c.node(1), first = c.node(0), other = c.node(2);
  auto ann = c.listen(home);
  auto under_load = [&](auto action) {
    for (int i = 0; i < 20; ++i)
      c.post(home, beat(2));
    action();
    for (int i = 0; i < 50; ++i) {
      c.post(home, beat());
      c.run_for(1ms);
    }
    c.settle();
  };
  for (auto to : {home, other, first})
    under_load([&] { c.region.move(0u, to); });
  under_load([&] { c.restart(first, 3s); });
  under_load([&] {
    c.region.suspend(0);
    c.run_for(1min);
    c.region.resume(0);
  });
  under_load([&] { c.stop(c.node(0) == home ? other : c.node(0)); });
  c.check_complete(*ann);
  CHECK(ann->publications > 400);
  CHECK(ann->gaps == 0);
  CHECK(c.changes() == names{"+ann"});
  CHECK(c.members() == names{"ann"});
}

TEST_CASE("topics: a move that fails causes no gap", "[actor][topic]") {
  band c{GENERATE(kind::memory, kind::durable)};
  auto ann = c.listen(c.node(1));
  auto before = c.region.epoch(0);
  (GENERATE(true, false) ? fails_to_stop : fails_to_start) = true;
  c.region.move(0u, c.node(2));
  c.run_until([&] {
    return c.region.epoch(0) > before
           && c.region.stage(0) == troupe::stage::running;
  });
  fails_to_stop = false;
  c.send(beat(5)).value();
  c.check_complete(*ann);
  CHECK(ann->publications == 5);
  CHECK(ann->gaps == 0);
}

TEST_CASE("topics: splits cause no gap, join or leave", "[actor][topic]") {
  band c{GENERATE(kind::entity, kind::memory_entity)};
  std::vector<heard_ptr> all;
  // Their requests fill several pieces of a seal.
  for (int i = 0; i < 800; ++i)
    all.push_back(c.begin_listening(i % 3, "k" + std::to_string(i % 20),
                                    follow(std::string(1000, 'x'))));
  c.run_until([&] {
    return std::ranges::all_of(all, [](auto& one) { return one->is_live; });
  });
  c.region.grow_to(5);
  for (int i = 0; c.region.is_growing(); ++i) {
    c.post(i % 3, beat(), all[i % 20]->key);
    c.run_for(5ms);
  }
  c.run_until_idle();
  for (int i = 0; i < 20; ++i) {
    c.send(beat(), all[i]->key).value();
    CHECK(c.send(Look{}, all[i]->key)->changes_size() == 40);
    CHECK(c.members(all[i]->key).size() == 40);
    c.check_complete(*all[i]);
  }
  c.run_for(1s);
  for (std::size_t i = 0; i < all.size(); ++i) {
    CHECK(all[i]->violation == "");
    CHECK(all[i]->gaps == 0);
    CHECK(all[i]->last == all[i % 20]->last);
  }
}

TEST_CASE("topics: the owner's crash is a gap, also right after a move",
          "[actor][topic]") {
  band c{GENERATE(all_kinds())};
  auto ann = c.listen(c.node(1));
  c.region.move(0u, c.node(2));
  // The subscriber's node hears nothing from the next owner.
  c.cut(ann->node, (ann->node + 1) % 3);
  auto witness = (ann->node + 2) % 3;
  c.run_until([&] {
    return c.region.owner(0u) == (ann->node + 1) % 3
           && c.region.stage(0) == troupe::stage::running;
  });
  c.post(witness, beat(3));
  c.run_for(200ms);
  c.crash(c.node(0));
  c.heal();
  c.run_until([&] { return ann->gaps > 0; });
  c.send(beat(2)).value();
  c.check_complete(*ann);
  CHECK(ann->welcomes == 2);
}

TEST_CASE("topics: a publication waits for its commit, also on its own node",
          "[actor][topic]") {
  band c{GENERATE(kind::durable, kind::entity)};
  auto ann = c.listen(c.node(0));
  c.run_for(1s);
  for (std::size_t node = 0; node < 3; ++node)
    c.slow_disk(node, 200ms);
  c.post(c.node(0), beat());
  c.run_for(150ms);
  CHECK(ann->publications == 0);
  c.run_for(1s);
  CHECK(ann->publications == 1);
}

TEST_CASE("topics: an owner without a lease publishes nothing",
          "[actor][topic]") {
  band c{kind::memory};
  auto owner = c.node(0);
  auto ann = c.listen(owner);
  c.isolate(owner);
  c.run_until([&] { return c.region.owner(0u).value_or(owner) != owner; });
  c.post(owner, beat());
  c.run_for(5s);
  CHECK(ann->publications == 0);
  c.heal();
  c.run_until([&] { return ann->welcomes == 2; });
  c.check_complete(*ann);
}

TEST_CASE("topics: publications vanish with their handler's changes",
          "[actor][topic]") {
  band c{GENERATE(kind::durable, kind::entity)};
  auto ann = c.listen(c.node(1));
  CHECK_FALSE(c.send(beat(2, 0, c.is_entity ? Beat::REJECT : Beat::THROW)));
  c.run_for(5s);
  c.send(beat()).value();
  c.check_complete(*ann);
  CHECK(ann->publications == 1);
}

TEST_CASE("topics: a transaction publishes only if it commits",
          "[actor][topic]") {
  band c{kind::entity, 4};
  auto held = c.listen(0, "ann", "a"), last = c.listen(1, "bob", "b");
  BeatBoth both;
  both.set_other("b");
  both.set_ending(Beat::REJECT);
  CHECK(c.call<gong>("a", both).get().code() == errc::rejected);
  both.set_ending(Beat::REPLY);
  c.call<gong>("a", both).get().value();
  for (auto& one : {held, last}) {
    c.check_complete(*one);
    CHECK(one->publications == 1);
  }
}

TEST_CASE("topics: a welcome fits the publications after it, although its "
          "handler waits",
          "[actor][topic]") {
  band c{GENERATE(kind::memory, kind::durable), 6};
  auto ann = std::make_shared<heard>();
  ann->key = "k";
  c.listen(1, "bob"); // opens the session
  for (int i = 0; i < 200; ++i) {
    if (i == 20)
      c.via(1).subscribe<drum>(c.system(1).spawn(listener, ann), "k",
                               FollowLater{});
    c.post(i % 3, beat());
    c.run_for(100us);
  }
  c.run_for(1s);
  c.check_complete(*ann);
  CHECK(ann->publications > 0);
  CHECK(ann->publications < 200);
}

TEST_CASE("topics: publish_to reaches one subscriber", "[actor][topic]") {
  band c{GENERATE(kind::memory, kind::entity)};
  auto ann = c.listen(1), bob = c.listen(1, "bob"), eve = c.listen(2, "eve");
  Whisper message;
  message.set_name("bob");
  c.send(message).value();
  c.run_for(1s);
  CHECK(std::array{ann->whispers, bob->whispers, eve->whispers}
        == std::array{0, 1, 0});
}

TEST_CASE("topics: a subscriber learns why it is refused", "[actor][topic]") {
  band c{GENERATE(kind::memory, kind::entity)};
  auto ending = [&](const std::string& key, const Follow& request) {
    auto one = c.begin_listening(c.node(1), key, request);
    c.run_until([&] { return one->has_ended; }, 100ms);
    CHECK(one->ending.region == c.region.name());
    CHECK(one->welcomes == 0);
    c.run_for(10ms);
    CHECK_FALSE(one->handle()); // nothing keeps it alive
    return one->ending;
  };
  CHECK(ending("k", follow("banned")).code == errc::rejected);
  CHECK(ending("k", follow("banned")).why == "banned");
  CHECK(ending("k", follow("broken")).code == errc::handler_failed);
  CHECK(ending(std::string(1025, 'k'), {}).code == errc::key_too_long);
  CHECK(ending("k", follow(std::string(1025, 'x'))).code
        == errc::message_too_large);
  auto large = follow("ann");
  large.set_welcome_bytes(2 << 20);
  CHECK(ending("k", large).code == errc::message_too_large);
  CHECK(c.members().empty());
  CHECK(c.changes().empty());
}

TEST_CASE("topics: an entity's publication that is too large fails, with or "
          "without subscribers",
          "[actor][topic]") {
  band c{kind::entity};
  CHECK(c.send(beat(1, 1 << 20)).code() == errc::message_too_large);
  auto ann = c.listen(c.node(1));
  CHECK(c.send(beat(1, 1 << 20)).code() == errc::message_too_large);
  c.send(beat(1, (1 << 20) - 100)).value();
  c.check_complete(*ann);
  CHECK(ann->publications == 1);
}

TEST_CASE("topics: an actor's publication that is too large is a gap for its "
          "key alone",
          "[actor][topic]") {
  band c{GENERATE(kind::memory, kind::durable)};
  auto ann = c.listen(c.node(1)), bob = c.listen(c.node(1), "bob", "other");
  c.send(beat(2, 1 << 20)).value();
  c.check_complete(*ann);
  CHECK(ann->gaps == 1);
  CHECK(bob->gaps == 0);
  CHECK(c.changes() == names{"+ann"});
}

namespace {

struct solo {
  static constexpr auto name = "solo";
  static constexpr bool singleton = true;
  using api = troupe::messages<void(Beat)>;
  using subscriptions = troupe::messages<Welcome(Follow)>;
  using publishes = troupe::messages<Tick>;
};

struct solo_actor : troupe::typed_partition<solo> {
  using typed_partition::typed_partition;
  Welcome on(const Follow&) { return {}; }
  void on(const Beat&) { publish(Tick{}); }
};

struct quiet_drum {
  static constexpr auto name = drum::name;
  using api = troupe::messages<void(Beat)>;
};

struct quiet_actor : troupe::typed_partition<quiet_drum> {
  using typed_partition::typed_partition;
  void on(const std::string&, const Beat&) {}
};

} // namespace

TEST_CASE("topics: a singleton has no keys, and needs no state to move",
          "[actor][topic]") {
  troupe::testing::cluster c{3};
  auto one = c.spawn_region<solo_actor>();
  c.settle();
  names got;
  auto actor = c.system(1).spawn([&](caf::event_based_actor* self) {
    one.on(1).subscribe(self, Follow{});
    return caf::behavior{[&](const Welcome&) { got.emplace_back("welcome"); },
                         [&](const Tick&) { got.emplace_back("tick"); }};
  });
  c.run_for(1s);
  one.move(0u, (*one.owner(0u) + 1) % 3);
  c.settle();
  c.ask<solo>(beat()).get().value();
  c.run_for(1s);
  one.on(1).unsubscribe(actor);
  c.run_for(1s);
  c.ask<solo>(beat()).get().value();
  c.run_for(1s);
  CHECK(got == names{"welcome", "tick"});
}

TEST_CASE("topics: an owner without subscriptions refuses them",
          "[actor][topic]") {
  troupe::testing::cluster c{2};
  c.spawn_region<quiet_actor>();
  c.settle();
  auto ann = std::make_shared<heard>(), bob = std::make_shared<heard>();
  c.via(0).subscribe<drum>(c.system(0).spawn(listener, ann), "k", Follow{});
  c.via(0).subscribe<gong>(c.system(0).spawn(listener, bob), "k", Follow{});
  c.run_for(1s);
  CHECK(ann->ending.code == errc::unknown_type);
  CHECK_THAT(ann->ending.why, has_text("declares no subscriptions"));
  CHECK(bob->ending.code == errc::unknown_region);
}

TEST_CASE("topics: a region without subscribers sends nothing",
          "[actor][topic]") {
  band c{GENERATE(kind::durable, kind::entity)};
  c.leave(*c.listen(c.node(1)));
  c.run_for(1min);
  auto before = c.books(c.node(1)).accepted;
  c.run_for(1min);
  CHECK(c.books(c.node(1)).accepted == before);
}

TEST_CASE("topics: an actor watches an entity's states", "[actor][topic]") {
  band c{kind::entity};
  std::vector<std::uint64_t> seen;
  auto home = c.node(1);
  auto actor = c.system(home).spawn([&]() -> caf::behavior {
    return {[&](const std::string& key, const Board& state) {
      CHECK(key == "k");
      seen.push_back(state.last());
    }};
  });
  c.via(home).watch<gong>(actor, "k");
  c.run_for(1s);
  CHECK(seen == std::vector<std::uint64_t>{0});
  for (int i = 0; i < 20; ++i)
    c.post(home, beat());
  c.crash(c.node(0));
  c.send(beat()).value();
  c.run_for(5s);
  auto last = c.send(Look{})->last();
  c.run_until([&] { return seen.back() == last; });
  CHECK(std::ranges::is_sorted(seen));

  auto address = actor.address();
  if (GENERATE(true, false))
    c.via(home).unwatch<gong>(actor, "k");
  else
    caf::anon_send_exit(actor, caf::exit_reason::kill);
  actor = nullptr;
  c.run_for(1s);
  CHECK_FALSE(caf::actor_cast<caf::actor>(address));
}
