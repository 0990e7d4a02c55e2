// Nodes that find each other by a name, as pods behind a headless service do.
#include <test/actor/key_files.hpp>
#include <test/catch.hpp>
#include <test/free_port.hpp>

#include <future>
#include <memory>

#include <nlohmann/json.hpp>

#include <troupe/troupe.hpp>

#include "directory.hpp"
#include "http_client.hpp"
#include "name_server.hpp"

using namespace troupe;
using namespace troupe::test;

namespace {

// Pods n1, n2, ... at 127.0.33.1, 127.0.33.2, ..., all with one port.
struct service {
  static std::string number(int host) {
    return "127.0.33." + std::to_string(host);
  }

  // `host`: where it runs now.
  node_options pod(int i, int host) {
    node_options out;
    out.name = 'n' + std::to_string(i);
    out.listen = number(host) + port;
    out.advertise = out.name + ".pods.test" + port;
    out.join = {"n1.pods.test" + port, "dns+pods.test" + port};
    out.expect = 1;
    names.set(out.name + ".pods.test", {number(host)});
    return out;
  }

  name_server names;
  std::string port = ':' + free_port(number(1));
};

std::future<failure> start(node& x) {
  return std::async(std::launch::async, [&] { return x.start(); });
}

} // namespace

TEST_CASE("node: a member whose name has two addresses is joined over TLS",
          "[actor][node]") {
  service all;
  key_files keys;
  keys.write({"*.pods.test"});
  auto pod = [&](int i) {
    auto out = all.pod(i, i);
    out.join.pop_back();
    out.tls = keys.options();
    return out;
  };
  node founder{pod(1)}, second{pod(2)};
  REQUIRE_FALSE(founder.start());
  all.names.set("n1.pods.test", {all.number(1), all.number(9)});
  CHECK_FALSE(second.start());
}

TEST_CASE(
    "node: of pods with the same options one founds, the others join, and "
    "it joins them after the loss of its disk",
    "[actor][node]") {
  service all;
  key_files keys;
  keys.write({"*.pods.test"});
  auto pod = [&](int i) {
    auto out = all.pod(i, i);
    out.tls = keys.options();
    out.tls.mode = "prefer"; // HTTP is plain
    out.http = "127.0.0.1:0";
    return out;
  };
  auto founder = std::make_unique<node>(pod(1));
  node second{pod(2)}, third{pod(3)};
  all.names.set("pods.test", {all.number(1), all.number(2), all.number(3)});
  std::future<failure> ends[] = {start(*founder), start(second), start(third)};
  for (auto& one : ends)
    REQUIRE_FALSE(one.get());
  // What only one of two voters has is lost with it.
  REQUIRE(eventually([&] {
    auto status = ask_http(second, "GET", "/v1/status").body;
    return nlohmann::json::parse(status)["voters"].size() == 3;
  }));
  founder->stop(node::stop_kind::now);
  // Its directory was a temporary one. The others refuse another n1 until they
  // have noticed.
  failure why;
  do {
    founder = std::make_unique<node>(pod(1));
    why = founder->start();
  } while (why.detail.find("the name 'n1' belongs to") != std::string::npos);
  REQUIRE_FALSE(why);
  // Nobody would join if there were two clusters.
  auto last = pod(4);
  last.join = {"dns+pods.test" + all.port};
  last.expect = 0;
  node fourth{last};
  CHECK_FALSE(fourth.start());
}

TEST_CASE("node: a name may get its addresses later", "[actor][node]") {
  service all;
  auto options = all.pod(1, 1);
  options.join.clear();
  options.expect = 0;
  node member{options};
  REQUIRE_FALSE(member.start());
  options = all.pod(2, 2);
  options.join = {"dns+pods.test" + all.port};
  options.expect = 0;
  node newcomer{options};
  auto joined = start(newcomer);
  all.names.wait_for_question("pods.test");
  all.names.set("pods.test", {all.number(1)});
  CHECK_FALSE(joined.get());
}

TEST_CASE(
    "node: members that are all elsewhere by now find each other by a name",
    "[actor][node]") {
  service all;
  directory data;
  auto pod = [&](int i, int host) {
    auto out = all.pod(i, host);
    out.advertise = out.listen; // which the map has
    out.join = {all.number(1) + all.port, "dns+pods.test" + all.port};
    out.data = data.path + '/' + out.name;
    return out;
  };
  {
    all.names.set("pods.test", {all.number(1)});
    node first{pod(1, 1)};
    REQUIRE_FALSE(first.start());
    node second{pod(2, 2)};
    REQUIRE_FALSE(second.start());
    second.stop(node::stop_kind::now);
    first.stop(node::stop_kind::now);
  }
  all.names.set("pods.test", {all.number(3), all.number(4)});
  node first{pod(1, 3)}, second{pod(2, 4)};
  auto one = start(first), other = start(second);
  CHECK_FALSE(one.get());
  CHECK_FALSE(other.get());
}

TEST_CASE("node: one that cannot be dialled finds the others at new addresses",
          "[actor][node]") {
  service all;
  directory data;
  auto pod = [&](int i, int host) {
    auto out = all.pod(i, host);
    out.advertise = out.listen;
    out.join.front() = all.number(1) + all.port;
    out.expect = host == 1 ? 1 : 0;
    out.data = data / out.name;
    return out;
  };
  std::unique_ptr<node> others[2];
  auto start_others = [&](int host) {
    all.names.set("pods.test", {all.number(host), all.number(host + 1)});
    for (int i : {0, 1})
      others[i] = std::make_unique<node>(pod(1 + i, host + i));
    std::future<failure> ends[] = {start(*others[0]), start(*others[1])};
    for (auto& one : ends)
      REQUIRE_FALSE(one.get());
  };
  start_others(1);
  auto options = pod(3, 3);
  options.advertise = all.number(9) + all.port; // where nobody listens
  options.http = "127.0.0.1:0";
  node hidden{options};
  REQUIRE_FALSE(hidden.start());
  auto is_ready = [&] {
    return ask_http(hidden, "GET", "/readyz").status == "200";
  };
  for (auto& one : others)
    one->stop(node::stop_kind::now);
  REQUIRE(eventually(std::not_fn(is_ready)));
  start_others(4);
  CHECK(eventually(is_ready));
}
