#include <test/unit/http/server_fixture.hpp>

#include <troupe/runtime/http/api/api.hpp>

#include <troupe/cluster/map/codec.hpp>
#include <troupe/proto/raft.pb.h>

using namespace troupe::http;

TEST_CASE("http: status tells of the node and its cluster", "[unit][http]") {
  server_fixture f;
  auto reply = f.get("/v1/status");
  REQUIRE(reply.status == 200);
  CHECK(reply.headers["content-type"] == "application/json");
  auto x = parsed(reply);
  CHECK(x.at("cluster_id") == "c0ffee");
  CHECK(x.at("leader") == "n2");
  CHECK(x.at("term") == 7);
  CHECK(x.at("map_version") == 100);
  CHECK(x.at("voters") == plain_json({"n1", "n2", "n3"}));
  CHECK(x.at("learners") == plain_json::array());
  CHECK(x.at("quorum") == true);
  CHECK(x.at("lease_ms") == 950);
  CHECK(x.at("version") == "0.1.0");
  auto& node = x.at("node");
  CHECK(node.at("id") == 1);
  CHECK(node.at("name") == "n1");
  CHECK(node.at("incarnation") == 1);
  CHECK(node.at("address") == "127.0.0.1:7101");
  CHECK(node.at("role") == "follower");
  auto& messages = x.at("messages");
  CHECK(messages.at("accepted") == 12);
  CHECK(messages.at("settled") == 9);
  CHECK(messages.at("unknown") == 1);
  CHECK(messages.at("under_way") == 2);
  CHECK(messages.at("answered") == 4);
  CHECK(messages.at("dropped")
        == plain_json({{"expired", 2}, {"overloaded", 1}}));
  CHECK(x.at("degraded")
        == plain_json::array({plain_json{
            {"region", "counter"}, {"level", "warning"}, {"seconds", 10.5}}}));
}

TEST_CASE("http: nodes are listed with what they own", "[unit][http]") {
  server_fixture f;
  auto x = parsed(f.get("/v1/nodes")).at("nodes");
  REQUIRE(x.size() == 3);
  CHECK(x[2].at("name") == "n3");
  CHECK(x[2].at("status") == "up");
  CHECK(x[2].at("member") == "voter");
  CHECK(x[2].at("labels").at("zone") == "west");
  CHECK(x[2].at("roles") == plain_json({"worker"}));
  CHECK(x[2].at("partitions").at("counter") == 1);
  CHECK(x[0].at("partitions").at("counter") == 2);
}

TEST_CASE("http: nodes that left are listed if asked for", "[unit][http]") {
  server_fixture f;
  for (auto query : {"?all=1", "?all=true"}) {
    auto x = parsed(f.get(std::string("/v1/nodes") + query)).at("nodes");
    REQUIRE(x.size() == 4);
    CHECK(x[3].at("status") == "left");
    CHECK(x[3].at("member") == nullptr);
  }
  CHECK(parsed(f.get("/v1/nodes?all=0")).at("nodes").size() == 3);
  CHECK(error_of(f.get("/v1/nodes?all=yes")) == "malformed");
}

