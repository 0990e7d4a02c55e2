// Who votes in the group of coordinators.
#include <algorithm>
#include <map>
#include <random>
#include <string>

#include <test/catch.hpp>

#include <troupe/cluster/coordinator/voter_plan.hpp>

#include "words.hpp"

using namespace troupe;
using namespace std::chrono_literals;

namespace {

struct group {
  shard_map map;
  raft::configuration members;
  std::set<node_id> caught_up;
  std::set<node_id> leaving;
  std::set<node_id> silent;
  std::uint64_t at = 1;

  explicit group(std::uint64_t nodes) {
    std::vector<troupe::founder> founders;
    proto::MapEntry entry;
    for (std::uint64_t i = 1; i <= nodes; ++i) {
      founders.push_back(
          {node_id{i}, "u" + std::to_string(i), "n" + std::to_string(i), ""});
      auto& up = *entry.add_commands()->mutable_node_up();
      up.set_node(i);
      up.set_incarnation(1);
      (i <= 3 ? members.voters : members.learners).push_back(node_id{i});
      caught_up.insert(node_id{i});
    }
    map = shard_map::found("c", founders, log_index{1});
    map.apply(log_index{++at}, entry);
  }
  void kill(std::uint64_t id) {
    proto::MapEntry entry;
    entry.add_commands()->mutable_node_down()->set_node(id);
    entry.mutable_commands(0)->mutable_node_down()->set_incarnation(1);
    map.apply(log_index{++at}, entry);
  }
  /// These host a region from now on, with the weight.
  void host(std::uint64_t first, std::uint64_t last, double weight,
            const char* zone = nullptr) {
    proto::MapEntry entry;
    for (auto id = first; id <= last; ++id) {
      auto& up = *entry.add_commands()->mutable_node_up();
      up.set_node(id);
      up.set_incarnation(1);
      up.set_weight(weight);
      if (zone) {
        up.add_labels()->set_name("zone");
        up.mutable_labels(0)->set_value(zone);
      }
      auto& host = *entry.add_commands()->mutable_announce_region();
      host.set_node(id);
      host.set_incarnation(1);
      host.mutable_settings()->set_partitions(1);
      host.set_hosts(true);
    }
    map.apply(log_index{++at}, entry);
  }
  bool has_quorum() const {
    auto up = std::count_if(
        members.voters.begin(), members.voters.end(),
        [&](node_id id) { return map.node(id)->liveness == liveness::up; });
    return 2 * static_cast<std::size_t>(up) > members.voters.size();
  }
  void settle(std::uint64_t leader) {
    for (int i = 0; i < 50; ++i) {
      auto change = next_member_change(map, members, node_id{leader}, caught_up,
                                       leaving, silent);
      if (!change)
        return;
      bool decides = has_quorum();
      std::erase(members.voters, change->member);
      std::erase(members.learners, change->member);
      auto& to = change->op == raft::change_op::add_voter ? members.voters
                                                          : members.learners;
      if (change->op != raft::change_op::remove)
        to.insert(std::lower_bound(to.begin(), to.end(), change->member),
                  change->member);
      CHECK((has_quorum() || !decides));
    }
    FAIL("the plan does not end");
  }
};

} // namespace

TEST_CASE("voters: three, or five of five and more", "[unit][coordinator]") {
  group small{4};
  small.settle(1);
  CHECK(small.members.voters.size() == 3);
  group large{5};
  large.settle(1);
  CHECK(large.members.voters.size() == 5);
}

TEST_CASE("voters: those are awaited that the plan would give a vote",
          "[unit][coordinator]") {
  group x{4};
  x.host(1, 3, 1);
  CHECK(awaited_voters(x.map, x.members).empty());
  x.kill(3);
  CHECK(awaited_voters(x.map, x.members).empty()); // n4 only sends
  x.host(4, 4, 1);
  CHECK(awaited_voters(x.map, x.members) == std::vector{node_id{4}});
  x.settle(1);
  CHECK(awaited_voters(x.map, x.members).empty());
}

