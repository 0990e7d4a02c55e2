// A node that goes in order, and what it takes for an answer.
#include "lab.hpp"

using namespace troupe;
using namespace std::chrono_literals;
using lab = node_lab;

namespace {

std::size_t leaves(const lab& l) {
  auto all = l.commands();
  return static_cast<std::size_t>(std::count_if(
      all.begin(), all.end(), [](auto& x) { return x.has_leave(); }));
}

bool ended(const lab& l) {
  return std::any_of(l.effects.begin(), l.effects.end(), [](auto& x) {
    auto* what = std::get_if<departing>(&x);
    return what && what->now == departing::stage::ended;
  });
}

void answer(lab& l, const proto::CommandRequest& to, errc code = errc::none) {
  proto::CommandReply reply;
  reply.set_code(static_cast<std::uint32_t>(code));
  reply.set_id(to.id());
  l.core->receive(l.now, node_id{2}, frame_kind::command_reply,
                  reply.SerializeAsString());
  l.collect();
}

proto::MapEntry intend(proto::Intent what) {
  proto::MapEntry entry;
  auto& cmd = *entry.add_commands()->mutable_set_intent();
  cmd.set_node(1);
  cmd.set_intent(what);
  return entry;
}

/// It has told the leader that it begins nothing any more.
bool said_last(const lab& l) {
  return std::any_of(l.effects.begin(), l.effects.end(), [](auto& x) {
    auto* frame = std::get_if<send_frame>(&x);
    proto::Heartbeat beat;
    return frame && frame->kind == frame_kind::heartbeat
           && beat.ParseFromString(frame->bytes) && beat.last();
  });
}

/// The one partition of this node goes to node 3.
void give_away(lab& l) {
  auto pause = proto::MapEntry{};
  l.fill(*pause.add_commands()->mutable_pause()->add_rows(), 1, 3);
  l.run(pause);
  auto assign = proto::MapEntry{};
  l.fill(*assign.add_commands()->mutable_assign()->add_rows(), 1, 3);
  l.run(assign);
}

/// What runs here has stopped, to wait on the disk for the next start.
epoch stop_for_restart(lab& l) {
  l.run(intend(proto::INTENT_RESTART));
  l.pass(10ms);
  proto::MapEntry pause;
  l.fill(*pause.add_commands()->mutable_pause()->add_rows(), 1, 1);
  l.run(pause);
  auto at = l.core->map().find(here)->epoch;
  l.core->actor_stopped(l.now, here, at, partition_state{});
  return at;
}

} // namespace

TEST_CASE("node: a late answer to the intent is not one to the wish to be let "
          "go",
          "[unit][node]") {
  lab l;
  l.running();
  l.core->depart(departure::goal::leave);
  for (int i = 0; i < 7; ++i)
    l.pass(10ms);
  auto first = l.commands();
  REQUIRE(first.size() == 1);
  REQUIRE(first[0].map().has_set_intent());
  l.run(intend(proto::INTENT_DRAIN));
  give_away(l);
  for (int i = 0; i < 3; ++i)
    l.pass(10ms);
  l.core->clients_gone();
  for (int i = 0; i < 3; ++i)
    l.pass(10ms);
  CHECK(leaves(l) == 0); // one question at a time
  answer(l, first[0]);
  for (int i = 0; i < 12; ++i)
    l.pass(10ms);
  CHECK_FALSE(ended(l));
  REQUIRE(leaves(l) == 1);
  answer(l, l.commands().back());
  l.pass(10ms);
  CHECK(ended(l));
}

TEST_CASE("node: who leaves stays until others run what they start from its "
          "states",
          "[unit][node]") {
  lab l;
  l.running();
  auto at = l.core->map().find({region_id{1}, 1})->epoch;
  l.core->depart(departure::goal::leave);
  l.run(intend(proto::INTENT_DRAIN));
  auto start = [&](std::uint64_t owner) {
    proto::MapEntry entry;
    auto& assign = *entry.add_commands()->mutable_assign();
    auto& row = l.fill(*assign.add_rows(), 1, owner);
    row.set_source(1);
    row.set_source_epoch(at.value);
    l.run(entry);
  };
  auto may_go = [&] {
    l.pass(10ms);
    l.pass(10ms);
    return l.count<departing>() > 0;
  };
  start(3);
  CHECK_FALSE(may_go());
  proto::MapEntry dies;
  dies.add_commands()->mutable_node_down()->set_node(3);
  dies.mutable_commands(0)->mutable_node_down()->set_incarnation(1);
  l.run(dies);
  CHECK_FALSE(may_go());
  start(2);
  CHECK_FALSE(may_go());
  proto::MapEntry runs;
  l.fill(*runs.add_commands()->mutable_started()->add_rows(), 1, 2);
  l.run(runs);
  CHECK(may_go());
}