TEST_CASE("http: a region is changed by what the body names [AR-5]",
          "[unit][http]") {
  server_fixture f;
  const std::string path = "/v1/regions/counter";
  auto x = parsed(f.get(path));
  CHECK(x.at("version") == 42);
  CHECK(x.at("hosts") == plain_json({"n1", "n2", "n3"}));
  auto reply = f.post(path, R"({"partitions": 128, "weights": {"3": 200},
    "strategy": "pinned", "strategy_options": {"0-3": "n1"},
    "if_version": 42, "force": true})");
  CHECK(reply.status == 200);
  CHECK(parsed(reply)
        == plain_json({{"region", "counter"}, {"map_version", 101}}));
  CHECK(f.backend.changed.partitions() == 128);
  CHECK(f.backend.changed.weights().at(3) == 200);
  CHECK(troupe::from_proto(f.backend.changed.strategy_options()).at("0-3")
        == "n1");
  CHECK(f.backend.changed.force());
  CHECK_FALSE(f.backend.changed.has_roles());
  CHECK_FALSE(f.backend.changed.has_keep_running());
  reply = f.post(path, R"({"roles": [], "keep_running": false,
    "overrun": "fence"})");
  CHECK(reply.status == 200);
  REQUIRE(f.backend.changed.has_roles());
  CHECK(f.backend.changed.roles().roles().empty());
  CHECK(f.backend.changed.has_keep_running());
  CHECK(f.backend.changed.keep_running() == false);
  CHECK(to_string(troupe::overrun_policy(f.backend.changed.overrun()))
        == "fence");
  reply = f.post(path, R"({"partitions": 4, "if_version": 41})");
  CHECK(reply.status == 409);
  CHECK(error_of(reply) == "refused");
  CHECK(error_of(f.post("/v1/regions/none", R"({"partitions": 4})"))
        == "unknown_region");
  for (auto body :
       {"{}", R"({"if_version": 42})", R"({"partitions": 0})",
        R"({"partitions": "4"})", R"({"partitions": 4294967296})",
        R"({"weights": {"x": 1}})", R"({"weights": {"1": 0}})",
        R"({"weights": [1]})", R"({"strategy": 1})", R"({"strategy": ""})",
        R"({"roles": "a"})", R"({"roles": [""]})", R"({"overrun": "stop"})",
        R"({"keep_running": "on"})", R"({"dry_run": true})",
        R"({"partitions": 4, "force": 1})", R"({"partitons": 4})",
        R"({"partitions": 4, "strategy_options": {"0": "n1"}})",
        R"({"strategy": "pinned", "strategy_options": {"0": 1}})"})
    CHECK(body + error_of(f.post(path, body))
          == body + std::string("malformed"));
}

TEST_CASE("http: a change of a region is tried without doing it",
          "[unit][http]") {
  server_fixture f;
  auto reply =
      f.post("/v1/regions/counter", R"({"overrun": "exit", "dry_run": true})");
  CHECK(reply.status == 200);
  CHECK(parsed(reply)
        == plain_json({{"region", "counter"},
                       {"dry_run", true},
                       {"change", "overrun wait to exit"},
                       {"map_version", 100},
                       {"waiting_for", nullptr},
                       {"moves",
                        {{{"region", "counter"},
                          {"partition", 3},
                          {"from", "n1"},
                          {"to", "n2"}}}}}));
  CHECK(f.backend.changed.region().empty());
}

TEST_CASE("http: an upgrade is finished, and a node forgotten",
          "[unit][http]") {
  server_fixture f;
  CHECK(parsed(f.get("/v1/status")).at("map_level") == 1);
  CHECK(parsed(f.get("/v1/status")).at("map_level_newest") == 2);
  CHECK(parsed(f.post("/v1/upgrade")) == plain_json({{"map_version", 101}}));
  CHECK(parsed(f.get("/v1/status")).at("map_level") == 2);
  auto reply = f.post("/v1/nodes/n3/forget");
  CHECK(reply.status == 202);
  CHECK(parsed(reply).at("status") == "left");
  CHECK(error_of(f.post("/v1/nodes/n9/forget")) == "unknown_node");
}

TEST_CASE("http: regions are listed, and each shows its map", "[unit][http]") {
  server_fixture f;
  auto all = parsed(f.get("/v1/regions")).at("regions");
  REQUIRE(all.size() == 2);
  CHECK(all[0].at("region") == "counter");
  CHECK(all[0].at("running") == 4);
  auto x = parsed(f.get("/v1/regions/counter"));
  CHECK(x.at("region") == "counter");
  CHECK(x.at("settings").at("strategy") == "balanced");
  CHECK(x.at("settings").at("keep_running") == false);
  REQUIRE(x.at("partitions").size() == 4);
  CHECK(x.at("partitions")[2]
        == plain_json({{"partition", 2},
                       {"owner", "n3"},
                       {"epoch", 12},
                       {"stage", "running"}}));
}

TEST_CASE("http: a partition on its way shows its next owner", "[unit][http]") {
  server_fixture f;
  f.backend.delay_moves(1000);
  CHECK(f.post("/v1/moves", R"({"region":"counter","partition":1,"to":"n1"})")
            .status
        == 202);
  auto p = parsed(f.get("/v1/regions/counter")).at("partitions")[1];
  CHECK(p.at("stage") == "pausing");
  CHECK(p.at("owner") == "n2");
  CHECK(p.at("next") == "n1");
}

