// A leader and who follows it: three whole nodes, with nothing between them
// but a list of frames.
#include <deque>
#include <functional>
#include <map>
#include <set>

#include "lab.hpp"

using namespace troupe;
using namespace std::chrono_literals;

namespace {

/// Three nodes whose disks and actors do at once what they are told.
struct trio {
  boot_time now = 10s;
  std::map<std::uint64_t, std::unique_ptr<node_core>> cores;
  struct frame {
    std::uint64_t from;
    send_frame what;
  };
  std::deque<frame> wire;
  std::vector<frame> seen; // that arrived
  std::function<bool(const frame&)> lost;
  std::map<std::uint64_t, std::vector<proto::CommandReply>> replies;
  std::map<std::uint64_t, boot_time> leases;

  explicit trio(const cluster_settings& settings = {}) {
    std::vector<founder> founders;
    raft::snapshot_meta start{log_index{1}, raft::term{1}, {}};
    for (std::uint64_t id = 1; id <= 3; ++id) {
      founders.push_back({node_id{id}, "u" + std::to_string(id),
                          "n" + std::to_string(id), ""});
      start.conf.voters.push_back(node_id{id});
    }
    proto::MapSnapshot map;
    shard_map::found("c", founders, start.index).save(map);
    auto bytes = std::make_shared<const std::string>(map.SerializeAsString());
    for (std::uint64_t id = 1; id <= 3; ++id) {
      node_config config;
      config.self = node_id{id};
      config.started = incarnation{5};
      config.boot_id = id * 100 + 1;
      config.seed = id;
      config.name = "n" + std::to_string(id);
      config.settings = settings;
      node_recovered disk;
      disk.log.snapshot = start;
      disk.log.hard = {raft::term{1}, {}, start.index};
      disk.snapshot = bytes;
      cores[id] = std::make_unique<node_core>(config, disk, now);
    }
    pass(2s);
    REQUIRE(leader() != 0);
    REQUIRE(all_up());
  }

  std::uint64_t leader() const {
    for (auto& [id, core] : cores)
      if (core->leadership().role == raft::role::leader
          && core->leadership().caught_up)
        return id;
    return 0;
  }
  std::uint64_t follower() const { return leader() == 1 ? 2 : 1; }
  node_core& lead() { return *cores.at(leader()); }
  bool all_up() const {
    return std::all_of(cores.begin(), cores.end(),
                       [](auto& kv) { return kv.second->joined(); });
  }

  void pass(boot_time span) {
    for (auto end = now + span; now < end;) {
      now += 10ms;
      for (auto& [id, core] : cores)
        core->tick(now, 0);
      settle();
    }
  }
  void settle() {
    for (bool more = true; more;) {
      more = false;
      for (auto& [id, core] : cores)
        for (auto& effect : core->take()) {
          more = true;
          perform(id, effect);
        }
      for (; !wire.empty(); more = true) {
        auto one = std::move(wire.front());
        wire.pop_front();
        if (lost && lost(one))
          continue;
        seen.push_back(one);
        arrive(one);
      }
    }
  }
  void arrive(const frame& one) {
    auto to = cores.find(one.what.to.value); // who was admitted never starts
    if (to != cores.end())
      to->second->receive(now, node_id{one.from}, one.what.kind,
                          one.what.bytes);
  }
  void perform(std::uint64_t id, node_effect& effect) {
    auto& core = *cores.at(id);
    if (auto* x = std::get_if<persist>(&effect))
      core.persisted(now, x->batch.id);
    else if (auto* x = std::get_if<send_frame>(&effect))
      wire.push_back({id, std::move(*x)});
    else if (auto* x = std::get_if<command_done>(&effect))
      replies[id].push_back(x->reply);
    else if (auto* x = std::get_if<lease_extended>(&effect))
      leases[id] = x->end;
    else if (std::holds_alternative<stop_process>(effect))
      FAIL("a node stops");
  }
  void beat(std::uint64_t from, std::uint64_t started, bool last = false) {
    proto::Heartbeat what;
    what.set_incarnation(started);
    what.set_sent_ns(now.count());
    what.set_last(last);
    what.mutable_facts()->add_started(); // nobody's: it waits for its echo
    arrive(
        {from,
         {node_id{leader()}, frame_kind::heartbeat, what.SerializeAsString()}});
    settle();
  }
  /// Echoes that arrived there since `seen` was cleared.
  std::size_t echoes(std::uint64_t to) const {
    return static_cast<std::size_t>(
        std::count_if(seen.begin(), seen.end(), [&](auto& one) {
          return one.what.to == node_id{to}
                 && one.what.kind == frame_kind::echo;
        }));
  }
};

} // namespace

