// The defaults of real nodes, in this process.
#include "alarms.hpp"

#include <filesystem>

#include <test/actor/node/directory.hpp>
#include <test/actor/node/http_client.hpp>
#include <test/free_port.hpp>

using namespace alarms;
using troupe::node;
using troupe::node_options;

namespace {

/// The process works in an empty directory.
struct working_directory : troupe::test::directory {
  working_directory() { std::filesystem::current_path(path); }
  ~working_directory() { std::filesystem::current_path(earlier); }
  working_directory(const working_directory&) = delete;
  working_directory& operator=(const working_directory&) = delete;

  const std::filesystem::path earlier = std::filesystem::current_path();
};

node_options called(const std::string& name) {
  node_options out;
  out.name = name;
  return out;
}

std::int64_t add_one(node& to) {
  return to.ask<counter>("k", add(1)).get()->value();
}

/// Starts a node, adds 1, and stops it.
std::int64_t run_once(const node_options& options) {
  node one{options};
  one.spawn_region<plain_counter>(in_memory);
  REQUIRE_FALSE(one.start());
  auto total = add_one(one);
  one.stop();
  return total;
}

std::string refusal_of_start(const node_options& options) {
  node one{options};
  one.spawn_region<plain_counter>(in_memory);
  return one.start().detail;
}

} // namespace

TEST_CASE("directory: a node with a state finds it again",
          "[actor][defaults]") {
  const working_directory here;
  auto options = called(GENERATE("", "n1", ".."));
  CHECK(run_once(options) == 1);
  CHECK(run_once(called("n2")) == 1);
  CHECK(run_once(options) == 2);
  options.listen = "127.0.0.2:0";
  CHECK(run_once(options) == 3);
  CHECK(std::filesystem::exists("troupe-data/n2/identity"));
}

TEST_CASE("directory: a change of the name founds no second cluster",
          "[actor][defaults]") {
  const working_directory here;
  auto options = called(GENERATE("", "n1"));
  options.listen = "127.0.0.1:" + troupe::test::free_port("127.0.0.1");
  CHECK(run_once(options) == 1);
  options.name = "n2";
  CHECK_THAT(refusal_of_start(options), has_text("belongs to node"));
  options.name = "";
  CHECK(run_once(options) == 2);
}

TEST_CASE("directory: troupe-data of an earlier release still opens",
          "[actor][defaults]") {
  const working_directory here;
  auto earlier = called("n1");
  earlier.data = "troupe-data";
  CHECK(run_once(earlier) == 1);
  CHECK_THAT(refusal_of_start(called("n2")), has_text("belongs to node 'n1'"));
  CHECK(run_once(called("n1")) == 2);
  CHECK(run_once({}) == 3);
}

TEST_CASE("directory: unnamed nodes share no directory, and found no second "
          "cluster",
          "[actor][defaults]") {
  const working_directory here;
  node first;
  first.spawn_region<plain_counter>(in_memory);
  REQUIRE_FALSE(first.start());
  CHECK(add_one(first) == 1);
  node copy;
  copy.spawn_region<plain_counter>(in_memory);
  CHECK(copy.start().code == errc::data_directory);
  node_options joins;
  joins.join = {first.address()};
  CHECK(run_once(joins) == 2);
  CHECK(run_once(joins) == 3);
  CHECK(
      std::ranges::distance(std::filesystem::directory_iterator{"troupe-data"})
      == 2);
}

TEST_CASE("directory: each process of one partition has its own",
          "[actor][defaults]") {
  const working_directory here;
  std::array<node, 2> all;
  for (troupe::partition_id p : {0, 1}) {
    all.at(p).spawn_region<plain_counter>({.partitions = 2,
                                           .durability = in_memory.durability,
                                           .only = troupe::ordinal{p}});
    CHECK(all.at(p).start().detail == "");
  }
  CHECK(std::filesystem::exists("troupe-data/partition-1/identity"));
}