TEST_CASE("http: settings come with value, unit, default and description",
          "[unit][http]") {
  server_fixture f;
  auto x = parsed(f.get("/v1/settings")).at("settings");
  CHECK(x[0]
        == plain_json({{"name", "lease"},
                       {"value", "1000"},
                       {"unit", "ms"},
                       {"default", "1000"},
                       {"description", "How long a node may run on."},
                       {"applies", "restart"},
                       {"from", "node.toml:14"},
                       {"next", "2000"}}));
}

TEST_CASE("http: a node reads its options again, without a map too",
          "[unit][http]") {
  server_fixture f;
  CHECK(parsed(f.post("/v1/nodes/n1/reload"))
        == plain_json(
            {{"node", "n1"}, {"taken", {"log"}}, {"waiting", {"lease"}}}));
  CHECK(f.post("/v1/nodes/n2/reload").status == 409);
  node_health none;
  none.has_map = false;
  f.backend.set_health(none);
  CHECK(f.post("/v1/nodes/n1/reload").status == 200);
  CHECK(f.post("/v1/nodes/n1/drain").status == 503);
}

TEST_CASE("http: who sends to a region that is on its way into the map may try "
          "again",
          "[unit][http]") {
  server_fixture f;
  node_health now{true, true, ""};
  now.unannounced = {"new"};
  f.backend.set_health(now);
  CHECK(f.post("/v1/regions/new/ping?key=a").status == 503);
  CHECK(f.post("/v1/regions/other/ping?key=a").status == 404);
  CHECK(f.get("/v1/health").body.find("regions of n1 yet: new")
        != std::string::npos);
}

TEST_CASE("http: health and readiness are told apart", "[unit][http]") {
  server_fixture f;
  CHECK(f.get("/healthz").status == 200);
  CHECK(f.get("/readyz").status == 200);
  f.backend.set_health({true, false, "no quorum seen yet"});
  CHECK(f.get("/healthz").status == 200);
  auto reply = f.get("/readyz");
  CHECK(reply.status == 503);
  CHECK(reply.body == "no quorum seen yet\n");
  f.backend.set_health({false, true, "the log is broken"});
  CHECK(f.get("/healthz").status == 503);
  CHECK(f.get("/readyz").status == 503);
}

TEST_CASE("http: a node without a map is alive, and refuses what needs one",
          "[unit][http]") {
  server_fixture f;
  f.backend.set_health({true, false, "not yet a member", "", "", false});
  for (auto path : {"/healthz", "/metrics", "/v1/status", "/v1/nodes"})
    CHECK(f.get(path).status == 200);
  for (auto& reply : {f.get("/v1/regions/counter"), f.post("/v1/rebalance"),
                      f.post("/v1/nodes/n1/drain")}) {
    CHECK(reply.status == 503);
    CHECK(error_of(reply) == "starting");
  }
}

TEST_CASE("http: metrics are Prometheus text and count requests",
          "[unit][http]") {
  server_fixture f;
  f.get("/v1/status");
  f.get("/nowhere");
  auto reply = f.get("/metrics");
  CHECK(reply.status == 200);
  CHECK(reply.headers["content-type"].find("version=0.0.4")
        != std::string::npos);
  auto has = [&](const char* line) {
    return reply.body.find(line) != std::string::npos;
  };
  CHECK(has("# TYPE troupe_http_requests_total counter\n"));
  CHECK(
      has("troupe_http_requests_total{route=\"/v1/status\",code=\"200\"} 1\n"));
  CHECK(has("troupe_http_requests_total{route=\"none\",code=\"404\"} 1\n"));
  CHECK(has("troupe_http_request_seconds_count{route=\"/v1/status\"} 1\n"));
}

TEST_CASE("http: the console is built in, and loads nothing from elsewhere",
          "[unit][http]") {
  server_fixture f;
  auto reply = f.get("/");
  CHECK(reply.status == 200);
  CHECK(reply.headers["content-type"] == "text/html; charset=utf-8");
  CHECK(reply.headers.count("content-security-policy") == 1);
  CHECK(reply.body.find("http://") == std::string::npos);
  CHECK(reply.body.find("https://") == std::string::npos);
  CHECK(f.get("/console/main.js").headers["content-type"]
        == "text/javascript; charset=utf-8");
  CHECK(f.get("/console/README.md").status == 404);
  CHECK(f.get("/console/..%2Fnode.hpp").status == 404);
}

