#include <algorithm>

#include <test/catch.hpp>

#include "host_lab.hpp"

using namespace troupe;
using namespace troupe::host_words;

namespace {

template <class Effect>
const Effect* only(const std::vector<host_effect>& effects) {
  return effects.size() == 1 ? std::get_if<Effect>(&effects[0]) : nullptr;
}

partition_host running(std::uint64_t self) {
  partition_host h{node_id{self}, incarnation{1}};
  h.learn(key, row(stage::starting, self, 5));
  REQUIRE(only<start_actor>(h.take()));
  h.started(key, epoch{5});
  REQUIRE(h.facts().started_size() == 1);
  h.learn(key, row(stage::running, self, 5));
  REQUIRE_FALSE(h.facts_open() > 0);
  return h;
}

} // namespace

TEST_CASE("host: a state is confirmed when it was acknowledged, kept until "
          "another runs",
          "[unit][move]") {
  auto h = running(1);
  h.learn(key, row(stage::pausing, 1, 5, 2));
  REQUIRE(only<stop_actor>(h.take()));
  h.stopped(key, epoch{5}, state());
  REQUIRE(only<send_state>(h.take()));
  CHECK_FALSE(h.facts_open() > 0);
  h.state_taken(node_id{2}, key, epoch{5});
  CHECK(h.facts().confirmed_size() == 1);
  h.learn(key, row(stage::starting, 2, 8, 0, 1, 5));
  CHECK(h.take().empty());
  h.learn(key, row(stage::starting, 3, 9, 0, 1, 5));
  auto effects = h.take();
  REQUIRE(only<send_state>(effects));
  CHECK(only<send_state>(effects)->to == node_id{3});
}

TEST_CASE("host: news are said once, facts until the map has them",
          "[unit][move]") {
  partition_host h{node_id{1}, incarnation{1}};
  for (partition_id p = 0; p < 3; ++p) {
    partition_key one{region_id{1}, p};
    h.learn(one, row(stage::starting, 1, 5));
    CHECK_FALSE(h.has_news());
    h.started(one, epoch{5});
    REQUIRE(h.has_news());
    CHECK(h.take_news().started_size() == 1);
    CHECK_FALSE(h.has_news());
  }
  CHECK(h.facts().started_size() == 3);
  h.learn({region_id{1}, 1}, row(stage::running, 1, 5));
  CHECK(h.facts().started_size() == 2);
}

TEST_CASE("host: of more facts than are told at a time each is told in its "
          "turn, and a new one at once",
          "[unit][move]") {
  partition_host h{node_id{1}, incarnation{1}};
  auto start = [&](std::uint32_t region, partition_id p) {
    partition_key one{region_id{region}, p};
    h.learn(one, row(stage::starting, 1, 5));
    h.started(one, epoch{5});
  };
  for (partition_id p = 1; p < 5; ++p)
    for (std::uint32_t region : {1, 2})
      start(region, p);
  REQUIRE(h.next_facts(8).started_size() == 8); // none is new any more
  std::vector<partition_key> told;
  std::uint64_t end = 0;
  auto next = [&] {
    auto part = h.next_facts(3);
    CHECK(part.begin() == end);
    end = part.end();
    for (auto& said : part.started())
      told.push_back({region_id{said.region()}, said.partition()});
    return part.started_size();
  };
  CHECK(next() == 3);
  start(1, 0); // its turn is over, but it is new
  CHECK(next() == 3);
  CHECK(told[3] == partition_key{region_id{1}, 0});
  told.erase(told.begin() + 3);
  h.learn({region_id{2}, 3}, row(stage::running, 1, 5));
  CHECK(next() == 2);
  CHECK(end == 0);
  CHECK(told.size() == 7);
  CHECK(std::is_sorted(told.begin(), told.end()));
  CHECK(next() == 3);
  CHECK(told.back() == partition_key{region_id{1}, 2});
  for (partition_id p = 0; p < 5; ++p)
    h.learn({region_id{1}, p}, row(stage::running, 1, 5));
  auto all = h.next_facts(3); // they fit again
  CHECK(all.started_size() == 3);
  CHECK(all.begin() == 0);
  CHECK(all.end() == 0);
}

TEST_CASE("host: [R-8] an actor that does not end is named once",
          "[unit][move]") {
  auto h = running(1);
  CHECK(h.overruns(boot_time{100}, boot_time{50}).empty());
  SECTION("told to stop") {
    h.learn(key, row(stage::pausing, 1, 5, 2));
  }
  SECTION("killed") {
    h.learn(key, row(stage::running, 2, 9));
  }
  h.take();
  CHECK(h.overruns(boot_time{200}, boot_time{50}).empty());
  CHECK(h.overruns(boot_time{250}, boot_time{50}).empty());
  auto late = h.overruns(boot_time{251}, boot_time{50});
  REQUIRE(late.size() == 1);
  CHECK(late[0].key == key);
  CHECK(late[0].epoch == epoch{5});
  CHECK(late[0].since == boot_time{200});
  CHECK(h.overruns(boot_time{999}, boot_time{50}).empty());
  h.stopped(key, epoch{5}, std::nullopt);
  CHECK(h.overruns(boot_time{9999}, boot_time{50}).empty());
}