TEST_CASE("directory: proxies, stateless hosts and tests leave nothing behind",
          "[actor][defaults]") {
  const working_directory here;
  node_options temporary;
  temporary.temporary_data = true;
  node host{temporary};
  host.spawn_region<durable_counter>({.partitions = 1});
  REQUIRE_FALSE(host.start());
  node_options joins;
  joins.join = {host.address()};
  node gateway{joins};
  gateway.proxy_region<counter>({.partitions = 1});
  gateway.spawn_region<sleeper_actor>({.partitions = 1});
  REQUIRE_FALSE(gateway.start());
  CHECK(add_one(gateway) == 1);
  CHECK(std::filesystem::is_empty("."));
}

TEST_CASE("directory: a late region is refused on a temporary one",
          "[actor][defaults]") {
  auto options = called("n1");
  options.http = "127.0.0.1:0";
  node one{options};
  REQUIRE_FALSE(one.start());
  one.spawn_region<durable_counter>();
  CHECK_FALSE(one.hosts("counter"));
  CHECK_THAT(troupe::test::ask_http(one, "GET", "/v1/health").body,
             has_text("deletes its data directory"));
}

TEST_CASE("node: a proxy that comes first does not choose the durability",
          "[actor][defaults]") {
  const working_directory here;
  node gateway;
  gateway.proxy_region<counter>({.partitions = 1});
  REQUIRE_FALSE(gateway.start());
  auto joins = called("n2");
  joins.join = {gateway.address()};
  node host{joins};
  host.spawn_region<durable_counter>({.partitions = 1});
  REQUIRE_FALSE(host.start());
  CHECK(add_one(gateway) == 1);
}

TEST_CASE("node: it does not start a new region with a state and no durability",
          "[actor][defaults]") {
  const working_directory here;
  auto start = [](const troupe::region_options& options) {
    node one{called("n1")};
    one.spawn_region<plain_counter>(options);
    auto why = one.start();
    if (!why)
      add_one(one);
    one.stop();
    return why;
  };
  auto why = start({.partitions = 1});
  CHECK(why.code == errc::invalid_setting);
  CHECK_THAT(why.hint, has_text(".durability = troupe::durability::none"));
  CHECK_FALSE(start(in_memory));
  CHECK_FALSE(start({.partitions = 1}));
}

TEST_CASE("node: health names timers that fail repeatedly",
          "[actor][defaults]") {
  node one{troupe::test::with_http("n1")};
  one.spawn_region<bell_actor>(durable);
  REQUIRE_FALSE(one.start());
  bells_fail = true;
  auto failing = arm("a", 0ms);
  failing.mutable_ring()->set_failure(Ring::THROW);
  one.ask<bell>("k", failing).get().value();
  auto is_named = [&] {
    return troupe::test::ask_http(one, "GET", "/v1/health")
        .body.contains("timers_fail");
  };
  CHECK(troupe::test::eventually(is_named));
  Disarm disarm;
  disarm.set_name("a");
  one.ask<bell>("k", disarm).get().value();
  CHECK(troupe::test::eventually([&] { return !is_named(); }));
}

TEST_CASE("node: no port is open to other machines by default",
          "[actor][defaults]") {
  node_options options;
  options.http = "0.0.0.0:0";
  CHECK_THAT(node{options}.start().hint, has_text("insecure"));
}

TEST_CASE(
    "node: a founder that has lost its directory founds no second cluster",
    "[actor][defaults]") {
  const troupe::test::directory data;
  auto founder = called("n1");
  founder.listen = "127.0.0.1:" + troupe::test::free_port("127.0.0.1");
  founder.data = data / "n1";
  std::optional<node> first{std::in_place, founder};
  REQUIRE_FALSE(first->start());
  auto joins = called("n2");
  joins.join = {founder.listen};
  joins.data = data / "n2";
  node second{joins};
  REQUIRE_FALSE(second.start());
  first.reset();
  founder.data = data / "empty";
  auto why = node{founder}.start();
  CHECK(why.code == errc::foreign_node);
  CHECK_THAT(why.hint, has_text("--join " + second.address()));
}
