// What a node says of itself over HTTP: its books, and what runs on without a
// lease.
#include <test/catch.hpp>

#include <deque>
#include <filesystem>

#include <nlohmann/json.hpp>

#include <caf/scoped_actor.hpp>

#include <troupe/actors/plane/data_plane.hpp>

#include "http_client.hpp"

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;
using nlohmann::json;

namespace {

caf::behavior twice(partition*) {
  return {[](const std::string&, int x) { return x * 2; }};
}

std::string body_of(const node& from, const std::string& path) {
  return ask_http(from, "GET", path).body;
}

json status(const node& of) {
  return json::parse(body_of(of, "/v1/status"), nullptr, false);
}

bool has_line(const node& of, const std::string& line) {
  return body_of(of, "/metrics").find("\n" + line + "\n") != std::string::npos;
}

} // namespace

TEST_CASE("node: its status and its metrics tell what became of messages",
          "[actor][node]") {
  node n{with_http("a")};
  auto r = n.spawn_region("r", twice);
  REQUIRE_FALSE(n.start());
  caf::scoped_actor self{n.system()};
  for (int i = 0; i < 5; ++i)
    self->request(r.router(), 10s, "k" + std::to_string(i), i)
        .receive([&](int x) { CHECK(x == 2 * i); },
                 [&](const caf::error&) { FAIL("no answer"); });
  self->send(r.router(), std::string(70'000, 'k'), 1);
  CHECK(eventually([&] { return status(n)["messages"]["settled"] == 6; }));
  auto messages = status(n)["messages"];
  CHECK(messages["accepted"] == 6);
  CHECK(messages["processed"] == 5);
  CHECK(messages["answered"] == 5);
  CHECK(messages["unknown"] == 0);
  CHECK(messages["under_way"] == 0);
  CHECK(messages["dropped"] == json{{"key_too_long", 1}});
  CHECK(has_line(n, "troupe_messages_accepted_total 6"));
  CHECK(has_line(n, "troupe_messages_answered_total 5"));
  CHECK(
      has_line(n, "troupe_messages_dropped_total{reason=\"key_too_long\"} 1"));
  CHECK(has_line(n, "# TYPE troupe_messages_accepted_total counter"));
  CHECK(has_line(n, "# TYPE troupe_messages_settled gauge"));
  CHECK(status(n)["degraded"].empty());
}

TEST_CASE("node: what is done for others never makes less than nothing settled",
          "[actor][node]") {
  plane_counters books;
  books.for_others.add(1); // may be seen before it is seen as processed
  CHECK(books.settled() == 0);
  books.processed.add(3);
  CHECK(books.settled() == 2);
}

TEST_CASE("node: [AR-11] a region that runs on without a lease is degraded in "
          "status and metrics",
          "[actor][node]") {
  node a{with_http("a")};
  region_options loose;
  loose.keep_running = true;
  a.spawn_region("loose", twice, loose);
  a.spawn_region("strict", twice);
  REQUIRE_FALSE(a.start());
  {
    auto options = with_http("b");
    options.join = {a.address()};
    node b{options};
    b.spawn_region("loose", twice, loose);
    b.spawn_region("strict", twice);
    REQUIRE_FALSE(b.start());
    REQUIRE(eventually([&] { return status(a)["voters"].size() == 2; }));
    b.stop(node::stop_kind::now);
  }
  // One of two voters is no majority.
  REQUIRE(eventually([&] { return !status(a)["degraded"].empty(); }));
  auto rows = status(a)["degraded"];
  REQUIRE(rows.size() == 1);
  CHECK(rows[0]["region"] == "loose");
  CHECK(rows[0]["level"] == "notice");
  CHECK(rows[0]["seconds"] >= 0);
  CHECK(eventually([&] {
    auto events = body_of(a, "/v1/events?local=true&follow=false&since=0");
    return events.find("\"degraded\"") != events.npos;
  }));
  CHECK(has_line(a, "troupe_degraded_level{region=\"loose\"} 1"));
  a.stop(node::stop_kind::now);
}

TEST_CASE("node: a founder that only sends gives up its lead and its vote for "
          "three hosts",
          "[actor][node]") {
  node founder{with_http("founder")};
  founder.proxy_region("r");
  REQUIRE_FALSE(founder.start());
  std::deque<node> hosts;
  for (const auto* name : {"a", "b", "c"}) {
    auto options = with_http(name);
    options.join = {founder.address()};
    hosts.emplace_back(options).spawn_region("r", twice);
    REQUIRE_FALSE(hosts.back().start());
  }
  CHECK(eventually([&] {
    auto now = status(founder);
    return now["voters"].size() == 3 && now["node"]["role"] == "learner";
  }));
}

TEST_CASE("node: three voters stay three if one stops beside who only sends",
          "[actor][node]") {
  std::deque<node> all;
  for (std::string name : {"a", "b", "c", "sender"}) {
    auto options = with_http(name);
    if (!all.empty())
      options.join = {all[0].address()};
    auto& one = all.emplace_back(options);
    if (name == "sender")
      one.proxy_region("r");
    else
      one.spawn_region("r", twice);
    REQUIRE_FALSE(one.start());
  }
  auto hosts_vote = [&] {
    return status(all[1])["voters"] == json{"a", "b", "c"};
  };
  REQUIRE(eventually(hosts_vote));
  all[0].stop();
  CHECK(hosts_vote());
}