TEST_CASE("node: a heartbeat of another start gets no echo, and ends nothing",
          "[unit][node]") {
  trio t;
  auto from = t.follower();
  t.pass(50ms);
  t.beat(from, 5); // takes along what waits for the leader's beat
  t.seen.clear();
  t.beat(from, 5);
  CHECK(t.echoes(from) == 1);
  t.beat(from, 4);
  t.beat(from, 6);
  CHECK(t.echoes(from) == 1);
  t.beat(from, 4, true);
  t.settle();
  CHECK(t.lead().map().node(node_id{from})->liveness == liveness::up);
  t.beat(from, 5, true);
  CHECK(t.lead().map().node(node_id{from})->liveness == liveness::down);
}

TEST_CASE("node: at rest a tick may be as late as the next heartbeat, and what "
          "it left out is made up for",
          "[unit][node]") {
  trio t;
  t.pass(2s); // all is settled
  auto from = t.follower();
  auto& core = *t.cores.at(from);
  CHECK(core.rest(t.now) >= 90ms);
  CHECK(t.lead().rest(t.now) >= 10ms);
  SECTION("not while a command is under way") {
    proto::CommandRequest what;
    what.mutable_map()->mutable_set_intent()->set_node(99);
    core.ask(t.now, what);
    CHECK(core.rest(t.now) == 10ms);
  }
  SECTION("a leader that is gone is missed after as long as ever") {
    auto led = t.leader();
    auto gone = t.now;
    while (core.leadership().leader == node_id{led}) {
      t.now += core.rest(t.now);
      core.tick(t.now, 0);
      (void)core.take();
      REQUIRE(t.now - gone < 1s);
    }
    CHECK(t.now - gone >= 250ms); // it was heard up to a heartbeat before
    CHECK(t.now - gone <= 710ms);
  }
  SECTION("a tick that comes late counts nobody as silent") {
    (void)core.rest(t.now);
    t.now += 30s;
    core.tick(t.now, 0);
    CHECK(core.leadership().leader == node_id{t.leader()});
  }
}

TEST_CASE("node: who is down in the map gets no echo", "[unit][node]") {
  trio t;
  auto from = t.follower();
  t.lost = [&](const trio::frame& one) {
    return one.from == from
           && (one.what.kind == frame_kind::heartbeat
               || one.what.kind == frame_kind::command);
  };
  t.pass(1300ms);
  REQUIRE(t.lead().map().node(node_id{from})->liveness == liveness::down);
  t.seen.clear();
  t.beat(from, 5);
  t.pass(100ms);
  CHECK(t.echoes(from) == 0);
}

TEST_CASE("node: an echo waits for a round of its own", "[unit][node]") {
  trio t;
  auto from = t.follower();
  bool deaf = true; // the leader hears no acknowledgement
  t.lost = [&](const trio::frame& one) {
    return deaf && one.what.to == node_id{t.leader()}
           && one.what.kind == frame_kind::raft;
  };
  t.seen.clear();
  t.beat(from, 5);
  t.pass(50ms);
  CHECK(t.echoes(from) == 0);
  deaf = false;
  t.pass(200ms);
  CHECK(t.echoes(from) > 0);
}

TEST_CASE("node: a command goes to one leader once, and its answer comes back",
          "[unit][node]") {
  trio t;
  auto from = t.follower();
  proto::CommandRequest what;
  what.mutable_map()->mutable_set_intent()->set_node(99);
  t.seen.clear();
  SECTION("to a leader that answers") {
    t.cores.at(from)->command(t.now, what);
    t.settle();
    t.pass(300ms);
    REQUIRE(t.replies[from].size() == 1);
    CHECK(static_cast<errc>(t.replies[from][0].code()) == errc::unknown_node);
  }
  SECTION("to one that was lost before it answered") {
    auto gone = t.leader();
    t.lost = [&](const trio::frame& one) {
      return one.from == gone || one.what.to == node_id{gone};
    };
    t.cores.at(from)->command(t.now, what);
    t.settle();
    t.pass(3s);
    REQUIRE(t.replies[from].size() == 1);
    CHECK(static_cast<errc>(t.replies[from][0].code())
          == errc::outcome_unknown);
  }
  SECTION("to one whose answer is lost with a session") {
    t.lost = [](const trio::frame& one) {
      return one.what.kind == frame_kind::command_reply;
    };
    t.cores.at(from)->command(t.now, what);
    what.mutable_plan();
    t.cores.at(from)->command(t.now, what);
    t.pass(50ms);
    REQUIRE(t.replies[from].empty());
    t.lost = [](const trio::frame&) { return false; };
    t.cores.at(from)->session_ended(t.now, node_id{t.leader()});
    t.pass(1100ms);
    REQUIRE(t.replies[from].size() == 2);
    CHECK(t.replies[from][0].code() == 0); // a plan is asked for again
    CHECK(t.replies[from][0].waiting_for() != "a quorum");
    CHECK(static_cast<errc>(t.replies[from][1].code())
          == errc::outcome_unknown);
  }
  auto sent = std::count_if(t.seen.begin(), t.seen.end(), [&](auto& one) {
    proto::CommandRequest request;
    return one.what.kind == frame_kind::command
           && request.ParseFromString(one.what.bytes)
           && request.map().has_set_intent();
  });
  CHECK(sent <= 1);
}

