// States without an owner, starts that fail, strategies that throw.
#include <stdexcept>

#include "words.hpp"

using namespace troupe;
using namespace std::chrono_literals;
using lab = coordinator_lab;
using command = proto::MapCommand;

namespace {

/// Partition p had a state at node 1, which was lost with the way to it.
struct stranded : lab {
  partition_id p = 0;
  epoch was;

  stranded() : lab{4} {
    run();
    p = owned_by(1);
    was = row(p).epoch;
    move(p, 2);
    step();
    leader.take_answers();
    silent = node_id{1};
    now += 2s;
    for (std::uint64_t id : {3, 4})
      hear(node_id{id});
    for (int i = 0; i < 60; ++i) { // 2 speaks, but from an old map
      now += 20ms;
      leader.heard(now, node_id{2}, incarnation{1}, log_index{1}, {}, map);
      hear(node_id{3});
      hear(node_id{4});
    }
    step();
    REQUIRE(row(p).stage == stage::unassigned);
    REQUIRE(row(p).source_epoch == was);
  }
  bool assigned() {
    while (auto more = next())
      take(*more);
    return row(p).stage == stage::starting;
  }
};

} // namespace

TEST_CASE("coordinator: a state counts as lost only when all who live have "
          "said so, or are silent for a step",
          "[unit][coordinator]") {
  stranded l;
  CHECK_FALSE(l.assigned());
  l.hear(node_id{3});
  l.hear(node_id{4});
  CHECK_FALSE(l.assigned());
  SECTION("the last one says that it holds it") {
    l.say_holding(node_id{2}, l.p);
    REQUIRE(l.assigned());
    CHECK(l.row(l.p).source == node_id{2});
    CHECK(l.row(l.p).source_epoch == l.was);
  }
  SECTION("the last one says that it does not") {
    l.hear(node_id{2});
    REQUIRE(l.assigned());
    CHECK_FALSE(l.row(l.p).source);
    CHECK(saved_states_lost(l) == 1);
  }
  SECTION("the last one only speaks of an old map") {
    auto until = l.now + cluster_settings{}.move_step;
    while (l.now + 20ms < until) {
      l.now += 20ms;
      l.leader.heard(l.now, node_id{2}, incarnation{1}, log_index{1}, {},
                     l.map);
      l.hear(node_id{3});
      l.hear(node_id{4});
      REQUIRE_FALSE(l.assigned());
    }
    l.now += 100ms;
    l.leader.heard(l.now, node_id{2}, incarnation{1}, log_index{1}, {}, l.map);
    CHECK(l.assigned());
  }
}

TEST_CASE("coordinator: [R-9] a start that fails is tried elsewhere, three "
          "times, then quarantined",
          "[unit][coordinator]") {
  lab l{4};
  l.step();
  std::vector<node_id> tried;
  for (int i = 0; i < 3; ++i) {
    REQUIRE(l.row(0).stage == stage::starting);
    REQUIRE(l.row(0).cause);
    CHECK(*l.row(0).cause == (i == 0 ? "first" : "failed"));
    tried.push_back(l.row(0).owner);
    l.say_failed(0, "no");
    l.step();
    l.hear_all();
    if (auto more = l.next())
      l.apply(more->entry);
  }
  CHECK(tried[1] != tried[0]);
  CHECK(tried[2] != tried[1]);
  CHECK(l.row(0).quarantined);
  REQUIRE(l.row(0).failure);
  CHECK(*l.row(0).failure == "no");
  l.pass(3s);
  CHECK(l.row(0).stage == stage::unassigned);
  SECTION("until somebody asks for it") {
    while (auto more = l.next())
      l.apply(more->entry);
    l.move(0, 2);
    l.step();
    CHECK(l.row(0).stage == stage::starting);
    CHECK_FALSE(l.row(0).quarantined);
  }
}

TEST_CASE("coordinator: what fails as soon as it runs waits longer each time",
          "[unit][coordinator]") {
  lab l{3};
  l.run();
  auto wait_after = [&](boot_time ran, partition_id p = 0) {
    l.run_for(ran);
    REQUIRE(l.row(p).stage == stage::running);
    l.say_failed(p, "thrown");
    l.step();
    auto begin = l.now;
    l.run_for(0ms);
    while (l.row(p).stage != stage::running && l.now - begin < 10s)
      l.run_for(50ms);
    return l.now - begin;
  };
  for (auto pause : {0ms, 0ms, 250ms, 500ms, 1000ms, 2000ms, 2000ms})
    CHECK(wait_after(100ms) == pause);
  CHECK(wait_after(0ms, 1) == 0ms);
  CHECK(wait_after(1s) == 0ms);
  CHECK(wait_after(0ms) == 0ms);
  CHECK(wait_after(0ms) == 250ms);
}

