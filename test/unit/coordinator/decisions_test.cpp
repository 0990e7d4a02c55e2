// What the leader proposes, entry by entry.
#include "words.hpp"

using namespace troupe;
using namespace std::chrono_literals;
using lab = coordinator_lab;
using command = proto::MapCommand;

// -- moves --------------------------------------------------------------------

TEST_CASE("coordinator: first owners at once when every node hosts the region, "
          "spread evenly",
          "[unit][coordinator]") {
  lab l{3};
  auto first = l.step();
  REQUIRE(lab::count(first, command::kAssign) == 1);
  std::map<node_id, int> load;
  for (auto& a : l.rows()) {
    CHECK(a.stage == stage::starting);
    CHECK(a.epoch.value == l.at);
    ++load[a.owner];
  }
  CHECK(load.size() == 3);
  for (auto& [id, n] : load)
    CHECK(n == 2);
  CHECK(l.idle());
}

TEST_CASE("coordinator: [SF-10] [R-5] a report of another epoch, or said "
          "twice, changes nothing",
          "[unit][coordinator]") {
  lab l{3};
  l.step();
  proto::Facts facts;
  l.fill(*facts.add_started(), 0);
  facts.mutable_started(0)->set_epoch(l.row(0).epoch.value - 1);
  l.hear(l.row(0).owner, facts);
  CHECK(l.idle());
  l.say_started(0);
  l.say_started(0);
  auto entry = l.step();
  REQUIRE(entry.entry.commands_size() == 1);
  CHECK(entry.entry.commands(0).started().rows_size() == 1);
  CHECK(l.row(0).stage == stage::running);
  l.say_started(0);
  CHECK(l.idle());
}

TEST_CASE("coordinator: a move is paused, confirmed with the state's place, "
          "and started",
          "[unit][coordinator]") {
  lab l{3};
  l.run();
  auto p = l.owned_by(1);
  auto was = l.row(p).epoch;
  l.move(p, 2);
  l.step();
  CHECK(l.answer() == errc::none);
  CHECK(l.row(p).stage == stage::pausing);
  CHECK(l.row(p).epoch == was);
  CHECK(l.idle());
  l.say_confirmed(p);
  l.step();
  CHECK(l.row(p).stage == stage::starting);
  CHECK(l.row(p).owner == node_id{2});
  CHECK(l.row(p).epoch > was);
  CHECK(l.row(p).source == node_id{1});
  CHECK(l.row(p).source_epoch == was);
  l.say_started(p);
  l.step();
  CHECK(l.row(p).stage == stage::running);
}

TEST_CASE("coordinator: of two moves of one partition the first holds, in one "
          "entry and in two",
          "[unit][coordinator]") {
  lab l{3};
  l.run();
  auto p = l.owned_by(1);
  l.move(p, 2, 77);
  SECTION("in one") {
    l.move(p, 3, 78);
    auto entry = l.step();
    CHECK(lab::count(entry, command::kPause) == 1);
  }
  SECTION("in two") {
    auto first = l.next();
    REQUIRE(first);
    l.move(p, 3, 78); // asked for while the first is on its way
    l.take(*first);
    CHECK(l.idle());
  }
  CHECK(l.row(p).target == node_id{2});
  std::map<std::uint64_t, errc> codes;
  for (auto& one : l.leader.take_answers())
    codes[one.to.id] = static_cast<errc>(one.reply.code());
  CHECK(codes[77] == errc::none);
  CHECK(codes[78] == errc::conflict);
}

TEST_CASE("coordinator: a move that takes too long is rolled back under a new "
          "epoch, not sooner",
          "[unit][coordinator]") {
  lab l{3};
  l.run();
  auto p = l.owned_by(1);
  auto was = l.row(p).epoch;
  l.move(p, 2);
  l.step();
  cluster_settings settings;
  l.pass(settings.stop_deadline + settings.move_step);
  CHECK(l.idle());
  l.pass(10ms);
  auto back = l.step();
  CHECK(l.row(p).stage == stage::starting);
  CHECK(l.row(p).owner == node_id{1});
  CHECK(l.row(p).epoch > was);
  CHECK(l.row(p).source == node_id{1});
  CHECK(l.row(p).source_epoch == was);
  CHECK(back.entry.commands(0).assign().cause() == "rolled back");
}

