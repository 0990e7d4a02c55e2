// Nodes that come and go, first owners, and how many move at a time.
#include "words.hpp"

#include <troupe/cluster/map/codec.hpp>

using namespace troupe;
using namespace std::chrono_literals;
using lab = coordinator_lab;
using command = proto::MapCommand;

// -- nodes that come and go ---------------------------------------------------

TEST_CASE("coordinator: a node that was let go and is back takes its part",
          "[unit][coordinator]") {
  lab l{4, 8}; // of three voters it would keep its vote
  l.run();
  ask_to_leave(l, 2);
  l.run();
  std::erase(l.members.voters, node_id{2});
  l.run();
  REQUIRE(l.map.node(node_id{2})->liveness == liveness::left);
  CHECK(l.leader.leaving().empty());
  ask_up(l, 2, 2);
  l.run();
  REQUIRE(l.map.node(node_id{2})->liveness == liveness::up);
  l.pass(defaults.stabilisation);
  l.run();
  CHECK(std::count_if(l.rows().begin(), l.rows().end(),
                      [](auto& a) { return a.owner == node_id{2}; })
        == 2);
}

TEST_CASE("coordinator: what nobody can start any more does not keep a node "
          "from going, what nobody else can take neither",
          "[unit][coordinator]") {
  lab l{4, 8};
  l.run();
  auto p = l.owned_by(2);
  SECTION("quarantined where it failed") {
    for (int i = 0; i < 3; ++i) {
      proto::MapEntry entry;
      auto& assign = *entry.add_commands()->mutable_assign();
      l.fill(*assign.add_rows(), p);
      assign.mutable_rows(0)->set_node(2);
      l.apply(entry);
      entry.Clear();
      auto& failed = *entry.add_commands()->mutable_failed();
      failed.set_quarantine_after(3);
      l.fill(*failed.add_rows(), p);
      l.apply(entry);
    }
    REQUIRE(l.row(p).quarantined);
    REQUIRE(l.row(p).target == node_id{2});
    ask_to_leave(l, 2);
    for (int i = 0; i < 40; ++i) {
      l.pass(50ms);
      for (partition_id q = 0; q < 8; ++q)
        if (l.row(q).stage == stage::starting)
          l.say_started(q);
        else if (l.row(q).stage == stage::pausing)
          l.say_confirmed(q);
      all(l);
    }
  }
  SECTION("the others drain, and it has no disk to save them on") {
    proto::MapEntry entry;
    lab::add_up(entry, 2);
    entry.mutable_commands(0)->mutable_node_up()->set_lease_ms(1000);
    l.apply(entry);
    REQUIRE(l.map.node(node_id{2})->lacks_disk());
    REQUIRE(l.row(p).owner == node_id{2});
    l.intend(1, proto::INTENT_DRAIN);
    l.intend(3, proto::INTENT_DRAIN);
    l.intend(4, proto::INTENT_DRAIN);
    ask_to_leave(l, 2);
    l.next();
  }
  CHECK(l.leader.leaving().count(node_id{2}) == 1);
}

TEST_CASE("coordinator: who goes with states on its disk is down, not gone: "
          "they wait for it",
          "[unit][coordinator]") {
  lab l{4, 8};
  l.run();
  auto p = l.owned_by(2);
  l.intend(2, proto::INTENT_RESTART);
  l.step();
  REQUIRE(l.row(p).target == node_id{2});
  ask_to_leave(l, 2);
  CHECK(lab::count(l.step(), command::kNodeDown) == 1);
  CHECK(l.answer() == errc::none);
  CHECK(l.row(p).awaits_restart());
}

