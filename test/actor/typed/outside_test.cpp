// A typed region on a real node, from HTTP and from the C++ client.
#include "rooms.hpp"

#include <nlohmann/json.hpp>

#include <test/actor/node/http_client.hpp>
#include <troupe/client.hpp>

using namespace rooms;
using troupe::test::ask_http;

namespace {

struct served_rooms {
  served_rooms() {
    node.spawn_region<room_actor>(
        {.partitions = 12, .durability = troupe::durability::none});
    node.spawn_region<matchmaker_actor>(
        {.durability = troupe::durability::none});
    node.host<vault>({.partitions = 1, .durability = troupe::durability::none});
    REQUIRE_FALSE(node.start());
    REQUIRE(node.ask<room>("a", Read{}).get());
    REQUIRE(node.ask<matchmaker>(Read{}).get());
    REQUIRE(node.call<vault>("v", Read{}).get());
  }
  nlohmann::json get(const std::string& path) const {
    return nlohmann::json::parse(ask_http(node, "GET", path).body);
  }

  troupe::node node{troupe::test::with_http("n1")};
};

struct not_an_entity {
  static constexpr auto name = "vault";
  using api = troupe::messages<Total(Read)>;
};

} // namespace

TEST_CASE("typed region: its declaration feeds the schema and OpenAPI",
          "[actor][typed]") {
  served_rooms served;
  auto schema = served.get("/v1/regions/room/schema");
  CHECK(schema["typed"] == true);
  REQUIRE(schema["messages"].size() == 6);
  CHECK(schema["messages"][0]["type"] == "rooms.Add");
  CHECK(schema["messages"][0]["reply"] == "rooms.Total");
  CHECK(served.get("/v1/regions/matchmaker/schema")["singleton"] == true);

  auto paths = served.get("/v1/openapi.json")["paths"];
  auto parameters_of = [&](const char* path) {
    std::string names;
    for (auto& one : paths.at(path)["post"]["parameters"])
      names += one["name"].get<std::string>() + ' ';
    return names;
  };
  CHECK(parameters_of("/v1/regions/room/call/rooms.Add") == "key timeout_ms ");
  CHECK(parameters_of("/v1/regions/matchmaker/call/rooms.Seek")
        == "timeout_ms ");
  CHECK(parameters_of("/v1/regions/vault/call/rooms.Add")
        == "key timeout_ms Idempotency-Key ");
  CHECK_THAT(
      paths["/v1/regions/room/call/rooms.Add"]["post"]["responses"]["200"]
          .dump(),
      has_text("rooms.Total"));
}

TEST_CASE("typed region: HTTP gets replies and rejections", "[actor][typed]") {
  served_rooms served;
  auto post = [&](const std::string& path, const std::string& body) {
    return ask_http(served.node, "POST", "/v1/regions/" + path, body);
  };
  CHECK_THAT(
      post("room/call/rooms.Relay?key=a", R"({"others": ["b"], "amount": 4})")
          .body,
      has_text(R"("value":"4")"));
  auto rejected = post("room/call/rooms.Add?key=a", R"({"amount": -1})");
  CHECK(rejected.status == "422");
  CHECK_THAT(rejected.body, has_text("negative"));
  auto undeclared = post("room/call/rooms.Seek?key=a", "{}");
  CHECK(undeclared.status == "404");
  CHECK_THAT(undeclared.body, has_text("does not accept rooms.Seek"));
  CHECK(post("room/call/rooms.Read", "{}").status == "400");
  CHECK(post("matchmaker/call/rooms.Bump", "{}").status == "200");
  CHECK(served.node.ask<matchmaker>(Read{}).get()->value() == 1);
  CHECK_THAT(post("matchmaker", R"({"partitions": 2, "force": true})").body,
             has_text("is a singleton"));
}

TEST_CASE("typed region: the client asks and tells it", "[actor][typed]") {
  served_rooms served;
  troupe::client client{served.node.http_address()};
  CHECK(client.tell<room>("a", Bump{}) == errc::none);
  CHECK(client.ask<room>("a", add(2)).get()->value() == 3);
  CHECK(client.ask<room>("a", add(-1)).get().why() == "negative");
  CHECK(client.tell<matchmaker>(Bump{}) == errc::none);
  CHECK(client.ask<matchmaker>(Read{}).get()->value() == 1);
  auto all = *client.ask_all<room>(Read{}).get();
  REQUIRE(all.size() == 12);
  CHECK(all[11]->partition() == 11);
  CHECK(client.ask_all<room>(add(-1)).get()->at(3).why() == "negative");
  auto late = client.ask_all<room>(Hang{}).timeout(4s).get();
  REQUIRE(late);
  CHECK(late->at(3).code() == errc::outcome_unknown);
  CHECK_THAT(client.ask<not_an_entity>("v", Read{}).get().why(),
             has_text("use call"));
  CHECK_THAT(served.node.ask<not_an_entity>("v", Read{}).get().why(),
             has_text("use call"));
}

TEST_CASE("events: each line names the history of its number",
          "[actor][typed]") {
  auto history_of = [](const served_rooms& served, const std::string& query) {
    auto body =
        ask_http(served.node, "GET", "/v1/events?follow=0" + query).body;
    auto begin = body.find('{');
    return nlohmann::json::parse(
        body.substr(begin, body.find('\n', begin) - begin));
  };
  served_rooms first, second;
  std::string history = history_of(first, "")["history"];
  CHECK(history == first.node.view().cluster_id());
  CHECK(history_of(first, "&since=2&history=" + history)["seq"] == 3);
  CHECK(history_of(second, "&since=2&history=" + history)["event"] == "gap");
  CHECK(history_of(second, "&since=100000")["event"] == "gap");
  CHECK(history_of(first, "&local=1&history=" + history)["event"] == "gap");
}
