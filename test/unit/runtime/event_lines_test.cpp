#include <test/catch.hpp>

#include <troupe/cluster/map/wishes.hpp>
#include <troupe/runtime/node/telemetry/event_lines.hpp>

using namespace troupe;
using namespace std::chrono_literals;
using spdlog::level::level_enum;

namespace {

proto::Event event_of(proto::EventKind kind, const std::string& cause = "") {
  proto::Event out;
  out.set_kind(kind);
  out.set_node_name("n4");
  out.set_region("counter");
  out.set_cause(cause);
  return out;
}

} // namespace

TEST_CASE("event log: who went, and why, is told at once", "[unit][runtime]") {
  event_lines x;
  x.add(event_of(proto::EVENT_KIND_NODE_DOWN, "silent"), 1s);
  x.add(event_of(proto::EVENT_KIND_NODE_DOWN, "stopped"), 1s);
  x.add(event_of(proto::EVENT_KIND_PARTITION_STARTED), 1s);
  auto lines = x.take(1s);
  REQUIRE(lines.size() == 2);
  CHECK(lines[0].level == level_enum::warn);
  CHECK(lines[0].text.find("n4 is lost") == 0);
  CHECK(lines[1].level == level_enum::info);
  CHECK(lines[1].text == "n4 is down: stopped");
  CHECK(x.take(1s).empty());
}

TEST_CASE(
    "event log: partitions that share a fate share a line, and what comes "
    "soon after it another one",
    "[unit][runtime]") {
  event_lines x;
  auto lost = event_of(proto::EVENT_KIND_STATE_LOST);
  for (int i = 0; i < 11; ++i)
    x.add(lost, 1s);
  CHECK(x.take(1s).empty()); // more may come
  auto lines = x.take(1500ms);
  REQUIRE(lines.size() == 1);
  CHECK(lines[0].text
        == "11 partitions of region 'counter' restarted empty: their state is "
           "gone");
  x.add(lost, 3s);
  CHECK(x.take(4s).empty());
  lines = x.take(7s);
  REQUIRE(lines.size() == 1);
  CHECK(lines[0].text
        == "1 partition of region 'counter' restarted empty: their state is "
           "gone; the first 4.0 s ago");
  CHECK(x.take(200s).empty());
}

TEST_CASE("event log: partitions that other processes run do not wait",
          "[unit][runtime]") {
  event_lines x;
  auto parked = event_of(proto::EVENT_KIND_PARTITION_PARKED);
  parked.set_text("wants " + std::string{wished_elsewhere});
  x.add(parked, 1s);
  CHECK(x.take(2s).empty());
  parked.set_text("wants gpu=a100");
  x.add(parked, 3s);
  CHECK(x.take(4s).size() == 1);
}

TEST_CASE("event log: messages that reached nobody are counted by reason",
          "[unit][runtime]") {
  event_lines x;
  for (int i = 0; i < 3; ++i)
    x.add(event_of(proto::EVENT_KIND_DEAD_LETTER, "expired"), 1s);
  x.add(event_of(proto::EVENT_KIND_DEAD_LETTER, "no_owner"), 1s);
  auto lines = x.take(2s);
  REQUIRE(lines.size() == 2);
  CHECK(lines[0].text
        == "3 messages to region 'counter' could not be delivered: expired");
  CHECK(lines[1].text
        == "1 message to region 'counter' could not be delivered: no_owner");
}

TEST_CASE("event log: what senders and handlers do over and over is told each "
          "minute",
          "[unit][runtime]") {
  event_lines x;
  auto letter = event_of(proto::EVENT_KIND_DEAD_LETTER, "expired");
  x.add(letter, 1s);
  CHECK(x.take(2s).size() == 1);
  x.add(letter, 3s);
  CHECK(x.take(61s).empty());
  auto lines = x.take(62s);
  REQUIRE(lines.size() == 1);
  CHECK(lines[0].text.ends_with("expired; the first 59.0 s ago"));
}

TEST_CASE("log: a text of others stays on its line, and moves no cursor",
          "[unit][runtime]") {
  CHECK(one_line("n\xc3\xa4h") == "n\xc3\xa4h");
  CHECK(one_line("no\nway\t\033[31m\r") == "no\\nway\\t\\x1b[31m\\x0d");
}