TEST_CASE("coordinator: the target is lost while the partition pauses: rolled "
          "back at once",
          "[unit][coordinator]") {
  lab l{3};
  l.run();
  auto p = l.owned_by(1);
  l.move(p, 2);
  l.step();
  l.silent = node_id{2};
  l.pass(1200ms);
  auto down = l.step();
  CHECK(lab::count(down, command::kNodeDown) == 1);
  l.step();
  CHECK(l.row(p).stage == stage::starting);
  CHECK(l.row(p).owner == node_id{1});
}

TEST_CASE("coordinator: no more moves at a time than a node may have",
          "[unit][coordinator]") {
  cluster_settings settings;
  settings.moves_max = 2;
  lab l{2, 12, settings};
  l.run();
  l.intend(1, proto::INTENT_DRAIN);
  auto entry = l.step();
  int moves = 0;
  for (auto& one : entry.entry.commands())
    moves += one.pause().rows_size();
  CHECK(moves == 2);
  CHECK(l.idle());
  l.say_confirmed(l.owned_by(1));
  l.run();
  for (auto& a : l.rows())
    CHECK(a.owner == node_id{2});
}

TEST_CASE("coordinator: what may change while it leads counts at once",
          "[unit][coordinator]") {
  cluster_settings settings;
  settings.moves_max = 2;
  settings.crash_grace = 60s;
  lab l{3, 12, settings};
  l.run();
  l.intend(1, proto::INTENT_DRAIN);
  l.step();
  REQUIRE(l.idle());
  settings.moves_max = 3;
  settings.lease = 1ms; // stays as it is
  l.leader.adjust(settings);
  auto entry = l.step();
  int moves = 0;
  for (auto& one : entry.entry.commands())
    moves += one.pause().rows_size();
  CHECK(moves == 1);
  CHECK(l.idle());
  l.silent = node_id{3};
  l.pass(2s);
  CHECK(l.idle());
  settings.crash_grace = 0s;
  l.leader.adjust(settings);
  CHECK(lab::count(l.step(), command::kNodeDown) == 1);
}

TEST_CASE("coordinator: a partition that does not end for long leaves room for "
          "others where all have to go",
          "[unit][coordinator]") {
  bool drains = GENERATE(true, false);
  cluster_settings settings;
  settings.moves_max = 2;
  lab l{2, 12, settings};
  l.run();
  l.intend(1, proto::INTENT_DRAIN);
  if (!drains) { // half of them come back
    l.run();
    l.intend(1, proto::INTENT_UNSPECIFIED);
  }
  l.step();
  auto pausing = [&] {
    return std::count_if(l.rows().begin(), l.rows().end(),
                         [](auto& a) { return a.stage == stage::pausing; });
  };
  CHECK(pausing() == 2);
  l.pass(3s);
  CHECK(l.idle()); // their states may be on the way
  proto::Facts facts;
  (*facts.mutable_lingering())[drains ? 2 : 1] = 2;
  l.hear(node_id{drains ? 1u : 2u}, facts);
  if (drains) {
    l.step();
    CHECK(pausing() == 4);
  }
  CHECK(l.idle());
}

TEST_CASE(
    "coordinator: a drain does not wait for partitions of other nodes that "
    "do not end for long",
    "[unit][coordinator]") {
  cluster_settings settings;
  settings.moves_max = 2;
  lab l{3, 12, settings};
  l.run();
  for (partition_id p = 0, n = 0; n < 2; ++p)
    if (l.row(p).owner == node_id{1}) {
      l.move(p, 3);
      ++n;
    }
  l.step();
  proto::Facts facts;
  (*facts.mutable_lingering())[3] = 2;
  l.hear(node_id{1}, facts);
  l.intend(3, proto::INTENT_DRAIN);
  CHECK(lab::count(l.step(), command::kPause) == 1);
}

TEST_CASE("coordinator: nor does it for what was rolled back and does not end",
          "[unit][coordinator]") {
  cluster_settings settings;
  settings.moves_max = 2;
  lab l{3, 24, settings};
  l.run();
  l.intend(1, proto::INTENT_DRAIN);
  l.step();
  auto rows = [&](stage at) {
    return std::count_if(l.rows().begin(), l.rows().end(),
                         [&](auto& a) { return a.stage == at; });
  };
  REQUIRE(rows(stage::pausing) == 2);
  l.pass(settings.stop_deadline + settings.move_step + 10ms);
  l.step();
  REQUIRE(rows(stage::starting) == 2);
  l.pass(5s);
  all(l);
  CHECK(rows(stage::pausing) == 0);
  proto::Facts facts;
  (*facts.mutable_lingering())[1] = 2;
  l.hear(node_id{1}, facts);
  l.step();
  CHECK(rows(stage::pausing) == 2);
}