TEST_CASE("coordinator: one of three voters keeps its vote when it stops",
          "[unit][coordinator]") {
  lab l{3};
  l.run();
  ask_to_leave(l, 2);
  l.run();
  CHECK(l.map.node(node_id{2})->liveness == liveness::down);
  CHECK(l.answer() == errc::none);
  CHECK_FALSE(l.map.rests());
  SECTION("the next one takes the majority along: all is saved first") {
    l.intend(3, proto::INTENT_DRAIN);
    ask_to_leave(l, 3);
    for (int i = 0; i < 40; ++i) {
      l.pass(50ms);
      for (partition_id p = 0; p < 6; ++p)
        if (l.row(p).stage == stage::starting)
          l.say_started(p);
        else if (l.row(p).stage == stage::pausing && !l.row(p).awaits_restart())
          l.say_confirmed(p);
      all(l);
    }
    CHECK(l.map.node(node_id{3})->liveness == liveness::up);
    for (auto& a : l.rows()) {
      CHECK(a.owner == node_id{1});
      CHECK(a.awaits_restart());
    }
    CHECK(l.idle());
    proto::Facts held;
    for (partition_id p = 0; p < 6; ++p)
      l.fill(*held.add_holding(), p);
    l.hear(node_id{1}, held);
    all(l);
    CHECK(l.map.node(node_id{3})->liveness == liveness::down);
    CHECK(l.map.rests());
    l.hear(node_id{1}, held);
    CHECK(l.idle()); // nothing starts before a majority is back
    ask_up(l, 3, 2);
    l.run();
    CHECK_FALSE(l.map.rests());
    CHECK(count_events(l, proto::EVENT_KIND_STATE_LOST) == 0);
  }
  SECTION("until it is forgotten") {
    proto::CommandRequest what;
    what.mutable_forget()->set_node("n3");
    l.leader.request(l.now, {node_id{1}, 10}, what, l.map);
    CHECK(l.answer() == errc::conflict); // it runs
    what.mutable_forget()->set_node("n2");
    l.leader.request(l.now, {node_id{1}, 11}, what, l.map);
    l.step();
    CHECK(l.answer() == errc::none);
    CHECK(l.map.node(node_id{2})->liveness == liveness::left);
  }
}

TEST_CASE(
    "coordinator: who has no disk and does not come back leaves no record",
    "[unit][coordinator]") {
  lab l{4, 8};
  l.run();
  proto::MapEntry entry;
  lab::add_up(entry, 4);
  entry.mutable_commands(0)->mutable_node_up()->set_lease_ms(1000);
  l.apply(entry);
  l.silent = node_id{4};
  l.pass(lease_over + 1ms);
  l.run();
  REQUIRE(l.map.node(node_id{4})->liveness == liveness::down);
  l.pass(5min);
  CHECK(l.idle());
  l.pass(5min);
  l.run();
  REQUIRE(l.map.node(node_id{4})->liveness == liveness::left);
  entry.Clear();
  auto& next = *entry.add_commands()->mutable_admit_node();
  next.set_uuid("new");
  next.set_name("n5");
  l.apply(entry);
  CHECK(l.map.node("n4") == nullptr);
}

TEST_CASE("coordinator: who stays down for long is no member any more",
          "[unit][coordinator]") {
  coordinator_lab::settings_type settings;
  settings.forget_after = GENERATE(0min, 20min);
  lab l{4, 8, settings};
  l.run();
  l.apply(down(l, 4));
  l.run();
  l.pass(19min);
  CHECK(l.idle());
  l.pass(1min);
  if (settings.forget_after == 0min) {
    CHECK(l.idle());
    return;
  }
  l.run();
  CHECK(l.map.node(node_id{4})->liveness == liveness::left);
}

