#include <test/unit/link/faulty_proxy.hpp>
#include <test/unit/link/transport_fixture.hpp>

#include <troupe/cluster/link/outbox.hpp>
#include <troupe/cluster/link/path_finder.hpp>

#include <test/catch.hpp>

namespace troupe::link::test {

namespace {

settings quick_detours() {
  auto out = quick();
  out.direct_after = 200ms;
  return out;
}

/// The direct path between `a` and `b` can be cut.
struct triangle {
  test_node a{who(1), quick_detours()}, b{who(2), quick_detours()}, relay;
  faulty_proxy to_a{a.address, 1}, to_b{b.address, 2};

  explicit triangle(const settings& of_relay = quick())
      : relay{who(3), of_relay} {
    a.transport.set_peers({b.at(to_b.address()), relay.at()});
    b.transport.set_peers({a.at(to_a.address()), relay.at()});
    REQUIRE(leads_through({}));
  }
  void cut(bool is_cut) {
    to_a.swallow(is_cut);
    to_b.swallow(is_cut);
  }
  bool leads_through(node_id via) {
    return a.wait([&] {
      return a.connected.contains(b.self.node) && a.paths[b.self.node] == via;
    });
  }
};

} // namespace

TEST_CASE("detour: a session continues through a member, and returns",
          "[unit][link]") {
  auto of_relay = quick();
  of_relay.relay_bytes_max = GENERATE(16u << 20, 256u << 10); // it may overflow
  triangle x{of_relay};
  x.relay.transport.set_peers({x.a.at(), x.b.at()});
  auto text = [](std::size_t i) {
    return std::to_string(i) + std::string(i * 700, 'x');
  };
  x.cut(true);
  for (std::size_t i = 0; i < 120; ++i)
    REQUIRE(x.a.send(x.b, text(i)) == send_result::accepted);
  REQUIRE(x.b.wait([&] { return x.b.frames.size() == 120; }));
  CHECK(x.leads_through(x.relay.self.node));
  x.cut(false);
  REQUIRE(x.leads_through({}));
  x.a.send(x.b, text(120));
  REQUIRE(x.b.wait([&] { return x.b.frames.size() == 121; }));
  for (std::size_t i = 0; i <= 120; ++i)
    REQUIRE((x.b.frames[i].payload == text(i)));
  CHECK(x.relay.transport.metrics().relayed_bytes > 4'000'000);
  std::scoped_lock guard{x.b.mutex, x.relay.mutex};
  CHECK(x.b.ended.empty());
  CHECK(x.relay.frames.empty());
}

TEST_CASE("detour: a goodbye arrives through it", "[unit][link]") {
  triangle x;
  x.relay.transport.set_peers({x.a.at(), x.b.at()});
  x.cut(true);
  x.a.send(x.b, "last");
  REQUIRE(x.b.wait([&] { return x.b.frames.size() == 1; }));
  x.a.transport.stop(patience);
  for (auto* peer : {&x.b, &x.relay}) {
    REQUIRE(peer->wait_ended());
    std::lock_guard guard{peer->mutex};
    CHECK(peer->ended.front().reason == end_reason::goodbye);
  }
}

TEST_CASE("detour: none leads to a stranger [INV-DETOUR-1]", "[unit][link]") {
  triangle x;
  x.relay.transport.set_peers({x.a.at()});
  x.cut(true);
  REQUIRE(x.a.wait([&] {
    return std::ranges::count(x.a.closed, close_reason::silent) > 0
           || !x.a.refused.empty() || x.a.paths[x.b.self.node];
  }));
  CHECK(x.relay.transport.metrics().relayed_bytes == 0);
}

TEST_CASE("detour: relayed frames are bounded, and go after heartbeats "
          "[INV-DETOUR-2]",
          "[unit][link]") {
  settings limits;
  outbox out{limits};
  out.open(1);
  out.connect(0, false);
  std::string bytes(60'000, 'x');
  std::array<std::string_view, 1> parts{bytes};
  std::size_t queued = 0;
  while (out.append({frame_class::relay, 0, {}, parts})
         == send_result::accepted)
    REQUIRE((queued += bytes.size()) <= limits.relay_bytes_max);
  REQUIRE(out.append({frame_class::control, 1, {}, parts})
          == send_result::accepted);
  batch next;
  out.collect(next, {});
  CHECK(read_header(next.slices.front().data()).type == piece_type::control);
  CHECK(next.bytes < 2 * limits.batch_bytes_max);
}

TEST_CASE("detour: a direct path that flaps must work for longer each time",
          "[unit][link]") {
  using step = path_finder::step;
  settings times;
  path_finder finder{times};
  path_finder::time now = 1h;
  for (auto expected : {5s, 10s, 20s, 40s, 60s, 60s}) {
    finder.connected(now, {});
    finder.connected(now, node_id{3});
    auto began = now;
    for (auto next = step::none;
         next != step::take_direct && now < began + 2min; now += 100ms)
      if (next = finder.tick(now, now, false); next == step::check_direct)
        finder.checked(now, true);
    CHECK(now - began >= expected);
    CHECK(now - began < expected + 2s);
  }
}

TEST_CASE("detour: a peer that wakes from a pause keeps its path",
          "[unit][link]") {
  settings times;
  path_finder finder{times};
  finder.connected(1s, {});
  REQUIRE(finder.tick(1600ms, 1s, false) == path_finder::step::none);
  REQUIRE(finder.tick(2s, 1s, false) == path_finder::step::probe);
  finder.answered(2010ms, node_id{3}, 2s);
  bool pings = GENERATE(false, true);
  CHECK(finder.tick(2100ms, pings ? 2020ms : 1s, false)
        == (pings ? path_finder::step::none : path_finder::step::take_detour));
}

} // namespace troupe::link::test