// -- nodes --------------------------------------------------------------------

TEST_CASE("coordinator: a silent node is down after lease and margin, and its "
          "partitions go to the others",
          "[unit][coordinator]") {
  auto grace = GENERATE(0ms, 500ms);
  cluster_settings settings;
  settings.crash_grace = grace;
  lab l{3, 6, settings};
  l.run();
  l.silent = node_id{3};
  auto others = l.row(l.owned_by(1)).epoch;
  l.pass(settings.lease + settings.margin + grace);
  CHECK(l.idle());
  l.pass(1ms);
  auto down = l.step();
  CHECK(lab::count(down, command::kNodeDown) == 1);
  l.run();
  for (auto& a : l.rows())
    CHECK(a.owner != node_id{3});
  CHECK(l.row(l.owned_by(1)).epoch == others);
}

TEST_CASE("coordinator: a restarted node waits for its old lease, and not for "
          "crash_grace",
          "[unit][coordinator]") {
  cluster_settings settings;
  settings.crash_grace = 40s;
  lab l{3, 6, settings};
  l.run();
  l.silent = node_id{3};
  proto::MapEntry up;
  lab::add_up(up, 3, 2);
  proto::CommandRequest what;
  *what.mutable_map() = up.commands(0);
  what.set_level(map_level_newest);
  l.leader.request(l.now, {node_id{3}, 9}, what, l.map);
  l.pass(settings.lease + settings.margin);
  CHECK(l.idle());
  l.pass(1ms);
  CHECK(lab::count(l.step(), command::kNodeUp) == 1);
}

TEST_CASE("coordinator: crash_grace ends when the node is drained or replaced",
          "[unit][coordinator]") {
  cluster_settings settings;
  settings.crash_grace = 40s;
  lab l{3, 6, settings};
  l.run();
  l.silent = node_id{3};
  l.pass(2 * (settings.lease + settings.margin));
  REQUIRE(l.idle());
  proto::CommandRequest what;
  what.set_level(map_level_newest);
  SECTION("drained") {
    auto& drain = *what.mutable_map()->mutable_set_intent();
    drain.set_node(3);
    drain.set_intent(proto::INTENT_DRAIN);
  }
  SECTION("replaced") {
    auto& admit = *what.mutable_map()->mutable_admit_node();
    admit.set_name(l.map.name_of(node_id{3}));
    admit.set_address(l.map.node(node_id{3})->address);
    admit.set_uuid(std::string(16, 'x'));
  }
  l.leader.request(l.now, {node_id{1}, 9}, what, l.map);
  l.step();
  l.pass(1ms);
  CHECK(lab::count(l.step(), command::kNodeDown) == 1);
}

TEST_CASE("coordinator: [AR-6] joins within the window make one plan, and a "
          "crash does not wait for it",
          "[unit][coordinator]") {
  lab l{3};
  l.run();
  auto plans = [&] {
    return std::count_if(l.events.begin(), l.events.end(), [](auto& e) {
      return e.kind() == proto::EVENT_KIND_PLAN_MADE;
    });
  };
  auto before = plans();
  auto join = [&](std::uint64_t id) {
    proto::MapEntry entry;
    auto& cmd = *entry.add_commands()->mutable_admit_node();
    cmd.set_uuid("u" + std::to_string(id));
    cmd.set_name("n" + std::to_string(id));
    lab::add_up(entry, id);
    lab::add_host(entry, id, 6, "balanced");
    l.apply(entry);
  };
  join(4);
  l.pass(600ms);
  CHECK(l.idle());
  join(5);
  l.pass(900ms);
  CHECK(l.idle());
  SECTION("until it is stable") {
    l.pass(100ms);
    auto entry = l.step();
    CHECK(lab::count(entry, command::kPause) == 1);
    CHECK(plans() == before + 1);
  }
  SECTION("or somebody crashes") {
    join(6);
    l.silent = node_id{1};
    l.pass(500ms);
    join(7);
    l.pass(700ms);
    auto down = l.step();
    CHECK(lab::count(down, command::kNodeDown) == 1);
    auto entry = l.step();
    CHECK(lab::count(entry, command::kAssign) == 1);
    CHECK(lab::count(entry, command::kPause) == 0);
  }
}

