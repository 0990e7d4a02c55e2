// Who may do what over HTTP, with nodes as they are.
#include <test/catch.hpp>

#include <fstream>
#include <mutex>
#include <sstream>

#include <boost/asio/ip/tcp.hpp>
#include <nlohmann/json.hpp>
#include <spdlog/sinks/ostream_sink.h>

#include <troupe/runtime/http/access/access_file.hpp>
#include <troupe/runtime/logger.hpp>

#include "directory.hpp"
#include "http_client.hpp"

using namespace troupe;
using namespace troupe::test;
using nlohmann::json;

namespace {

/// What nodes of this process log while it lives.
class log_capture {
public:
  log_capture()
      : before_(logger().sinks()),
        level_(logger().level()),
        sink_(std::make_shared<spdlog::sinks::ostream_sink_mt>(text_, true)) {
    logger().sinks() = {sink_};
    logger().set_level(spdlog::level::info);
  }
  ~log_capture() {
    logger().sinks() = before_;
    logger().set_level(level_);
  }
  /// After the end of all nodes.
  std::string text() const { return text_.str(); }

private:
  std::ostringstream text_;
  std::vector<spdlog::sink_ptr> before_;
  spdlog::level::level_enum level_;
  spdlog::sink_ptr sink_;
};

std::string entry(const std::string& name, http::role what) {
  return http::to_toml(
      {name, {what}, {}, http::digest_of("secret-of-" + name), {}});
}

void write_file(const std::string& path, const std::string& text) {
  std::ofstream{path + ".new"} << text;
  std::filesystem::rename(path + ".new", path);
}

caf::behavior idle_actor(partition*) {
  return {[](const std::string&, int x) { return x; }};
}

/// As `who`, who may be nobody.
json ask_as(const std::string& who, const node& to, const std::string& method,
            const std::string& path, const std::string& body = "") {
  auto headers =
      who.empty() ? "" : "Authorization: Bearer secret-of-" + who + "\r\n";
  auto reply = ask_http(to, method, path, body, headers);
  auto out = json::parse(reply.body, nullptr, false);
  if (!out.is_object())
    out = json::object();
  out["http"] = reply.status;
  return out;
}

} // namespace

