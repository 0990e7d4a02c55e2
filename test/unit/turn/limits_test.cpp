// The small parts in cluster/call that bound requests.
#include <random>

#include <test/catch.hpp>

#include <troupe/cluster/call/ask_chain.hpp>
#include <troupe/cluster/call/peer_clock.hpp>
#include <troupe/cluster/call/ticket_table.hpp>
#include <troupe/cluster/call/time_limit.hpp>
#include <troupe/cluster/turn/key_troubles.hpp>

using namespace troupe;
using namespace std::chrono_literals;

TEST_CASE("time limit: only a queue makes a request the excess", "[turn]") {
  time_limit limit{10s, 11s};
  CHECK(limit.check_start(10500ms, 400ms) == errc::none);
  CHECK(limit.check_start(10600ms, 400ms) == errc::overloaded);
  CHECK(limit.check_start(10600ms, 2s) == errc::none); // late in any case
  CHECK(limit.check_start(11s, 0s) == errc::expired);
  CHECK(limit.check_start(11s, 2s) == errc::expired);
}

TEST_CASE("duration estimate: one outlier does not count", "[turn]") {
  duration_estimate estimate;
  for (auto took : {5ms, 900ms, 6ms, 4ms})
    estimate.add(took);
  CHECK(estimate.value() == 6ms);
}

TEST_CASE("ticket table: a late ticket finds nothing", "[turn]") {
  ticket_table<int> table;
  auto first = table.add(1);
  CHECK(table.take(first) == 1);
  auto second = table.add(2);
  CHECK_FALSE(table.take(first));
  CHECK_FALSE(table.take(0));
  CHECK(*table.find(second) == 2);
  std::vector<std::uint64_t> all{second};
  for (int i = 0; i < 100; ++i)
    all.push_back(table.add(i));
  CHECK(table.select([](int) { return true; }) == all);
  for (auto one : all)
    CHECK(table.take(one));
  CHECK(table.add(3) != first); // although the table has shrunk
}

TEST_CASE("ask chain: it travels whole, and damaged bytes do no harm",
          "[turn]") {
  ask_chain::link link{{region_id{3}, 4}, turn_id{~0ull}};
  auto chain = ask_chain{}
                   .awaited_by({{}, turn_id{1}}, log_index{7})
                   .passed_on()
                   .awaited_by(link, log_index{9});
  auto copy = *ask_chain::unpack(chain.packed());
  CHECK(copy.depth() == 3);
  CHECK(copy.begun_at() == log_index{7});
  CHECK(copy[1].at == link.at);
  CHECK(copy.contains(link.turn));
  std::mt19937 random{1};
  for (int i = 0; i < 20000; ++i) {
    std::string bytes{chain.packed()};
    bytes[random() % bytes.size()] = static_cast<char>(random());
    bytes.resize(random() % 64);
    if (auto read = ask_chain::unpack(bytes)) {
      REQUIRE(read->packed() == bytes);
      REQUIRE(read->awaited_by(link, {}).contains(link.turn));
    }
  }
}

TEST_CASE("peer clock: delayed readings do not move the offset", "[turn]") {
  peer_clock clock;
  CHECK_FALSE(clock.offset());
  for (boot_time sent : {1s, 2s, 3s}) // 100 s ahead, and 5 ms away
    clock.heard(sent + 100005ms, {sent, -99995ms, sent == 1s});
  clock.heard(109s, {4s, -99995ms});
  CHECK(clock.offset() == 100s);
  clock.heard(200005ms, {5s, {}, true}); // its clock has stood still
  CHECK(clock.offset() == 195s);
}

TEST_CASE("key troubles: a key is named if it stands out", "[turn]") {
  key_troubles troubles;
  auto overloaded = key_trouble::kind::overloaded;
  for (int i = 0; i < 100; ++i) {
    troubles.count(overloaded, {{}, 0}, i % 4 ? "hot" : std::to_string(i), 1s);
    troubles.count(overloaded, {{}, 1}, std::to_string(i), 1s);
  }
  auto all = troubles.current(2s);
  REQUIRE(all.size() == 2);
  CHECK(all[0].key == "hot");
  CHECK(all[0].messages == 100);
  CHECK(all[1].key.empty());
  CHECK(troubles.current(11s).empty());
}
