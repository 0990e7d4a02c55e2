// A node that joins, ends, or was replaced: what it tells its routers and the
// leader.
#include "lab.hpp"

using namespace troupe;
using namespace std::chrono_literals;
using lab = node_lab;

namespace {

/// The last heartbeat, if one was sent.
std::optional<proto::Heartbeat> heartbeat(const lab& l) {
  std::optional<proto::Heartbeat> out;
  for (auto& x : l.effects)
    if (auto* frame = std::get_if<send_frame>(&x);
        frame && frame->kind == frame_kind::heartbeat)
      REQUIRE(out.emplace().ParseFromString(frame->bytes));
  return out;
}

/// Commands of this kind that were sent.
std::size_t asked(const lab& l, proto::MapCommand::CommandCase what) {
  auto all = l.commands();
  return static_cast<std::size_t>(
      std::count_if(all.begin(), all.end(),
                    [&](auto& x) { return x.map().command_case() == what; }));
}

} // namespace

// -- routes -------------------------------------------------------------------

TEST_CASE("node: routers are told nothing before the map shows the node up, "
          "then all of it",
          "[unit][node]") {
  lab l;
  proto::MapEntry entry;
  l.up(entry, 2);
  l.up(entry, 3);
  l.run(entry);
  entry.Clear();
  auto& assign = *entry.add_commands()->mutable_assign();
  l.fill(*assign.add_rows(), 0, 3);
  l.fill(*assign.add_rows(), 1, 2);
  l.run(entry);
  entry.Clear();
  l.fill(*entry.add_commands()->mutable_started()->add_rows(), 0, 3);
  l.run(entry);
  entry.Clear();
  auto& grow = *entry.add_commands()->mutable_configure_region();
  grow.set_region("r");
  grow.set_partitions(1); // another partition is gone again
  grow.set_force(true);
  l.run(entry);
  CHECK(l.count<route_changed>() == 0);
  entry.Clear();
  SECTION("up as an earlier start: that is history too") {
    auto& cmd = *entry.add_commands()->mutable_node_up();
    cmd.set_node(1);
    cmd.set_incarnation(0);
    l.run(entry);
    CHECK(l.count<route_changed>() == 0);
  }
  SECTION("up") {
    l.up(entry, 1);
    l.run(entry);
    REQUIRE(l.count<route_changed>() == 1);
    auto& told = std::get<route_changed>(l.effects[l.place<route_changed>()]);
    CHECK(told.to.owner == node_id{3});
    CHECK(told.to.open());
  }
}

TEST_CASE("node: a partition that its region lost is nowhere, and ends here",
          "[unit][node]") {
  lab l;
  l.running();
  proto::MapEntry entry;
  auto& cut = *entry.add_commands()->mutable_configure_region();
  cut.set_region("r");
  cut.set_partitions(1);
  cut.set_force(true);
  l.run(entry);
  REQUIRE(l.count<route_changed>() == 1);
  auto& told = std::get<route_changed>(l.effects[l.place<route_changed>()]);
  CHECK(told.key == here);
  CHECK_FALSE(told.to.open());
  CHECK(told.to.version == l.core->applied());
  CHECK(l.count<kill_actor>() == 1);
}

TEST_CASE("node: its own loss gives up no streams, and ends what runs",
          "[unit][node]") {
  lab l;
  l.running();
  l.run(down(1));
  CHECK(l.count<owner_lost>() == 0);
  CHECK(l.count<kill_actor>() == 1);
}

TEST_CASE("node: who went in order is waited for, who crashed is not",
          "[unit][node]") {
  lab l;
  l.running();
  SECTION("left") {
    l.run(left(3));
    CHECK(l.count<owner_lost>() == 0);
    l.pass(l.core->config().settings.farewell - 1ms);
    CHECK(l.count<owner_lost>() == 0);
    l.pass(1ms);
    CHECK(l.count<owner_lost>() == 1);
    l.pass(1s);
    CHECK(l.count<owner_lost>() == 1);
  }
  SECTION("crashed") {
    l.run(down(3));
    CHECK(l.count<owner_lost>() == 1);
    l.pass(l.core->config().settings.farewell);
    CHECK(l.count<owner_lost>() == 1);
  }
  SECTION("started anew before its goodbye was heard") {
    l.run(left(3));
    auto entry = change(3, [](proto::MapCommand& to, std::uint64_t node) {
      auto& up = *to.mutable_node_up();
      up.set_node(node);
      up.set_incarnation(2);
      up.set_boot_id(302);
    });
    l.run(entry);
    CHECK(l.count<owner_lost>() == 1);
    l.pass(l.core->config().settings.farewell);
    CHECK(l.count<owner_lost>() == 1);
  }
}

