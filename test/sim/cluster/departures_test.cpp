// Nodes that go in order, one and all at once.
#include "cluster.hpp"

#include <random>

#include <test/sim/seeds.hpp>

using namespace troupe;
using namespace troupe::sim;
using namespace std::chrono_literals;

namespace {

/// Who goes at once, or almost: within `span`.
template <class Act>
void at_once(cluster& c, boot_time span, Act act) {
  for (auto* n : c.w.nodes())
    c.w.time().after(c.w.luck().between(0ms, span), [n, act] { act(*n); });
}

/// Stops them all, with up to `most` between one and the next. They are in the
/// order in which they were told.
std::vector<sim_node*> stop_in_turn(cluster& c, std::uint64_t seed,
                                    boot_time most) {
  auto nodes = c.w.nodes();
  std::shuffle(nodes.begin(), nodes.end(), std::mt19937_64{seed});
  for (auto* n : nodes) {
    n->stay_away();
    n->leave();
    c.w.run_for(c.w.luck().between(0ms, most));
  }
  c.reach([&] {
    return std::all_of(nodes.begin(), nodes.end(),
                       [](auto* n) { return !n->alive(); });
  });
  return nodes;
}

} // namespace

TEST_CASE("all nodes are told to stop at once: each ends in order, and none "
          "waits for those that went",
          "[sim][scenario][departure]") {
  boot_time longest{0};
  for (auto seed : troupe::test::seeds_of(40)) {
    INFO(troupe::test::replay_of(seed));
    cluster c{3 + static_cast<unsigned>(seed % 3), 10, true, seed};
    c.send_all(2);
    auto began = c.w.time().now();
    at_once(c, seed % 2 == 0 ? 0ms : 40ms, [](sim_node& n) { n.leave(); });
    c.reach(
        [&] {
          auto nodes = c.w.nodes();
          return std::all_of(nodes.begin(), nodes.end(),
                             [](auto* n) { return n->gone(); });
        },
        20s);
    c.hold_promises();
    longest = std::max(longest, c.w.time().now() - began);
    auto before = c.w.count_events(proto::EVENT_KIND_STATE_LOST);
    c.w.run_for(2s); // then each is started again
    c.calm(30s);
    CHECK(c.w.count_events(proto::EVENT_KIND_STATE_LOST) == before);
    for (partition_id p = 0; p < 10; ++p)
      CHECK(c.w.reg().started_whole(c.key(p)));
  }
  CHECK(longest < 1800ms);
  WARN("the longest took " << longest.count() / 1'000'000 << " ms");
}

TEST_CASE("a restart without room for states becomes a farewell: others have "
          "all of them",
          "[sim][scenario][departure]") {
  for (auto seed : troupe::test::seeds_of(60)) {
    INFO(troupe::test::replay_of(seed));
    cluster c{3, 10, true, seed};
    c.send_all(2);
    auto& full = c.node(c.owner(seed % 10));
    full.disk().refuse_states(true);
    full.disk().slowness() = seed % 2 == 0 ? 800us : 60ms;
    full.stay_away();
    full.announce_restart(1s);
    c.reach([&] { return !full.alive() && c.runs_without(full.id()); });
    c.hold_promises();
    CHECK(c.w.count_events(proto::EVENT_KIND_STATE_LOST) == 0);
    for (partition_id p = 0; p < 10; ++p)
      CHECK(c.w.reg().started_whole(c.key(p)));
  }
}

TEST_CASE("a state that is damaged while its node restarts is mended, and not "
          "passed over",
          "[sim][scenario][departure]") {
  for (auto seed : troupe::test::seeds_of(60)) {
    INFO(troupe::test::replay_of(seed));
    cluster c{3, 10, true, seed};
    c.send_all(2);
    auto p = static_cast<partition_id>(seed % 10);
    auto& holder = c.node(c.owner(p));
    auto& other = c.other_than(holder.id());
    auto stuck = [&] { return c.w.leader() && c.row(p).quarantined; };
    holder.disk().damage_state(c.key(p));
    holder.announce_restart(1s);
    c.reach(stuck);
    if (seed % 3 != 0) { // somebody asks too early
      c.w.move("a", p, (seed % 3 == 1 ? holder : other).name());
      c.reach([&] { return !c.row(p).quarantined; });
      c.reach(stuck);
    }
    CHECK(c.w.count_events(proto::EVENT_KIND_STATE_LOST) == 0);
    holder.disk().mend_states();
    c.w.move("a", p, (seed % 2 == 0 ? holder : other).name());
    c.calm(30s);
    CHECK(c.w.count_events(proto::EVENT_KIND_STATE_LOST) == 0);
    for (partition_id each = 0; each < 10; ++each)
      CHECK(c.w.reg().started_whole(c.key(each)));
  }
}