TEST_CASE("coordinator: a partition that is quarantined after a move starts "
          "with its state when somebody asks for it",
          "[unit][coordinator]") {
  lab l{4};
  auto p = begin_move(l);
  auto was = l.row(p).epoch;
  CHECK(l.answer() == errc::none);
  l.say_confirmed(p);
  l.step();
  auto all_say = [&] {
    for (std::uint64_t id = 2; id <= 4; ++id)
      l.hear(node_id{id});
    l.say_holding(node_id{1}, p);
  };
  for (int i = 0; i < 3; ++i) {
    REQUIRE(l.row(p).stage == stage::starting);
    l.say_failed(p, "no");
    l.step();
    all_say();
    all(l);
  }
  REQUIRE(l.row(p).quarantined);
  l.move(p, 3);
  all(l);
  CHECK(l.answer() == errc::none);
  CHECK(l.row(p).owner == node_id{3});
  CHECK(l.row(p).source == node_id{1});
  CHECK(l.row(p).source_epoch == was);
}

TEST_CASE(
    "coordinator: after a failed start the state comes from where it came "
    "from before",
    "[unit][coordinator]") {
  lab l{4};
  auto p = begin_move(l);
  l.say_confirmed(p);
  l.step();
  l.say_failed(p, "no");
  l.step();
  l.say_holding(node_id{2}, p); // which got it from 1
  all(l);
  CHECK(l.row(p).stage == stage::unassigned);
  bool lives = GENERATE(true, false);
  if (lives) {
    l.say_holding(node_id{1}, p);
    l.say_holding(node_id{2}, p);
  } else {
    l.apply(down(l, 1));
    l.say_holding(node_id{2}, p);
  }
  all(l);
  CHECK(l.row(p).stage == stage::starting);
  CHECK(l.row(p).source == node_id{lives ? 1u : 2u});
}

TEST_CASE("coordinator: a quarantined partition whose state nobody has begins "
          "only if somebody says so",
          "[unit][coordinator]") {
  lab l{4};
  auto p = begin_move(l);
  CHECK(l.answer() == errc::none);
  l.say_confirmed(p);
  l.step();
  auto begin_empty = [&](std::uint64_t at) {
    proto::CommandRequest what;
    auto& row = *what.mutable_map()->mutable_assign()->add_rows();
    l.fill(row, p);
    row.set_node(at);
    row.set_state_lost(true);
    l.leader.request(l.now, {node_id{1}, 78}, what, l.map);
    all(l);
    return l.answer();
  };
  CHECK(begin_empty(3) == errc::conflict); // it starts, with its state
  for (int i = 0; i < 3; ++i) {
    REQUIRE(l.row(p).stage == stage::starting);
    l.say_failed(p, "no");
    l.step();
    l.hear_all();
    l.say_holding(node_id{1}, p);
    all(l);
  }
  REQUIRE(l.row(p).quarantined);
  l.apply(down(l, 1)); // which had it
  l.hear_all();
  l.move(p, 3);
  all(l);
  auto answers = l.leader.take_answers();
  REQUIRE(answers.size() == 1);
  CHECK(answers[0].reply.code() == static_cast<std::uint32_t>(errc::conflict));
  CHECK(answers[0].reply.detail().find("n1 had it") != std::string::npos);
  CHECK(l.row(p).quarantined);
  CHECK(saved_states_lost(l) == 0);
  CHECK(begin_empty(3) == errc::none);
  CHECK(l.row(p).owner == node_id{3});
  CHECK_FALSE(l.row(p).source);
  CHECK(saved_states_lost(l) == 1);
}

TEST_CASE("coordinator: what cannot be read waits for somebody at once, and "
          "another copy is used first",
          "[unit][coordinator]") {
  lab l{4};
  auto p = begin_move(l);
  CHECK(l.answer() == errc::none);
  l.say_confirmed(p);
  l.step();
  REQUIRE(l.row(p).source == node_id{1});
  proto::Facts facts;
  l.fill(*facts.add_failed(), p);
  facts.mutable_failed(0)->set_text("damaged");
  *facts.add_unreadable() = facts.failed(0);
  l.hear(node_id{1}, facts);
  all(l);
  CHECK(l.row(p).quarantined);
  REQUIRE(l.row(p).failure);
  CHECK(*l.row(p).failure == "damaged");
  CHECK(count_events(l, proto::EVENT_KIND_STATE_LOST) == 0);

  facts.clear_failed();
  l.fill(*facts.add_holding(), p);
  bool first = GENERATE(true, false);
  if (first)
    l.hear(node_id{1}, facts);
  l.hear_all();
  l.say_holding(node_id{2}, p);
  if (!first)
    l.hear(node_id{1}, facts);
  l.move(p, 3);
  all(l);
  CHECK(l.answer() == errc::none);
  CHECK(l.row(p).stage == stage::starting);
  CHECK(l.row(p).source == node_id{2});
}