TEST_CASE("node: a start that waits for the state of a lost node is said to "
          "fail",
          "[unit][node]") {
  lab l;
  l.running();
  proto::MapEntry entry;
  auto& row = l.fill(*entry.add_commands()->mutable_pause()->add_rows(), 0, 1);
  auto was = row.epoch();
  l.run(entry);
  entry.Clear();
  auto& next =
      l.fill(*entry.add_commands()->mutable_assign()->add_rows(), 0, 1);
  next.set_source(3);
  next.set_source_epoch(was);
  l.run(entry);
  CHECK(l.count<start_actor>() == 0);
  CHECK_FALSE(l.core->host().facts_open() > 0);
  l.run(down(3));
  CHECK(l.core->host().facts().failed_size() == 1);
}

TEST_CASE("node: a state is sent again when the session that took it is over",
          "[unit][node]") {
  lab l;
  l.running();
  auto at = l.core->map().find(here)->epoch;
  proto::MapEntry entry;
  l.fill(*entry.add_commands()->mutable_pause()->add_rows(), here.partition, 3);
  l.run(entry);
  auto sent = [&] {
    l.collect();
    auto n = std::count_if(l.effects.begin(), l.effects.end(), [](auto& x) {
      auto* frame = std::get_if<send_frame>(&x);
      return frame && frame->kind == frame_kind::state
             && frame->to == node_id{3};
    });
    l.effects.clear();
    return n;
  };
  l.core->actor_stopped(l.now, here, at,
                        partition_state{true, std::make_shared<std::string>()});
  CHECK(sent() == 1);
  l.core->session_ended(l.now, node_id{2});
  CHECK(sent() == 0);
  l.core->session_ended(l.now, node_id{3});
  CHECK(sent() == 1);
}

// -- what it says, and when ---------------------------------------------------

TEST_CASE("node: a new leader is spoken to at once, and news go with the next "
          "tick",
          "[unit][node]") {
  lab l;
  l.running();
  l.pass(10ms);
  l.effects.clear();
  l.pass(10ms);
  CHECK_FALSE(heartbeat(l)); // not due
  SECTION("a new leader") {
    l.term.value += 1;
    l.say(raft::append_request{}, 3);
    l.pass(10ms);
    CHECK(heartbeat(l));
  }
  SECTION("news") {
    proto::MapEntry entry;
    auto& assign = *entry.add_commands()->mutable_assign();
    l.fill(*assign.add_rows(), 0, 1);
    l.run(entry);
    l.core->actor_started(l.now, {region_id{1}, 0},
                          l.core->map().find({region_id{1}, 0})->epoch);
    l.collect();
    l.pass(10ms);
    REQUIRE(heartbeat(l));
    CHECK(heartbeat(l)->facts().started_size() == 1);
  }
}

TEST_CASE("node: what it says counts once it has looked for the states on its "
          "disk",
          "[unit][node]") {
  lab l;
  l.pass(100ms);
  REQUIRE_FALSE(heartbeat(l)); // whom to?
  l.say(raft::append_request{}, 2);
  l.pass(10ms);
  REQUIRE(heartbeat(l));
  CHECK(heartbeat(l)->applied() == 0);
  l.effects.clear();
  proto::MapEntry entry;
  for (std::uint64_t id = 1; id <= 3; ++id)
    l.up(entry, id);
  auto& row = *entry.add_commands()->mutable_assign()->add_rows();
  l.fill(row, 0, 1);
  row.set_source(3); // which is gone: that is news
  row.set_source_epoch(1);
  *entry.add_commands() = down(3).commands(0);
  l.now += 20ms;
  l.run(entry);
  REQUIRE(l.core->host().facts_open() > 0);
  CHECK(l.count<route_changed>() > 0);
  CHECK_FALSE(heartbeat(l));
  l.pass(10ms);
  REQUIRE(heartbeat(l));
  CHECK(heartbeat(l)->applied() == l.core->applied().value);
}

TEST_CASE("node: it says which regions it hosts until the map has it, and ends "
          "if that is refused",
          "[unit][node]") {
  lab l;
  l.running();
  auto* known = l.core->map().region("r");
  REQUIRE(known);
  l.core->announce(known->settings, true);
  l.pass(1ms);
  CHECK(asked(l, proto::MapCommand::kAnnounceRegion) == 0); // it does
  l.core->announce(known->settings, false);
  CHECK(l.core->rest(l.now) == cluster_settings{}.tick);
  l.pass(1ms);
  CHECK(asked(l, proto::MapCommand::kAnnounceRegion) == 1);
  l.pass(1s);
  CHECK(asked(l, proto::MapCommand::kAnnounceRegion) == 2);
}