TEST_CASE("coordinator: the time that a node is down counts on under the next "
          "leader",
          "[unit][coordinator]") {
  lab l{4, 8};
  l.run();
  auto at = [](auto time) {
    auto day = std::chrono::sys_days{2026y / 1 / 1}.time_since_epoch();
    return static_cast<std::uint64_t>((day + time) / 1us);
  };
  auto [was_set, next_leads] =
      GENERATE(table<bool, bool>({{true, true}, {false, true}, {true, false}}));
  l.pass(1s);
  auto gone = down(l, 4);
  gone.set_time_us(was_set ? at(1h) : 1);
  l.apply(gone);
  l.run();
  if (next_leads) {
    l.leader.retire();
    l.leader.lead(l.now, l.now, l.map);
  }
  l.pass(9min);
  all(l);
  CHECK_FALSE(l.leader.next(l.now, at(80h), l.map, l.members));
  l.pass(2min);
  CHECK_FALSE(l.leader.next(l.now, at(72h), l.map, l.members));
  auto next = l.leader.next(l.now, at(74h), l.map, l.members);
  REQUIRE(next.has_value() == (was_set && next_leads));
  if (next)
    CHECK(next->entry.commands(0).node_left().node() == 4);
}

TEST_CASE("coordinator: who leaves under a clock that is behind is remembered",
          "[unit][coordinator]") {
  lab l{20, 8};
  l.members.voters.resize(3);
  l.run();
  for (std::uint64_t id = 5; id <= 20; ++id) {
    proto::MapEntry entry;
    entry.set_time_us(1000 + id);
    auto& left = *entry.add_commands()->mutable_node_left();
    left.set_node(id);
    left.set_incarnation(1);
    l.apply(entry);
  }
  l.apply(down(l, 4));
  proto::CommandRequest what;
  what.mutable_forget()->set_node("n4");
  l.leader.request(l.now, {node_id{1}, 11}, what, l.map);
  l.run(); // at the time 0
  REQUIRE(l.map.node(node_id{4}));
  CHECK(l.map.node(node_id{4})->liveness == liveness::left);
  CHECK(l.map.node(node_id{5}) == nullptr);
}

TEST_CASE("coordinator: a wish to leave is not that of who gets the id next",
          "[unit][coordinator]") {
  lab l{4, 8};
  l.run();
  ask_to_leave(l, 2);
  l.run();
  proto::MapEntry entry;
  auto& up = *entry.add_commands()->mutable_node_up(); // without a disk
  up.set_node(2);
  up.set_incarnation(l.map.node(node_id{2})->incarnation.value);
  up.set_boot_id(l.map.node(node_id{2})->boot_id);
  up.set_lease_ms(1000);
  auto& left = *entry.add_commands()->mutable_node_left();
  left.set_node(2);
  left.set_incarnation(up.incarnation());
  auto& next = *entry.add_commands()->mutable_admit_node();
  next.set_uuid("another");
  next.set_name("n5");
  l.apply(entry);
  std::erase(l.members.voters, node_id{2});
  REQUIRE(l.map.node("n5")->id == node_id{2});
  CHECK(l.leader.leaving().empty());
  all(l);
  CHECK(l.map.node("n5")->liveness == liveness::joining);
}

TEST_CASE("coordinator: nothing waits for a node that is forgotten",
          "[unit][coordinator]") {
  lab l{4, 8};
  l.run();
  auto p = l.owned_by(2);
  l.intend(2, proto::INTENT_RESTART);
  l.step();
  l.silent = node_id{2};
  l.leader.released(node_id{2});
  all(l);
  REQUIRE(l.row(p).awaits_restart());
  REQUIRE(l.map.node(node_id{2})->liveness == liveness::down);
  proto::CommandRequest what;
  what.mutable_forget()->set_node("n2");
  l.leader.request(l.now, {node_id{1}, 10}, what, l.map);
  all(l);
  CHECK(l.answer() == errc::none);
  CHECK(l.map.node(node_id{2})->liveness == liveness::left);
  l.run();
  CHECK(count_events(l, proto::EVENT_KIND_STATE_LOST) == 2);
}

TEST_CASE("coordinator: the last member is let go as it is",
          "[unit][coordinator]") {
  lab l{1};
  l.run();
  ask_to_leave(l, 1);
  CHECK(lab::count(l.step(), command::kNodeLeft) == 1);
}