TEST_CASE("host: a start does not overrun while others end theirs",
          "[unit][move]") {
  auto h = running(1);
  for (partition_id p = 10; p < 20; ++p)
    h.learn({region_id{1}, p}, row(stage::starting, 1, 5));
  boot_time now{100};
  for (partition_id p = 10; p < 19; ++p, now += boot_time{30}) {
    h.started({region_id{1}, p}, epoch{5});
    CHECK(h.overruns(now, boot_time{50}).empty());
  }
  CHECK(h.overruns(now + boot_time{30}, boot_time{50}).size() == 1);
}

TEST_CASE("host: other starts do not excuse one for ever", "[unit][move]") {
  auto h = running(1);
  h.learn({region_id{1}, 9}, row(stage::starting, 1, 5));
  std::size_t late = 0;
  for (partition_id p = 10; p < 100; ++p) {
    h.learn({region_id{1}, p}, row(stage::starting, 1, 5));
    h.started({region_id{1}, p}, epoch{5});
    late += h.overruns(boot_time{30 * p}, boot_time{50}).size();
  }
  CHECK(late == 1);
}

TEST_CASE("host: it counts the actors that have been ending for long, by where "
          "their partitions go",
          "[unit][move]") {
  auto h = running(1);
  h.overruns(boot_time{100}, boot_time{999});
  CHECK(h.lingering(boot_time{900}, boot_time{50}).empty());
  h.learn(key, row(stage::pausing, 1, 5, 2));
  CHECK(h.lingering(boot_time{900}, boot_time{50}).empty());
  h.overruns(boot_time{1000}, boot_time{999});
  CHECK(h.lingering(boot_time{1049}, boot_time{50}).empty());
  CHECK(h.lingering(boot_time{1050}, boot_time{50})
        == std::map<node_id, std::uint32_t>{{node_id{2}, 1}});
  h.learn(key, row(stage::starting, 1, 7)); // rolled back
  CHECK(h.lingering(boot_time{1050}, boot_time{50})
        == std::map<node_id, std::uint32_t>{{node_id{1}, 1}});
  h.stopped(key, epoch{5}, partition_state{});
  CHECK(h.lingering(boot_time{1050}, boot_time{50}).empty());
}

TEST_CASE("host: a receiver that was started anew gets the state again",
          "[unit][move]") {
  auto h = running(1);
  h.learn(key, row(stage::pausing, 1, 5, 2));
  h.stopped(key, epoch{5}, state());
  h.take();
  h.state_taken(node_id{2}, key, epoch{5});
  h.session_ended(node_id{2});
  CHECK(only<send_state>(h.take()));
  CHECK_FALSE(h.facts_open() > 0);
}

TEST_CASE("host: a rollback that comes by a snapshot still stops and saves",
          "[unit][move]") {
  auto h = running(1);
  h.learn(key, row(stage::starting, 1, 9, 0, 1, 5));
  REQUIRE(only<stop_actor>(h.take()));
  h.stopped(key, epoch{5}, state());
  auto effects = h.take();
  REQUIRE(only<start_actor>(effects));
  CHECK(only<start_actor>(effects)->state.present);
  CHECK(only<start_actor>(effects)->epoch == epoch{9});
}

TEST_CASE("host: a new owner waits for the state, and not in vain",
          "[unit][move]") {
  partition_host h{node_id{2}, incarnation{1}};
  h.learn(key, row(stage::starting, 2, 8, 0, 1, 5));
  CHECK(h.take().empty());
  SECTION("it comes") {
    h.state_arrived(node_id{1}, key, epoch{5}, state());
    auto effects = h.take();
    REQUIRE(effects.size() == 2);
    CHECK(std::holds_alternative<acknowledge_state>(effects[0]));
    CHECK(std::holds_alternative<start_actor>(effects[1]));
  }
  SECTION("who held it is lost") {
    h.lost({node_id{1}});
    REQUIRE(h.facts().failed_size() == 1);
    CHECK(h.facts().failed(0).unstarted());
  }
  SECTION("it does not come in time") {
    h.give_up_states(boot_time{100}, boot_time{50});
    h.give_up_states(boot_time{150}, boot_time{50});
    CHECK_FALSE(h.facts_open() > 0);
    SECTION("and is said to fail, once it is too late for good") {
      h.give_up_states(boot_time{151}, boot_time{50});
      REQUIRE(h.facts().failed_size() == 1);
      CHECK(h.facts().failed(0).unstarted());
      CHECK(h.facts().failed(0).epoch() == 8);
      h.state_arrived(node_id{1}, key, epoch{5}, state());
      CHECK(only<acknowledge_state>(h.take()));
      h.learn(key, row(stage::starting, 2, 11, 0, 2, 5));
      CHECK(only<start_actor>(h.take()));
    }
    SECTION("another assignment is waited for as long") {
      h.learn(key, row(stage::starting, 2, 9, 0, 3, 5));
      h.give_up_states(boot_time{160}, boot_time{50});
      h.give_up_states(boot_time{210}, boot_time{50});
      CHECK_FALSE(h.facts_open() > 0);
      h.give_up_states(boot_time{211}, boot_time{50});
      CHECK(h.facts().failed_size() == 1);
    }
  }
}