// -- the end of a process -----------------------------------------------------

TEST_CASE("node: it says that it begins nothing more when nothing runs, not "
          "before",
          "[unit][node]") {
  lab l;
  l.running();
  l.core->retire(l.now);
  l.pass(100ms);
  REQUIRE(heartbeat(l));
  CHECK_FALSE(heartbeat(l)->last());
  auto at = l.core->map().find(here)->epoch;
  proto::MapEntry entry;
  l.fill(*entry.add_commands()->mutable_pause()->add_rows(), 1, 1);
  l.run(entry);
  l.core->retire(l.now); // told to stop is not stopped
  l.pass(100ms);
  CHECK_FALSE(heartbeat(l)->last());
  l.core->actor_stopped(l.now, here, at, partition_state{});
  l.core->state_kept(l.now, here, at);
  l.collect();
  l.effects.clear();
  l.core->retire(l.now);
  l.collect();
  REQUIRE(heartbeat(l));
  CHECK(heartbeat(l)->last());
  CHECK(heartbeat(l)->applied() == 0); // what it learns changes nothing
  SECTION("and keeps to it") {
    entry.Clear();
    l.fill(*entry.add_commands()->mutable_assign()->add_rows(), 0, 1);
    l.run(entry);
    CHECK(l.core->map().find({region_id{1}, 0})->owner == node_id{1});
    CHECK(l.count<start_actor>() == 0);
    CHECK(l.core->host().alive() == 0);
    l.run(down(1));
    CHECK(l.count<kill_actor>() == 0);
  }
  SECTION("and does not ask to be up again") {
    l.run(down(1));
    l.effects.clear();
    l.pass(1s);
    CHECK(asked(l, proto::MapCommand::kNodeUp) == 0);
  }
}

TEST_CASE("node: who is down says that it is up, who was let go does not",
          "[unit][node]") {
  lab l;
  l.running();
  l.run(GENERATE(true, false) ? down(1) : left(1));
  bool gone = l.core->map().node(node_id{1})->liveness == liveness::left;
  l.pass(1s);
  CHECK((asked(l, proto::MapCommand::kNodeUp) > 0) == !gone);
}

TEST_CASE("node: a process whose node was started anew ends", "[unit][node]") {
  lab l;
  l.running();
  proto::MapEntry entry;
  auto& up = *entry.add_commands()->mutable_node_up();
  up.set_node(1);
  up.set_incarnation(2);
  up.set_boot_id(102);
  l.run(entry);
  REQUIRE(l.count<stop_process>() == 1);
  auto& why = std::get<stop_process>(l.effects[l.place<stop_process>()]).why;
  CHECK(why.code == errc::foreign_node);
  CHECK_FALSE(why.hint.empty());
}

TEST_CASE("node: a copy that counts up to a start that has been ends",
          "[unit][node]") {
  lab l;
  proto::MapEntry entry;
  l.up(entry, 1);
  entry.mutable_commands(0)->mutable_node_up()->set_boot_id(7);
  l.run(entry);
  CHECK_FALSE(l.core->joined());
  CHECK(l.count<stop_process>() == 1);
}

TEST_CASE("node: a process whose name was given to another ends",
          "[unit][node]") {
  lab l;
  l.running();
  l.run(down(1));
  CHECK(l.count<stop_process>() == 0);
  auto entry = change(0, [](proto::MapCommand& to, std::uint64_t) {
    to.mutable_admit_node()->set_uuid("another");
    to.mutable_admit_node()->set_name("n1");
  });
  l.run(entry);
  CHECK(l.count<stop_process>() == 1);
}

TEST_CASE("node: a process whose node was forgotten ends when it hears so",
          "[unit][node]") {
  lab l; // no leader speaks to it: it knocks at one after the other
  for (int i = 0; i < 3; ++i)
    l.pass(1s);
  auto knocks = l.commands();
  REQUIRE_FALSE(knocks.empty());
  proto::CommandReply reply;
  reply.set_code(static_cast<std::uint32_t>(errc::unknown_node));
  reply.set_hint("start with an empty data directory");
  auto hear = [&](std::uint64_t id) {
    reply.set_id(id);
    l.core->receive(l.now, node_id{2}, frame_kind::command_reply,
                    reply.SerializeAsString());
    l.collect();
  };
  hear(knocks.back().id() + 1000); // of a question that it gave up
  CHECK(l.count<stop_process>() == 0);
  hear(knocks.back().id());
  REQUIRE(l.count<stop_process>() == 1);
  auto& why = std::get<stop_process>(l.effects[l.place<stop_process>()]).why;
  CHECK(why.code == errc::unknown_node);
  CHECK_FALSE(why.hint.empty());
}
