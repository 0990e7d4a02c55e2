#include <test/unit/ctl/bad_port.hpp>
#include <test/unit/ctl/ctl_fixture.hpp>

#include <nlohmann/json.hpp>

using namespace troupe;
using namespace troupe::ctl;
using nlohmann::json;

namespace {

/// Nobody listens there any more.
std::string closed_port() {
  return silent_port{}.address;
}

/// A cluster that two nodes speak for.
struct two_nodes : ctl_fixture {
  two_nodes() : other({}, backend, backend.metrics) {
    REQUIRE(other.start());
    both = server.address() + ',' + other.address();
  }

  http::http_server other;
  std::string both;
};

} // namespace

TEST_CASE("troupectl: the next address is asked when one does not answer",
          "[unit][ctl]") {
  ctl_fixture f;
  silent_port silent;
  closing_port closing;
  for (auto& bad : {closed_port(), silent.address, closing.address}) {
    auto x = ctl::run({"nodes", "--timeout", "3"},
                      {{"TROUPE_ADDR=" + bad + ", " + f.server.address()}});
    CHECK(x.code == 0);
    CHECK(lines(x.out).size() == 4);
  }
}

TEST_CASE("troupectl: spaces around addresses do no harm", "[unit][ctl]") {
  ctl_fixture f;
  auto here = f.server.address();
  CHECK(ctl::run({"nodes", "--addr", ' ' + closed_port() + " , " + here + ' '})
            .code
        == 0);
  CHECK(ctl::run({"nodes"}, {{"TROUPE_ADDR= " + here + ' '}}).code == 0);
}

TEST_CASE("troupectl: who answers but is no node's HTTP is heard, and the next "
          "one is asked",
          "[unit][ctl]") {
  ctl_fixture f;
  std::string text = "this is the port for links; HTTP is at 127.0.0.1:8101";
  closing_port links{"HTTP/1.1 400 Bad Request\r\nContent-Type: text/plain\r\n"
                     "Connection: close\r\nContent-Length: "
                     + std::to_string(text.size() + 1) + "\r\n\r\n" + text
                     + '\n'};
  for (auto& args : std::vector<std::vector<std::string>>{
           {"status"}, {"events"}, {"drain", "n1"}}) {
    auto with = [&](const std::string& addr) {
      auto out = args;
      out.insert(out.end(), {"--addr", addr});
      return ctl::run(out);
    };
    INFO(args.front());
    auto x = with(links.address);
    CHECK(x.code == 1);
    CHECK(contains(x.err, links.address + " answered with status 400: " + text
                              + "\n  hint: "));
    CHECK(with(links.address + ',' + f.server.address()).code == 0);
  }
}

TEST_CASE("troupectl: an address that answers is kept", "[unit][ctl]") {
  ctl_fixture f;
  closing_port closing;
  auto x = ctl::run({"ping", "counter", "--key", "k", "--count", "5", "--addr",
                     closing.address + ',' + f.server.address()});
  CHECK(x.code == 0);
  CHECK(closing.requests == 1);
}

TEST_CASE("troupectl: when no address answers, all of them are named",
          "[unit][ctl]") {
  auto one = closed_port();
  closing_port other;
  auto x = ctl::run({"status", "--addr", one + ',' + other.address});
  CHECK(x.code == 3);
  CHECK(contains(x.err, "cannot reach a node at " + one));
  CHECK(contains(x.err, other.address + " accepts connections, but"));
}

TEST_CASE("troupectl: health waits for a node that does not answer yet",
          "[unit][ctl]") {
  closing_port closing;
  auto x = ctl::run(
      {"health", "--wait", "--timeout", "3", "--addr", closing.address});
  CHECK(x.code == 3);
  CHECK(closing.requests > 1);
}

TEST_CASE("troupectl: what may have taken effect is not sent again",
          "[unit][ctl]") {
  ctl_fixture f;
  closing_port closing;
  auto both = closing.address + ',' + f.server.address();
  auto x = ctl::run({"drain", "n1", "--addr", both});
  CHECK(x.code == 3);
  CHECK(contains(x.err, "it may have taken effect"));
  CHECK_FALSE(contains(f.run({"nodes"}).out, "draining"));
  CHECK(ctl::run({"plan", "--addr", both}).code == 0);
  CHECK(ctl::run(
            {"drain", "n1", "--addr", closed_port() + ',' + f.server.address()})
            .code
        == 0);
}

