#include <test/unit/link/transport_fixture.hpp>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <thread>

#include <unistd.h>

#include <test/catch.hpp>

using namespace troupe;
using namespace troupe::link;
using namespace troupe::link::test;

TEST_CASE("transport: three nodes that all dial each other are linked once",
          "[unit][link]") {
  test_node a{who(1)}, b{who(2)}, c{who(3)};
  std::vector<peer_address> all{a.at(), b.at(), c.at()};
  test_node* nodes[] = {&a, &b, &c};
  for (auto* x : nodes)
    x->transport.set_peers(all);
  for (auto* x : nodes)
    for (auto* y : nodes)
      if (x != y) {
        REQUIRE(x->send(*y, "from " + x->self.name) == send_result::accepted);
      }
  for (auto* x : nodes) {
    REQUIRE(x->wait([&] { return x->frames.size() == 2; }));
    REQUIRE(x->wait([&] { return x->connected.size() == 2; }));
    for (auto& frame : x->frames)
      CHECK(frame.payload == "from n" + std::to_string(frame.from.value));
    REQUIRE(x->wait([&] { // frames are counted after their handlers have run
      auto now = x->transport.metrics();
      return now.unacknowledged_bytes == 0 && now.data_frames_in >= 2;
    }));
    auto m = x->at_once([&] { return x->transport.metrics(); });
    CHECK(m.connections == 2);
    CHECK(m.sessions == 2);
    CHECK(m.data_frames_out == 2);
    CHECK(m.data_frames_in == 2);
    CHECK(x->malformed_sum() == 0);
  }
}

TEST_CASE("transport: crossing dials end in one connection, many times over",
          "[unit][link]") {
  for (int round = 0; round < 50; ++round) {
    test_node a{who(1)}, b{who(2)};
    std::thread first{[&] { a.transport.set_peers({b.at()}); }};
    b.transport.set_peers({a.at()});
    first.join();
    REQUIRE(a.wait_connected(b));
    REQUIRE(b.wait_connected(a));
    REQUIRE(a.send(b, "1") == send_result::accepted);
    REQUIRE(b.send(a, "2") == send_result::accepted);
    REQUIRE(a.wait([&] { return a.frames.size() == 1; }));
    REQUIRE(b.wait([&] { return b.frames.size() == 1; }));
    CHECK(a.transport.metrics().connections == 1);
    CHECK(b.transport.metrics().connections == 1);
    std::scoped_lock guard{a.mutex, b.mutex};
    CHECK(a.ended.empty());
    CHECK(b.ended.empty());
  }
}

TEST_CASE("transport: frames before the first connection wait for it",
          "[unit][link]") {
  test_node a{who(1)};
  test_node b{who(2)};
  CHECK(a.send(b, "nobody") == send_result::unknown_peer);
  CHECK(a.send(a, "self") == send_result::unknown_peer);
  a.transport.set_peers({b.at()});
  CHECK(a.send(b, "waits") == send_result::accepted);
  REQUIRE(b.wait([&] { return b.frames.size() == 1; }));
  CHECK(b.frames[0].payload == "waits");
  CHECK(b.frames[0].way == lane::data);
  // b does not dial, and may answer all the same.
  REQUIRE(b.wait_connected(a));
  CHECK(b.send(a, "answer") == send_result::accepted);
  REQUIRE(a.wait([&] { return a.frames.size() == 1; }));
}

