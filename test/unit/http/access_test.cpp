// Who may do what, over real connections to a server before a fake cluster.
#include <test/unit/http/server_fixture.hpp>

#include <troupe/runtime/http/host.hpp>

#include <map>
#include <utility>

#include <unistd.h>

using namespace troupe::http;
using namespace std::chrono_literals;

namespace {

constexpr const char* strangers_token = "token-of-nobody";

/// A caller for each role, with a token that says so, and one that may send to
/// one region only. "alice" has a certificate.
access_rules one_of_each() {
  access_rules out;
  for (auto x : caller_roles) {
    std::string name(to_string(x));
    out.push_back({name, {x}, {}, digest_of("token-of-" + name), {}});
  }
  out.push_back(
      {"ci", {role::send}, {"counter"}, digest_of("token-of-ci"), {}});
  out.push_back({"alice", {role::read}, {}, {}, {}});
  return out;
}

struct guarded {
  std::shared_ptr<guest_book> guests =
      std::make_shared<guest_book>(guest_list{one_of_each()});
  server_fixture f{[&] {
    http_settings out;
    out.guests = guests;
    return out;
  }()};

  /// `who`: empty for nobody.
  raw_reply ask(const std::string& who, const std::string& method,
                const std::string& path, const std::string& body = "") {
    raw_client client(f.port);
    client.send(
        method + ' ' + path + " HTTP/1.1\r\nHost: n1.example\r\n"
        + (who.empty() ? "" : "Authorization: Bearer token-of-" + who + "\r\n")
        + "Content-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body);
    return client.read();
  }
};

/// As the manual has it.
const std::map<std::string, std::string> needed = {
    {"GET /", "none"},
    {"GET /console/{file}", "none"},
    {"GET /v1/caller", "any"},
    {"GET /v1/activity", "read"},
    {"GET /v1/regions/{region}/map", "read"},
    {"GET /v1/regions/{region}/partitions/{partition}", "read"},
    {"GET /healthz", "none"},
    {"GET /readyz", "none"},
    {"GET /v1/status", "read"},
    {"GET /v1/nodes", "read"},
    {"GET /v1/health", "read"},
    {"GET /v1/settings", "read"},
    {"GET /metrics", "read"},
    {"GET /v1/load", "read"},
    {"GET /v1/regions", "read"},
    {"GET /v1/regions/{region}", "read"},
    {"GET /v1/events", "read"},
    {"GET /v1/feeds", "read"},
    {"POST /v1/regions/{region}/ping", "read"},
    {"POST /v1/plan", "read"},
    {"POST /v1/regions/{region}/send", "send"},
    {"POST /v1/regions/{region}", "operate"},
    {"POST /v1/feeds/{region}/{stream}/retry", "operate"},
    {"POST /v1/feeds/{region}/{stream}/skip", "operate"},
    {"POST /v1/feeds/{region}/{stream}/pause", "operate"},
    {"POST /v1/feeds/{region}/{stream}/resume", "operate"},
    {"POST /v1/feeds/{region}/{stream}/seek", "admin"},
    {"POST /v1/regions/{region}/abort-split", "operate"},
    {"POST /v1/regions/{region}/partitions/{partition}/suspend", "operate"},
    {"POST /v1/regions/{region}/partitions/{partition}/resume", "operate"},
    {"POST /v1/nodes/{name}/remove", "admin"},
    {"POST /v1/rebalance", "operate"},
    {"POST /v1/moves", "operate"},
    {"POST /v1/nodes/{name}/drain", "operate"},
    {"POST /v1/nodes/{name}/undrain", "operate"},
    {"POST /v1/nodes/{name}/restart", "operate"},
    {"POST /v1/regions/{region}/delete", "admin"},
    {"POST /v1/nodes/{name}/forget", "admin"},
    {"POST /v1/nodes/{name}/reload", "admin"},
    {"POST /v1/upgrade", "admin"},
    {"GET /v1/regions/{region}/entities", "data"},
    {"GET /v1/regions/{region}/entity", "data"},
    {"POST /v1/regions/{region}/entity/retry", "operate"},
    {"POST /v1/regions/{region}/entity/skip", "operate"},
    {"POST /v1/regions/{region}/entity/erase", "admin"},
    {"GET /v1/regions/{region}/find/{index}", "data"},
    {"GET /v1/regions/{region}/entity/map", "data"},
    {"GET /v1/regions/{region}/views", "read"},
    {"POST /v1/regions/{region}/views/{name}/rebuild", "operate"},
    {"POST /v1/regions/{region}/views/{name}/take-over", "admin"},
    {"POST /v1/regions/{region}/views/{name}/retry", "operate"},
    {"POST /v1/regions/{region}/views/{name}/skip", "admin"},
    {"POST /v1/regions/{region}/views/{name}/drop", "admin"},
    {"POST /v1/regions/{region}/views/{name}/migrate/{type}", "admin"},
    {"POST /v1/regions/{region}/entity/resolve", "admin"},
    {"GET /v1/regions/{region}/pending", "data"},
    {"GET /v1/regions/{region}/pending/count", "data"},
    {"POST /v1/regions/{region}/pending/pause", "operate"},
    {"POST /v1/regions/{region}/pending/resume", "operate"},
    {"POST /v1/regions/{region}/pending/accept-changes", "admin"},
    {"POST /v1/regions/{region}/pending/drop", "admin"},
    {"GET /v1/regions/{region}/export", "data"},
    {"POST /v1/regions/{region}/import", "admin"},
    {"POST /v1/storage", "backup"},
    {"POST /v1/regions/{region}/call/{type}", "send"},
    {"GET /v1/regions/{region}/watch", "data"},
    {"GET /v1/regions/{region}/schema", "any"},
    {"GET /v1/regions/{region}/subscribe", "send"},
    {"GET /v1/regions/{region}/subscribers", "read"},
    {"GET /v1/connect", "any"},
    {"GET /v1/openapi.json", "any"},
};

/// What each caller may do.
const std::map<std::string, std::string> allowed = {
    {"", "none"},
    {"read", "none any read"},
    {"send", "none any send"},
    {"operate", "none any read operate"},
    {"data", "none any data"},
    {"backup", "none any read backup"},
    {"admin", "none any read send data operate backup admin"},
};

std::string filled_in(std::string_view pattern) {
  std::string out(pattern);
  for (auto [from, to] : {std::pair{"{region}", "counter"}, {"{name}", "n2"}})
    if (auto at = out.find(from); at != out.npos)
      out.replace(at, std::string_view(from).size(), to);
  return out;
}

} // namespace

TEST_CASE("http: each route is open to those that have its role, and to nobody "
          "else",
          "[unit][http]") {
  guarded g;
  std::size_t seen = 0;
  for (auto& x : all_routes()) {
    auto name = std::string(x.method) + ' ' + std::string(x.pattern);
    CAPTURE(name);
    REQUIRE(needed.count(name) == 1); // else say here what a new route needs
    ++seen;
    auto path = filled_in(x.pattern);
    if (x.pattern == "/v1/events")
      path += "?follow=false";
    for (auto& [who, roles] : allowed) {
      CAPTURE(who);
      g.f.backend.judgements();
      auto reply = g.ask(who, std::string(x.method), path);
      bool may = roles.find(needed.at(name)) != roles.npos;
      if (may) {
        CHECK((reply.status < 400 || error_of(reply) != "unauthenticated"));
        CHECK((reply.status < 400 || error_of(reply) != "forbidden"));
        for (auto& one : g.f.backend.judgements())
          CHECK_FALSE(one.refused);
        continue;
      }
      CHECK(reply.status == (who.empty() ? 401 : 403));
      CHECK(error_of(reply) == (who.empty() ? "unauthenticated" : "forbidden"));
      CHECK(reply.headers.count("www-authenticate") == who.empty());
      if (!who.empty())
        CHECK(parsed(reply)["detail"]
              == "'" + who + "' lacks the role '" + needed.at(name) + "'");
      auto told = g.f.backend.judgements();
      REQUIRE(told.size() == 1);
      CHECK(told[0].who == who);
      CHECK(told[0].address == "127.0.0.1");
      CHECK(told[0].what == std::string(x.method) + ' ' + filled_in(x.pattern));
    }
  }
  CHECK(seen == needed.size());
}

TEST_CASE("http: what a body asks for may need more than its route",
          "[unit][http]") {
  guarded g;
  auto ask = [&](const std::string& path, const std::string& body) {
    auto reply = g.ask("operate", "POST", path, body);
    auto admin = g.ask("admin", "POST", path, body);
    CHECK((admin.status < 400 || error_of(admin) != "forbidden"));
    return reply.status < 400 ? "done" : error_of(reply);
  };
  const std::string region = "/v1/regions/counter";
  CHECK(ask(region, R"({"weights":{"3":5}})") == "done");
  CHECK(g.f.backend.asked_by == "admin");
  for (auto more :
       {R"("partitions":8)", R"("strategy":"balanced")", R"("roles":[])",
        R"("keep_running":true)", R"("overrun":"exit")"}) {
    CAPTURE(more);
    auto body = std::string{R"({"weights":{"3":5},)"} + more;
    CHECK(ask(region, body + "}") == "forbidden");
    CHECK(ask(region, body + R"(,"dry_run":true})") == "done");
  }
  std::string move = R"({"region":"counter","partition":0,"to":"n2")";
  CHECK(ask("/v1/moves", move + R"(,"empty":true})") == "forbidden");
  CHECK(ask("/v1/moves", move + R"(,"accept_loss":true})") == "forbidden");
  CHECK(ask("/v1/moves", move + R"(,"accept_loss":1})") == "malformed");
  CHECK(ask("/v1/moves", move + R"(,"empty":true,"accept_loss":true})")
        == "malformed");
  CHECK(ask("/v1/moves", move + "}") != "forbidden");
}

TEST_CASE("http: who may send to one region may not to another",
          "[unit][http]") {
  guarded g;
  auto send = [&](const std::string& region) {
    return g.ask("ci", "POST", "/v1/regions/" + region + "/send?key=a", "{}");
  };
  CHECK(error_of(send("counter")) == "malformed");
  auto reply = send("proxied");
  CHECK(error_of(reply) == "forbidden");
  CHECK(parsed(reply)["detail"] == "'ci' may not send to region 'proxied'");
  CHECK(error_of(send("none")) == "forbidden"); // not even that it is none
}

TEST_CASE("http: a token is taken as the standard writes it, and never told",
          "[unit][http]") {
  guarded g;
  auto ask = [&](const std::string& headers) {
    raw_client client(g.f.port);
    client.send("GET /v1/status HTTP/1.1\r\nHost: a\r\n" + headers + "\r\n");
    auto reply = client.read();
    auto all = reply.body;
    for (auto& one : g.f.backend.judgements())
      all += one.who + one.what + (one.refused ? one.refused->detail : "");
    CHECK(all.find("token-of") == all.npos);
    return reply.status == 200 ? "ok"
                               : parsed(reply)["detail"].get<std::string>();
  };
  CHECK(ask("Authorization: Bearer token-of-read\r\n") == "ok");
  CHECK(ask("authorization: bearer   token-of-read \r\n") == "ok");
  CHECK(ask("Authorization: Bearer " + std::string{strangers_token} + "\r\n")
        == "unknown token");
  // The standard lets several headers be one list, which is no token.
  CHECK(ask("Authorization: Bearer token-of-read\r\n"
            "Authorization: Bearer token-of-read\r\n")
        == "unknown token");
  for (auto other : {"", "Authorization: Basic dG9rZW4tb2YtcmVhZA==\r\n",
                     "Authorization: token-of-read\r\n", "Authorization:\r\n",
                     "Authorization: Bearer\r\n"})
    CHECK(ask(other) == "this node requires authentication");
  CHECK(g.ask("nobody", "GET", "/healthz").status == 200);
}

TEST_CASE("http: a token ends, and one that is gone from the rules too",
          "[unit][http]") {
  access_rules rules{{"ci", {role::read}, {}, digest_of("old"), {}},
                     {"ci", {role::read}, {}, digest_of("new"), {}}};
  auto day = std::chrono::sys_days{std::chrono::year{2027} / 7 / 1};
  rules[0].ends = day;
  auto ask = [&](const char* token, std::chrono::system_clock::time_point now) {
    auto who = identify(std::make_shared<guest_list>(guest_list{rules}),
                        {std::string{"Bearer "} + token, {}}, now);
    return who ? who->name() : who.error().detail;
  };
  CHECK(ask("old", day - 1ms) == "ci");
  CHECK(ask("old", day)
        == "the credentials of 'ci' were valid until 2027-06-30");
  CHECK(ask("new", day) == "ci");
  rules[1].ends = std::chrono::sys_days{std::chrono::year{9999} / 12 / 31};
  CHECK(ask("new", day) == "ci");
  rules.erase(rules.begin());
  CHECK(ask("old", day - 1ms) == "unknown token");
}

TEST_CASE("http: a certificate's names are looked up, but not among tokens",
          "[unit][http]") {
  fake_backend backend;
  api handler(backend, {},
              std::make_shared<guest_book>(guest_list{one_of_each()}));
  auto ask = [&](std::vector<std::string> names, std::string header = "") {
    api_request request{"GET", "/v1/status"};
    request.shown = {std::move(header), std::move(names)};
    auto no = handler.refusal(request);
    return no ? no->why.detail : "ok";
  };
  CHECK(ask({"alice"}) == "ok");
  CHECK(ask({"alice.example", "alice"}) == "ok");
  // "admin" has a token: its name alone is worth nothing.
  auto no = ask({"admin", "x"});
  CHECK(no
        == "the node's http.access file has none of the certificate's names: "
           "admin, x");
  CHECK(ask({"alice"}, "Bearer x") == "unknown token");
  CHECK(ask({"alice"}, "Basic x") == "ok"); // of a proxy
  // Where everybody may do everything, events still say who it was.
  api open(backend);
  api_request request{"POST", "/v1/nodes/n2/drain"};
  request.shown.certificate = {"alice"};
  open.handle(request, [](const api_reply&) {});
  CHECK(backend.asked_by == "alice");
}

TEST_CASE("http: who may not ask sends no body", "[unit][http]") {
  guarded g;
  raw_client client(g.f.port);
  client.send("POST /v1/regions/counter/send?key=a HTTP/1.1\r\nHost: a\r\n"
              "Expect: 100-continue\r\nContent-Length: 1000000\r\n\r\n");
  auto reply = client.read();
  CHECK(reply.status == 401);
  CHECK(client.closed());
  CHECK(g.f.backend.metrics.text().find(
            "troupe_http_requests_total{route=\"/v1/regions/{region}/send\","
            "code=\"401\"} 1\n")
        != std::string::npos);
}

TEST_CASE(
    "http: a stream of events ends for whom the rules do not know any more",
    "[unit][http]") {
  guarded g;
  raw_client client(g.f.port);
  client.send("GET /v1/events HTTP/1.1\r\nHost: a\r\n"
              "Authorization: Bearer token-of-read\r\n\r\n");
  CHECK(client.read_head().status == 200);
  auto append = [&](std::uint64_t seq) {
    event_row x;
    x.seq = seq;
    x.kind = "node_up";
    g.f.backend.cluster_events.append(std::move(x));
  };
  append(1);
  CHECK(client.read_line().find("node_up") != std::string::npos);
  g.guests->set(
      {access_rules{{"else", {role::read}, {}, digest_of("x"), {}}}, {}});
  append(2);
  CHECK(client.read_line() == "");
  CHECK(client.closed());
}

TEST_CASE("http: only a caller that may read data sees hot keys",
          "[unit][http]") {
  guarded g;
  auto shows = [&](const std::string& caller, const std::string& text) {
    return g.ask(caller, "GET", "/v1/load").body.find(text)
           != std::string::npos;
  };
  CHECK(shows("admin", "user-7"));
  CHECK(shows("read", "counter"));
  CHECK_FALSE(shows("read", "user-7"));
}

TEST_CASE("http: strangers hear whether a node is ready, not of whom it waits",
          "[unit][http]") {
  guarded g;
  node_health waits;
  waits.reason = "not yet a member of the cluster";
  waits.detail = "n2 at 10.0.0.2 is silent";
  g.f.backend.set_health(waits);
  CHECK(g.ask("", "GET", "/readyz").body
        == "not yet a member of the cluster\n");
  CHECK(g.ask("read", "GET", "/readyz").body
        == waits.reason + ": " + waits.detail + "\n");
  server_fixture open;
  open.backend.set_health(waits);
  CHECK(open.get("/readyz").body == waits.reason + ": " + waits.detail + "\n");
}

TEST_CASE("http: a page on this machine is served under names of its own alone",
          "[unit][http]") {
  http_settings settings;
  settings.guests = std::make_shared<guest_book>(
      guest_list{{}, {"n1.example", "*.pages.example"}});
  server_fixture f{settings};
  auto ask = [&](const std::string& host, const std::string& more,
                 const std::string& what = "GET /v1/status") {
    raw_client client(f.port);
    client.send(what + " HTTP/1.1\r\n" + host + more
                + "Content-Length: 0\r\n\r\n");
    auto reply = client.read();
    return reply.status < 400 ? "ok" : error_of(reply);
  };
  const std::string page = "Accept-Language: de\r\n";
  // What programs say is as good as ever.
  for (auto host :
       {"evil.example:8101", "localhost", "n1.example", "127.0.0.1"})
    CHECK(ask("Host: " + std::string{host} + "\r\n", "") == "ok");
  CHECK(ask("Host: x.example\r\n", page + "Sec-Fetch-Mode: cors\r\n") == "ok");
  for (auto host :
       {"localhost:8101", "LOCALHOST.", "a.localhost:1", "127.0.0.1:8101",
        "10.0.0.5", "[::1]:8101", "[fe80::1%25eth0]", "n1.example:8101",
        "a.pages.example", ""})
    CHECK(ask("Host: " + std::string{host} + "\r\n", page) == "ok");
  for (auto host :
       {"evil.example:8101", "localhost.evil.example", "127.0.0.1.evil.example",
        "pages.example", "a.b.pages.example", "n1.example.evil.example"}) {
    CAPTURE(host);
    auto line = "Host: " + std::string{host} + "\r\n";
    CHECK(ask(line, page) == "foreign_name");
    CHECK(ask(line, page + "Sec-Fetch-Mode: cors\r\nSec-Fetch-Site: x\r\n")
          == "foreign_name");
    // The page itself has no data, and says why it gets none.
    CHECK(ask(line, page, "GET /") == "ok");
    CHECK(ask(line, "Origin: http://" + std::string{host} + "\r\n",
              "POST /v1/nodes/n2/drain")
          == "foreign_name");
  }
  CHECK(f.backend.asked_by.empty());
  REQUIRE_FALSE(f.backend.judgements().empty());
  char own[256] = {};
  REQUIRE(::gethostname(own, sizeof own - 1) == 0);
  CHECK(is_own_name(std::string{own} + ":8101", {}));
}

TEST_CASE("http: a caller can read its own effective roles", "[unit][http]") {
  guarded g;
  auto operate = parsed(g.ask("operate", "GET", "/v1/caller"));
  CHECK(operate.at("roles").dump() == R"(["read","operate"])");
  CHECK(operate.at("send").empty());
  auto send = parsed(g.ask("send", "GET", "/v1/caller"));
  CHECK(send.at("roles").empty());
  CHECK(send.at("send").at(0) == "counter");
  CHECK(send.at("data").empty());
}