TEST_CASE("troupectl: who waits goes on through another node", "[unit][ctl]") {
  two_nodes f;
  f.backend.delay_moves(8);
  auto stop = [&](const std::string& out) {
    if (contains(out, "partitions left"))
      f.server.stop();
  };
  auto x = ctl::run({"drain", "n1", "--addr", f.both}, {{}, false, stop});
  CHECK(x.code == 0);
  CHECK(contains(x.out, "n1 is drained\n"));
}

TEST_CASE("troupectl: watch goes on through another node, with no event lost "
          "or repeated",
          "[unit][ctl]") {
  two_nodes f;
  auto more = [&](std::uint64_t seq) {
    http::event_row x;
    x.seq = seq;
    x.kind = "node_up";
    f.backend.cluster_events.append(x);
  };
  more(1);
  std::size_t seen = 0;
  auto on_out = [&](const std::string& out) {
    if (auto now = lines(out).size(); now > std::exchange(seen, now)) {
      if (now == 2)
        f.server.stop();
      more(now + 1);
    }
  };
  auto x = ctl::run({"watch", "--count", "5", "--json", "--addr", f.both},
                    {{}, false, on_out});
  CHECK(x.code == 0);
  std::vector<int> numbers;
  for (auto& line : lines(x.out))
    numbers.push_back(json::parse(line).at("seq"));
  CHECK(numbers == std::vector{1, 2, 3, 4, 5});
}

TEST_CASE("troupectl: watch does not stay with a node that hears nothing",
          "[unit][ctl]") {
  ctl_fixture cut_off, member;
  http::event_row event;
  event.seq = 1;
  event.kind = "node_down";
  member.backend.cluster_events.append(event);
  cut_off.backend.set_health({true, false, "no quorum"});
  auto x = ctl::run({"watch", "--count", "1", "--for", "60", "--timeout", "2",
                     "--addr",
                     cut_off.server.address() + ',' + member.server.address()});
  CHECK(x.code == 0);
  CHECK(contains(x.out, "node_down"));
}

TEST_CASE("troupectl: watch stays with a node that has nothing to say",
          "[unit][ctl]") {
  ctl_fixture quiet, other;
  http::event_row event;
  event.seq = 1;
  event.kind = "node_down";
  other.backend.cluster_events.append(event);
  auto x = ctl::run({"watch", "--count", "1", "--for", "5", "--timeout", "4",
                     "--addr",
                     quiet.server.address() + ',' + other.server.address()});
  CHECK(x.code == 4);
  CHECK(x.out.empty());
}

TEST_CASE("troupectl: a node without a map is passed over", "[unit][ctl]") {
  ctl_fixture newcomer, member;
  http::node_health none{true, false, "not yet a member"};
  none.has_map = false;
  newcomer.backend.set_health(none);
  auto both = newcomer.server.address() + ',' + member.server.address();
  CHECK(ctl::run({"regions", "--addr", both}).code == 0);
  CHECK(ctl::run({"region", "counter", "--weight", "1=5", "--addr", both}).code
        == 0);
  CHECK(member.backend.changed.weights().size() == 1);
  CHECK(newcomer.run({"regions"}).code == 1);
}

TEST_CASE(
    "troupectl: one node does not answer for others that have its address",
    "[unit][ctl]") {
  struct on_loopback : http::fake_backend {
    std::vector<http::node_row> nodes() override {
      auto out = fake_backend::nodes();
      for (auto& one : out)
        one.http = address;
      return address.empty() ? std::vector<http::node_row>{} : out;
    }
    std::string address;
  } backend;
  http::http_server server{{}, backend, backend.metrics};
  REQUIRE(server.start());
  auto here = server.address();
  CHECK(ctl::run({"settings", "--all", "--addr", here}).code == 1);
  backend.address = here;
  for (auto& x : {ctl::run({"settings", "--all", "--addr", here}),
                  ctl::run({"reload", "n2", "--addr", here})}) {
    CHECK(x.code == 3);
    CHECK(contains(x.err, "leads to n1, not to n2"));
  }
}