TEST_CASE("voters: a node of the weight 0 votes where it makes three",
          "[unit][coordinator]") {
  auto [nodes, weighty, voters] =
      GENERATE(Catch::Generators::table<unsigned, unsigned, unsigned>(
          {{3, 2, 3}, {2, 1, 1}, {5, 3, 3}, {5, 2, 3}, {6, 1, 3}}));
  group g{nodes};
  g.members.voters = {node_id{1}};
  g.members.learners.clear();
  g.host(1, weighty, 100);
  g.host(weighty + 1, nodes, 0);
  g.settle(1);
  CHECK(g.members.voters.size() == voters);
  CHECK(g.members.voters.back().value == voters);
  if (nodes == 5 && weighty == 2) {
    g.kill(2);
    g.settle(1);
    CHECK(g.members.voters == std::vector{node_id{1}, node_id{3}, node_id{4}});
  }
}

TEST_CASE("voters: one of the weight 0 that is down does not make three",
          "[unit][coordinator]") {
  group g{3};
  g.members.voters = {node_id{1}};
  g.members.learners.clear();
  g.host(1, 1, 100);
  g.host(2, 3, 0);
  g.kill(2);
  g.settle(1);
  CHECK(g.members.voters == std::vector{node_id{1}});
}

TEST_CASE("voters: who is down loses its vote before one of the weight 0",
          "[unit][coordinator]") {
  group g{4};
  g.host(1, 2, 100);
  g.host(3, 3, 0);
  g.kill(1);
  g.host(4, 4, 100);
  g.settle(2);
  CHECK(g.members.voters == std::vector{node_id{2}, node_id{3}, node_id{4}});
}

TEST_CASE("voters: a leader that is one too many knows it",
          "[unit][coordinator]") {
  group g{4};
  auto too_many = [&](std::uint64_t id) {
    return is_one_too_many(g.map, g.members, node_id{id}, g.leaving, true);
  };
  g.host(1, 1, 0);
  g.host(2, 3, 100);
  CHECK_FALSE(too_many(1));
  g.host(4, 4, 100);
  g.settle(1);
  CHECK(too_many(1));
  CHECK_FALSE(too_many(2));
  g.kill(2);
  CHECK_FALSE(too_many(1));
}

TEST_CASE("voters: [AR-12] as nodes die one after another, those who live take "
          "over",
          "[unit][coordinator]") {
  group g{10};
  g.settle(10);
  for (std::uint64_t dead = 1; dead <= 7; ++dead) {
    g.kill(dead);
    g.settle(10);
    for (auto id : g.members.voters)
      CHECK(id.value > dead);
  }
  CHECK(g.members.voters.size() == 3);
  g.kill(8);
  g.settle(10);
  CHECK(g.members.voters.size() == 3); // two of three are a quorum
}

TEST_CASE("voters: a leader that is not up yet has one in its place, who stays",
          "[unit][coordinator]") {
  group g{5};
  g.kill(1);
  g.settle(1);
  CHECK(g.members.voters.size() == 4);
}

TEST_CASE("voters: nobody is let go whose vote the others need: who is down "
          "loses its own first",
          "[unit][coordinator]") {
  group g{6};
  g.settle(1);
  g.kill(6);
  g.settle(1);
  REQUIRE(g.members.voters.size() == 5);
  auto votes = [&](std::uint64_t id) {
    auto& all = g.members.voters;
    return std::binary_search(all.begin(), all.end(), node_id{id});
  };
  SECTION("one is dead, one goes") {
    g.kill(5);
    g.leaving = {node_id{4}};
    g.settle(1);
    CHECK(g.members.voters == std::vector{node_id{1}, node_id{2}, node_id{3}});
    CHECK(g.members.learners == std::vector{node_id{5}, node_id{6}});
  }
  SECTION("one goes, and two may have died") {
    g.leaving = {node_id{4}};
    g.silent = {node_id{3}, node_id{5}};
    g.settle(1);
    CHECK(votes(4));
    g.silent = {};
    if (GENERATE(false, true)) {
      g.kill(3);
      g.kill(5);
    }
    g.settle(1);
    CHECK_FALSE(votes(4));
  }
  SECTION("more are down than may be missed: who may come back is waited for") {
    for (std::uint64_t id : {2, 3, 4})
      g.kill(id);
    g.leaving = {node_id{2}};
    g.settle(1);
    CHECK(g.members.voters.size() == 5);
  }
}