TEST_CASE(
    "node: serves those whom its file knows, and says in events who asked",
    "[actor][node]") {
  directory data;
  log_capture log;
  auto file = data / "access.toml";
  write_file(file, entry("alice", http::role::admin)
                       + entry("bob", http::role::read));
  auto options = with_http("a");
  options.http_access = file;
  options.settings.tick = std::chrono::milliseconds{10};
  {
    node a{options};
    a.spawn_region("r", idle_actor);
    REQUIRE_FALSE(a.start());
    auto other = with_http("b");
    other.join = {a.address()};
    node b{other};
    b.spawn_region("r", idle_actor);
    REQUIRE_FALSE(b.start());

    CHECK(ask_as("", a, "GET", "/readyz")["http"] == "200");
    CHECK(ask_as("", a, "GET", "/v1/status")["error"] == "unauthenticated");
    CHECK(ask_as("bob", a, "GET", "/v1/status")["http"] == "200");
    CHECK(ask_as("bob", a, "POST", "/v1/nodes/b/drain")["error"]
          == "forbidden");
    CHECK(ask_as("alice", a, "POST", "/v1/nodes/b/drain")["http"] == "202");
    CHECK(ask_as("alice", a, "POST", "/v1/upgrade")["http"] == "200");
    CHECK(ask_as("alice", a, "POST", "/v1/regions/r",
                 R"({"weights":{"1":7}})")["http"]
          == "200");
    // All nodes have the same events, also where nobody is asked who it is.
    for (auto* one : {&a, &b}) {
      std::string text;
      CHECK(eventually([&] {
        text = ask_http(*one, "GET", "/v1/events?follow=0", "",
                        "Authorization: Bearer secret-of-bob\r\n")
                   .body;
        return text.find("\"event\":\"region_configured\"") != text.npos;
      }));
      CAPTURE(text);
      for (auto event : {"node_intent", "region_configured"}) {
        auto at = text.find("\"event\":\"" + std::string{event} + '"');
        REQUIRE(at != text.npos);
        auto line = text.substr(at, text.find('\n', at) - at);
        CHECK(line.find("\"cause\":\"asked for by alice\"") != line.npos);
      }
    }

    // A file that says nothing sensible changes nothing; one that does, does.
    write_file(file, "[[caller]]\nname = secret-of-alice");
    CHECK(eventually([&] {
      return ask_as("bob", a, "GET", "/v1/health")["problems"].dump().find(
                 "access.toml:2")
             != std::string::npos;
    }));
    write_file(file, entry("bob", http::role::admin));
    CHECK(eventually([&] {
      return ask_as("alice", a, "GET", "/v1/status")["http"] == "401";
    }));
    CHECK(ask_as("bob", a, "POST", "/v1/nodes/b/undrain")["http"] == "202");
    auto health = ask_as("bob", a, "GET", "/v1/health")["problems"].dump();
    CHECK(health.find("access.toml") == health.npos);
    auto metrics = ask_http(a, "GET", "/metrics", "",
                            "Authorization: Bearer secret-of-bob\r\n")
                       .body;
    CHECK(metrics.find("troupe_http_refused_total{reason=\"forbidden\"} 1\n")
          != metrics.npos);
  }
  auto said = log.text();
  CAPTURE(said);
  CHECK(said.find("secret") == said.npos);
  auto count = [&](const std::string& part) {
    int out = 0;
    for (auto at = said.find(part); at != said.npos;
         at = said.find(part, at + 1))
      ++out;
    return out;
  };
  CHECK(count("a: alice at 127.0.0.1 asks for POST /v1/nodes/b/drain") == 1);
  CHECK(count("a: HTTP refuses 127.0.0.1 GET /v1/status") == 1); // of many
  CHECK(count("a keeps its previous HTTP access rules: ") == 1);
  CHECK(count("HTTP access rules reloaded from ") == 1);
}

TEST_CASE("node: does not start with a file of callers that says nothing",
          "[actor][node]") {
  directory data;
  auto options = with_http("a");
  options.http_access = data.path;
  auto why = node{options}.start();
  CHECK(why.code == errc::invalid_setting);
  CHECK(why.detail == data.path + " is a directory");
  options.http_access = data / "access.toml";
  write_file(options.http_access, "[[caller]]\nname = \"ci\"");
  why = node{options}.start();
  CHECK(why.detail == options.http_access + ":1: 'ci' has no roles");
}

TEST_CASE("node: others hear an HTTP address that they can use",
          "[actor][node]") {
  auto http_of = [](const node_options& options) {
    node a{options};
    REQUIRE_FALSE(a.start());
    auto told = ask_as("", a, "GET", "/v1/nodes")["nodes"][0]["http"];
    CHECK(ask_as("", a, "GET", "/v1/status")["node"]["http"] == told);
    auto port = a.http_address().substr(a.http_address().rfind(':'));
    auto text = told.get<std::string>();
    CHECK(text.ends_with(port) == (options.http_advertise != "n1.example:80"));
    return text.substr(0, text.rfind(':'));
  };
  auto options = with_http("a");
  CHECK(http_of(options) == "127.0.0.1");
  options.insecure = true;
  options.http = "0.0.0.0:0"; // where its links are
  CHECK(http_of(options) == "127.0.0.1");
  options.http_advertise = "n1.example:80";
  CHECK(http_of(options) == "n1.example");
  options.http_advertise = "n1.example:0";
  CHECK(http_of(options) == "n1.example");
}