TEST_CASE("coordinator: balance waits for a stable view of who came up, a "
          "drain does not",
          "[unit][coordinator]") {
  lab l{3};
  l.run();
  l.apply(down(l, 2));
  l.run();
  proto::MapEntry entry;
  lab::add_up(entry, 2, 2);
  l.apply(entry);
  l.pass(defaults.stabilisation - 1ms);
  CHECK(l.idle());
  if (GENERATE(true, false))
    l.intend(1, proto::INTENT_DRAIN);
  else
    l.pass(1ms);
  CHECK(lab::count(l.step(), command::kPause) == 1);
}

TEST_CASE("coordinator: balance waits for a stable view of who left, what it "
          "had does not",
          "[unit][coordinator]") {
  lab l{3};
  l.run();
  l.apply(down(l, 2));
  l.run();
  proto::MapEntry entry;
  lab::add_up(entry, 2, 2);
  l.apply(entry);
  l.pass(900ms);
  REQUIRE(l.idle());
  entry.Clear();
  auto& left = *entry.add_commands()->mutable_node_left();
  left.set_node(3);
  left.set_incarnation(1);
  l.apply(entry);
  CHECK(lab::count(l.step(), command::kAssign) == 1);
  all(l);
  l.pass(defaults.stabilisation - 1ms);
  for (partition_id p = 0; p < 6; ++p)
    if (l.row(p).stage == stage::starting)
      l.say_started(p);
  all(l);
  auto paused = [&] {
    return std::any_of(l.rows().begin(), l.rows().end(),
                       [](auto& a) { return a.stage == stage::pausing; });
  };
  bool uneven = std::count_if(l.rows().begin(), l.rows().end(),
                              [](auto& a) { return a.owner == node_id{1}; })
                != 3;
  CHECK_FALSE(paused());
  l.pass(1ms);
  all(l);
  CHECK(paused() == uneven);
}

TEST_CASE("coordinator: who announced a restart and goes on running is not "
          "given up, nor who has returned",
          "[unit][coordinator]") {
  lab l{3};
  l.run();
  l.intend(2, proto::INTENT_RESTART);
  l.step();
  SECTION("it takes its time") {
    l.pass(defaults.restart_grace + 1s);
    CHECK(l.idle());
  }
  SECTION("it is back") {
    l.apply(down(l, 2));
    ask_up(l, 2, 2);
    l.step();
    l.pass(1s);
    for (partition_id p = 0; p < 6; ++p)
      if (l.row(p).stage == stage::pausing)
        l.say_holding(node_id{2}, p);
    l.run();
    l.pass(defaults.restart_grace + 1s);
    CHECK(l.idle());
  }
  CHECK(l.map.node(node_id{2})->liveness == liveness::up);
}

TEST_CASE("coordinator: a restart pauses what runs, and nothing else",
          "[unit][coordinator]") {
  lab l{3};
  auto p = begin_move(l);
  l.say_confirmed(p);
  l.step();
  REQUIRE(l.row(p).stage == stage::starting);
  l.intend(2, proto::INTENT_RESTART);
  auto entry = l.step();
  REQUIRE(lab::count(entry, command::kPause) == 1);
  CHECK(entry.entry.commands(0).pause().rows_size() == 2);
  CHECK(l.idle());
  l.say_started(p);
  l.step();
  CHECK(lab::count(l.step(), command::kPause) == 1);
  CHECK(l.row(p).target == node_id{2});
}

TEST_CASE("coordinator: a new start of a node has not said what it holds",
          "[unit][coordinator]") {
  orphan l;
  l.hear(node_id{2});
  l.hear(node_id{3});
  ask_up(l, 3, 2);
  l.leader.released(node_id{3});
  l.step();
  REQUIRE(l.map.node(node_id{3})->incarnation == incarnation{2});
  l.hear(node_id{4});
  all(l);
  CHECK(l.row(l.p).stage == stage::unassigned);
  l.say_holding(node_id{3}, l.p); // from its disk
  all(l);
  CHECK(l.row(l.p).source == node_id{3});
}