TEST_CASE("voters: one of three that stops keeps its vote, unless another can "
          "take it",
          "[unit][coordinator]") {
  group g{4};
  g.settle(1);
  g.leaving = {node_id{2}};
  SECTION("another can") {
    g.settle(1);
    CHECK(g.members.voters == std::vector{node_id{1}, node_id{3}, node_id{4}});
  }
  SECTION("none can, or not yet") {
    if (GENERATE(false, true))
      g.kill(4);
    else
      g.caught_up.erase(node_id{4});
    g.settle(1);
    CHECK(g.members.voters == std::vector{node_id{1}, node_id{2}, node_id{3}});
  }
}

TEST_CASE(
    "voters: one that has said what it hosts is not taken for a successor",
    "[unit][coordinator]") {
  group g{4};
  g.host(1, 3, 100);
  auto keeps = [&] {
    return keeps_vote(g.map, g.members, node_id{2}, {node_id{2}}, false);
  };
  CHECK_FALSE(keeps());
  g.host(4, 4, 0);
  CHECK(keeps());
}

TEST_CASE("voters: the only one does not leave members behind",
          "[unit][coordinator]") {
  group g{2};
  g.members.voters = {node_id{1}};
  g.kill(2);
  CHECK(keeps_vote(g.map, g.members, node_id{1}, {node_id{1}}, true));
}

TEST_CASE("voters: who is about to restart gets no vote",
          "[unit][coordinator]") {
  group g{4};
  proto::MapEntry entry;
  auto& wish = *entry.add_commands()->mutable_set_intent();
  wish.set_node(4);
  wish.set_intent(proto::INTENT_RESTART);
  g.map.apply(log_index{++g.at}, entry);
  g.kill(3);
  g.settle(1);
  CHECK(g.members.learners == std::vector{node_id{4}});
}

TEST_CASE("voters: who has no disk of its own, or hosts nothing, does not vote",
          "[unit][coordinator]") {
  group g{6};
  bool disk = GENERATE(false, true);
  proto::MapEntry entry;
  for (std::uint64_t id = 1; id <= 6; ++id) {
    bool server = id > 3;
    auto& up = *entry.add_commands()->mutable_node_up();
    up.set_node(id);
    up.set_incarnation(1);
    up.set_lease_ms(1000);
    up.set_weight(100);
    up.set_keeps_disk(server || disk);
    auto& region = *entry.add_commands()->mutable_announce_region();
    region.set_node(id);
    region.set_incarnation(1);
    region.mutable_settings()->set_name("r");
    region.set_hosts(server || !disk);
  }
  g.map.apply(log_index{++g.at}, entry);
  g.settle(4);
  CHECK(g.members.voters == std::vector{node_id{4}, node_id{5}, node_id{6}});
  g.kill(5);
  g.settle(4);
  CHECK(g.members.voters == std::vector{node_id{4}, node_id{5}, node_id{6}});
}

TEST_CASE("voters: between two zones one of the weight 0 in a third decides",
          "[unit][coordinator]") {
  std::uint64_t in_a = GENERATE(1, 2, 3, 4);
  std::uint64_t in_b = GENERATE(2, 3);
  CAPTURE(in_a, in_b);
  auto both = in_a + in_b;
  group g{both + 2};
  g.host(1, in_a, 100, "a");
  g.host(in_a + 1, both, 100, "b");
  g.host(both + 1, both + 2, 0, "c");
  g.settle(1);
  std::map<std::string_view, std::size_t> voters;
  for (auto id : g.members.voters)
    ++voters[g.map.node(id)->zone()];
  CHECK(voters["c"] == 1);
  CHECK(2 * std::max(voters["a"], voters["b"]) < g.members.voters.size());
}