TEST_CASE("node: what is open to other machines is told, or is no start",
          "[actor][node]") {
  directory data;
  auto options = with_http("a");
  options.http = "0.0.0.0:0";
  options.listen = "0.0.0.0:0";
  options.advertise = "127.0.0.1:0";
  options.insecure = false;
  auto why = node{options}.start();
  CHECK(why.code == errc::invalid_setting);
  CHECK(why.detail
        == "anyone who can reach 0.0.0.0:0 can join the cluster as a node, and "
           "anyone who can reach http://0.0.0.0:0 can control the cluster");
  for (auto way : {"tls.cert", "http.access", "insecure = true"})
    CHECK(why.hint.find(way) != why.hint.npos);

  auto metric = [](const node& of, const std::string& port) {
    auto text = ask_http(of, "GET", "/metrics").body;
    auto line = "troupe_insecure{port=\"" + port + "\"} ";
    auto at = text.find(line);
    return at == text.npos ? '?' : text[at + line.size()];
  };
  log_capture log;
  options.insecure = true;
  {
    node a{options};
    REQUIRE_FALSE(a.start());
    json health;
    CHECK(eventually([&] { // as it was when nobody told of open ports
      health = ask_as("", a, "GET", "/v1/health");
      return health["healthy"] == true;
    }));
    CAPTURE(health.dump());
    REQUIRE(health["problems"].size() == 2);
    CHECK(health["problems"][0]["remark"] == true);
    CHECK(metric(a, "links") == '1');
    CHECK(metric(a, "http") == '1');
  }
  CHECK(log.text().find("a: anyone who can reach 0.0.0.0:0 can join")
        != std::string::npos);
  options.listen = "127.0.0.1:0";
  options.http_access = data / "access.toml";
  write_file(options.http_access, entry("alice", http::role::admin));
  options.insecure = false;
  node a{options};
  CHECK_FALSE(a.start());
  CHECK(eventually([&] {
    return ask_as("alice", a, "GET", "/v1/health")["problems"].empty();
  }));
}

TEST_CASE(
    "node: callers can be asked for from a reload on, and not be let go by "
    "one where nothing may be open",
    "[actor][node]") {
  directory data;
  auto access = data / "access.toml", config = data / "node.toml";
  write_file(access, entry("alice", http::role::admin));
  auto configure = [&](const std::string& more) {
    write_file(config, "http.listen = \"0.0.0.0:0\"\n" + more);
  };
  configure("");
  node_options options;
  std::vector<std::string> words{"node", "--config", config};
  std::vector<char*> args;
  for (auto& x : words)
    args.push_back(x.data());
  int count = static_cast<int>(args.size());
  args.push_back(nullptr);
  REQUIRE_FALSE(read_options(options, count, args.data()));
  options.insecure = true;
  node a{options};
  REQUIRE_FALSE(a.start());
  CHECK(ask_as("", a, "GET", "/v1/status")["http"] == "200");
  configure("http.access = \"" + access + "\"\n");
  auto done = a.reload();
  CHECK(done.taken == std::vector<std::string>{"http.access"});
  CHECK(ask_as("", a, "GET", "/v1/status")["http"] == "401");
  auto problems = [&] {
    return ask_as("alice", a, "GET", "/v1/health")["problems"].dump();
  };
  CHECK(problems().find("anyone who can reach") == std::string::npos);
  configure("http.access = \"" + data.path + "\"\n");
  CHECK(a.reload().why.detail == data.path + " is a directory");
  configure("http.access = \"" + data.path + "\"\nmoves_max = 7\n");
  CHECK(a.reload().why.detail.ends_with("applied nevertheless: moves_max"));
  CHECK(ask_as("alice", a, "GET", "/v1/status")["http"] == "200");
  configure("");
  CHECK_FALSE(a.reload().why);
  CHECK(ask_as("", a, "GET", "/v1/status")["http"] == "200");
  CHECK(problems().find("anyone who can reach") != std::string::npos);
}