TEST_CASE("coordinator: [R-17] a strategy that throws is skipped with an "
          "event, once for each change",
          "[unit][coordinator]") {
  auto made = make_strategy("moody",
                            [](const placement_input&) -> std::vector<node_id> {
                              throw std::runtime_error{"not today"};
                            });
  coordinator::strategies own;
  own["moody"] = std::get<placement_strategy_ptr>(made);
  lab l{3, 6, {}, own, "moody"};
  auto entry = l.step();
  REQUIRE(entry.entry.commands_size() == 1);
  CHECK(entry.entry.commands(0).plan_made().problem().find("not today")
        != std::string::npos);
  l.pass(3s);
  CHECK(l.idle());
  proto::MapEntry up;
  lab::add_up(up, 3, 2);
  l.apply(up);
  l.pass(2s);
  CHECK(lab::count(l.step(), command::kPlanMade) == 1);
  CHECK(l.idle());
}

// Each partition serves with its owner as its only replica.
static void serve_alone(lab& l) {
  l.run();
  proto::MapEntry entry;
  auto& keep = *entry.add_commands()->mutable_keep();
  for (partition_id p = 0; p < l.rows().size(); ++p) {
    auto& row = *keep.add_rows();
    row.set_region(1);
    row.set_partition(p);
    row.set_epoch(l.row(p).epoch.value);
    row.set_serves(true);
    to_proto(*l.row(p).replicas, *row.mutable_keepers());
  }
  l.apply(entry);
}

TEST_CASE("coordinator: a name is not given anew while its node has copies "
          "that are waited for",
          "[unit][coordinator]") {
  lab l{3, 3, {}, {}, "balanced", {}, durability::replicated};
  serve_alone(l);
  proto::CommandRequest what;
  what.mutable_map()->mutable_admit_node()->set_name("n3");
  what.mutable_map()->mutable_admit_node()->set_uuid("empty");
  if (GENERATE(false, true)) { // it is asked for just as that node is lost
    l.now += 1min;
    l.hear(node_id{1});
    l.hear(node_id{2});
  } else {
    l.apply(down(l, 3));
  }
  l.leader.request(l.now, {node_id{1}, 77}, what, l.map);
  all(l);
  CHECK(l.map.node(node_id{3})->liveness == liveness::down);
  CHECK(l.answer() == errc::no_owner);
}

TEST_CASE("coordinator: nor while that node has left, until it is forgotten",
          "[unit][coordinator]") {
  lab l{3, 3, {}, {}, "balanced", {}, durability::replicated};
  serve_alone(l);
  proto::MapEntry leaves;
  auto& left = *leaves.add_commands()->mutable_node_left();
  left.set_node(3);
  left.set_incarnation(1);
  l.apply(leaves);
  auto ask = [&](const proto::CommandRequest& what) {
    l.leader.request(l.now, {node_id{1}, 77}, what, l.map);
    all(l);
    return l.map.node(node_id{3})->liveness;
  };
  proto::CommandRequest joins;
  joins.mutable_map()->mutable_admit_node()->set_name("n3");
  joins.mutable_map()->mutable_admit_node()->set_uuid("empty");
  CHECK(ask(joins) == liveness::left);
  proto::CommandRequest forget;
  forget.mutable_forget()->set_node("n3");
  CHECK(ask(forget) == liveness::left);
  CHECK(ask(joins) == liveness::removed);
}

TEST_CASE(
    "coordinator: a node is known to fail starts, though others take them",
    "[unit][coordinator]") {
  lab l{3};
  l.run();
  auto recent = [&](std::uint64_t time_us = 0) {
    return l.leader.starts_that_failed().recent(time_us);
  };
  auto begin_on_2 = [&](partition_id p) {
    l.move(p, 2);
    l.step();
    l.say_confirmed(p);
    l.step();
  };
  auto p = l.owned_by(1);
  l.say_failed(l.owned_by(3), "it ran");
  l.step();
  l.run_for(1s);
  begin_on_2(p);
  l.say_failed(p, "unreadable");
  l.step();
  REQUIRE(recent().size() == 1);
  CHECK(recent()[0].node == node_id{2});
  CHECK(recent()[0].partitions == 1);
  CHECK(recent()[0].failure == "unreadable");
  CHECK_FALSE(recent()[0].others_start);
  CHECK(recent(301'000'000).empty());
  SECTION("until it starts another") {
    begin_on_2(l.owned_by(3));
    for (partition_id other = 0; other < l.rows().size(); ++other)
      if (other != p && l.row(other).stage == stage::starting)
        l.say_started(other);
    l.step();
    CHECK(recent().at(0).others_start);
  }
  SECTION("but not those that give way to a keeper") {
    auto other = l.owned_by(3);
    begin_on_2(other);
    l.say_failed(other, "n1 has events that this node's disk lacks");
    l.step();
    REQUIRE(l.row(other).failures == 1);
    CHECK(recent().at(0).partitions == 1);
  }
  SECTION("until its process is another") {
    proto::MapEntry entry;
    lab::add_up(entry, 2, 2);
    l.apply(entry);
    CHECK(recent().empty());
  }
}
