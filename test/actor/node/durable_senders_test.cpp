// What durable partitions send from real threads and among real nodes.
#include <test/catch.hpp>

#include <array>
#include <atomic>
#include <functional>
#include <future>
#include <optional>
#include <string>

#include <google/protobuf/wrappers.pb.h>
#include <nlohmann/json.hpp>

#include "directory.hpp"
#include "http_client.hpp"
#include "mirror.hpp"

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;
using google::protobuf::Int64Value;

namespace {

node_options on_disk(const directory& data) {
  node_options out;
  out.data = data.path;
  return out;
}

region_options durable() {
  return {.partitions = 1,
          .blocking_threads = 1,
          .durability = durability::replicated};
}

caf::behavior behind_an_event(partition* self, const std::function<void()>& f) {
  self->on_event([](const std::string&, const Int64Value&) {});
  return {[=](const std::string& key, int x) {
    self->persist(key, Int64Value{});
    f();
    return x;
  }};
}

} // namespace

TEST_CASE("durable senders: a bridge reaches another cluster",
          "[actor][node]") {
  std::atomic<int> got{0};
  node host;
  host.spawn_region("far", [&](partition*) -> caf::behavior {
    return {[&](const std::string&, int x) { return got += x; }};
  });
  REQUIRE_FALSE(host.start());
  node_options joins;
  joins.name = "guest";
  joins.join = {host.address()};
  node guest{joins};
  auto far = guest.proxy_region("far");
  REQUIRE_FALSE(guest.start());
  REQUIRE(answers(guest, far));
  const directory data;
  node here{on_disk(data)};
  auto bridge = here.spawn_region(
      "bridge",
      [&](partition* self) {
        return behind_an_event(self, [&] { far.send("k", 10); });
      },
      durable());
  REQUIRE_FALSE(here.start());
  REQUIRE(answers(here, bridge));
  CHECK(eventually([&] { return got == 11; }));
}

TEST_CASE("durable senders: a request that would wait for itself is refused",
          "[actor][node]") {
  const std::string where = GENERATE("start", "persist", "when_kept");
  CAPTURE(where);
  std::promise<errc> result;
  std::function<void(const std::string&)> ask_in; // outlives the actors
  const directory data;
  node n{on_disk(data)};
  auto other = n.spawn_region("other", mirror, {.partitions = 1});
  ask_in = [&](const std::string& now) {
    if (now != where)
      return;
    const caf::scoped_actor self{n.system()};
    self->request(other.router(), 20s, std::string{"k"}, 1)
        .receive([&](int) { result.set_value(errc::none); },
                 [&](const caf::error& why) {
                   result.set_value(text_of(why).find(where)
                                            == std::string::npos
                                        ? errc::expired
                                        : code_of(why));
                 });
  };
  auto asker = n.spawn_region(
      "asker",
      [&](partition* self) {
        self->on_start([&](epoch) { ask_in("start"); });
        return behind_an_event(self, [&, self] {
          ask_in("persist");
          self->when_kept([&] { ask_in("when_kept"); });
        });
      },
      durable());
  REQUIRE_FALSE(n.start());
  REQUIRE(answers(n, asker));
  CHECK(result.get_future().get()
        == (where == "when_kept" ? errc::none : errc::wrong_state));
}

TEST_CASE("durable senders: a stop frees a handler that waits behind an event "
          "which is never kept",
          "[actor][node]") {
  std::promise<void> has_asked;
  std::promise<errc> result;
  const std::array<directory, 3> data;
  std::array<std::optional<node>, 3> nodes;
  auto asks = [&](partition* self, const region& other) -> caf::behavior {
    self->on_event([](const std::string&, const Int64Value&) {});
    return {
        [=](const std::string& key, int) { self->persist(key, Int64Value{}); },
        [&, self, other](const std::string& key, bool) {
          const caf::scoped_actor waits{self->system()};
          auto asked = waits->request(other.router(), 20s, key, 1);
          has_asked.set_value();
          asked.receive(
              [&](int) { result.set_value(errc::none); },
              [&](caf::error& why) { result.set_value(code_of(why)); });
        }};
  };
  auto how = durable();
  how.copies_min = 3;
  std::vector<region> askers;
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    auto options = on_disk(data[i]);
    options.name = "n" + std::to_string(i);
    options.http = "127.0.0.1:0";
    if (i > 0)
      options.join = {nodes[0]->address()};
    auto& one = nodes[i].emplace(options);
    auto other = one.spawn_region("other", mirror, {.partitions = 1});
    askers.push_back(one.spawn_region(
        "asker", [=](partition* self) { return asks(self, other); }, how));
    REQUIRE_FALSE(one.start());
  }
  nlohmann::json row;
  REQUIRE(eventually([&] {
    row = nlohmann::json::parse(
        ask_http(*nodes[0], "GET", "/v1/regions/asker").body)["partitions"][0];
    return row["keepers"].size() == 3;
  }));
  auto owner = std::stoul(row["owner"].get<std::string>().substr(1));
  nodes[owner == 2 ? 1 : 2]->stop(node::stop_kind::now);
  askers[owner].send("k", 1);
  askers[owner].send("k", true);
  REQUIRE(has_asked.get_future().wait_for(30s) == std::future_status::ready);
  for (auto one : {owner, owner + 1, owner + 2})
    nodes[one % 3]->stop(node::stop_kind::now);
  CHECK(result.get_future().get() == errc::not_owner);
}