TEST_CASE("all nodes are stopped and any one disk is lost: the others serve",
          "[sim][scenario][departure]") {
  for (auto seed : troupe::test::seeds_of(60)) {
    INFO(troupe::test::replay_of(seed));
    cluster c{3 + static_cast<unsigned>(seed % 3), 10, false, seed};
    boot_time most = seed % 2 == 0 ? 20ms : 3000ms;
    auto nodes = stop_in_turn(c, seed, most);
    auto* lost = nodes[seed % nodes.size()];
    for (auto* n : nodes)
      if (n != lost)
        n->start();
    c.reach([&] { return c.w.leader() != nullptr; });
    auto forget = [&] {
      proto::CommandRequest what;
      what.mutable_forget()->set_node(lost->name());
      c.w.command(std::move(what));
      return c.until([&] { return c.runs_without(lost->id()); }, 1s);
    };
    bool serves = false;
    for (int i = 0; i < 10 && !serves; ++i)
      serves = forget();
    CHECK(serves);
    c.hold_promises();
  }
}

TEST_CASE("who takes the majority along waits for a partition that takes long "
          "to stop",
          "[sim][scenario][departure]") {
  cluster c{3};
  auto nodes = c.w.nodes();
  auto* last = nodes[0];
  for (auto* n : {nodes[1], nodes[2]}) {
    n->stay_away();
    if (n == nodes[2]) {
      auto slow = c.owned_by(last->id());
      last->hang(c.key(slow), 1600ms); // longer than its lease
      c.send(*last, slow, 2);
      c.w.run_for(5ms);
    }
    n->leave();
    if (n == nodes[1])
      c.reach([&] { return !n->alive(); });
  }
  c.reach([&] { return !nodes[2]->alive(); });
  CHECK(last->core().host().alive() == 0);
  nodes[1]->start();
  nodes[2]->start();
  c.calm(30s);
}

TEST_CASE("all nodes are stopped one after another and come back one after "
          "another: nothing is lost",
          "[sim][scenario][departure]") {
  for (auto seed : troupe::test::seeds_of(60)) {
    INFO(troupe::test::replay_of(seed));
    auto options =
        cluster::with(1 + static_cast<unsigned>(seed % 5), 10, false, seed);
    cluster c{options};
    c.send_all(2);
    boot_time most = seed % 2 == 0 ? 50ms : 4000ms;
    auto nodes = stop_in_turn(c, seed, most);
    c.hold_promises();
    std::shuffle(nodes.begin(), nodes.end(), std::mt19937_64{seed + 1});
    for (auto* n : nodes) {
      n->start();
      c.w.run_for(c.w.luck().between(0ms, most));
    }
    c.calm(60s);
    CHECK(c.w.count_events(proto::EVENT_KIND_STATE_LOST) == 0);
    for (partition_id p = 0; p < 10; ++p)
      CHECK(c.w.reg().started_whole(c.key(p)));
  }
}

TEST_CASE("all nodes are told to restart at once: what they have is saved, and "
          "each has it again",
          "[sim][scenario][departure]") {
  for (auto seed : troupe::test::seeds_of(20)) {
    INFO(troupe::test::replay_of(seed));
    cluster c{3 + static_cast<unsigned>(seed % 3), 10, false, seed};
    auto before = c.owners();
    c.send_all(2);
    at_once(c, seed * 20ms, [](sim_node& n) { n.announce_restart(4s); });
    c.w.run_for(4s);
    c.calm(30s);
    for (auto& [p, was] : before) {
      CHECK(c.owner(p) == was.first);
      CHECK(c.w.reg().started_whole(c.key(p)));
    }
    CHECK(c.w.count_events(proto::EVENT_KIND_STATE_LOST) == 0);
  }
}

