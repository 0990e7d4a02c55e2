#include <test/unit/link/faulty_proxy.hpp>
#include <test/unit/link/transport_fixture.hpp>

#include <cstring>
#include <thread>

#include <test/catch.hpp>

using namespace troupe;
using namespace troupe::link;
using namespace troupe::link::test;

namespace {

/// Frame n is of order n % orders, which is its kind too.
constexpr std::uint64_t orders = 3;

/// The payload tells the number and is filled accordingly.
bool send_numbered(test_node& from, test_node& to, std::uint64_t number,
                   std::size_t size) {
  std::string x(std::max(size, sizeof number),
                static_cast<char>('a' + number % 26));
  std::memcpy(x.data(), &number, sizeof number);
  auto order = number % orders;
  return from.send(to, x, frame_class::data, static_cast<std::uint8_t>(order),
                   frame_order{order})
         == send_result::accepted;
}

/// Checks that the data lane brings 0, 1, 2 and so on, unharmed and each order
/// for itself.
struct checker {
  explicit checker(test_node& x) : node(x) {
    node.on_each = [this](node_id, lane way, std::uint8_t kind,
                          std::string_view payload) {
      if (way != lane::data)
        return;
      std::uint64_t number = 0;
      std::memcpy(&number, payload.data(), sizeof number);
      auto letter = static_cast<char>('a' + number % 26);
      bool sound =
          number == next[kind]
          && payload.substr(8).find_first_not_of(letter) == payload.npos;
      next[kind] = number + orders;
      wrong += !sound;
      ++taken;
    };
  }

  test_node& node;
  std::uint64_t next[orders] = {0, 1, 2};
  std::atomic<std::uint64_t> taken{0};
  std::atomic<std::uint64_t> wrong{0};
};

} // namespace

TEST_CASE("fault: a link cut in the middle of frames, a thousand times under "
          "load, loses, doubles and reorders nothing [R-20]",
          "[unit][link]") {
  auto what = quick();
  what.unacknowledged_bytes_max = 4 << 20;
  what.frame_bytes_max = 1 << 20;
  what.seed = 7;
  test_node a{who(1), what}, b{who(2), what};
  checker of_a{a}, of_b{b};
  faulty_proxy to_b{b.address, 11}, to_a{a.address, 13};
  to_b.cut_after(25000);
  to_a.cut_after(25000);
  a.transport.set_peers({b.at(to_b.address())});
  b.transport.set_peers({a.at(to_a.address())});

  constexpr std::uint64_t cuts = 1000;
  std::atomic<bool> enough{false};
  auto load = [&](test_node& from, test_node& to, std::uint64_t seed) {
    std::mt19937_64 engine{seed};
    std::uint64_t number = 0;
    while (!enough) {
      auto size = engine() % 500 == 0 ? engine() % 200000 : engine() % 300;
      if (send_numbered(from, to, number, size))
        ++number;
      else
        from.pause();
      if (number % 50 == 0)
        from.send(to, "beat", frame_class::control);
    }
    return number;
  };
  std::uint64_t sent_by_a = 0, sent_by_b = 0;
  std::thread first{[&] { sent_by_a = load(a, b, 1); }};
  std::thread second{[&] { sent_by_b = load(b, a, 2); }};
  CHECK(a.wait([&] { return to_a.cuts() + to_b.cuts() >= cuts; }));
  enough = true;
  first.join();
  second.join();
  to_a.cut_after(0);
  to_b.cut_after(0);
  REQUIRE(b.wait([&] { return of_b.taken == sent_by_a; }));
  REQUIRE(a.wait([&] { return of_a.taken == sent_by_b; }));
  CHECK(of_a.wrong == 0);
  CHECK(of_b.wrong == 0);
  CHECK(a.wait([&] {
    return a.transport.metrics().unacknowledged_bytes == 0
           && b.transport.metrics().unacknowledged_bytes == 0;
  }));
  auto m = a.transport.metrics();
  CHECK(m.data_frames_in == sent_by_b);
  CHECK(m.data_frames_out == sent_by_a);
  CHECK(m.pieces_resent + b.transport.metrics().pieces_resent > 0);
  CHECK(m.connections_opened > 100);
  CHECK(a.complaints() == "");
  CHECK(b.complaints() == "");
  CHECK(a.ended.empty());
  CHECK(b.ended.empty());
}

TEST_CASE("fault: what is damaged on its way is sent again, and never given to "
          "anybody",
          "[unit][link]") {
  auto what = quick();
  what.handshake_timeout = 200ms; // its lengths are damaged too
  test_node a{who(1), what}, b{who(2), what};
  checker of_a{a}, of_b{b};
  faulty_proxy to_b{b.address, 17};
  to_b.damage_one_in(20000);
  a.transport.set_peers({b.at(to_b.address())});
  REQUIRE(b.wait([&] { return b.connections[a.self.node] > 0; }));
  std::uint64_t sent = 0;
  for (; to_b.damaged() < 300; ++sent) {
    REQUIRE(send_numbered(a, b, sent, sent % 500));
    REQUIRE(send_numbered(b, a, sent, sent % 300));
    if (sent % 20 == 0)
      REQUIRE(a.wait([&] { return of_b.taken + 20 > sent; }));
  }
  to_b.damage_one_in(0);
  REQUIRE(b.wait([&] { return of_a.taken == sent && of_b.taken == sent; }));
  CHECK(of_a.wrong == 0);
  CHECK(of_b.wrong == 0);
  std::scoped_lock guard{a.mutex, b.mutex};
  CHECK(a.ended.empty());
  CHECK(b.ended.empty());
  if (!usual_protection().takes_tls())
    CHECK(std::ranges::count(b.malformed, malformed_reason::sum) > 0);
}

