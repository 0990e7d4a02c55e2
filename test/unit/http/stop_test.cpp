// No request is cut off by a server's stop.
#include <test/unit/http/server_fixture.hpp>

#include <algorithm>
#include <atomic>
#include <thread>
#include <vector>

using namespace troupe::http;
using std::chrono::milliseconds;

namespace {

const std::string ping_path_of_k = "/v1/regions/counter/ping?key=k";

http_settings patient() {
  http_settings out;
  out.stop_grace = std::chrono::hours(1);
  out.idle_grace = std::chrono::hours(1);
  return out;
}

void check_refused(raw_reply reply) {
  CHECK(reply.status == 503);
  CHECK(error_of(reply) == "stopping");
  CHECK(parsed(reply).at("retry_after") == 1);
  CHECK(reply.headers["retry-after"] == "1");
  CHECK(reply.headers["connection"] == "close");
}

void wait_until_refused(std::uint16_t port) {
  while (raw_client(port).connected()) {
  }
}

/// What clients that keep their connections got until nobody listened.
struct outcomes {
  std::atomic<int> done{0};
  std::atomic<int> refused{0};
  std::atomic<int> cut{0};
};

void ask_until_refused(std::uint16_t port, outcomes& to) {
  for (;;) {
    raw_client client(port);
    if (!client.connected())
      return;
    for (bool open = true; open;) {
      auto reply = client.post(ping_path_of_k);
      open = reply.headers["connection"] != "close" && reply.status != 0;
      ++(reply.status == 200   ? to.done
         : reply.status == 503 ? to.refused
                               : to.cut);
    }
  }
}

} // namespace

TEST_CASE("http: a request that comes while the server stops is refused",
          "[unit][http]") {
  server_fixture f(patient());
  raw_client kept(f.port), fresh(f.port), pipelining(f.port);
  CHECK(kept.get("/healthz").status == 200);
  CHECK(pipelining.get("/healthz").status == 200);
  std::thread stopping{[&] { f.server.stop(); }};
  wait_until_refused(f.port);
  check_refused(kept.post(ping_path_of_k));
  CHECK(kept.closed());
  check_refused(fresh.get("/v1/status"));
  CHECK(fresh.closed());
  auto request = "GET /healthz HTTP/1.1\r\nHost: a\r\n\r\n";
  pipelining.send(std::string(request) + request);
  check_refused(pipelining.read());
  CHECK(pipelining.closed());
  stopping.join();
}

TEST_CASE("http: a draining server serves one more request on each connection",
          "[unit][http]") {
  server_fixture f(patient());
  raw_client kept(f.port);
  CHECK(kept.get("/healthz").status == 200);
  std::thread stopping{[&] { f.server.drain(); }};
  wait_until_refused(f.port);
  auto reply = kept.post(ping_path_of_k);
  CHECK(reply.status == 200);
  CHECK(reply.headers["connection"] == "close");
  CHECK(kept.closed());
  stopping.join();
}

TEST_CASE("http: a request that crosses the end of its connection is answered",
          "[unit][http]") {
  http_settings settings;
  settings.idle_grace = milliseconds(1);
  server_fixture f(settings);
  raw_client kept(f.port);
  CHECK(kept.get("/healthz").status == 200);
  f.server.stop();
  check_refused(kept.post(ping_path_of_k));
  CHECK(kept.closed());
}

TEST_CASE("http: a stop cuts off none of many busy clients", "[unit][http]") {
  http_settings settings;
  settings.threads = GENERATE(1, 3);
  outcomes all;
  for (int round = 0; round < 3; ++round) {
    server_fixture f(settings);
    std::vector<std::thread> clients;
    auto before = all.done.load();
    for (int i = 0; i < 16; ++i)
      clients.emplace_back([&] { ask_until_refused(f.port, all); });
    while (all.done < before + 200)
      std::this_thread::yield();
    f.server.stop();
    for (auto& x : clients)
      x.join();
  }
  CHECK(all.refused > 0);
  CHECK(all.cut == 0);
}

TEST_CASE("http: what takes longer than a stop is answered as it stands",
          "[unit][http]") {
  http_settings settings;
  settings.stop_grace = milliseconds(1);
  server_fixture f(settings);
  callback<send_reply> kept;
  std::atomic<bool> asked{false};
  f.backend.on_send = [&](send_request, callback<send_reply> done) {
    kept = std::move(done);
    asked = true;
  };
  std::string body = R"({"type":"google.protobuf.SourceContext","message":{}})";
  raw_client waiting(f.port);
  waiting.send("POST /v1/regions/counter/send?key=k HTTP/1.1\r\nHost: a\r\n"
               "Content-Length: "
               + std::to_string(body.size()) + "\r\n\r\n" + body);
  raw_client halfway(f.port);
  halfway.send("POST /v1/moves HTTP/1.1\r\nHost: a\r\nContent-Length: 9\r\n"
               "\r\n{");
  while (!asked)
    f.get("/healthz");
  f.server.stop();
  auto reply = waiting.read();
  CHECK(reply.status == 504);
  CHECK(error_of(reply) == "outcome_unknown");
  CHECK(waiting.closed());
  check_refused(halfway.read());
  CHECK(halfway.closed());
  kept(send_reply{}); // after the server's end
}

TEST_CASE("http: a stop ends a stream of events in order", "[unit][http]") {
  server_fixture f(patient());
  raw_client following(f.port);
  following.send("GET /v1/events HTTP/1.1\r\nHost: a\r\n\r\n");
  CHECK(following.read_head().status == 200);
  f.server.stop();
  auto rest = following.read_rest();
  CHECK(rest.substr(rest.size() - std::min<std::size_t>(5, rest.size()))
        == "0\r\n\r\n");
}