TEST_CASE("the leader hands over before it goes: nobody waits for an election",
          "[sim][scenario][departure]") {
  bool leaves = GENERATE(false, true);
  cluster c{5};
  auto* lead = c.w.leader();
  auto term = lead->core().leadership().term;
  c.send_all(2);
  if (leaves)
    lead->leave();
  else
    lead->announce_restart(500ms);
  c.reach([&] { return !lead->alive(); }, 3s);
  REQUIRE(c.w.leader());
  CHECK(c.w.leader()->core().leadership().term.value == term.value + 1);
  c.calm(30s);
}

TEST_CASE(
    "a node that cannot reach the others ends all the same, and says that "
    "it was not in order",
    "[sim][scenario][departure]") {
  bool leaves = GENERATE(false, true);
  cluster c{3};
  auto& gone = c.other_than(c.w.leader()->id());
  auto life = gone.process().life;
  c.w.isolate(gone.id());
  c.w.run_for(10ms);
  if (leaves)
    gone.leave();
  else
    gone.announce_restart(0ms);
  c.reach([&] { return gone.process().life != life || !gone.alive(); }, 5s);
  CHECK_FALSE(gone.gone());
  c.w.stop_faults();
  c.calm(30s);
}

TEST_CASE("a node whose wish is taken back while it goes says it again",
          "[sim][scenario][departure]") {
  cluster c{3, 30, true};
  auto& gone = c.other_than(c.w.leader()->id());
  auto slow = c.owned_by(gone.id());
  gone.hang(c.key(slow), 400ms);
  c.send(gone, slow, 2);
  gone.leave();
  c.reach([&] {
    return gone.core().map().node(gone.id())->intent == intent::drain;
  });
  c.w.run_for(20ms); // it has seen that, and gives away what it can
  c.w.set_intent(gone.id(), proto::INTENT_UNSPECIFIED);
  c.reach([&] { return gone.gone(); }, 20s);
  c.calm(30s);
}

TEST_CASE("a node whose drain is taken back when it has nothing left gives "
          "away what comes then, too",
          "[sim][scenario][departure][long]") {
  // Somebody drains it, it is told to stop as well, and so is empty before it
  // has said so itself.
  auto pause = GENERATE(range(0, 30, 1));
  cluster c{3, 30, true};
  auto& gone = c.other_than(c.w.leader()->id());
  c.w.set_intent(gone.id(), proto::INTENT_DRAIN);
  gone.leave();
  c.reach([&] {
    auto& rows = c.region().partitions;
    return std::none_of(rows.begin(), rows.end(),
                        [&](auto& a) { return a.owner == gone.id(); });
  });
  c.w.run_for(std::chrono::milliseconds{pause});
  c.w.set_intent(gone.id(), proto::INTENT_UNSPECIFIED);
  c.send_all(20);
  c.reach([&] { return gone.gone(); }, 20s);
  c.calm(30s);
}

TEST_CASE("a restart that is taken back while the node ends is one all the "
          "same",
          "[sim][scenario][departure][long]") {
  // Partitions are given back to a node that has said that it begins nothing.
  auto pause = GENERATE(range(0, 40, 1));
  CAPTURE(pause);
  cluster c{3, 30, true};
  c.send_all(2);
  auto& gone = c.other_than(c.w.leader()->id());
  gone.announce_restart(400ms);
  c.reach([&] { return c.map().node(gone.id())->intent == intent::restart; });
  c.w.run_for(std::chrono::milliseconds{pause});
  c.w.set_intent(gone.id(), proto::INTENT_UNSPECIFIED);
  c.send_all(2);
  c.w.run_for(400ms);
  c.calm(30s);
  CHECK(c.w.count_events(proto::EVENT_KIND_STATE_LOST) == 0);
}

TEST_CASE("a restart that is taken back while the node ends is one all the "
          "same, if the leader that it told of its end is gone",
          "[sim][scenario][departure][long]") {
  auto pause = GENERATE(range(0, 40, 1));
  auto downtime = GENERATE(200ms, 2000ms);
  CAPTURE(pause, downtime.count());
  cluster c{6, 30}; // one does not vote
  c.send_all(2);
  auto* lead = c.w.leader();
  auto& voters = lead->core().members().voters;
  auto& gone = *c.w.any([&](sim_node& n) {
    return !std::binary_search(voters.begin(), voters.end(), n.id());
  });
  gone.announce_restart(downtime);
  c.reach([&] { return c.map().node(gone.id())->intent == intent::restart; });
  c.w.run_for(std::chrono::milliseconds{pause});
  c.w.set_intent(gone.id(), proto::INTENT_UNSPECIFIED);
  c.until([&] { return c.map().node(gone.id())->intent == intent::none; },
          20ms);
  lead->crash();
  c.w.run_for(1s);
  lead->start();
  c.calm(30s);
  CHECK(c.w.saved_states_lost() == 0);
}