TEST_CASE("coordinator: who is down in the map is not asked for a state",
          "[unit][coordinator]") {
  orphan l;
  proto::Facts facts;
  l.fill(*facts.add_holding(), l.p);
  l.leader.heard(l.now, node_id{1}, incarnation{1}, l.map.version(), facts,
                 l.map); // cut off, and it does not know
  for (std::uint64_t id = 2; id <= 4; ++id)
    l.hear(node_id{id});
  all(l);
  CHECK(l.row(l.p).stage == stage::starting);
  CHECK_FALSE(l.row(l.p).source);
}

TEST_CASE("coordinator: what a node said of a newer map counts, whatever comes "
          "late",
          "[unit][coordinator]") {
  orphan l;
  l.hear(node_id{2});
  l.hear(node_id{3});
  l.leader.heard(l.now, node_id{3}, incarnation{1}, log_index{1}, {}, l.map);
  l.hear(node_id{4});
  all(l);
  CHECK(l.row(l.p).stage == stage::starting);
}

TEST_CASE("coordinator: who has told a part of its facts may hold the state, "
          "however long it takes",
          "[unit][coordinator]") {
  orphan l;
  l.silent = node_id{3};
  proto::Facts part;
  part.set_end(1ull << 32 | 3);
  l.hear(node_id{3}, part);
  l.pass(defaults.move_step + 1s);
  l.hear(node_id{3}, part);
  all(l);
  CHECK(l.row(l.p).stage == stage::unassigned);
  part.set_begin(part.end());
  part.set_end(0);
  bool holds = GENERATE(true, false);
  if (holds)
    l.fill(*part.add_holding(), l.p);
  l.hear(node_id{3}, part);
  all(l);
  CHECK(l.row(l.p).stage == stage::starting);
  CHECK(l.row(l.p).source == (holds ? node_id{3} : node_id{}));
}

TEST_CASE("coordinator: a holder of an earlier state is not taken for one of "
          "the last",
          "[unit][coordinator]") {
  orphan l;
  proto::Facts facts;
  l.fill(*facts.add_holding(), l.p);
  facts.mutable_holding(0)->set_epoch(l.row(l.p).epoch.value - 1);
  l.hear(node_id{2}, facts);
  l.hear(node_id{3});
  l.hear(node_id{4});
  all(l);
  CHECK(l.row(l.p).stage == stage::starting);
  CHECK_FALSE(l.row(l.p).source);
}

// -- first owners, and how many at a time -------------------------------------

TEST_CASE("coordinator: first owners wait for who joins, for a while",
          "[unit][coordinator]") {
  coordinator leader{defaults, {}};
  auto map = shard_map::found(
      "c", {{node_id{1}, "u1", "n1", ""}, {node_id{2}, "u2", "n2", ""}},
      log_index{1});
  raft::configuration members;
  members.voters = {node_id{1}, node_id{2}};
  boot_time now = 100s;
  leader.lead(now, now, map);
  proto::MapEntry entry;
  lab::add_up(entry, 1);
  bool both = GENERATE(false, true);
  if (both) // up, and does not host the region yet
    lab::add_up(entry, 2);
  lab::add_host(entry, 1, 6, "balanced");
  leader.applied(now, map.apply(log_index{2}, entry), map);
  CHECK_FALSE(leader.next(now, 0, map, members));
  now += defaults.stabilisation;
  for (std::uint64_t id = 1; id <= 2; ++id)
    leader.heard(now, node_id{id}, incarnation{1}, map.version(), {}, map);
  auto first = leader.next(now, 0, map, members);
  REQUIRE(first);
  CHECK(lab::count(*first, command::kAssign) == 1);
}

