#include <test/catch.hpp>

#include <troupe/cluster/turn/backlog_meter.hpp>
#include <troupe/cluster/turn/deadlock_finder.hpp>

using namespace troupe;
using namespace std::chrono_literals;

namespace {

constexpr partition_key this_partition{region_id{1}, 0};

ask_chain chain_of(std::initializer_list<std::uint64_t> turns,
                   std::uint64_t begun_at = 1) {
  ask_chain out;
  for (auto turn : turns)
    out = out.awaited_by({this_partition, turn_id{turn}}, log_index{begun_at});
  return out;
}

/// Requests are told apart by their sizes.
turn_request task_for(std::string key, std::uint64_t name,
                      ask_chain chain = {}) {
  return {.key = std::move(key),
          .chain = std::move(chain),
          .router = node_id{1},
          .bytes = name,
          .can_wait = true};
}

turn_request read_for(std::string key, std::uint64_t name) {
  return {.key = std::move(key), .router = node_id{1}, .bytes = name};
}

std::vector<std::uint64_t> ready_in(turn_table& table) {
  std::vector<std::uint64_t> out;
  while (auto next = table.take_next())
    out.push_back(next->bytes);
  return out;
}

using names = std::vector<std::uint64_t>;

} // namespace

TEST_CASE("turn table: a key waits for its handler, in order", "[turn]") {
  turn_table table;
  table.begin_wait(turn_id{1}, task_for("a", 1), 0s);
  CHECK_FALSE(table.may_start(read_for("a", 2)));
  CHECK(table.may_start(task_for("b", 2)));
  table.add(read_for("a", 2));
  table.add(task_for("a", 3));
  CHECK(ready_in(table).empty());
  CHECK(table.load_by_router().at(node_id{1}).messages == 3);
  table.end_wait(turn_id{1});
  CHECK_FALSE(table.may_start(read_for("a", 4)));
  CHECK(ready_in(table) == names{2, 3});
  CHECK(table.empty());
  CHECK(table.load_by_router().empty());
}

TEST_CASE("turn table: only the innermost handler's calls back run", "[turn]") {
  turn_table table;
  table.begin_wait(turn_id{1}, task_for("a", 1), 0s);
  table.add(task_for("a", 9));
  REQUIRE(table.may_start(task_for("a", 2, chain_of({1}))));
  table.begin_wait(turn_id{2}, task_for("a", 2, chain_of({1})), 0s);
  CHECK(table.may_start(task_for("a", 3, chain_of({1, 2}))));
  REQUIRE_FALSE(table.may_start(task_for("a", 4, chain_of({1}))));
  table.add(task_for("a", 4, chain_of({1})));
  table.end_wait(turn_id{2});
  CHECK(ready_in(table) == names{4});
  table.end_wait(turn_id{1});
  CHECK(ready_in(table) == names{9});
}

TEST_CASE("turn table: ready keys alternate, and the empty key comes last",
          "[turn]") {
  turn_table table;
  for (std::uint64_t name : {1, 2, 3})
    table.add(read_for("hot", name));
  table.add(read_for("", 4));
  table.add(read_for("quiet", 5));
  CHECK(ready_in(table) == names{1, 5, 2, 3, 4});
}

TEST_CASE("turn table: a late request is expired, or overloaded if its queue "
          "has moved",
          "[turn]") {
  turn_table table;
  table.begin_wait(turn_id{1}, task_for("a", 1), 0s);
  table.add(task_for("a", 2));
  auto request = task_for("a", 3);
  request.limit = {1s, 2s};
  table.add(std::move(request));
  bool has_moved = GENERATE(false, true);
  if (has_moved) {
    table.end_wait(turn_id{1});
    table.begin_wait(turn_id{2}, *table.take_next(), 1s);
  }
  CHECK_FALSE(table.take_late(1900ms));
  auto late = table.take_late(1950ms);
  REQUIRE(late);
  CHECK(late->code == (has_moved ? errc::overloaded : errc::expired));
}

TEST_CASE("turn table: a stop holds what can wait, unless its chain has begun",
          "[turn]") {
  turn_table table;
  table.prepare_stop(log_index{10}, 0s, false);
  CHECK(table.may_start(read_for("a", 1)));
  CHECK(table.may_start(task_for("a", 1, chain_of({7}, 10))));
  CHECK_FALSE(table.may_start(task_for("a", 1, chain_of({7}, 11))));
  table.add(task_for("a", 1));
  table.add(read_for("a", 2));
  CHECK(ready_in(table).empty());
  CHECK(table.is_quiet());
  SECTION("a chain that has begun takes the messages before it along") {
    table.add(task_for("a", 3, chain_of({7}, 10)));
    CHECK_FALSE(table.is_quiet());
    CHECK(ready_in(table) == names{1, 2, 3});
  }
  SECTION("after the seal, it does not") {
    table.seal();
    table.add(task_for("a", 3, chain_of({7}, 10)));
    CHECK(ready_in(table).empty());
    CHECK(table.take_all().size() == 3);
  }
  SECTION("it is cancelled") {
    table.cancel_stop();
    CHECK(ready_in(table) == names{1, 2});
  }
}

TEST_CASE("deadlock finder: a cycle has one victim, and a line has none",
          "[turn]") {
  turn_table table;
  deadlock_finder finder{table, this_partition, "r"};
  table.begin_wait(turn_id{1}, task_for("a", 0), 0s);
  table.begin_wait(turn_id{2}, task_for("b", 0), 0s);
  table.begin_wait(turn_id{3}, task_for("c", 0), 0s);
  table.add(task_for("b", 12, chain_of({1})));
  table.add(task_for("c", 23, chain_of({2})));
  bool is_cycle = GENERATE(false, true);
  if (is_cycle)
    table.add(task_for("a", 31, chain_of({3})));
  CHECK(finder.tick(100ms).probes.empty());
  auto effects = finder.tick(500ms);
  for (std::size_t i = 0; i < effects.probes.size(); ++i) {
    auto more = finder.on(effects.probes[i].second, 500ms);
    std::ranges::move(more.probes, std::back_inserter(effects.probes));
    std::ranges::move(more.victims, std::back_inserter(effects.victims));
  }
  REQUIRE(effects.victims.size() == (is_cycle ? 1 : 0));
  for (auto& one : effects.victims) {
    CHECK(one.request.bytes == 23);
    for (auto* key : {"r 'a'", "r 'b'", "r 'c'"})
      CHECK(one.why.contains(key));
  }
}

TEST_CASE("backlog meter: only slow handlers with others behind them count",
          "[turn]") {
  auto is_slow = [](boot_time each, bool others_wait) {
    backlog_meter meter;
    for (int i = 1; i < 5000; ++i)
      meter.message_begins(i * each, others_wait);
    return meter.is_slow();
  };
  CHECK(is_slow(100us, true));
  CHECK_FALSE(is_slow(100us, false));
  CHECK_FALSE(is_slow(10us, true));
}