TEST_CASE("a restart that is taken back while nobody takes over the lead is "
          "one all the same",
          "[sim][scenario][departure][long]") {
  auto pause = GENERATE(range(100, 2000, 100));
  CAPTURE(pause);
  cluster c{3, 30, true};
  auto& gone = *c.w.leader();
  auto intend = [&](node_id who, proto::Intent what) {
    proto::CommandRequest request;
    auto& cmd = *request.mutable_map()->mutable_set_intent();
    cmd.set_node(who.value);
    cmd.set_intent(what);
    c.other_than(gone.id()).request(std::move(request));
  };
  for (auto* n : c.w.nodes())
    if (n != &gone)
      intend(n->id(), proto::INTENT_DRAIN);
  c.reach([&] {
    auto& nodes = c.map().nodes();
    return std::count_if(
               nodes.begin(), nodes.end(),
               [](auto& kv) { return kv.second.intent == intent::drain; })
           == 2;
  });
  c.send_all(2);
  gone.announce_restart(400ms);
  c.reach([&] { return c.map().node(gone.id())->intent == intent::restart; });
  c.w.run_for(std::chrono::milliseconds{pause});
  intend(gone.id(), proto::INTENT_UNSPECIFIED);
  c.w.run_for(500ms);
  for (auto* n : c.w.nodes())
    intend(n->id(), proto::INTENT_UNSPECIFIED);
  c.calm(30s);
  CHECK(c.w.count_events(proto::EVENT_KIND_STATE_LOST) == 0);
}

TEST_CASE("a node that is cut off when it is back from its restart, and heard "
          "again, is not asked for another",
          "[sim][scenario][departure]") {
  cluster c{3};
  c.send_all(2);
  auto& gone = c.other_than(c.w.leader()->id());
  auto is = [&](liveness what) {
    return [&, what] { return c.map().node(gone.id())->liveness == what; };
  };
  gone.announce_restart(400ms);
  c.reach(is(liveness::down));
  c.reach(is(liveness::up));
  c.w.isolate(gone.id());
  REQUIRE(awaits_return(c.map(), gone.id()));
  auto process = gone.process();
  c.reach(is(liveness::down));
  c.w.stop_faults();
  c.reach(is(liveness::up));
  c.calm();
  CHECK(gone.process() == process);
  CHECK(c.map().node(gone.id())->intent == intent::none);
  CHECK(c.w.count_events(proto::EVENT_KIND_STATE_LOST) == 0);
}

TEST_CASE("one of three nodes is dead and another one goes: what is left is "
          "saved, and goes on with the next one that comes back",
          "[sim][scenario][departure]") {
  auto pause = GENERATE(0ms, 50ms, 300ms, 1000ms, 2000ms);
  CAPTURE(pause.count());
  cluster c{3};
  auto& dead = c.other_than(c.w.leader()->id());
  auto& gone = GENERATE(false, true)
                   ? *c.w.leader()
                   : c.other_than(c.w.leader()->id(), dead.id());
  auto& last = c.other_than(dead.id(), gone.id());
  dead.crash();
  c.w.run_for(pause);
  gone.stay_away();
  gone.leave();
  c.reach([&] { return !gone.alive(); }, 20s);
  CHECK(last.core().host().alive() == 0);
  dead.start();
  c.reach([&] { return c.w.leader() && c.runs_without(gone.id()); }, 10s);
  gone.start();
  c.calm(30s);
  CHECK(c.w.saved_states_lost() == 0);
}

TEST_CASE("a node that cannot leave because all others drain does once one of "
          "them stays",
          "[sim][scenario][departure]") {
  cluster c{3, 10, true};
  auto& gone = c.other_than(c.w.leader()->id());
  auto& drained = c.other_than(gone.id());
  auto& stays = c.other_than(gone.id(), drained.id());
  c.send_all(2);
  c.w.set_intent(drained.id(), proto::INTENT_DRAIN);
  c.w.set_intent(stays.id(), proto::INTENT_DRAIN);
  c.reach([&] {
    auto& map = c.map();
    return map.node(drained.id())->intent == intent::drain
           && map.node(stays.id())->intent == intent::drain;
  });
  gone.leave();
  c.w.run_for(1s);
  REQUIRE_FALSE(gone.gone());
  c.w.set_intent(stays.id(), proto::INTENT_UNSPECIFIED);
  c.reach([&] { return gone.gone(); }, 5s);
  c.calm();
}