TEST_CASE("node: the last one saves what it has", "[unit][node]") {
  lab l;
  l.running();
  proto::MapEntry entry;
  auto& crashed = *entry.add_commands()->mutable_node_down();
  crashed.set_node(2);
  crashed.set_incarnation(1);
  auto& left = *entry.add_commands()->mutable_node_left();
  left.set_node(3);
  left.set_incarnation(1);
  SECTION("it was the last one") {
    l.run(entry);
    l.core->depart(departure::goal::leave);
  }
  SECTION("it became it") {
    l.core->depart(departure::goal::leave);
    l.run(intend(proto::INTENT_DRAIN));
    l.pass(10ms);
    l.run(entry);
    l.pass(10ms);
    l.core->clients_gone();
    l.pass(10ms);
    l.effects.clear();
  }
  // What ran here is saved for its return.
  auto at = stop_for_restart(l);
  l.collect();
  CHECK_FALSE(ended(l));
  l.core->state_kept(l.now, here, at);
  for (int i = 0; i < 200; ++i)
    l.pass(10ms);
  REQUIRE(ended(l));
  auto& end = std::get<departing>(l.effects[l.place<departing>()]);
  CHECK(end.in_order);
  CHECK(end.last);
  CHECK(end.kept == 0);
  CHECK(end.votes);
  CHECK(end.down.empty()); // of three voters the others can lead without it
}

TEST_CASE("node: the last one tells of its copies, if others have come that "
          "lack them",
          "[unit][node]") {
  lab l;
  l.running();
  proto::MapEntry entry;
  entry.add_commands()->mutable_raise_level()->set_level(map_level_newest);
  auto& region = *entry.add_commands()->mutable_announce_region();
  region.set_node(3);
  region.set_incarnation(1);
  region.set_hosts(true);
  region.mutable_settings()->set_name("durable");
  region.mutable_settings()->set_partitions(1);
  region.mutable_settings()->set_durability(1);
  auto& start = *entry.add_commands()->mutable_assign()->add_rows();
  start.set_region(2);
  start.set_node(3);
  l.run(entry);
  start.set_epoch(l.last);
  proto::MapEntry runs;
  *runs.add_commands()->mutable_started()->add_rows() = start;
  l.run(runs);
  auto& a = *l.core->map().find({region_id{2}, 0});
  REQUIRE(a.replicas);
  entry.Clear();
  auto& kept = *entry.add_commands()->mutable_keep()->add_rows();
  kept.set_region(2);
  kept.set_epoch(a.epoch.value);
  kept.mutable_keepers()->add_nodes(1);
  kept.mutable_keepers()->set_changed_at(a.replicas->changed_at.value);
  l.run(entry);
  l.run(left(2));
  l.run(left(3));
  l.core->depart(departure::goal::leave);
  l.pass(10ms);
  auto at = stop_for_restart(l);
  bool another_comes = GENERATE(false, true);
  if (another_comes) {
    entry.Clear();
    l.up(entry, 2);
    l.run(entry);
  }
  l.core->state_kept(l.now, here, at);
  for (int i = 0; i < 1000 && !ended(l); ++i)
    l.pass(10ms);
  auto& end = std::get<departing>(l.effects[l.place<departing>()]);
  CHECK(end.last);
  CHECK(end.last_copies == (another_comes ? 1 : 0));
}

TEST_CASE("node: the last one without room for a state says so, and ends",
          "[unit][node]") {
  lab l;
  l.running();
  l.run(left(2));
  l.run(left(3));
  l.core->depart(departure::goal::leave);
  auto at = stop_for_restart(l);
  l.collect();
  CHECK_FALSE(ended(l));
  l.core->state_refused(l.now, here, at);
  l.pass(10ms);
  l.pass(10ms); // it has tried once more
  REQUIRE(ended(l));
  auto& end = std::get<departing>(l.effects[l.place<departing>()]);
  CHECK(end.last);
  CHECK_FALSE(end.has_saved_alone);
  CHECK(end.kept == 1);
}