TEST_CASE("http: the compact map and single partitions agree with the region",
          "[unit][http]") {
  server_fixture f;
  std::string path = "/v1/regions/counter";
  auto rows = parsed(f.get(path)).at("partitions");
  auto map = parsed(f.get(path + "/map"));
  std::string stages;
  for (auto& row : rows) {
    int owner = map.at("owners").at(stages.size());
    CHECK(row.at("owner")
          == (owner < 0 ? plain_json() : map.at("nodes").at(owner)));
    CHECK(row
          == parsed(f.get(path + "/partitions/" + row.at("partition").dump())));
    stages += row.at("stage").get<std::string>().front();
  }
  CHECK(map.at("stages") == stages);
  CHECK(error_of(f.get(path + "/partitions/" + std::to_string(rows.size())))
        == "partition_out_of_range");
  CHECK(error_of(f.get("/v1/regions/none/map")) == "unknown_region");
}

TEST_CASE("http: the plan of a drain can be restricted to a region",
          "[unit][http]") {
  server_fixture f;
  CHECK(parsed(f.post("/v1/plan?drain=n3")).at("moves").size() == 2);
  CHECK(parsed(f.post("/v1/plan?drain=n3&region=counter")).at("moves").size()
        == 1);
}

TEST_CASE("http: ping tells the owner and the way to it [SF-2]",
          "[unit][http]") {
  server_fixture f;
  CHECK(parsed(f.post("/v1/regions/counter/ping?partition=0"))
        == plain_json({{"partition", 0},
                       {"node", "n1"},
                       {"epoch", 10},
                       {"hops", 1},
                       {"path", {"n1"}}}));
  auto x = parsed(f.post("/v1/regions/counter/ping?key=ab&timeout_ms=100"));
  CHECK(x.at("partition") == 2);
  CHECK(x.at("hops") == 2);
  CHECK(x.at("path") == plain_json({"n1", "n3"}));
}

TEST_CASE("http: send takes a message in JSON and answers in JSON [SF-1]",
          "[unit][http]") {
  server_fixture f;
  std::string type{troupe::proto::RaftMemberChange::descriptor()->full_name()};
  plain_json body{
      {"type", type},
      {"message", {{"op", "RAFT_CHANGE_OP_REMOVE"}, {"member", 3}}}};
  auto reply = f.post("/v1/regions/counter/send?partition=1", body.dump());
  REQUIRE(reply.status == 200);
  CHECK(parsed(reply)
        == plain_json(
            {{"type", type},
             {"message", {{"op", "RAFT_CHANGE_OP_REMOVE"}, {"member", "3"}}},
             {"node", "n2"},
             {"partition", 1},
             {"epoch", 11},
             {"path", {"n1", "n2"}}}));
}

TEST_CASE("http: send hands on key, mode and timeout as they were given",
          "[unit][http]") {
  server_fixture f;
  send_request seen;
  f.backend.on_send = [&](send_request x, callback<send_reply> done) {
    seen = x;
    done(send_reply{});
  };
  plain_json body{{"type", "google.protobuf.SourceContext"},
                  {"message", {{"fileName", "x"}}},
                  {"timeout_ms", 321},
                  {"mode", "tell"}};
  auto reply =
      f.post("/v1/regions/counter/send?key=a%00%2F+%2b%ff", body.dump());
  CHECK(reply.status == 202);
  CHECK(parsed(reply).at("type") == nullptr);
  CHECK(std::get<std::string>(seen.target) == std::string("a\0/ +\xff", 6));
  CHECK(seen.mode == send_mode::tell);
  CHECK(seen.timeout == std::chrono::milliseconds(321));
  CHECK(seen.type == "google.protobuf.SourceContext");
  CHECK(seen.payload == "\n\x01x");
}