TEST_CASE("transport: parts, kinds and lanes arrive as they were sent",
          "[unit][link]") {
  test_node a{who(1)}, b{who(2)};
  acquaint(a, b);
  REQUIRE(a.wait_connected(b));
  std::string_view parts[] = {"one", "", " two", " three"};
  CHECK(a.transport.send(b.self.node, {frame_class::control, 200, {}, parts})
        == send_result::accepted);
  CHECK(a.transport.send(b.self.node, {frame_class::reserved, 7, {}, {}})
        == send_result::accepted);
  CHECK(a.send(b, std::string((16 << 20) + 1, 'x')) == send_result::too_large);
  REQUIRE(b.wait([&] { return b.frames.size() == 2; }));
  std::ranges::sort(b.frames, {}, &test_node::frame::kind);
  CHECK(b.frames[0].way == lane::data);
  CHECK(b.frames[0].kind == 7);
  CHECK(b.frames[0].payload.empty());
  CHECK(b.frames[1].way == lane::control);
  CHECK(b.frames[1].kind == 200);
  CHECK(b.frames[1].payload == "one two three");
}

TEST_CASE("transport: control frames overtake a large frame on its way",
          "[unit][link]") {
  test_node a{who(1)}, b{who(2)};
  std::vector<std::pair<lane, std::size_t>> order; // under b's lock
  b.on_each = [&](node_id, lane way, std::uint8_t, std::string_view x) {
    std::lock_guard guard{b.mutex};
    order.emplace_back(way, x.size());
    b.changed.notify_all();
  };
  acquaint(a, b);
  REQUIRE(a.wait_connected(b));
  std::string large(16 << 20, 'x');
  auto sent = a.at_once([&] {
    return std::vector{a.send(b, large), a.send(b, large),
                       a.send(b, "beat", frame_class::control)};
  });
  REQUIRE(sent == std::vector(3, send_result::accepted));
  REQUIRE(b.wait([&] { return order.size() == 3; }));
  // At least the second large frame was behind it.
  CHECK(order.back().first == lane::data);
  CHECK(order.back().second == large.size());
}

TEST_CASE("transport: a small frame waits for a large one only if it has its "
          "order",
          "[unit][link]") {
  test_node a{who(1)}, b{who(2)};
  std::string arrived; // under b's lock
  b.on_each = [&](node_id, lane, std::uint8_t kind, std::string_view) {
    std::lock_guard guard{b.mutex};
    arrived += static_cast<char>(kind);
    b.changed.notify_all();
  };
  a.transport.set_peers({{b.self.node, b.self.incarnation, "127.0.0.1:1"}});
  std::string large(16 << 20, 'x');
  auto send = [&](std::string_view payload, char kind, std::uint64_t order) {
    REQUIRE(a.send(b, payload, frame_class::data,
                   static_cast<std::uint8_t>(kind), frame_order{order})
            == send_result::accepted);
  };
  send(large, 'A', 1);
  send(large, 'B', 2);
  send("a", 'a', 1);
  send("b", 'b', 2);
  send("c", 'c', 3);
  a.transport.set_peers({b.at()});
  REQUIRE(b.wait([&] { return arrived.size() == 5; }));
  CHECK(arrived.find('A') < arrived.find('a'));
  CHECK(arrived.find('B') < arrived.find('b'));
  CHECK(arrived.find('c') < arrived.find('B'));
}