TEST_CASE("node: one whose restart is taken back says it again before it goes",
          "[unit][node]") {
  lab l;
  l.running();
  partition_key here{region_id{1}, 1};
  auto at = l.core->map().find(here)->epoch;
  l.core->depart(departure::goal::restart);
  l.run(intend(proto::INTENT_RESTART));
  l.pass(10ms);
  proto::MapEntry pause;
  l.fill(*pause.add_commands()->mutable_pause()->add_rows(), 1, 1);
  l.run(pause);
  l.core->actor_stopped(l.now, here, at, partition_state{});
  l.core->state_kept(l.now, here, at);
  l.pass(10ms); // all is saved
  l.run(intend(proto::INTENT_UNSPECIFIED));
  for (int i = 0; i < 10; ++i)
    l.pass(10ms);
  CHECK_FALSE(said_last(l));
  REQUIRE(l.commands().size() == 1);
  CHECK(l.commands()[0].map().set_intent().intent() == proto::INTENT_RESTART);
  l.run(intend(proto::INTENT_RESTART));
  for (int i = 0; i < 10; ++i)
    l.pass(10ms);
  CHECK(said_last(l));
}

TEST_CASE("node: a pause of its own does not end a drain", "[unit][node]") {
  lab l;
  l.running();
  l.core->depart(departure::goal::leave);
  bool was_heard = GENERATE(false, true);
  if (was_heard)
    l.run(intend(proto::INTENT_DRAIN));
  l.pass(10ms);
  l.pass(1h);
  CHECK(l.core->has_just_woken(l.now));
  for (int i = 0; i < 100; ++i)
    l.pass(10ms);
  CHECK_FALSE(l.core->has_just_woken(l.now));
  CHECK(l.count<departing>() == 0);
  for (int i = 0; i < 300; ++i) // now nobody answers
    l.pass(10ms);
  if (!was_heard) { // it ends, once it has saved [INV-HOST-10]
    CHECK(std::get<stop_actor>(l.effects[l.place<stop_actor>()]).at_once);
    auto at = l.core->map().find(here)->epoch;
    l.core->actor_stopped(l.now, here, at, partition_state{});
    l.pass(10ms);
    CHECK_FALSE(ended(l));
    l.core->state_kept(l.now, here, at);
    l.pass(10ms);
    CHECK(std::get<departing>(l.effects[l.place<departing>()]).has_saved_alone);
  }
  CHECK(l.count<departing>() == 1);
}

TEST_CASE(
    "node: a late refusal of its drain does not keep the last from saving",
    "[unit][node]") {
  lab l;
  l.running();
  l.core->depart(departure::goal::leave);
  l.pass(10ms);
  l.pass(60ms);
  auto drain = l.commands().at(0);
  l.run(down(2));
  l.run(down(3));
  l.pass(10ms);
  answer(l, drain, errc::conflict);
  l.pass(10ms);
  l.pass(60ms);
  CHECK_FALSE(ended(l));
  CHECK(l.commands().back().map().set_intent().intent()
        == proto::INTENT_RESTART);
}

TEST_CASE("node: who only votes stays while another one saves",
          "[unit][node]") {
  lab l{nullptr, incarnation{1}, 0, 0};
  l.running();
  auto at = l.core->map().find(here)->epoch;
  give_away(l);
  l.core->actor_stopped(l.now, here, at, partition_state{});
  auto saves = intend(proto::INTENT_RESTART);
  saves.mutable_commands(0)->mutable_set_intent()->set_node(2);
  l.run(saves);
  l.core->depart(departure::goal::leave);
  l.pass(10ms);
  l.pass(60ms);
  answer(l, l.commands().at(0), errc::conflict);
  for (int i = 0; i < 10; ++i)
    l.pass(10ms);
  CHECK_FALSE(ended(l));
  l.run(down(2));
  l.pass(10ms);
  CHECK(ended(l));
}

TEST_CASE("node: the last one begins nothing once it has ended",
          "[unit][node]") {
  lab l;
  l.running();
  auto at = stop_for_restart(l);
  l.core->state_kept(l.now, here, at);
  l.run(down(2));
  l.run(down(3));
  l.core->depart(departure::goal::leave);
  l.pass(10ms);
  REQUIRE(ended(l));
  CHECK(said_last(l));
}
