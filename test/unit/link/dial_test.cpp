#include <test/unit/link/transport_fixture.hpp>

#include <fstream>
#include <future>
#include <memory>

#include <sys/resource.h>

#include <boost/asio/basic_socket_acceptor.hpp>
#include <boost/asio/executor_work_guard.hpp>

#include <test/actor/silent_handler.hpp>
#include <test/catch.hpp>

#include <troupe/runtime/link/dial.hpp>
#include <troupe/runtime/link/introduction.hpp>

using namespace troupe::link;
using namespace troupe::link::test;

namespace {

using answer = name_lookup::answer;

tcp::endpoint local(std::uint16_t port) {
  return {asio::ip::make_address("127.0.0.1"), port};
}

/// A port that connects whoever comes, or, once full, nobody: it swallows what
/// they say.
struct door {
  explicit door(int room) : acceptor(io.get_executor()) {
    acceptor.open(tcp::v4());
    acceptor.bind(local(0));
    acceptor.listen(room);
  }

  void fill() {
    guest.connect(acceptor.local_endpoint());
    acceptor.wait(asio::socket_base::wait_read); // it is in the queue
  }

  asio::io_context io;
  asio::basic_socket_acceptor<tcp, executor> acceptor;
  tcp_socket guest{io.get_executor()};
};

/// A thread for dials, as the transport has.
struct dialler {
  explicit dialler(name_lookup::function how) : net(io, std::move(how)) {}

  /// Runs until the dial is over.
  dial::result reach(const std::string& address,
                     std::chrono::milliseconds timeout = 60s) {
    std::optional<dial::result> out;
    auto work = asio::make_work_guard(io);
    auto x = std::make_shared<dial>(net);
    x->start(address, timeout, [&](dial::result y) { out = std::move(y); });
    while (!out)
      io.run_one();
    return std::move(*out);
  }

  asio::io_context io;
  network net;
};

bool connected(const dial::result& x) {
  return std::holds_alternative<line>(x);
}

} // namespace

TEST_CASE("dial: the time-out begins when the name is found", "[unit][link]") {
  door open{8};
  std::promise<void> found;
  dialler x{[&](const host_port&) {
    found.get_future().wait();
    return answer{{}, {open.acceptor.local_endpoint()}};
  }};
  steady_timer clock{x.io.get_executor()};
  bool reached = false;
  for (auto timeout = 20ms; !reached && timeout < 60s; timeout *= 2) {
    found = {};
    clock.expires_after(2 * timeout);
    clock.async_wait([&](error_code) { found.set_value(); });
    reached = connected(x.reach("slow:1", timeout));
  }
  CHECK(reached);
}

TEST_CASE("dial: so does that of an introduction", "[unit][link]") {
  door mute{8};
  std::promise<void> found;
  troupe::test::silent_handler nobody;
  auto in = std::make_shared<context>(settings{}, nobody);
  std::destroy_at(&in->net.names);
  std::construct_at(&in->net.names, in->io, [&](const host_port&) {
    found.get_future().wait();
    return answer{{}, {mute.acceptor.local_endpoint()}};
  });
  auto work = asio::make_work_guard(in->io);
  std::optional<transport::introduction_result> out;
  std::make_shared<introduction>(*in, "", [&](auto x) {
    out = std::move(x);
  })->start("slow:1", "", 20ms);
  in->io.run_for(100ms);
  CHECK_FALSE(out);
  found.set_value();
  while (!out)
    in->io.run_one();
  CHECK(std::holds_alternative<refusal>(*out));
}

TEST_CASE("dial: an address that swallows everything leaves time for the next",
          "[unit][link]") {
  door full{0}, open{8};
  full.fill();
  dialler x{[&](const host_port&) {
    return answer{
        {}, {full.acceptor.local_endpoint(), open.acceptor.local_endpoint()}};
  }};
  SECTION("from any address") {
  }
  SECTION("from its own address first") {
    x.net.source = asio::ip::make_address("127.0.0.1");
  }
  // Without a share of its own the next one has no time, however much there is.
  bool reached = false;
  for (auto timeout = 100ms; !reached && timeout < 60s; timeout *= 2)
    reached = connected(x.reach("two:1", timeout));
  CHECK(reached);
}

