// Senders that write to a quiet link by themselves.
#include <test/unit/link/transport_fixture.hpp>

#include <troupe/actors/scheduling/after_messages.hpp>

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <map>
#include <mutex>
#include <random>
#include <semaphore>
#include <thread>
#include <vector>

#include <test/catch.hpp>

using namespace troupe;
using namespace troupe::link;
using namespace troupe::link::test;

TEST_CASE(
    "transport: senders that write by themselves keep the order, when the "
    "peer does not read for a while too",
    "[unit][link]") {
  test_node a{who(1)}, b{who(2)};
  std::mutex gate;
  std::vector<std::uint32_t> got; // under b's lock
  b.on_each = [&](node_id, lane, std::uint8_t, std::string_view x) {
    std::lock_guard slow{gate};
    std::lock_guard guard{b.mutex};
    std::uint32_t number = ~0u;
    std::memcpy(&number, x.data(), std::min(sizeof number, x.size()));
    bool whole =
        x.size() > sizeof number
        && std::all_of(x.begin() + sizeof number, x.end(),
                       [&](char c) { return c == static_cast<char>(number); });
    got.push_back(whole ? number : ~0u);
    b.changed.notify_all();
  };
  acquaint(a, b);
  REQUIRE(a.wait_connected(b));
  constexpr std::uint32_t count = 1500; // 12 MB: more than sockets take
  std::uint32_t sent = 0;
  {
    std::unique_lock closed{gate};
    std::mt19937 random{1};
    while (sent < count) {
      std::string text(8000 + random() % 1000, static_cast<char>(sent));
      std::memcpy(text.data(), &sent, sizeof sent);
      if (a.send(b, text, frame_class::reserved) != send_result::accepted)
        break;
      ++sent;
      std::this_thread::sleep_for(30us); // longer than between writes at load
    }
  }
  CHECK(sent == count);
  REQUIRE(b.wait([&] { return got.size() == sent; }));
  for (std::uint32_t i = 0; i < sent; ++i)
    REQUIRE(got[i] == i);
  CHECK(a.at_once([&] { return a.ended.empty(); }));
  CHECK(b.malformed_sum() == 0);
}

