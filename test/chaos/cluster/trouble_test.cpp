// What an operator is told when something goes wrong.
#include <future>
#include <vector>

#include <test/catch.hpp>
#include <test/chaos/harness/cluster.hpp>

#include <filesystem>
#include <set>

#include "words.hpp"

using namespace troupe::chaos;

TEST_CASE("a lost node and a lost majority are told at once, and requests are "
          "refused instead of waiting",
          "[chaos][cluster][quick]") {
  cluster c{{3, 12, {}}};
  c.start();
  auto& one = c[0];
  auto problems = [&] { return one.get("/v1/health").body()["problems"]; };
  CHECK(problems().empty());
  auto* leader = c.leader();
  REQUIRE(leader);
  CHECK(eventually(seconds{10},
                   [&] { return says(one, leader->name + " leads, term"); }));
  c[2].child.kill();
  CHECK(eventually(seconds{10}, [&] {
    return says(one, "n3 is lost")
           && says(one, "their owner's process was lost");
  }));
  CHECK(problems()[0]["what"] == "n3 is down");
  std::string metrics;
  CHECK(eventually(seconds{10}, [&] { // that line comes before the starts
    metrics = one.get("/metrics").text;
    return metrics.find("stage=\"running\"} 12\n") != std::string::npos;
  }));
  for (auto line :
       {"troupe_nodes{status=\"down\"} 1\n", "troupe_voters 3\n",
        "troupe_partitions{region=\"counter\",stage=\"running\"} 12\n",
        "troupe_events_total{event=\"node_down\"} 1\n", "troupe_links 1\n",
        "troupe_events_total{event=\"region_deleted\"} 0\n",
        "troupe_certificate_expires_seconds{use=\"links\"} +Inf\n"})
    CHECK(metrics.find(line) != std::string::npos);
  c[1].child.kill();
  std::vector<std::future<answer>> first;
  for (int p = 0; p < 12; ++p)
    first.push_back(std::async(std::launch::async, [&, p] {
      return http_client{one.http}.post(
          "/v1/regions/counter/ping?timeout_ms=60000&partition="
              + std::to_string(p),
          {}, seconds{30});
    }));
  CHECK(eventually(seconds{5}, [&] {
    return says(one,
                "no majority of the voters (n1, n2, n3) has been reachable");
  }));
  CHECK(one.get("/v1/nodes").body()["quorum"] == false);
  // Those that were asked before this was known do not wait for their time.
  for (auto& one_of_them : first) {
    auto got = one_of_them.get();
    CHECK(got.fate == fate::answered);
    CHECK((got.good() || got.error() == "no_quorum"
           || got.error() == "outcome_unknown"));
  }
  CHECK(eventually(seconds{20}, [&] {
    auto got = one.post("/v1/regions/counter/send?key=k",
                        R"({"type": "counter.Add", "message": {"by": 1}})");
    return got.status == 503 && got.body()["error"] == "no_quorum";
  }));
  CHECK(one.post("/v1/rebalance").body()["error"] == "no_quorum");
  CHECK(problems()[0]["urgent"] == true);
  c[1].start();
  CHECK(eventually(seconds{20}, [&] { return says(one, " s: [no_quorum]"); }));
  c[2].start();
  c.wait_settled();
  CHECK(problems().empty());
}

TEST_CASE("a node that finds no majority when it starts says so as one that "
          "loses it",
          "[chaos][cluster]") {
  cluster c{{3, 12, {}}};
  c.start();
  for (std::size_t i = 0; i < 3; ++i)
    c[i].child.kill();
  auto& one = c[0];
  one.start();
  auto refused = [&](const std::string& path, const std::string& body = {}) {
    auto got = one.post(path, body);
    INFO(got.text);
    return got.status == 503 && got.body()["error"] == "no_quorum"
           && got.text.find("start n2, n3;") != std::string::npos;
  };
  // Whether it is asked before that is known, or later.
  std::set<std::string> errors;
  REQUIRE(eventually(seconds{20}, [&] {
    auto got = one.post("/v1/regions/counter/ping?partition=1&timeout_ms=2500");
    if (got.status != 0) // it listens
      errors.insert(got.error());
    return got.text.find("start n2, n3;") != std::string::npos;
  }));
  errors.erase("starting"); // until it has read its map
  CHECK(errors == std::set<std::string>{"no_quorum"});
  CHECK(refused("/v1/regions/counter/send?key=k",
                R"({"type": "counter.Add", "message": {"by": 1}})"));
  CHECK(refused("/v1/nodes/n1/drain"));
  CHECK(refused("/v1/moves",
                R"({"region": "counter", "partition": 1, "to": "n2"})"));
  auto nodes = one.get("/v1/nodes").body();
  CHECK(nodes["quorum"] == false);
  CHECK(nodes["age_ms"] > 1000);
  CHECK(one.nodes()["n2"]["status"] == "suspected");
  CHECK(eventually(seconds{10}, [&] {
    return says(one, "waiting for its cluster for 3.");
  }));
  for (std::size_t i = 1; i < 3; ++i)
    c[i].start();
  c.wait_settled();
  CHECK(one.get("/v1/health").body()["problems"].empty());
}