TEST_CASE("dial: a lookup that hangs holds up no other, and no end",
          "[unit][link]") {
  door open{8};
  std::promise<void> hangs;
  auto until = hangs.get_future().share();
  auto over = std::make_shared<std::promise<void>>();
  {
    dialler x{[=, to = open.acceptor.local_endpoint()](const host_port& what) {
      if (what.host == "hangs") {
        until.wait();
        over->set_value();
      }
      return answer{{}, {to}};
    }};
    auto stuck = std::make_shared<dial>(x.net);
    stuck->start("hangs:1", 60s, [](const dial::result&) { FAIL(); });
    CHECK(connected(x.reach("quick:1")));
  }
  hangs.set_value();
  over->get_future().wait();
}

TEST_CASE("dial: who asks for a name that is being looked up shares the answer",
          "[unit][link]") {
  std::promise<void> all_asked;
  auto until = all_asked.get_future().share();
  int lookups = 0, answers = 0;
  dialler x{[&](const host_port&) {
    until.wait();
    ++lookups;
    return answer{asio::error::host_not_found, {}};
  }};
  auto work = asio::make_work_guard(x.io);
  for (int i = 0; i < 3; ++i)
    x.net.names.find({"name", 1}, [&](const answer& y) {
      CHECK(y.why == asio::error::host_not_found);
      ++answers;
    });
  all_asked.set_value();
  while (answers < 3)
    x.io.run_one();
  CHECK(lookups == 1);
  auto no = x.reach("unknown.invalid:1");
  CHECK(std::get<refusal>(no).text.find("cannot look up unknown.invalid:1: ")
        == 0);
}

TEST_CASE("dial: a peer's new address is tried while the old one hangs",
          "[unit][link]") {
  door full{0};
  full.fill();
  auto what = quick();
  what.connect_timeout = 1h;
  test_node a{who(1), what}, b{who(2)};
  a.transport.set_peers({b.at(to_string(full.acceptor.local_endpoint()))});
  a.at_once([] {}); // it dials
  a.transport.set_peers({b.at()});
  CHECK(a.wait_connected(b));
}

TEST_CASE("dial: a peer's new address is tried while the old one does not "
          "answer, and is not blamed for that",
          "[unit][link]") {
  door mute{1};
  auto what = quick();
  what.handshake_timeout = 1h;
  test_node a{who(1), what}, b{who(2)};
  a.transport.protect({}); // its hello comes first
  a.transport.set_peers({b.at(to_string(mute.acceptor.local_endpoint()))});
  auto greeted = mute.acceptor.accept();
  greeted.wait(greeted.wait_read);
  a.transport.set_peers({b.at()});
  CHECK(a.wait_connected(b));
  std::lock_guard guard{a.mutex};
  CHECK(a.refused.empty());
}

TEST_CASE("dial: a port that nobody listens on is not reached from itself, and "
          "stays free",
          "[unit][link]") {
  dialler x{nullptr};
  // Whoever dials gets a port of this range, each in its turn.
  int first = 0, last = 0;
  std::ifstream{"/proc/sys/net/ipv4/ip_local_port_range"} >> first >> last;
  auto port = static_cast<std::uint16_t>(first + (last - first) / 4 * 2);
  tcp::endpoint here{asio::ip::make_address("127.0.32.1"), port};
  x.net.source = here.address();
  for (int i = first; i < last; i += 2)
    REQUIRE_FALSE(connected(x.reach(to_string(here))));
  asio::basic_socket_acceptor<tcp, executor> listener{x.io.get_executor()};
  listener.open(tcp::v4());
  listener.bind(here);
}

TEST_CASE("dial: without a descriptor the peer is not called unreachable",
          "[unit][link]") {
#ifdef __SANITIZE_ADDRESS__ // UBSan's check of virtual calls opens a pipe
  SUCCEED("not under the sanitizers");
  return;
#endif
  door open{8};
  auto address = to_string(open.acceptor.local_endpoint());
  dialler x{[](const host_port&) { return answer{}; }};
  REQUIRE(connected(x.reach(address)));
  x.io.restart();
  rlimit limit{};
  REQUIRE(::getrlimit(RLIMIT_NOFILE, &limit) == 0);
  const rlimit none{0, limit.rlim_max};
  REQUIRE(::setrlimit(RLIMIT_NOFILE, &none) == 0);
  auto got = x.reach(address);
  ::setrlimit(RLIMIT_NOFILE, &limit);
  REQUIRE_FALSE(connected(got));
  CHECK(std::get<refusal>(got).code != refusal_code::unreachable);
  CHECK(std::get<refusal>(got).text.ends_with("(ulimit -n)"));
}