TEST_CASE("fault: a peer of the previous protocol is linked, to its goodbye",
          "[unit][link]") {
  auto earlier = quick();
  earlier.protocol.max = protocol_oldest;
  test_node a{who(1)}, b{who(2), earlier};
  auto [dials, other] =
      GENERATE(true, false) ? std::pair{&a, &b} : std::pair{&b, &a};
  dials->transport.set_peers({other->at()});
  REQUIRE(other->wait_connected(*dials));
  REQUIRE(a.send(b, "there") == send_result::accepted);
  REQUIRE(b.send(a, "back") == send_result::accepted);
  REQUIRE(a.wait([&] { return !a.frames.empty(); }));
  a.transport.stop(patience);
  REQUIRE(b.wait_ended());
  CHECK(b.frames.at(0).payload == "there");
  CHECK(b.ended[0].reason == end_reason::goodbye);
  CHECK(a.malformed_sum() + b.malformed_sum() == 0);
}

TEST_CASE("fault: a blackholed connection is noticed, closed and replaced",
          "[unit][link]") {
  auto what = quick();
  what.ping_interval = 20ms;
  what.silence_timeout = 200ms;
  what.handshake_timeout = 200ms;
  test_node a{who(1), what}, b{who(2), what};
  faulty_proxy to_b{b.address, 1};
  a.transport.set_peers({b.at(to_b.address())});
  REQUIRE(a.wait_connected(b));
  REQUIRE(b.wait_connected(a));
  to_b.swallow(true);
  a.send(b, "swallowed");
  REQUIRE(a.wait([&] { return a.connected.empty(); }));
  REQUIRE(b.wait([&] { return b.connected.empty(); }));
  {
    // Whoever noticed first hung up on the other.
    std::scoped_lock guard{a.mutex, b.mutex};
    CHECK(std::ranges::count(a.closed, close_reason::silent)
              + std::ranges::count(b.closed, close_reason::silent)
          > 0);
  }
  to_b.swallow(false);
  REQUIRE(b.wait([&] { return b.frames.size() == 1; }));
  CHECK(b.frames[0].payload == "swallowed");
  CHECK(a.ended.empty());
}

TEST_CASE("fault: an idle link lives on its pings", "[unit][link]") {
  auto lives = [](std::chrono::milliseconds silence) {
    auto what = quick();
    what.ping_interval = silence / 20;
    what.silence_timeout = silence;
    test_node a{who(1), what}, b{who(2), what};
    a.transport.set_peers({b.at()});
    REQUIRE(a.wait_connected(b));
    REQUIRE(b.wait_connected(a));
    // Several times the silence that would end it.
    REQUIRE(a.wait([&] {
      return !a.closed.empty() || a.transport.metrics().writes >= 60;
    }));
    std::scoped_lock guard{a.mutex, b.mutex};
    return a.closed.empty() && b.closed.empty();
  };
  // A thread that gets no processor for so long is silent indeed.
  CHECK((lives(200ms) || lives(1s) || lives(5s)));
}

TEST_CASE("fault: an address that leads nowhere does not stop the dialling",
          "[unit][link]") {
  test_node a{who(1)}, b{who(2)};
  a.transport.set_peers({b.at("no such host at all:1")});
  a.transport.set_peers({b.at("nonsense")});
  // It says why, for people.
  refused_link why;
  REQUIRE(a.wait([&] {
    if (!a.refused.empty())
      why = a.refused.front();
    return !a.refused.empty();
  }));
  CHECK(why.peer == b.self.node);
  CHECK(why.what.code == refusal_code::unreachable);
  CHECK(!why.what.text.empty());
  REQUIRE(a.send(b, "later") == send_result::accepted);
  a.transport.set_peers({b.at()});
  REQUIRE(b.wait([&] { return b.frames.size() == 1; }));
}

TEST_CASE("fault: a peer that breaks after each handshake is dialled ever more "
          "slowly",
          "[unit][link]") {
  auto what = quick();
  what.backoff_min = 20ms;
  what.backoff_max = 10s;
  test_node a{who(1), what}, b{who(2)};
  faulty_proxy to_b{b.address, 1};
  auto begin = std::chrono::steady_clock::now();
  a.transport.set_peers({b.at(to_b.address())});
  for (std::uint64_t i = 1; i <= 7; ++i) {
    REQUIRE(a.wait([&] { return a.connections[b.self.node] >= i; }));
    to_b.cut_now();
  }
  // Mostly a second. On a busy machine connections may last, for 20 ms at
  // least, and the pauses begin again, at 10 ms.
  CHECK(std::chrono::steady_clock::now() - begin >= 130ms);
}

TEST_CASE("fault: crashing peers leave the others alone", "[unit][link]") {
  test_node a{who(1)}, b{who(2)}, c{who(3)};
  checker of_b{b};
  faulty_proxy to_c{c.address, 1};
  a.transport.set_peers({b.at(), c.at(to_c.address())});
  b.transport.set_peers({a.at()});
  for (std::uint64_t i = 0; i < 20000; ++i) {
    while (!send_numbered(a, b, i, 50))
      a.pause();
    if (i % 500 == 0) {
      a.send(c, "x");
      to_c.cut_now();
    }
  }
  REQUIRE(b.wait([&] { return of_b.taken == 20000; }));
  CHECK(of_b.wrong == 0);
  CHECK(b.closed.empty());
}