TEST_CASE("voters: they are spread over zones", "[unit][coordinator]") {
  auto* kind = GENERATE("zone", "troupe.machine");
  auto seed = GENERATE(range(0, 40));
  CAPTURE(seed);
  std::mt19937 luck{static_cast<unsigned>(seed)};
  group g{9};
  proto::MapEntry entry;
  std::map<node_id, std::string> zones;
  for (std::uint64_t id = 1; id <= 9; ++id) {
    auto& zone = zones[node_id{id}];
    zone = id <= 3 ? std::string(1, "abc"[id - 1])
                   : std::string(1, "abc"[luck() % 3]);
    auto& up = *entry.add_commands()->mutable_node_up();
    up.set_node(id);
    up.set_incarnation(1);
    auto& label = *up.add_labels();
    label.set_name(kind);
    label.set_value(zone);
  }
  g.map.apply(log_index{++g.at}, entry);
  g.settle(1 + luck() % 9);
  std::map<std::string, int> nodes, voters;
  for (auto& [id, zone] : zones)
    ++nodes[zone];
  for (auto id : g.members.voters)
    ++voters[zones[id]];
  REQUIRE(g.members.voters.size() == 5);
  for (auto& [zone, n] : nodes)
    CHECK(voters[zone] >= std::min(n, 1)); // no zone's loss takes them all
  for (auto& [zone, n] : voters)
    CHECK(n <= 3);
}

TEST_CASE("voters: one that was forgotten stays while it may make the majority",
          "[unit][coordinator]") {
  group g{3};
  g.kill(3);
  proto::MapEntry entry;
  entry.add_commands()->mutable_node_left()->set_node(3);
  entry.mutable_commands(0)->mutable_node_left()->set_incarnation(1);
  g.map.apply(log_index{++g.at}, entry);
  std::size_t voters = 3;
  SECTION("the other one is down") {
    g.kill(2);
  }
  SECTION("it is not heard") {
    g.silent = {node_id{2}};
  }
  SECTION("it is there") {
    voters = 2;
  }
  g.settle(1);
  CHECK(g.members.voters.size() == voters);
}

TEST_CASE("voters: one of three waits for a successor, but not for long",
          "[unit][coordinator]") {
  coordinator_lab l{4};
  l.members.voters.pop_back();
  l.members.learners = {node_id{4}};
  l.intend(2, proto::INTENT_DRAIN);
  l.run();
  ask_to_leave(l, 2);
  l.run_for(4s);
  CHECK(l.map.is_up(node_id{2}));
  ask_to_leave(l, 2);
  l.run_for(2s);
  CHECK(l.map.node(node_id{2})->liveness == liveness::down);
}

TEST_CASE("voters: none stops with its vote while another is about to lose one",
          "[unit][coordinator]") {
  coordinator_lab l{4};
  l.intend(4, proto::INTENT_DRAIN);
  proto::MapEntry entry;
  auto& stops = *entry.add_commands()->mutable_set_intent();
  stops.set_node(3);
  stops.set_intent(proto::INTENT_RESTART);
  stops.set_cause(stored_text(cause_kind::stop_without_successor));
  l.apply(entry);
  l.run();
  ask_to_leave(l, 4);
  l.run_for(100ms);
  ask_to_leave(l, 3);
  l.run_for(1s);
  CHECK(l.map.is_up(node_id{3}));
  std::erase(l.members.voters, node_id{4});
  l.run_for(1s);
  CHECK_FALSE(l.map.is_up(node_id{3}));
}

TEST_CASE("voters: one that must save its partitions stays in the group",
          "[unit][coordinator]") {
  coordinator_lab l{2};
  l.run();
  l.intend(1, proto::INTENT_DRAIN);
  ask_to_leave(l, 2);
  l.run_for(1s);
  REQUIRE(l.row(l.owned_by(2)).stage == stage::running);
  CHECK(l.leader.leaving().empty());
}

TEST_CASE("voters: the last one with a disk leaves its vote to none without",
          "[unit][coordinator]") {
  group g{2};
  proto::MapEntry entry;
  for (std::uint64_t id : {1, 2}) {
    auto& up = *entry.add_commands()->mutable_node_up();
    up.set_node(id);
    up.set_incarnation(1);
    up.set_lease_ms(1000);
    up.set_keeps_disk(id == 1);
  }
  g.map.apply(log_index{++g.at}, entry);
  g.settle(1);
  g.kill(1);
  g.settle(1);
  CHECK(g.members.voters == std::vector{node_id{1}});
}