TEST_CASE("a node whose drain is taken back when all others drain leaves once "
          "one of them stays",
          "[sim][scenario][departure]") {
  cluster c{3, 30, true};
  auto* lead = c.w.leader();
  auto& gone = c.other_than(lead->id());
  auto& other = c.other_than(lead->id(), gone.id());
  auto intend = [&](const sim_node& who, proto::Intent what) {
    proto::CommandRequest request;
    auto& cmd = *request.mutable_map()->mutable_set_intent();
    cmd.set_node(who.id().value);
    cmd.set_intent(what);
    lead->request(std::move(request));
  };
  auto slow = c.owned_by(gone.id());
  gone.hang(c.key(slow), 400ms);
  c.send(gone, slow, 2);
  gone.leave();
  c.reach([&] { return c.map().node(gone.id())->intent == intent::drain; });
  c.w.run_for(20ms);
  intend(gone, proto::INTENT_UNSPECIFIED);
  intend(other, proto::INTENT_DRAIN);
  intend(*lead, proto::INTENT_DRAIN);
  c.w.run_for(1s);
  REQUIRE(c.map().node(lead->id())->intent == intent::drain);
  REQUIRE(gone.alive());
  REQUIRE_FALSE(gone.gone());
  intend(other, proto::INTENT_UNSPECIFIED);
  c.reach([&] { return gone.gone(); }, 5s);
  intend(*lead, proto::INTENT_UNSPECIFIED);
  c.calm();
}

TEST_CASE("the last node that serves gives what it has to one that comes back "
          "from its restart, before it leaves",
          "[sim][scenario][departure]") {
  // Else that one would find neither the states nor a majority.
  cluster c{3, 10, true};
  c.send_all(2);
  auto& back = c.other_than(c.w.leader()->id());
  back.announce_restart(3s);
  c.reach([&] { return !back.alive(); });
  auto& first = c.other_than(c.w.leader()->id());
  first.leave();
  c.reach([&] { return first.gone(); });
  auto& last = c.other_than(first.id());
  last.leave();
  c.reach([&] { return last.gone(); }, 10s);
  c.calm();
  CHECK(c.w.count_events(proto::EVENT_KIND_STATE_LOST) == 0);
}

TEST_CASE("the last node that serves waits for one that crashed for as long as "
          "the cluster does",
          "[sim][scenario][departure]") {
  auto back_after = GENERATE(0ms, 500ms, 1000ms, 2000ms);
  CAPTURE(back_after.count());
  auto patient = cluster::with(3, 10, false);
  patient.settings.crash_grace = 3s;
  cluster c{patient};
  auto& dead = c.other_than(c.w.leader()->id());
  auto& first = c.other_than(c.w.leader()->id(), dead.id());
  auto& last = *c.w.leader();
  dead.crash();
  first.leave();
  c.w.run_for(100ms);
  last.leave();
  c.w.run_for(back_after);
  dead.start();
  c.reach([&] { return first.gone() && last.gone(); }, 30s);
  c.calm();
}

TEST_CASE("a node that leaves waits for the restart of the only one that could "
          "take its partitions",
          "[sim][scenario][departure]") {
  cluster c{3, 30, true};
  c.send_all(2);
  auto& gone = c.other_than(c.w.leader()->id());
  auto& drained = c.other_than(gone.id());
  auto& back = c.other_than(gone.id(), drained.id());
  c.w.set_intent(drained.id(), proto::INTENT_DRAIN);
  c.reach([&] { return c.runs_without(drained.id()); });
  auto slow = c.owned_by(gone.id());
  gone.hang(c.key(slow), 400ms);
  c.send(gone, slow, 2);
  gone.leave();
  c.reach([&] { return c.map().node(gone.id())->intent == intent::drain; });
  back.announce_restart(1s);
  c.reach([&] { return gone.gone(); }, 10s);
  c.w.set_intent(drained.id(), proto::INTENT_UNSPECIFIED);
  c.calm();
  CHECK(c.w.count_events(proto::EVENT_KIND_STATE_LOST) == 0);
}