TEST_CASE("coordinator: moves at a time are counted at both ends, those under "
          "way too",
          "[unit][coordinator]") {
  cluster_settings settings;
  settings.moves_max = 3;
  lab l{4, 24, settings};
  l.run();
  auto pauses = [&] {
    std::map<node_id, int> from, to;
    for (auto& a : l.rows()) {
      if (a.stage == stage::pausing) {
        ++from[a.owner];
        ++to[a.target];
      } else if (a.stage == stage::starting) {
        ++to[a.owner];
      }
    }
    for (auto* side : {&from, &to})
      for (auto& [id, n] : *side)
        CHECK(n <= 3);
    return from.size();
  };
  bool two = GENERATE(false, true);
  l.intend(1, proto::INTENT_DRAIN);
  if (two) {
    l.intend(2, proto::INTENT_DRAIN);
    l.intend(3, proto::INTENT_DRAIN); // all to one
  }
  for (int i = 0; i < 40; ++i) {
    all(l);
    pauses();
    for (partition_id p = 0; p < 24; ++p) // one step of one, then look again
      if (l.row(p).stage == stage::starting) {
        l.say_started(p);
        break;
      } else if (l.row(p).stage == stage::pausing) {
        l.say_confirmed(p);
        break;
      }
  }
  l.run();
  for (auto& a : l.rows())
    CHECK(a.owner != node_id{1});
}

TEST_CASE("coordinator: only who hosts a region gets its partitions",
          "[unit][coordinator]") {
  lab l{3};
  proto::MapEntry entry;
  lab::add_host(entry, 3, 6, "balanced");
  entry.mutable_commands(0)->mutable_announce_region()->set_hosts(false);
  l.apply(entry);
  l.run();
  for (auto& a : l.rows())
    CHECK(a.owner != node_id{3});
}

TEST_CASE("coordinator: a node that asked to leave and was started anew before "
          "it was let go stays",
          "[unit][coordinator]") {
  lab l{4, 8};
  l.run();
  ask_to_leave(l, 2);
  l.run();
  REQUIRE(l.leader.leaving().count(node_id{2}) == 1);
  ask_up(l, 2, 2); // it crashed before it heard
  l.leader.released(node_id{2});
  l.step();
  CHECK(l.leader.leaving().empty());
  std::erase(l.members.voters, node_id{2});
  l.run();
  l.pass(defaults.stabilisation);
  l.run();
  CHECK(l.map.node(node_id{2})->liveness == liveness::up);
  CHECK(std::count_if(l.rows().begin(), l.rows().end(),
                      [](auto& a) { return a.owner == node_id{2}; })
        == 2);
}

TEST_CASE("coordinator: a region of another durability is refused, also after "
          "a command has changed an option",
          "[unit][coordinator]") {
  lab l{3};
  l.run();
  proto::MapEntry entry;
  auto& change = *entry.add_commands()->mutable_configure_region();
  change.set_region("r");
  change.set_keep_running(true);
  l.apply(entry);
  proto::CommandRequest what;
  auto& said = *what.mutable_map()->mutable_announce_region();
  said.set_node(2);
  said.set_incarnation(1);
  auto mine = l.map.region("r")->settings;
  mine.durability = durability::replicated;
  to_proto(mine, *said.mutable_settings());
  l.leader.request(l.now, {node_id{2}, 10}, what, l.map);
  l.run();
  CHECK(l.answer() == errc::conflict);
}

TEST_CASE("coordinator: the only keeper of a partition does not leave",
          "[unit][coordinator]") {
  lab l{4, 1, {}, {}, "balanced", {}, durability::replicated};
  l.run();
  auto owner = l.row(0).owner;
  node_id other{owner.value % 4 + 1};
  bool alone = GENERATE(true, false);
  proto::MapEntry entry;
  auto& change = *entry.add_commands()->mutable_configure_region();
  change.set_region("r");
  change.set_copies_min(1);
  replica_set next{{other}, {}, l.row(0).replicas->changed_at};
  if (!alone)
    next.nodes.push_back(owner);
  auto& row = *entry.add_commands()->mutable_keep()->add_rows();
  row.set_region(1);
  row.set_epoch(l.row(0).epoch.value);
  to_proto(next, *row.mutable_keepers());
  l.apply(entry);
  REQUIRE(l.row(0).replicas->has(other));
  ask_to_leave(l, other.value);
  l.next();
  CHECK(l.leader.leaving().contains(other) == !alone);
}