TEST_CASE("node: links that break in turn cause no election", "[unit][node]") {
  trio t;
  auto term = t.lead().leadership().term;
  for (std::uint64_t round = 0; round < 300; ++round) {
    t.lost = [sound = round % 3 + 1](const trio::frame& one) {
      return one.from != sound && one.what.to != node_id{sound};
    };
    t.pass(std::chrono::milliseconds{50 + 10 * (round % 7)});
  }
  CHECK(t.lead().leadership().term == term);
}

TEST_CASE("node: who asks for a plan hears soon what it waits for",
          "[unit][node]") {
  trio t;
  auto asks = t.follower();
  std::set<std::uint64_t> gone{t.leader()};
  t.lost = [&](const trio::frame& one) {
    return gone.count(one.from) + gone.count(one.what.to.value) > 0;
  };
  proto::CommandRequest what;
  what.mutable_plan();
  auto ask = [&] {
    t.replies[asks].clear();
    t.cores.at(asks)->command(t.now, what);
    t.pass(2s);
    REQUIRE(t.replies[asks].size() == 1);
    CHECK(t.replies[asks][0].code() == 0);
    return t.replies[asks][0].waiting_for() == "a quorum";
  };
  SECTION("of the next leader, when one is lost") {
    ask();
    CHECK_FALSE(ask());
  }
  SECTION("a quorum, when two are") {
    gone.insert(6 - asks - t.leader());
    CHECK(ask());
    CHECK(ask());
  }
  SECTION("a quorum, when it leads without one") {
    asks = t.leader();
    CHECK_FALSE(ask()); // it still had a lease
    CHECK(ask());
  }
}

TEST_CASE("node: a plan says that it waits for a quorum while the lease still "
          "holds",
          "[unit][node]") {
  cluster_settings settings;
  settings.lease = 60s;
  trio t{settings};
  auto asks = t.follower();
  t.lost = [](auto&) { return true; };
  t.pass(5s);
  proto::CommandRequest what;
  what.mutable_plan();
  t.cores.at(asks)->command(t.now, what);
  t.pass(11s);
  REQUIRE(t.replies[asks].size() == 1);
  CHECK(t.replies[asks][0].waiting_for() == "a quorum");
}

TEST_CASE("node: leadership goes to nobody who is about to go",
          "[unit][node]") {
  trio t;
  auto lead = t.leader();
  auto other = t.follower();
  auto third = 6 - lead - other;
  auto intend = [&](std::uint64_t node, proto::Intent wish) {
    proto::CommandRequest what;
    auto& cmd = *what.mutable_map()->mutable_set_intent();
    cmd.set_node(node);
    cmd.set_intent(wish);
    t.lead().command(t.now, what);
    t.settle();
  };
  intend(other, proto::INTENT_RESTART);
  SECTION("one is") {
    REQUIRE(t.lead().hand_over());
    t.pass(100ms);
    CHECK(t.leader() == third);
  }
  SECTION("both are") {
    intend(third, proto::INTENT_RESTART);
    CHECK_FALSE(t.lead().hand_over());
  }
}

TEST_CASE("node: leadership does not go to who is down", "[unit][node]") {
  trio t;
  auto lead = t.leader();
  auto other = t.follower();
  auto third = 6 - lead - other;
  t.lost = [&](const trio::frame& one) {
    return one.from == third || one.what.to == node_id{third};
  };
  t.pass(1500ms);
  REQUIRE(t.leader() == lead);
  REQUIRE(t.lead().map().node(node_id{third})->liveness == liveness::down);
  proto::CommandRequest what;
  what.mutable_map()->mutable_set_intent()->set_node(other);
  what.mutable_map()->mutable_set_intent()->set_intent(proto::INTENT_RESTART);
  t.lead().command(t.now, what);
  t.settle();
  CHECK_FALSE(t.lead().hand_over());
}