TEST_CASE("coordinator: when a restart is called off, what has stopped for it "
          "starts again where it is, if the node knows",
          "[unit][coordinator]") {
  lab l{3};
  l.run();
  auto p = l.owned_by(2);
  auto was = l.row(p).epoch;
  l.intend(2, proto::INTENT_RESTART);
  l.step();
  REQUIRE(l.row(p).stage == stage::pausing);
  bool drains = GENERATE(false, true);
  l.intend(2, drains ? proto::INTENT_DRAIN : proto::INTENT_UNSPECIFIED);
  SECTION("it had gone") {
    l.leader.released(node_id{2});
    l.step();
    CHECK(l.map.node(node_id{2})->liveness == liveness::down);
    CHECK(l.map.node(node_id{2})->intent == intent::restart);
    CHECK(l.row(p).stage == stage::pausing);
    return;
  }
  l.pass(10ms);
  l.step();
  CHECK(l.row(p).stage == stage::starting);
  CHECK(l.row(p).owner == node_id{2});
  CHECK(l.row(p).source == node_id{2});
  CHECK(l.row(p).source_epoch == was);
  l.run(); // what drains moves as ever
  CHECK((l.row(p).owner == node_id{2}) == !drains);
}

TEST_CASE("coordinator: partitions wait on the disk of a node that restarts, "
          "for so long",
          "[unit][coordinator]") {
  lab l{3};
  l.run();
  auto p = l.owned_by(2);
  auto was = l.row(p).epoch;
  l.intend(2, proto::INTENT_RESTART);
  auto entry = l.step();
  CHECK(lab::count(entry, command::kPause) == 1);
  CHECK(l.row(p).stage == stage::pausing);
  CHECK(l.row(p).target == node_id{2});
  l.silent = node_id{2};
  l.pass(1200ms);
  l.step();
  CHECK(l.row(p).stage == stage::pausing);
  SECTION("it is back: it starts them again, from their states") {
    proto::MapEntry up;
    lab::add_up(up, 2, 2);
    l.apply(up);
    l.silent = {};
    l.hear_all();
    CHECK(l.idle());
    l.say_holding(node_id{2}, p);
    l.step();
    CHECK(l.row(p).stage == stage::starting);
    CHECK(l.row(p).owner == node_id{2});
    CHECK(l.row(p).source == node_id{2});
    CHECK(l.row(p).source_epoch == was);
  }
  SECTION("time in which the leader stood still does not count") {
    l.now += 1h;
    l.leader.stood_still(l.now, 1h);
    l.pass(cluster_settings{}.restart_grace - 1300ms);
    CHECK(l.idle());
    l.pass(1500ms);
    l.step();
    CHECK(l.row(p).stage == stage::unassigned);
  }
  SECTION("it is not: they are given away, and their states are lost") {
    l.pass(cluster_settings{}.restart_grace - 1300ms);
    CHECK(l.idle());
    l.pass(1500ms);
    l.step();
    CHECK(l.row(p).stage == stage::unassigned);
    l.hear_all();
    l.step();
    CHECK(l.row(p).stage == stage::starting);
    CHECK(l.row(p).owner != node_id{2});
    CHECK_FALSE(l.row(p).source);
  }
}

TEST_CASE("coordinator: a node is let go when it owns nothing and is no member "
          "any more",
          "[unit][coordinator]") {
  lab l{4};
  l.run();
  proto::CommandRequest what;
  what.mutable_leave()->set_incarnation(1);
  l.leader.request(l.now, {node_id{2}, 9}, what, l.map);
  l.run();
  CHECK(l.leader.leaving().count(node_id{2}) == 1);
  for (auto& a : l.rows())
    CHECK(a.owner != node_id{2});
  CHECK(l.map.node(node_id{2})->liveness == liveness::up);
  l.move(0, 2);
  CHECK(l.answer() == errc::conflict);
  std::erase(l.members.voters, node_id{2});
  l.step();
  CHECK(l.map.node(node_id{2})->liveness == liveness::left);
  CHECK(l.answer() == errc::none);
}

TEST_CASE("coordinator: who waits is told when leadership is lost",
          "[unit][coordinator]") {
  lab l{3};
  l.run();
  l.move(l.owned_by(1), 2);
  l.leader.retire();
  CHECK(l.answer() == errc::not_leader);
  CHECK(l.idle());
  l.move(l.owned_by(1), 2);
  CHECK(l.answer() == errc::not_leader);
}