TEST_CASE("transport: a frame now and then costs no wake-up of the sending "
          "side's thread, and several senders share a link",
          "[unit][link]") {
  test_node a{who(1)}, b{who(2)};
  std::map<std::uint8_t, std::uint32_t> next; // by sender; under b's lock
  std::uint32_t wrong = 0;
  b.on_each = [&](node_id, lane, std::uint8_t kind, std::string_view x) {
    std::lock_guard guard{b.mutex};
    std::uint32_t number;
    std::memcpy(&number, x.data(), sizeof number);
    wrong += number != next[kind]++;
    b.changed.notify_all();
  };
  acquaint(a, b);
  REQUIRE(a.wait_connected(b));
  constexpr std::uint32_t each = 3000;
  std::vector<std::thread> senders;
  for (std::uint8_t kind = 1; kind <= 3; ++kind)
    senders.emplace_back([&, kind] {
      std::mt19937 random{kind};
      for (std::uint32_t i = 0; i < each; ++i) {
        std::string text(100, 'x');
#ifdef _GLIBCXX_TSAN
        // Each write outlasts the pause that makes a link quiet, so only large
        // frames are left to the transport's thread: the last one for certain.
        if ((i + 1) % 100 == 0)
          text.resize(20'000);
#endif
        std::memcpy(text.data(), &i, sizeof i);
        a.send(b, text, frame_class::reserved, kind);
        if (random() % 3 == 0)
          std::this_thread::sleep_for(std::chrono::microseconds{random() % 80});
      }
    });
  for (auto& one : senders)
    one.join();
  REQUIRE(b.wait(
      [&] { return next[1] == each && next[2] == each && next[3] == each; }));
  CHECK(wrong == 0);
  auto sum = a.transport.metrics();
  CHECK(sum.direct_writes > 0);
  CHECK(sum.direct_writes < sum.writes);
}

TEST_CASE("transport: what a sender wrote a part of is whole before a goodbye",
          "[unit][link]") {
  auto what = quick();
  what.silence_timeout = 1h; // b says nothing while it waits at the gate
  test_node b{who(2), what};
  std::counting_semaphore<> gate{0}; // shut at first
  std::uint32_t got = 0;             // under b's lock
  b.on_each = [&](node_id, lane, std::uint8_t, std::string_view x) {
    gate.acquire();
    gate.release();
    std::lock_guard guard{b.mutex};
    got += x == std::string(8000, 'x');
    b.changed.notify_all();
  };
  std::uint32_t sent = 0;
  {
    test_node a{who(1), what};
    acquaint(a, b);
    REQUIRE(a.wait_connected(b));
    REQUIRE(b.wait_connected(a));
    std::string text(8000, 'x');
    while (a.send(b, text, frame_class::control) == send_result::accepted) {
      ++sent;
      std::this_thread::sleep_for(30us);
    }
    std::thread opens{[&] {
      std::this_thread::sleep_for(20ms);
      gate.release();
    }};
    a.transport.stop(20s);
    opens.join();
  }
  CHECK(sent > 100);
  REQUIRE(b.wait([&] { return !b.ended.empty(); }));
  CHECK(got == sent);
  CHECK(b.ended[0].reason == end_reason::goodbye);
  CHECK(b.malformed_sum() == 0);
}

TEST_CASE("transport: a thread that handles messages writes once for many, and "
          "nothing waits for it if it does not come to that",
          "[unit][link]") {
  test_node a{who(1)}, b{who(2)};
  std::uint32_t got = 0, wrong = 0; // under b's lock
  b.on_each = [&](node_id, lane, std::uint8_t, std::string_view x) {
    std::lock_guard guard{b.mutex};
    std::uint32_t number;
    std::memcpy(&number, x.data(), sizeof number);
    wrong += number != got++;
    b.changed.notify_all();
  };
  acquaint(a, b);
  REQUIRE(a.wait_connected(b));
  std::uint32_t sent = 0;
  auto send = [&](std::uint32_t count) {
    for (; count > 0; --count, ++sent) {
      std::string text(100, 'x');
      std::memcpy(text.data(), &sent, sizeof sent);
      a.send(b, text, frame_class::data);
    }
  };
  std::counting_semaphore<> go{0};
  std::thread handler{[&] {
    after_messages::begin();
    for (int i = 0; i < 200; ++i) {
      send(300);
      after_messages::through();
    }
    go.acquire();
    send(50); // and then it computes
    go.acquire();
    after_messages::end();
  }};
  CHECK(b.wait([&] { return got == 60'000; }));
  CHECK(a.transport.metrics().writes < 3'000);
  go.release();
  CHECK(b.wait([&] { return got == 60'050; }));
  go.release();
  handler.join();
  send(50);
  CHECK(b.wait([&] { return got == 60'100; }));
  CHECK(wrong == 0);
}

TEST_CASE("transport: a burst that lasts holds up no other thread's burst",
          "[unit][link]") {
  auto what = quick();
  what.ping_interval = 10min;
  what.silence_timeout = 1h;
  test_node a{who(1), what}, b{who(2), what};
  acquaint(a, b);
  REQUIRE(a.wait_connected(b));
  a.send(b, "first");
  REQUIRE(
      a.wait([&] { return a.transport.metrics().unacknowledged_bytes == 0; }));
  after_messages::burst lasting;
  a.send(b, "own");
  std::jthread other{[&] {
    after_messages::burst brief;
    a.send(b, "other");
  }};
  CHECK(b.wait([&] { return b.frames.size() == 3; }));
}

// The address sanitizer says if it does.
TEST_CASE(
    "transport: a thread that was to write touches no link that has ended",
    "[unit][link]") {
  after_messages::begin();
  {
    test_node a{who(1)}, b{who(2)};
    acquaint(a, b);
    CHECK(a.wait_connected(b));
    for (int i = 0; i < 300; ++i)
      a.send(b, "text", frame_class::data);
  }
  after_messages::end();
}
