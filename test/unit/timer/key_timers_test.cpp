#include <test/catch.hpp>

#include <format>
#include <random>
#include <vector>

#include <troupe/cluster/timer/key_timers.hpp>

using namespace std::chrono_literals;
using troupe::key_timer;
using troupe::key_timers;

namespace {

constexpr key_timers::time start{1000h};

std::vector<std::string> listed(const key_timers& table) {
  std::vector<std::string> out;
  table.each([&](const key_timer& one) {
    out.push_back(std::format("{}|{}|{}|{}|{}|{}", one.key, one.name, one.data,
                              one.due - start, one.period, one.failures));
  });
  std::ranges::sort(out);
  return out;
}

} // namespace

TEST_CASE("key timers: they are taken in the order of their times",
          "[unit][timer]") {
  key_timers table;
  table.set({"ab", "c", "T", "late", start + 2s}, start);
  table.set({"a", "bc", "T", "first", start + 1s}, start);
  table.set({"b", "c", "T", "second", start + 1s}, start);
  CHECK_FALSE(table.take_due(start + 999ms));
  for (auto data : {"first", "second", "late"})
    CHECK(table.find(table.take_due(start + 2s).value()).value().data == data);
  CHECK(table.size() == 3);
}

TEST_CASE("key timers: a replaced timer voids its ticket", "[unit][timer]") {
  key_timers table;
  table.set({"k", "a", "T", "old", start}, start);
  auto ticket = table.take_due(start).value();
  table.set({"k", "a", "T", "new", start + 1s}, start);
  CHECK_FALSE(table.find(ticket));
  table.consume(ticket, start);
  table.release(ticket);
  CHECK(table.next_due() == start + 1s);
}

TEST_CASE("key timers: neither a failure nor a delay changes the phase",
          "[unit][timer]") {
  key_timers table;
  table.set({"k", "a", "T", {}, start + 10s, 10s}, start);
  auto now = start + 10s;
  for (auto pause : {1s, 2s, 4s, 8s}) {
    auto ticket = table.take_due(now).value();
    table.fail(ticket, now);
    table.release(ticket);
    CHECK(table.next_due() == (now += pause));
  }
  auto ticket = table.take_due(now).value();
  table.consume(ticket, now);
  table.consume(ticket, now);
  table.fail(ticket, now);
  table.release(ticket);
  CHECK(table.next_due() == start + 30s);
  table.limit_periods(start - 1h);
  CHECK(table.next_due() == start - 1h + 10s);
}

TEST_CASE("key timers: the changes rebuild the table", "[unit][timer]") {
  std::mt19937 random{1};
  key_timers table, copy;
  auto now = start;
  table.on_change = [&](const key_timer& change) { copy.load(change, now); };
  std::vector<key_timers::ticket> tickets{0};
  for (int step = 0; step < 3000; ++step) {
    now += random() % 300 * 1ms;
    auto key = std::to_string(random() % 5), data = std::to_string(step);
    auto period = random() % 2 * 2s;
    auto ticket = tickets[tickets.size() - 1 - random() % 3 % tickets.size()];
    switch (random() % 7) {
    case 0:
      table.set({key, "a", "T", data, now + 1s, period}, now);
      break;
    case 1:
      table.set({key, "a"}, now);
      break;
    case 2:
      table.consume(ticket, now);
      break;
    case 3:
      table.fail(ticket, now);
      break;
    case 4:
      table.release(ticket);
      break;
    default:
      if (auto next = table.take_due(now))
        tickets.push_back(*next);
    }
    REQUIRE(listed(table) == listed(copy));
  }
  CHECK(tickets.size() > 50);
}

TEST_CASE("key timers: a key with many delays no other [INV-TIMER-5]",
          "[unit][timer]") {
  key_timers table;
  for (int n = 0; n < 5000; ++n)
    for (auto key : {"hot", "busy"})
      table.set({key, std::to_string(n), "T", {}, start}, start);
  table.set({"quiet", "0", "T", {}, start + 1ms}, start);
  std::map<std::string, int> fired;
  while (auto ticket = table.take_due(start + 1s)) {
    auto timer = table.find(*ticket).value();
    if (timer.key == "quiet")
      CHECK(fired["hot"] + fired["busy"] < 50);
    REQUIRE(timer.name == std::to_string(fired[std::string{timer.key}]++));
    table.consume(*ticket, start + 1s);
  }
  CHECK(fired
        == std::map<std::string, int>{
            {"busy", 5000}, {"hot", 5000}, {"quiet", 1}});
}
