#include <test/catch.hpp>

#include <algorithm>
#include <random>
#include <thread>
#include <vector>

#include <troupe/actors/plane/endpoint/ledger.hpp>
#include <troupe/actors/scheduling/sharded_counter.hpp>
#include <troupe/actors/scheduling/small_mutex.hpp>

using namespace troupe;

namespace {

caf::message_id request(std::uint64_t n) {
  return caf::make_message_id(n);
}

} // namespace

TEST_CASE("ledger: a request ends once, whoever answers first", "[unit]") {
  ledger x;
  x.begin(nullptr, request(1));
  x.begin(nullptr, request(2));
  CHECK(x.open() == 2);
  CHECK(x.end(nullptr, request(1)).found);
  CHECK_FALSE(x.end(nullptr, request(1)).found);
  CHECK_FALSE(x.end(nullptr, request(3)).found);
  CHECK(x.open() == 1);
}

TEST_CASE("ledger: the last one to end is told from when that is waited for",
          "[unit]") {
  ledger x;
  x.begin(nullptr, request(1));
  CHECK_FALSE(x.end(nullptr, request(1)).last);
  x.begin(nullptr, request(2));
  x.begin(nullptr, request(3));
  x.wait_for_last();
  CHECK_FALSE(x.end(nullptr, request(3)).last);
  CHECK(x.end(nullptr, request(2)).last);
}

TEST_CASE("ledger: a request without an answer remembers its path", "[unit]") {
  ledger x;
  int asked = 0;
  auto make_path = [&] {
    ++asked;
    troupe::node_path path;
    path.push_back(1);
    path.push_back(2);
    return path;
  };
  x.begin(nullptr, request(1));
  x.returned(nullptr, request(1), make_path);
  x.begin(nullptr, request(2));
  x.end(nullptr, request(2));
  x.returned(nullptr, request(2), make_path); // answered: that of 1 stays
  CHECK(asked == 1);
  CHECK(x.end(nullptr, request(1)).path.packed() == "\1\2");
}

TEST_CASE("ledger: many requests end in any order, and the rest in theirs",
          "[unit]") {
  std::mt19937 random{GENERATE(1u, 2u, 3u)};
  ledger x;
  x.wait_for_last();
  std::vector<std::uint32_t> open; // by their seconds
  auto id = [](std::uint32_t second) { return request(second * 7919 % 10007); };
  for (std::uint32_t second = 1; second < 3000; ++second) {
    x.begin(nullptr, id(second), second);
    open.push_back(second);
    auto one = static_cast<std::uint32_t>(1 + random() % second);
    bool is_open = std::erase(open, one) > 0;
    REQUIRE(x.has(nullptr, id(one)) == is_open);
    auto ended = x.end(nullptr, id(one));
    REQUIRE(ended.found == is_open);
    REQUIRE(ended.last == open.empty());
    REQUIRE(x.open() == open.size());
  }
  std::vector<std::uint32_t> taken;
  for (auto before : {1500u, 3000u}) {
    for (auto& one : x.take_open(before))
      taken.push_back(one.began);
    CHECK(x.open() == open.end() - std::ranges::lower_bound(open, before));
  }
  CHECK(taken == open);
}

TEST_CASE("ledger: tallies are kept for each start of a node", "[unit]") {
  ledger x;
  node_start first{node_id{1}, incarnation{1}};
  node_start second{node_id{1}, incarnation{2}};
  CHECK(x.done(first, 10).first);
  CHECK_FALSE(x.done(second, 10).first);
  auto [sum, is_first] = x.done(first, 20);
  CHECK_FALSE(is_first);
  CHECK(sum.messages == 2);
  CHECK(sum.bytes == 30);
  CHECK(x.take_tallies().size() == 2);
  CHECK(x.done(first, 1).first);
}

TEST_CASE("small_mutex: one at a time, and who waits is woken", "[unit]") {
  constexpr int threads = 4, rounds = 20000;
  small_mutex mutex;
  sharded_counter counted;
  int sum = 0;
  {
    std::vector<std::jthread> all;
    for (int i = 0; i < threads; ++i)
      all.emplace_back([&] {
        for (int j = 0; j < rounds; ++j) {
          std::lock_guard guard{mutex};
          ++sum;
          counted.add(1);
        }
      });
  }
  CHECK(sum == threads * rounds);
  CHECK(counted == threads * rounds);
}

TEST_CASE("sharded_counter: more threads than there are cells of their own",
          "[unit]") {
  sharded_counter counted;
  for (int round = 0; round < 10; ++round) {
    std::vector<std::jthread> all;
    for (int i = 0; i < 8; ++i)
      all.emplace_back([&] {
        for (int j = 0; j < 1000; ++j)
          counted.add(1);
      });
  }
  CHECK(counted == 80000);
}
