// What frames cause, on the thread that read them.
#include <test/unit/link/transport_fixture.hpp>

#include <algorithm>
#include <atomic>
#include <functional>
#include <semaphore>
#include <thread>
#include <utility>

#include <test/catch.hpp>

using namespace troupe;
using namespace troupe::link;
using namespace troupe::link::test;

namespace {

/// Runs `what` when the frame "work" has come.
struct worker final : deferred_work {
  explicit worker(test_node& x) : of(x) {
    of.on_each = [this](node_id from, lane way, std::uint8_t kind,
                        std::string_view x) {
      due = x == "work";
      std::lock_guard guard{of.mutex};
      of.frames.push_back({from, way, kind, std::string{x}});
      of.changed.notify_all();
    };
    of.on_burst = [this] { return std::exchange(due, false) ? this : nullptr; };
  }

  ~worker() override {
    of.transport.stop(0ms);
    of.transport.join();
  }

  void run() override {
    what();
    ++ended;
  }
  void hand_over() override { ++handed_over; }

  test_node& of;
  std::function<void()> what;
  std::atomic<int> ended{0};
  std::atomic<int> handed_over{0};
  bool due = false; // the transport's thread
};

std::size_t got(test_node& x, std::string_view payload) {
  return static_cast<std::size_t>(
      std::count_if(x.frames.begin(), x.frames.end(),
                    [&](auto& f) { return f.payload == payload; }));
}

} // namespace

TEST_CASE("transport: work that does not return holds up no link, nor what it "
          "has sent",
          "[unit][link]") {
  test_node a{who(1)}, b{who(2)};
  worker w{b};
  std::counting_semaphore<> go{0};
  w.what = [&] {
    b.send(a, "begun");
    go.acquire();
  };
  acquaint(a, b);
  REQUIRE(a.wait_connected(b));
  REQUIRE(b.wait_connected(a));
  // The two threads of b change places each time.
  for (std::size_t i = 1; i <= 20; ++i) {
    a.send(b, "work");
    REQUIRE(a.wait([&] { return got(a, "begun") == i; }));
    a.send(b, "meanwhile");
    REQUIRE(b.wait([&] { return got(b, "meanwhile") == i; }));
    b.send(a, "as well");
    REQUIRE(a.wait([&] { return got(a, "as well") == i; }));
    CHECK(w.ended == static_cast<int>(i) - 1);
    CHECK(w.handed_over == static_cast<int>(i));
    go.release();
    REQUIRE(b.wait([&] { return w.ended == static_cast<int>(i); }));
  }
}

TEST_CASE("transport: what others send need not wait for the end of the work",
          "[unit][link]") {
  test_node a{who(1)}, b{who(2)};
  worker w{b};
  std::counting_semaphore<> begun{0}, go{0};
  bool answers = GENERATE(true, false);
  w.what = [&] {
    if (answers)
      b.send(a, "answer"); // leaves with the end, or with what others send
    begun.release();
    go.acquire();
  };
  acquaint(a, b);
  REQUIRE(a.wait_connected(b));
  REQUIRE(b.wait_connected(a));
  // On a busy machine the other thread may take charge before this one runs.
  bool at_once = false;
  for (std::size_t i = 1; i <= 100 && !at_once; ++i) {
    auto before = w.handed_over.load();
    a.send(b, "work");
    begun.acquire();
    if (!answers) { // others leave something for the transport's thread
      b.send(a, std::string(20'000, 'x'));
      std::this_thread::sleep_for(250us);
    }
    b.send(a, "as well");
    REQUIRE(a.wait([&] { return got(a, "as well") == i; }));
    at_once = w.handed_over == before;
    go.release();
    REQUIRE(b.wait([&] { return w.ended == static_cast<int>(i); }));
  }
  CHECK(at_once);
  CHECK(a.malformed_sum() == 0);
}

TEST_CASE("transport: others do not write into what the work left half written",
          "[unit][link]") {
  test_node a{who(1)}, b{who(2)};
  worker w{b};
  constexpr std::uint32_t large = 1000, small = 1500;
  std::string text(20'000, 'x'); // in all more than sockets take
  w.what = [&] {
    for (std::uint32_t i = 0; i < large; ++i)
      b.send(a, text);
  };
  std::uint32_t whole = 0, others = 0; // under a's lock
  std::atomic<bool> reads{false};
  a.on_each = [&](node_id, lane, std::uint8_t, std::string_view x) {
    reads.wait(false); // the first write stays half done until others send
    if (x.size() > 1)
      std::this_thread::sleep_for(1ms); // room comes little by little
    std::lock_guard guard{a.mutex};
    whole += x == text;
    others += x == "o";
    a.changed.notify_all();
  };
  acquaint(a, b);
  REQUIRE(a.wait_connected(b));
  REQUIRE(b.wait_connected(a));
  a.send(b, "work");
  CHECK(b.wait([&] { return w.ended == 1; }));
  reads = true;
  reads.notify_all();
  for (std::uint32_t i = 0; i < small; ++i) {
    b.send(a, "o");
    std::this_thread::sleep_for(250us); // longer than others wait for the work
  }
  CHECK(a.wait([&] { return whole == large && others == small; }));
  CHECK(a.malformed_sum() == 0);
}

TEST_CASE("transport: short work is done where its frames were read, and what "
          "it sends leaves with its end",
          "[unit][link]") {
  auto what = quick();
  what.threads = 1; // on a reader, `after_messages` combines the writes
  test_node a{who(1)}, b{who(2), what};
  worker w{b};
  w.what = [&] {
    for (int i = 0; i < 10; ++i)
      b.send(a, "answer");
  };
  acquaint(a, b);
  REQUIRE(a.wait_connected(b));
  REQUIRE(b.wait_connected(a));
  constexpr std::size_t rounds = 500;
  for (std::size_t i = 1; i <= rounds; ++i) {
    a.send(b, "work");
    REQUIRE(a.wait([&] { return got(a, "answer") == 10 * i; }));
  }
  // One write for the ten, and now and then one for an acknowledgement.
  CHECK(b.transport.metrics().writes < 3 * rounds);
}

TEST_CASE("transport: stopped by what its frames caused", "[unit][link]") {
  test_node a{who(1)};
  {
    test_node b{who(2)};
    worker w{b};
    w.what = [&] { b.transport.stop(100ms); };
    acquaint(a, b);
    REQUIRE(a.wait_connected(b));
    a.send(b, "work");
    REQUIRE(b.wait([&] { return w.ended == 1; }));
    CHECK(b.send(a, "late") != send_result::accepted);
  }
  CHECK(a.wait([&] { return a.connected.empty(); }));
}

TEST_CASE("transport: a stop does not wait for the work under way, but what "
          "comes after it can",
          "[unit][link]") {
  test_node a{who(1)}, b{who(2)};
  worker w{b};
  std::counting_semaphore<> begun{0}, go{0};
  w.what = [&] {
    begun.release();
    go.acquire();
  };
  acquaint(a, b);
  REQUIRE(a.wait_connected(b));
  a.send(b, "work");
  begun.acquire();
  b.transport.stop(0ms);
  REQUIRE(a.wait([&] { return a.connected.empty(); }));
  CHECK(w.ended == 0);
  go.release();
  b.transport.join();
  CHECK(w.ended == 1);
}