TEST_CASE(
    "transport: frames of many threads keep their order, large ones among "
    "them",
    "[unit][link]") {
  test_node a{who(1)}, b{who(2)};
  constexpr std::uint64_t each = 3000;
  std::map<std::uint8_t, std::uint64_t> next; // under b's lock
  std::uint64_t wrong = 0;
  b.on_each = [&](node_id, lane, std::uint8_t kind, std::string_view x) {
    std::lock_guard guard{b.mutex};
    wrong += std::stoull(std::string{x.substr(0, 20)}) != next[kind]++;
    b.changed.notify_all();
  };
  acquaint(a, b);
  std::vector<std::thread> threads;
  for (std::uint8_t i = 0; i < 4; ++i)
    threads.emplace_back([&, i] {
      std::string large(100'000, 'x');
      for (std::uint64_t k = 0; k < each;) {
        auto text = std::to_string(k) + " " + (k % 100 == i ? large : "");
        if (a.send(b, text, frame_class::data, i, frame_order{i})
            == send_result::accepted)
          ++k;
        else
          std::this_thread::yield();
      }
    });
  for (auto& x : threads)
    x.join();
  REQUIRE(b.wait([&] {
    return next.size() == 4 && std::ranges::all_of(next, [](auto& x) {
             return x.second == each;
           });
  }));
  CHECK(wrong == 0);
}

TEST_CASE("transport: a full link refuses data, finds room for reserved "
          "frames and recovers [R-22]",
          "[unit][link]") {
  auto what = quick();
  what.frame_bytes_max = 100000;
  what.unacknowledged_bytes_max = 1 << 20;
  what.control_bytes_max = 1 << 20;
  test_node a{who(1), what}, b{who(2), what};
  a.transport.set_peers({{b.self.node, b.self.incarnation, "127.0.0.1:1"}});
  std::string payload(10000, 'x');
  std::uint64_t taken = 0;
  while (a.send(b, payload) == send_result::accepted)
    ++taken;
  CHECK(taken == (1 << 20) / 10016);
  CHECK(a.send(b, payload) == send_result::overloaded);
  CHECK(a.send(b, payload, frame_class::reserved) == send_result::accepted);
  auto m = a.transport.metrics();
  CHECK(m.sends_overloaded == 2);
  CHECK(m.unacknowledged_bytes <= (1 << 20) + 10016);
  a.transport.set_peers({b.at()});
  REQUIRE(b.wait([&] { return b.frames.size() == taken + 1; }));
  REQUIRE(
      a.wait([&] { return a.transport.metrics().unacknowledged_bytes == 0; }));
  CHECK(a.send(b, payload) == send_result::accepted);
}

TEST_CASE("transport: a dropped peer's frames are void and it may come back",
          "[unit][link]") {
  test_node a{who(1)}, b{who(2)};
  acquaint(a, b);
  REQUIRE(a.wait_connected(b));
  REQUIRE(b.wait_connected(a));
  a.send(b, "1");
  b.send(a, "2");
  REQUIRE(b.wait([&] { return b.frames.size() == 1; }));
  REQUIRE(a.wait([&] { return a.frames.size() == 1; }));
  auto sent = a.at_once([&] { // before b is back
    a.transport.drop_peer(b.self.node);
    return a.send(b, "void");
  });
  CHECK(sent == send_result::unknown_peer);
  REQUIRE(a.wait([&] { return a.ended.size() == 1; }));
  CHECK(a.ended[0].reason == end_reason::dropped);
  CHECK(a.ended[0].incarnation == b.self.incarnation);
  CHECK(a.ended[0].frames_accepted == 1);
  CHECK(a.ended[0].frames_received == 1);
  // b still dials; a's handler lets it in, so b finds a new session.
  REQUIRE(b.wait([&] { return b.ended.size() == 1; }));
  CHECK(b.ended[0].reason == end_reason::peer_forgot);
  REQUIRE(b.wait_connected(a));
  REQUIRE(b.send(a, "3") == send_result::accepted);
  REQUIRE(a.wait([&] { return a.frames.size() == 2; }));
  CHECK(a.frames[1].payload == "3");
}

TEST_CASE("transport: a new incarnation ends the session with the old one",
          "[unit][link]") {
  // The old one is not heard any more, though its connection stands.
  auto soon = quick(), silent = quick();
  soon.ping_interval = 50ms;
  soon.silence_timeout = 200ms;
  silent.ping_interval = 1h;
  silent.silence_timeout = 2h;
  test_node a{who(1), soon};
  auto b = std::make_unique<test_node>(who(2, 1), silent);
  acquaint(a, *b);
  REQUIRE(a.wait_connected(*b));
  a.send(*b, "old");
  REQUIRE(b->wait([&] { return b->frames.size() == 1; }));
  // It dies without a goodbye, as far as the peer can see.
  bool dials = GENERATE(true, false);
  {
    auto dead = who(2, 1);
    a.transport.set_peers({{dead.node, dead.incarnation, "127.0.0.1:1"}});
    std::lock_guard guard{b->mutex};
    b->judge = [](const hello&) {
      return refusal{refusal_code::owner, "dying"};
    };
  }
  test_node again{who(2, 2), soon};
  if (dials)
    again.transport.set_peers({a.at()});
  else
    a.transport.set_peers({again.at()});
  REQUIRE(a.wait([&] { return a.ended.size() == 1; }));
  CHECK(a.ended[0].reason == end_reason::new_incarnation);
  CHECK(a.ended[0].incarnation == incarnation{1});
  CHECK(a.ended[0].frames_accepted == 1);
  REQUIRE(a.wait([&] {
    auto i = a.connected.find(node_id{2});
    return i != a.connected.end() && i->second.incarnation == incarnation{2};
  }));
  CHECK(a.send(again, "new") == send_result::accepted);
  REQUIRE(again.wait([&] { return again.frames.size() == 1; }));
  CHECK(again.frames[0].payload == "new");
}

TEST_CASE(
    "transport: a later start is refused while the one before it is heard",
    "[unit][link]") {
  auto what = quick();
  what.ping_interval = 100ms;
  what.silence_timeout = 2s;
  test_node a{who(1), what}, b{who(2, 1), what}, copy{who(2, 2), what};
  acquaint(a, b);
  REQUIRE(a.wait_connected(b));
  REQUIRE(b.wait_connected(a));
  copy.transport.set_peers({a.at()});
  REQUIRE(copy.wait([&] { return !copy.refused.empty(); }));
  CHECK(copy.refused[0].by_peer);
  CHECK(copy.refused[0].what.code == refusal_code::same_incarnation);
  CHECK(b.send(a, "still here") == send_result::accepted);
  REQUIRE(a.wait([&] { return a.frames.size() == 1; }));
  std::scoped_lock guard{a.mutex, b.mutex};
  CHECK(a.ended.empty());
  CHECK(b.refused.empty());
}

TEST_CASE("transport: a node that is expected anew gets nothing before the end "
          "of its last start is told",
          "[unit][link]") {
  test_node a{who(1)}, b{who(2)};
  std::vector<send_result> results;
  b.on_closed = [&](node_id peer, close_reason why) {
    if (why != close_reason::goodbye)
      return; // one of two connections that met
    // It is heard, not told yet.
    b.transport.expect(peer, incarnation{2});
    results.push_back(b.send(a, "for the last one"));
    results.push_back(b.send(a, "for any", frame_class::reserved));
  };
  acquaint(a, b);
  REQUIRE(b.wait_connected(a));
  REQUIRE(a.wait_connected(b)); // else it has nobody to say goodbye to
  a.transport.stop(patience);
  REQUIRE(b.wait_ended());
  CHECK(b.ended[0].reason == end_reason::goodbye);
  CHECK(results
        == std::vector{send_result::unknown_peer, send_result::accepted});
  CHECK(b.send(a, "for the next one") == send_result::accepted);
}

TEST_CASE("transport: a port that is taken is named at the start",
          "[unit][link]") {
  test_node a{who(1)};
  test_node* handler = &a;
  asio_transport second{quick(), a.address, *handler};
  auto no = second.start();
  REQUIRE(no);
  CHECK(no->text.find(a.address) != std::string::npos);
  CHECK(no->text.find("choose another port") != std::string::npos);
  asio_transport third{quick(), "nonsense", *handler};
  REQUIRE(third.start());
}

TEST_CASE("transport: work runs on its thread, in order, and what it sends "
          "leaves with it",
          "[unit][link]") {
  test_node a{who(1)}, b{who(2)};
  a.transport.set_peers({b.at()});
  REQUIRE(a.wait_connected(b));
  REQUIRE(b.wait_connected(a));
  std::atomic<std::thread::id> where[2];
  std::atomic<int> refused = 0;
  auto send = [&](test_node& from, test_node& to, std::string_view text) {
    refused += from.send(to, text) != send_result::accepted;
  };
  a.transport.post([&] {
    where[0] = std::this_thread::get_id();
    send(a, b, "1");
    a.transport.flush();
    send(a, b, "2");
    send(a, b, "3");
  });
  a.transport.post([&] {
    where[1] = std::this_thread::get_id();
    send(a, b, "4");
  });
  REQUIRE(b.wait([&] { return b.frames.size() == 4; }));
  for (std::size_t i = 0; i < 4; ++i)
    CHECK(b.frames[i].payload == std::to_string(i + 1));
  CHECK(where[0].load() == where[1].load());
  CHECK(where[0].load() != std::this_thread::get_id());

  a.transport.every(1ms, [&] { send(a, b, "tick"); });
  REQUIRE(b.wait([&] { return b.frames.size() >= 7; }));
  auto event = b.transport.add_event([&] { send(b, a, "event"); });
  REQUIRE(event >= 0);
  for (std::size_t n = 1; n <= 2; ++n) {
    std::uint64_t one = 1;
    REQUIRE(::write(event, &one, sizeof(one)) == sizeof(one));
    REQUIRE(a.wait([&] { return a.frames.size() == n; }));
  }
  CHECK(refused == 0);
  a.transport.stop(0ms);
  bool late = false;
  a.transport.post([&] { late = true; });
  CHECK_FALSE(late);
}

TEST_CASE("settings: a frame of any size that may be set has room",
          "[unit][link]") {
  for (auto bytes : {std::size_t{1}, std::size_t{31} << 20,
                     std::size_t{33} << 20, frame_bytes_limit}) {
    auto why = check(for_frames_of(bytes));
    INFO(why.value_or(""));
    CHECK(!why);
  }
  auto usual = for_frames_of(settings{}.frame_bytes_max);
  CHECK(usual.control_bytes_max == settings{}.control_bytes_max);
}

TEST_CASE("transport: a peer that is set to send larger frames is understood",
          "[unit][link]") {
  auto less = quick(), more = quick();
  less.frame_bytes_max = 1 << 20;
  test_node a{who(1), less}, b{who(2), more};
  acquaint(a, b);
  REQUIRE(b.wait_connected(a));
  std::string large(3 << 20, 'x');
  CHECK(a.send(b, large) == send_result::too_large);
  REQUIRE(b.send(a, large) == send_result::accepted);
  REQUIRE(b.send(a, "next") == send_result::accepted);
  REQUIRE(a.wait([&] { return !a.malformed.empty() || a.frames.size() == 2; }));
  REQUIRE(a.complaints().empty());
  CHECK(a.frames[0].payload == large);
}

TEST_CASE("settings: what cannot work is named", "[unit][link]") {
  settings x;
  REQUIRE(!check(x));
  SECTION("window") {
    x.unacknowledged_bytes_max = 1 << 20;
  }
  SECTION("control window") {
    x.control_bytes_max = 1 << 20;
  }
  SECTION("frame") {
    x.frame_bytes_max = 0;
  }
  SECTION("frame of a peer") {
    x.received_frame_bytes_max = x.frame_bytes_max - 1;
  }
  SECTION("chunk") {
    x.chunk_bytes = 1000;
  }
  SECTION("batch") {
    x.batch_bytes_max = 0;
  }
  SECTION("read buffer") {
    x.read_buffer_bytes = 1000;
  }
  SECTION("introductions") {
    x.introductions_max = 0;
  }
  SECTION("silence") {
    x.silence_timeout = x.ping_interval;
  }
  SECTION("backoff") {
    x.backoff_max = 1ms;
  }
  SECTION("time") {
    x.ack_delay = 0ms;
  }
  SECTION("protocol") {
    x.protocol = {2, 1};
  }
  auto why = check(x);
  REQUIRE(why);
  CHECK(!why->empty());
}