TEST_CASE("host: [R-8] an actor that does not start is named once",
          "[unit][move]") {
  partition_host h{node_id{1}, incarnation{1}};
  h.learn(key, row(stage::starting, 1, 5));
  h.take();
  CHECK(h.overruns(boot_time{100}, boot_time{50}).empty());
  auto late = h.overruns(boot_time{151}, boot_time{50});
  REQUIRE(late.size() == 1);
  CHECK(late[0].starts);
  CHECK(h.overruns(boot_time{999}, boot_time{50}).empty());
  SECTION("it starts after all") {
    h.started(key, epoch{5});
    CHECK(h.overruns(boot_time{9999}, boot_time{50}).empty());
  }
  SECTION("it is killed, and does not end either") {
    h.learn(key, row(stage::starting, 2, 9));
    h.take();
    CHECK(h.overruns(boot_time{1000}, boot_time{50}).empty());
    auto again = h.overruns(boot_time{1051}, boot_time{50});
    REQUIRE(again.size() == 1);
    CHECK_FALSE(again[0].starts);
  }
}

TEST_CASE("host: a copy of a state without an owner is offered",
          "[unit][move]") {
  partition_host h{node_id{2}, incarnation{1}};
  h.state_arrived(node_id{1}, key, epoch{5}, state());
  h.learn(key, row(stage::starting, 2, 8, 0, 1, 5));
  h.take();
  h.failed(key, epoch{8}, "no");
  REQUIRE(h.facts().failed_size() == 1);
  CHECK_FALSE(h.facts().failed(0).unstarted());
  auto orphan = row(stage::unassigned, 0, 8, 2, 1, 5);
  orphan.owner_incarnation = {};
  h.learn(key, orphan);
  CHECK(h.facts().holding_size() == 1);
}

TEST_CASE("host: [R-3] [SF-10] what names another epoch or incarnation is "
          "ignored",
          "[unit][move]") {
  auto h = running(1);
  h.started(key, epoch{4});
  h.stopped(key, epoch{4}, state());
  h.failed(key, epoch{4}, "no");
  h.state_taken(node_id{2}, key, epoch{4});
  CHECK(h.take().empty());
  CHECK_FALSE(h.facts_open() > 0);
  partition_host next{node_id{1}, incarnation{2}};
  next.learn(key, row(stage::starting, 1, 5));
  CHECK(next.take().empty());
  h.learn(key, row(stage::running, 3, 9));
  CHECK(only<kill_actor>(h.take()));
}

TEST_CASE("host: a partition that is cut off its region is killed, and leaves "
          "nothing",
          "[unit][move]") {
  auto h = running(1);
  h.take();
  if (GENERATE(true, false)) { // by an entry, or by a snapshot
    h.forget(key);
  } else {
    h.forget_unless({{region_id{1}, 1}});
    CHECK(h.take().empty());
    h.forget_unless({{region_id{1}, 0}});
  }
  auto effects = h.take();
  REQUIRE(only<kill_actor>(effects));
  CHECK(only<kill_actor>(effects)->epoch == epoch{5});
  CHECK_FALSE(h.facts_open() > 0);
  bool back = GENERATE(false, true);
  if (back) { // another begins only when this one has stopped
    h.learn(key, row(stage::starting, 1, 9));
    CHECK(h.take().empty());
  }
  CHECK(h.alive() == 1);
  h.stopped(key, epoch{5}, std::nullopt);
  CHECK(bool(only<start_actor>(h.take())) == back);
  CHECK(h.alive() == (back ? 1 : 0));
}

TEST_CASE("host: what a start that gave way has read is not used again",
          "[unit][move]") {
  host_lab a{1};
  auto start_from = [&](std::uint64_t source, std::uint64_t at) {
    auto now = row(stage::starting, 1, at, 0, source, 5);
    now.replicas = replica_set{{node_id{1}, node_id{2}}, {}, {}};
    a.learn(now);
  };
  start_from(1, 6);
  a.h.read(key, first, {state()});
  REQUIRE(a.did() == "read5 load6 ");
  a.h.gives_way(key, epoch{6}, node_id{2}, "it has more");
  CHECK_THAT(a.did(), troupe::test::has_text("kill6"));
  CHECK(a.h.facts().failed_size() == 0); // the actor may still be running
  a.h.stopped(key, epoch{6}, std::nullopt);
  REQUIRE(a.h.facts().failed_size() == 1);
  CHECK(a.h.facts().failed(0).source() == 2);
  bool early = GENERATE(false, true); // its map may be ahead
  if (early)
    a.h.state_arrived(node_id{2}, key, first, state());
  start_from(2, 7);
  if (!early) {
    CHECK_THAT(a.did(), !troupe::test::has_text("load"));
    a.h.state_arrived(node_id{2}, key, first, state());
  }
  CHECK_THAT(a.did(), troupe::test::has_text("load7"));
}