TEST_CASE("node: who leads gives no echo before it knows all that its "
          "predecessors committed",
          "[unit][node]") {
  trio t;
  auto gone = t.leader();
  auto body = [](const trio::frame& one) {
    proto::RaftMessage bytes;
    REQUIRE(bytes.ParseFromString(one.what.bytes));
    return raft::from_proto(bytes)->body;
  };
  // The next leader hears no acknowledgement of entries, but those of rounds.
  t.lost = [&](const trio::frame& one) {
    if (one.from == gone || one.what.to == node_id{gone})
      return true;
    return one.what.kind == frame_kind::raft
           && std::holds_alternative<raft::append_reply>(body(one));
  };
  std::uint64_t next = 0;
  for (int i = 0; i < 300 && next == 0; ++i) {
    t.pass(10ms);
    for (auto& [id, core] : t.cores)
      if (id != gone && core->leadership().role == raft::role::leader)
        next = id;
  }
  REQUIRE(next != 0);
  REQUIRE_FALSE(t.cores.at(next)->leadership().caught_up);
  t.seen.clear();
  t.pass(200ms);
  auto other = 6 - gone - next;
  CHECK(std::any_of(t.seen.begin(), t.seen.end(), [&](auto& one) {
    return one.from == other && one.what.kind == frame_kind::heartbeat;
  }));
  CHECK(t.echoes(other) == 0);
}

TEST_CASE("node: a grave command does not wait in the log of a leader that had "
          "lost its majority",
          "[unit][node]") {
  trio t;
  region_settings region;
  region.name = "r";
  region.partitions = 2;
  for (auto& [id, core] : t.cores)
    core->announce(region, true);
  t.pass(1s);
  auto lead = t.leader();
  auto& core = t.lead();
  proto::CommandRequest what;
  what.mutable_map()->mutable_configure_region()->set_region("r");
  what.mutable_map()->mutable_configure_region()->set_partitions(1);
  what.mutable_map()->mutable_configure_region()->set_force(true);
  bool alone = GENERATE(false, true);
  t.lost = [&](const trio::frame&) { return alone; };
  auto last = core.raft().last();
  core.command(t.now, what);
  t.settle();
  CHECK((core.raft().last() == last) == alone);
  t.pass(3s);
  REQUIRE(t.replies[lead].size() == 1);
  CHECK(static_cast<errc>(t.replies[lead][0].code())
        == (alone ? errc::no_quorum : errc::none));
  t.lost = {};
  t.pass(3s);
  REQUIRE(t.leader() != 0);
  CHECK(t.lead().map().region("r")->partitions.size() == (alone ? 2 : 1));
}

TEST_CASE("node: a leader that steps down says what became of what it was "
          "asked for",
          "[unit][node]") {
  trio t;
  auto lead = t.leader();
  auto ask = [&](const char* uuid) {
    proto::CommandRequest what;
    what.mutable_map()->mutable_admit_node()->set_uuid(uuid);
    what.mutable_map()->mutable_admit_node()->set_name(uuid);
    t.cores.at(lead)->command(t.now, what);
  };
  t.lost = [&](const trio::frame& one) {
    return one.from == lead || one.what.to == node_id{lead};
  };
  ask("first");
  ask("second"); // behind it
  t.settle();
  CHECK(t.replies[lead].empty());
  t.pass(2s);
  REQUIRE(t.leader() != lead);
  t.lost = {};
  t.pass(2s);
  std::map<errc, int> codes;
  for (auto& reply : t.replies[lead])
    ++codes[static_cast<errc>(reply.code())];
  CHECK(codes[errc::outcome_unknown] == 1);
  CHECK(codes[errc::none] == 1); // asked again, of the next leader
  CHECK_FALSE(t.lead().map().node("first"));
  CHECK(t.lead().map().node("second"));
  // And it can lead again.
  for (int i = 0; i < 10 && t.leader() != lead; ++i) {
    t.lead().hand_over();
    t.pass(200ms);
  }
  REQUIRE(t.leader() == lead);
  ask("third");
  t.pass(200ms);
  CHECK(t.lead().map().node("third"));
}