TEST_CASE("http: an answer of a type that this node lacks is still answered",
          "[unit][http]") {
  server_fixture f;
  f.backend.on_send = [](send_request, callback<send_reply> done) {
    done(send_reply{
        "other.Type", {}, "n2", 1, troupe::epoch(11), {"n1"}, "", "?"});
  };
  auto x = parsed(
      f.post("/v1/regions/counter/send?key=k",
             R"({"type":"google.protobuf.SourceContext","message":{}})"));
  CHECK(x.at("type") == "other.Type");
  CHECK(x.at("message") == nullptr);
  CHECK(x.at("detail").get<std::string>().find("other.Type")
        != std::string::npos);
}

TEST_CASE("http: a plan is shown and changes nothing", "[unit][http]") {
  server_fixture f;
  auto before = f.get("/v1/regions/counter").body;
  auto reply = f.post("/v1/plan?region=counter");
  CHECK(reply.status == 200);
  CHECK(parsed(reply).at("moves")
        == plain_json::array({{{"region", "counter"},
                               {"partition", 3},
                               {"from", "n1"},
                               {"to", "n2"}}}));
  CHECK(parsed(reply).at("waiting_for") == nullptr);
  CHECK(f.post("/v1/plan").status == 200);
  CHECK(f.get("/v1/regions/counter").body == before);
}

TEST_CASE("http: rebalance and moves are accepted and go on", "[unit][http]") {
  server_fixture f;
  auto reply = f.post("/v1/rebalance");
  CHECK(reply.status == 202);
  CHECK(parsed(reply).at("moves").size() == 1);
  auto owner = [&](int p) {
    return parsed(f.get("/v1/regions/counter")).at("partitions")[p].at("owner");
  };
  CHECK(owner(3) == "n2");
  reply =
      f.post("/v1/moves", R"({"region":"counter","partition":0,"to":"n3"})");
  CHECK(reply.status == 202);
  CHECK(parsed(reply).at("from") == "n1");
  CHECK(parsed(reply).at("epoch") == 10);
  CHECK(owner(0) == "n3");
}

TEST_CASE("http: nodes are drained, taken back and restarted", "[unit][http]") {
  server_fixture f;
  auto state = [&] { return parsed(f.get("/v1/nodes")).at("nodes")[0]; };
  auto reply = f.post("/v1/nodes/n1/drain");
  CHECK(reply.status == 202);
  CHECK(parsed(reply)
        == plain_json(
            {{"node", "n1"}, {"status", "draining"}, {"partitions", 2}}));
  CHECK(state().at("status") == "draining");
  CHECK(f.post("/v1/nodes/n1/undrain").status == 202);
  CHECK(state().at("status") == "up");
  CHECK(f.post("/v1/nodes/n1/restart").status == 202);
  CHECK(state().at("status") == "restarting");
}

TEST_CASE("http: send takes one timeout, from the query or the body",
          "[unit][http]") {
  server_fixture f;
  std::chrono::milliseconds seen{};
  f.backend.on_send = [&](const send_request& x,
                          const callback<send_reply>& done) {
    seen = x.timeout;
    done(send_reply{});
  };
  auto send = [&](const std::string& query, const std::string& member) {
    return f
        .post("/v1/regions/counter/send?key=a" + query,
              R"({"type":"google.protobuf.SourceContext","message":{})" + member
                  + "}")
        .status;
  };
  CHECK(send("&timeout_ms=7000", "") == 200);
  CHECK(seen.count() == 7000);
  CHECK(send("", R"(,"timeout_ms":6000.0)") == 200);
  CHECK(seen.count() == 6000);
  CHECK(send("", R"(,"timeout_ms":6000.50)") == 400);
  CHECK(send("&timeout_ms=7000", R"(,"timeout_ms":6000)") == 400);
}

TEST_CASE("http: a browser's watch is told to retry while the node starts",
          "[unit][http]") {
  server_fixture f;
  auto watch = [&](const std::string& accept) {
    raw_client client(f.port);
    client.send(
        "GET /v1/regions/counter/watch?key=a HTTP/1.1\r\nHost: a\r\nAccept: "
        + accept + "\r\n\r\n");
    return client.read();
  };
  CHECK(watch("*/*").status == 503);
  auto reply = watch("text/event-stream");
  CHECK(reply.status == 200);
  CHECK(reply.body.starts_with(
      "retry: 1000\nevent: end\ndata: {\"error\":\"starting\""));
}