TEST_CASE(
    "a node whose cluster began anew without it is told to join that, not "
    "to begin another one",
    "[chaos][cluster]") {
  cluster c{{3, 12, {}}};
  c.start();
  for (std::size_t i = 0; i < 3; ++i)
    c[i].child.kill();
  REQUIRE(
      run({TROUPECTL_PATH, "raft", "recover", c[0].data}, seconds{20}).status
      == 0);
  c[0].start();
  REQUIRE(eventually(seconds{20}, [&] { return c[0].ready(); }));
  auto& old = c[1];
  old.start();
  auto step = "to rejoin, start it with an empty data directory";
  REQUIRE(eventually(seconds{10}, [&] {
    return says(old, "waiting for its cluster") && says(old, step);
  }));
  CHECK_FALSE(says(old, "troupectl raft recover"));
  CHECK(old.get("/v1/health").text.find(step) != std::string::npos);
  old.child.kill();
  std::filesystem::remove_all(old.data);
  old.start();
  CHECK(eventually(seconds{20}, [&] { return old.ready(); }));
}

TEST_CASE("a node that only the leader does not reach keeps serving",
          "[chaos][cluster]") {
  cluster c{{.nodes = 3, .partitions = 12, .flags = {}, .proxied = true}};
  c.start();
  auto* leader = c.leader();
  REQUIRE(leader);
  auto others = c.running();
  std::erase(others, leader);
  c.net().cut(leader->host(), others[0]->host());
  c.net().cut(others[0]->host(), leader->host());
  CHECK(eventually(seconds{30}, [&] {
    return others[1]
                   ->get("/v1/health")
                   .text.find("communicate through " + others[1]->name)
               != std::string::npos
           && others[0]->ready();
  }));
}

TEST_CASE("every node names two others that have no direct link",
          "[chaos][cluster]") {
  cluster c{{.nodes = 3, .partitions = 12, .flags = {}, .proxied = true}};
  c.start();
  auto all_say = [&](bool it) {
    for (std::size_t i = 0; i < 3; ++i)
      if (it
          != (c[i].get("/v1/health").text.find("have no direct link")
              != std::string::npos))
        return false;
    return true;
  };
  CHECK(all_say(false));
  c.net().cut(c[1].host(), c[2].host());
  c.net().cut(c[2].host(), c[1].host());
  CHECK(eventually(seconds{30}, [&] { return all_say(true); }));
  c.net().heal();
  CHECK(eventually(seconds{30}, [&] { return all_say(false); }));
}

TEST_CASE("a missing link is named if no member can relay it",
          "[chaos][cluster]") {
  cluster c{{.nodes = 4, .partitions = 12, .flags = {}, .proxied = true}};
  c.start();
  c.wait_settled();
  std::vector nodes{&c[0], &c[1], &c[2], &c[3]};
  auto leader = std::ranges::find(nodes, c.leader());
  REQUIRE(leader != nodes.end());
  bool leader_is_at_end = GENERATE(false, true);
  std::iter_swap(leader, nodes.begin() + (leader_is_at_end ? 0 : 1));
  for (auto [a, b] : {std::pair{0, 2}, {0, 3}, {1, 3}}) { // leaves a chain
    c.net().cut(nodes[a]->host(), nodes[b]->host());
    c.net().cut(nodes[b]->host(), nodes[a]->host());
  }
  CHECK(eventually(seconds{60}, [&] {
    return nodes[2]
               ->get("/v1/health")
               .text.find(leader_is_at_end ? "node_not_readmitted"
                                           : "link_down")
           != std::string::npos;
  }));
}
