// Regions that are deleted, and what disks had of them.
#include <test/catch.hpp>

#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include <caf/scoped_actor.hpp>
#include <google/protobuf/wrappers.pb.h>

#include <troupe/runtime/log/event_log.hpp>
#include <troupe/troupe.hpp>

#include "directory.hpp"
#include "http_client.hpp"

using namespace troupe;
using namespace troupe::test;

namespace {

caf::behavior sums(stateful_partition<int>* self, bool durable) {
  using event = google::protobuf::Int32Value;
  self->on_event(
      [=](const std::string&, const event& x) { self->state += x.value(); });
  self->on_save([=] { return std::to_string(self->state); });
  self->on_load([=](std::string_view saved) {
    self->state = std::stoi(std::string{saved});
  });
  return {[=](const std::string& key, int x) {
    event what;
    what.set_value(x);
    if (durable)
      self->persist(key, what);
    else
      self->state += x;
    return self->state;
  }};
}

region spawn_sums(node& at, const std::string& name, bool durable,
                  std::uint32_t partitions = 4) {
  return at.spawn_region(
      name, [=](stateful_partition<int>* self) { return sums(self, durable); },
      {.partitions = partitions,
       .durability = durable ? durability::replicated : durability::none});
}

/// Adds 1 to each partition. What they have together then.
int add_to_each(node& by, const region& to, std::uint32_t partitions = 4) {
  caf::scoped_actor self{by.system()};
  int out = 0;
  for (partition_id p = 0; p < partitions; ++p)
    self->request(to.router(), std::chrono::seconds{30}, to_partition{p, ""}, 1)
        .receive([&](int x) { out += x; },
                 [](const caf::error& why) { FAIL(text_of(why)); });
  return out;
}

bool shows(const node& at, const std::string& path, const std::string& text) {
  return ask_http(at, "GET", path).body.find(text) != std::string::npos;
}

std::size_t files_of(const std::string& data, const std::string& region) {
  std::size_t out = 0;
  for (const auto& one :
       std::filesystem::directory_iterator{data + "/partitions"})
    out += one.path().filename().string().starts_with(region + '.') ? 1 : 0;
  return out;
}

/// Durable partitions of which a node that has ended has something.
std::size_t logged(const std::string& data) {
  auto lock = disk::directory_lock::acquire(disk::posix_file_system(), data);
  REQUIRE(lock);
  auto who = disk::identity_file{*lock}.load();
  REQUIRE((who && *who));
  auto log = disk::event_log::open(*lock, **who, false);
  REQUIRE(log);
  return (*log)->partitions().size();
}

} // namespace

TEST_CASE("node: a deleted region leaves nothing, and its name is free",
          "[actor][node]") {
  bool durable = GENERATE(false, true);
  directory dir;
  auto options = with_http("one");
  options.data = dir / "one";
  options.listen = "127.0.0.2:0";
  const std::string path = "/v1/regions/old/delete";
  {
    node n{options};
    auto old = spawn_sums(n, "old", durable);
    auto other = spawn_sums(n, "old.not", durable);
    REQUIRE_FALSE(n.start());
    CHECK(add_to_each(n, old) == 4);
    CHECK(add_to_each(n, other) == 4);
    options.listen = n.address();
    REQUIRE(ask_http(n, "POST", "/v1/upgrade").status == "200");
    auto no = ask_http(n, "POST", path, R"({"force": true})");
    CHECK(no.status == "409");
    CHECK(no.body.find("has partitions on one") != std::string::npos);
    n.stop(node::stop_kind::restart);
  }
  CHECK((durable ? logged(options.data) / 2 : files_of(options.data, "old"))
        == 4);
  {
    node n{options};
    auto other = spawn_sums(n, "old.not", durable);
    REQUIRE_FALSE(n.start());
    REQUIRE(eventually(
        [&] { return shows(n, "/v1/health", "delete-region old"); }));
    CHECK(shows(n, "/metrics", R"(troupe_partitions{region="old",)"));
    REQUIRE(
        eventually([&] { return ask_http(n, "POST", path).status == "200"; }));
    CHECK(eventually([&] { return files_of(options.data, "old") == 0; }));
    CHECK(add_to_each(n, other) == 8);
    CHECK(eventually(
        [&] { return ask_http(n, "GET", "/v1/regions/old").status == "404"; }));
    CHECK_FALSE(shows(n, "/metrics", R"(troupe_partitions{region="old",)"));
    CHECK_FALSE(shows(n, "/v1/health", "region old "));
    CHECK(ask_http(n, "POST", path).status == "404");
    n.stop(node::stop_kind::restart);
  }
  CHECK(logged(options.data) == (durable ? 4 : 0));
  // The second time the deletion is read from the log, before what is newer.
  for (int round = 1; round <= 2; ++round) {
    node n{options};
    auto again = spawn_sums(n, "old", !durable, 6);
    auto other = spawn_sums(n, "old.not", durable);
    REQUIRE_FALSE(n.start());
    CHECK(add_to_each(n, again, 6) == 6 * round);
    CHECK(add_to_each(n, other) == 8 + 4 * round);
    n.stop(node::stop_kind::restart);
  }
}

TEST_CASE("node: a region is made again in the process that saw it deleted",
          "[actor][node]") {
  directory dir;
  auto options = with_http("one");
  options.data = dir / "one";
  options.listen = "127.0.0.2:0";
  {
    node n{options};
    auto old = spawn_sums(n, "old", true);
    REQUIRE_FALSE(n.start());
    CHECK(add_to_each(n, old) == 4);
    options.listen = n.address();
    n.stop(node::stop_kind::restart);
  }
  node n{options};
  REQUIRE_FALSE(n.start());
  REQUIRE(eventually([&] {
    return ask_http(n, "POST", "/v1/regions/old/delete").status == "200";
  }));
  REQUIRE(eventually(
      [&] { return ask_http(n, "GET", "/v1/regions/old").status == "404"; }));
  auto again = spawn_sums(n, "old", false, 7);
  CHECK(add_to_each(n, again, 7) == 7);
}
