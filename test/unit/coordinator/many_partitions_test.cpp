// Regions of more partitions than one entry, one heartbeat, or one plan's worth
// of moves can hold. Here "many" is 40.

#include "words.hpp"

namespace troupe {
namespace {

using lab = coordinator_lab;
using namespace std::chrono_literals;

constexpr std::uint32_t many = 40;
constexpr int per_entry = 5;
constexpr int at_once = 8;

cluster_settings narrow() {
  cluster_settings out;
  out.entry_partitions_max = per_entry;
  out.starts_max = at_once;
  out.moves_max = 2;
  return out;
}

/// As "balanced", and counts how often it is asked.
struct counted {
  std::shared_ptr<int> calls = std::make_shared<int>(0);

  coordinator::strategies strategies() const {
    auto made = make_strategy("balanced");
    auto inner = std::get<placement_strategy_ptr>(made);
    auto outer = make_strategy("counted", [n = calls, inner](auto& in) {
      ++*n;
      return inner->place(in);
    });
    return {{"counted", std::get<placement_strategy_ptr>(outer)}};
  }
};

int rows_of(const proposal& what) {
  int n = 0;
  for (auto& one : what.entry.commands())
    n += one.assign().rows_size() + one.pause().rows_size()
         + one.started().rows_size() + one.failed().rows_size();
  return n;
}

int count_of(lab& l, stage at) {
  return static_cast<int>(
      std::count_if(l.rows().begin(), l.rows().end(),
                    [&](auto& a) { return a.stage == at; }));
}

/// All that starts has started, all that pauses is confirmed: each node says
/// everything in one heartbeat, as often as it takes.
void report(lab& l) {
  for (auto& [id, node] : l.map.nodes()) {
    proto::Facts facts;
    for (partition_id p = 0; p < l.rows().size(); ++p)
      if (l.row(p).owner != id)
        continue;
      else if (l.row(p).stage == stage::starting)
        l.fill(*facts.add_started(), p);
      else if (l.row(p).stage == stage::pausing)
        l.fill(*facts.add_confirmed(), p);
    l.hear(id, facts);
  }
}

} // namespace

TEST_CASE("coordinator: an entry names no more partitions than it may, and no "
          "more start at a time than may",
          "[unit][coordinator]") {
  counted ask;
  lab l{3, many, narrow(), ask.strategies(), "counted"};
  int entries = 0;
  while (count_of(l, stage::running) < static_cast<int>(many)) {
    while (auto next = l.next()) {
      CHECK(rows_of(*next) <= per_entry);
      l.take(*next);
      CHECK(count_of(l, stage::starting) <= at_once);
      REQUIRE(++entries < 100);
    }
    report(l);
  }
  CHECK(entries >= static_cast<int>(2 * many) / per_entry);
  // One for the owners, one to see that nothing is left to be balanced.
  CHECK(*ask.calls <= 2);
  std::map<node_id, int> owned;
  for (auto& a : l.rows())
    ++owned[a.owner];
  for (auto& [id, n] : owned)
    CHECK(n >= static_cast<int>(many) / 3);
}

TEST_CASE("coordinator: a plan is carried out as it was made, and a second one "
          "finds nothing left to do",
          "[unit][coordinator]") {
  counted ask;
  auto settings = narrow();
  lab l{2, many, settings, ask.strategies(), "counted"};
  l.run();
  *ask.calls = 0;
  l.intend(1, proto::INTENT_DRAIN);
  int moves = 0;
  auto drained = [&] {
    return std::none_of(l.rows().begin(), l.rows().end(),
                        [](auto& a) { return a.owner == node_id{1}; });
  };
  for (int i = 0; i < 200 && !drained(); ++i) {
    while (auto next = l.next()) {
      for (auto& one : next->entry.commands())
        moves += one.pause().rows_size();
      l.take(*next);
      CHECK(count_of(l, stage::pausing) <= 2);
    }
    report(l);
  }
  REQUIRE(drained());
  CHECK(moves == static_cast<int>(many) / 2);
  all(l);
  report(l);
  all(l);
  CHECK(l.idle());
  CHECK(*ask.calls <= 2);
}

TEST_CASE("coordinator: a plan that is made among moves is not made again when "
          "they end",
          "[unit][coordinator]") {
  counted ask;
  lab l{4, many, narrow(), ask.strategies(), "counted"};
  l.run();
  l.intend(1, proto::INTENT_DRAIN);
  l.step();
  l.intend(2, proto::INTENT_DRAIN);
  *ask.calls = 0;
  // One at a time, so that others are always under way.
  for (int i = 0; i < 200; ++i) {
    all(l);
    for (partition_id n = 0; n < many; ++n) {
      auto p = (n + 7 * i) % many;
      if (l.row(p).stage == stage::running)
        continue;
      if (l.row(p).stage == stage::starting)
        l.say_started(p);
      else
        l.say_confirmed(p);
      break;
    }
  }
  for (auto& a : l.rows())
    CHECK(a.owner > node_id{2});
  CHECK(*ask.calls <= 4);
}

TEST_CASE(
    "coordinator: a plan that is made among starts is not made again when "
    "they end",
    "[unit][coordinator]") {
  counted ask;
  lab l{3, many, narrow(), ask.strategies(), "counted"};
  all(l);
  REQUIRE(count_of(l, stage::starting) == at_once);
  l.leader.lead(l.now, l.now, l.map);
  l.pass(3s);
  *ask.calls = 0;
  // The oldest one each time, so that others are always under way.
  for (partition_id p = 0; p < many; ++p) {
    all(l);
    REQUIRE(l.row(p).stage == stage::starting);
    l.say_started(p);
  }
  all(l);
  CHECK(count_of(l, stage::running) == static_cast<int>(many));
  CHECK(*ask.calls <= 2);
}

TEST_CASE("coordinator: a plan is not made again for the copies that it has "
          "asked for",
          "[unit][coordinator]") {
  counted ask;
  lab l{3,
        many,
        narrow(),
        ask.strategies(),
        "counted",
        {},
        durability::replicated};
  l.run();
  l.intend(1, proto::INTENT_DRAIN);
  *ask.calls = 0;
  auto version = l.map.version();
  for (int i = 0; i < 10; ++i) {
    l.pass(100ms);
    all(l);
  }
  REQUIRE(l.map.version() > version);
  CHECK(*ask.calls == 1);
}

TEST_CASE(
    "coordinator: partitions on the fewest disks get their learners first",
    "[unit][coordinator]") {
  lab l{3, many, narrow(), {}, "balanced", {}, durability::replicated};
  l.run();
  l.keep([&](partition_id p) {
    auto all = l.row(p).replicas->nodes;
    if (p < many - per_entry)
      all.push_back(node_id{l.row(p).owner.value % 3 + 1});
    return all;
  });
  l.pass(100ms);
  l.step();
  for (partition_id p = 0; p < many; ++p)
    CHECK(bool{l.row(p).replicas->learner} == (p >= many - per_entry));
}

TEST_CASE("coordinator: a plan is given up when something else happens",
          "[unit][coordinator]") {
  counted ask;
  lab l{3, many, narrow(), ask.strategies(), "counted"};
  l.run();
  l.intend(1, proto::INTENT_DRAIN);
  l.step();
  auto before = *ask.calls;
  auto last = [&] {
    partition_id p = many - 1;
    while (l.row(p).owner != node_id{1} || l.row(p).stage != stage::running)
      --p;
    return p;
  };
  SECTION("a node goes") {
    l.silent = node_id{2};
    l.apply(down(l, 2));
    auto next = l.step();
    for (auto& one : next.entry.commands()) {
      for (auto& row : one.assign().rows())
        CHECK(row.node() != 2);
      for (auto& row : one.pause().rows())
        CHECK(row.node() != 2);
    }
    l.run();
    CHECK(*ask.calls > before);
    for (auto& a : l.rows())
      CHECK(a.owner == node_id{3});
  }
  SECTION("a node asks to be let go") {
    ask_to_leave(l, 2);
    report(l);
    auto next = l.step();
    for (auto& one : next.entry.commands())
      for (auto& row : one.pause().rows())
        CHECK(row.node() != 2);
    CHECK(*ask.calls > before);
  }
  SECTION("somebody moves a partition elsewhere than planned") {
    auto p = last();
    report(l);
    l.move(p, 2);
    l.step();
    auto to = l.row(p).target;
    CHECK(to == node_id{2});
    l.leader.take_answers();
    // It is moved once, and to where it was said.
    l.run();
    CHECK(l.row(p).owner == node_id{2});
  }
}

TEST_CASE("coordinator: what loses its owner is given another while the plan's "
          "moves go on",
          "[unit][coordinator]") {
  lab l{2, many, narrow()};
  l.run();
  auto p = l.owned_by(2);
  l.intend(1, proto::INTENT_DRAIN);
  l.step();
  l.say_failed(p, "not today");
  l.step();
  REQUIRE(l.row(p).stage == stage::unassigned);
  l.step();
  CHECK(l.row(p).stage == stage::starting);
}

TEST_CASE("coordinator: a restart stops more partitions than an entry names",
          "[unit][coordinator]") {
  lab l{2, many, narrow()};
  l.run();
  l.intend(1, proto::INTENT_RESTART);
  int entries = 0;
  while (auto next = l.next()) {
    CHECK(rows_of(*next) <= per_entry);
    l.take(*next);
    REQUIRE(++entries < 50);
  }
  for (auto& a : l.rows())
    CHECK((a.owner == node_id{1} ? a.stage == stage::pausing
                                 : a.stage == stage::running));
}

TEST_CASE("coordinator: what starts late at a node that restarts waits for it "
          "too",
          "[unit][coordinator]") {
  lab l{3, 10'000};
  for (int i = 0; i < 10; ++i) {
    all(l);
    report(l);
  }
  auto p = begin_move(l);
  l.say_confirmed(p);
  l.step();
  l.intend(2, proto::INTENT_RESTART);
  all(l); // nothing else to stop: it looks again later
  REQUIRE(l.row(p).stage == stage::starting);
  l.say_started(p);
  all(l);
  CHECK(l.row(p).stage == stage::pausing);
  CHECK(l.row(p).target == node_id{2});
}

TEST_CASE("coordinator: what waits for a restart does not keep others from "
          "their owners",
          "[unit][coordinator]") {
  lab l{3, many, narrow()};
  l.run();
  l.intend(1, proto::INTENT_RESTART);
  all(l);
  REQUIRE(count_of(l, stage::pausing) > at_once);
  auto p = l.owned_by(2);
  l.say_failed(p, "not today");
  l.step();
  REQUIRE(l.row(p).stage == stage::unassigned);
  l.step();
  CHECK(l.row(p).stage == stage::starting);
}

TEST_CASE("coordinator: facts that an entry has no room for are in the next",
          "[unit][coordinator]") {
  auto settings = narrow();
  settings.starts_max = many;
  lab l{1, many, settings};
  while (count_of(l, stage::starting) < static_cast<int>(many))
    l.step();
  report(l);
  int entries = 0;
  while (auto next = l.next()) {
    l.take(*next);
    REQUIRE(++entries < 50);
  }
  CHECK(entries == static_cast<int>(many) / per_entry);
  CHECK(count_of(l, stage::running) == static_cast<int>(many));
}

TEST_CASE("coordinator: a request waits when the entry is full",
          "[unit][coordinator]") {
  lab l{2, many, narrow()};
  l.run();
  auto p = l.owned_by(1);
  for (partition_id i = 0, asked = 0; asked < per_entry + 2; ++i)
    if (l.row(i).owner == node_id{1}) {
      l.move(i, 2, 100 + i);
      ++asked;
    }
  auto first = l.step();
  CHECK(rows_of(first) == per_entry);
  auto second = l.step();
  CHECK(rows_of(second) == 2);
  for (auto& one : l.leader.take_answers())
    CHECK(static_cast<errc>(one.reply.code()) == errc::none);
  CHECK(l.row(p).stage == stage::pausing);
}

TEST_CASE(
    "coordinator: a restart that is called off gives back all of very many "
    "partitions",
    "[unit][coordinator]") {
  lab l{2, 20'000};
  auto apply_all = [&] {
    while (auto next = l.next())
      l.take(*next);
  };
  while (count_of(l, stage::running) < 20'000) {
    apply_all();
    report(l);
  }
  l.intend(1, proto::INTENT_RESTART);
  apply_all();
  REQUIRE(count_of(l, stage::pausing) == 10'000);
  l.intend(1, proto::INTENT_UNSPECIFIED);
  apply_all(); // the node does not know yet
  CHECK(count_of(l, stage::pausing) == 10'000);
  l.pass(50ms);
  apply_all();
  CHECK(count_of(l, stage::pausing) == 0);
}

TEST_CASE("coordinator: the keepers of very many partitions are looked at in "
          "pieces, and those that are to move ahead of their turn",
          "[unit][coordinator]") {
  constexpr std::uint32_t piece = replica_planner::batch_max;
  cluster_settings wide;
  wide.entry_partitions_max = 4 * piece;
  lab l{3, 3 * piece + 1, wide, {}, "balanced", {}, durability::replicated};
  while (count_of(l, stage::running) < static_cast<int>(l.rows().size())) {
    all(l);
    report(l);
  }
  auto learners = [&] {
    return std::count_if(l.rows().begin(), l.rows().end(),
                         [](auto& a) { return bool{a.replicas->learner}; });
  };
  REQUIRE(learners() == 0);
  REQUIRE(l.leader.is_busy()); // the first piece had its turn before they ran
  auto heir = l.row(0).owner.value % 3 + 1;
  l.move(0, heir);
  for (auto so_far : {piece + 1, 2 * piece + 1, 2 * piece + 2, 3 * piece + 1}) {
    l.pass(100ms);
    all(l);
    CHECK(learners() == so_far);
    CHECK(l.row(0).replicas->learner == node_id{heir});
  }
}

TEST_CASE("coordinator: owners' wishes for other keepers fill half an entry, "
          "and those that are repeated nothing",
          "[unit][coordinator]") {
  lab l{3, many, narrow(), {}, "balanced", {}, durability::replicated};
  l.run();
  for (std::uint32_t i = 0; i < 18; ++i) {
    proto::CommandRequest what;
    auto& row = *what.mutable_map()->mutable_keep()->add_rows();
    auto& a = l.row(i % 6);
    row.set_region(1);
    row.set_partition(i % 6);
    row.set_epoch(a.epoch.value);
    to_proto(*a.replicas, *row.mutable_keepers());
    l.leader.request(l.now, {node_id{1}, 100 + i}, what, l.map);
  }
  for (int commands : {3, 3, 12})
    CHECK(lab::count(l.step(), proto::MapCommand::kKeep) == commands);
}

TEST_CASE("coordinator: no entry is larger than raft takes",
          "[unit][coordinator]") {
  lab l{3, 6};
  l.run();
  auto announce = [&](const std::string& name, std::size_t bytes) {
    proto::CommandRequest what;
    auto& cmd = *what.mutable_map()->mutable_announce_region();
    cmd.set_node(1);
    cmd.set_incarnation(1);
    region_settings region;
    region.name = name;
    region.partitions = 1;
    region.strategy = "own";
    region.strategy_options = {{"long", std::string(bytes, 'x')}};
    to_proto(region, *cmd.mutable_settings());
    l.leader.request(l.now, {node_id{1}, 100}, what, l.map);
  };
  announce("too large", 8 << 20);
  auto answers = l.leader.take_answers();
  REQUIRE(answers.size() == 1);
  CHECK_THAT(answers[0].reply.detail(), test::has_text("is the maximum"));
  announce("a", 900'000);
  announce("b", 7'700'000);
  announce("c", 900'000);
  for (int i = 0; i < 3; ++i) {
    auto entry = l.step();
    CHECK(lab::count(entry, proto::MapCommand::kAnnounceRegion) == 1);
  }
  CHECK(l.map.regions().size() == 4);
}

} // namespace troupe
