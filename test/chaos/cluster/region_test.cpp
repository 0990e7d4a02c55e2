// A region that is changed while it runs.
#include <algorithm>
#include <iterator>

#include <test/catch.hpp>
#include <test/chaos/harness/cluster.hpp>

#include "words.hpp"

using namespace troupe::chaos;

namespace {

// Every node shows so many partitions, and all of them run.
bool runs_with(cluster& c, std::size_t partitions) {
  for (auto* node : c.running()) {
    auto map = node->partitions();
    if (map.size() != partitions)
      return false;
    for (auto& p : map)
      if (p.stage != "running")
        return false;
  }
  return true;
}

std::uint64_t version(counter_node& node) {
  return node.get(region_path).body()["version"];
}

// The partition that has it, and what it has of the key.
json add(counter_node& node, const std::string& key, int by) {
  auto out = node.post(region_path + "/send?key=" + key,
                       R"({"type": "counter.Add", "message": {"by": )"
                           + std::to_string(by) + "}}");
  CAPTURE(out.text);
  REQUIRE(out.good());
  return out.body();
}

} // namespace

TEST_CASE("cluster: [AR-5] a region gets more and fewer partitions, and other "
          "weights, while it runs",
          "[chaos][cluster]") {
  cluster c{{3, 12, {}}};
  c.start();
  auto& n1 = c[0];

  // Not by accident, and not over somebody else's change.
  auto out = n1.post(region_path, R"({"partitions": 50})");
  CHECK(out.status == 409);
  CHECK(out.body()["hint"].get<std::string>().find("--force")
        != std::string::npos);
  auto before = version(n1);
  auto grow = R"({"partitions": 50, "force": true, "if_version": )";
  CHECK(n1.post(region_path, grow + std::to_string(before + 1) + "}").status
        == 409);
  CHECK(c[1].post(region_path, grow + std::to_string(before) + "}").status
        == 200);
  REQUIRE(eventually(seconds{20}, [&] { return runs_with(c, 50); }));
  auto after = version(n1);
  CHECK(after > before);

  // Once more is no change, whatever version it names.
  CHECK(c[2].post(region_path, grow + std::to_string(before) + "}").status
        == 200);
  CHECK(version(n1) == after);

  // Every node sends a key to the same partition, the new ones too.
  bool beyond = false;
  for (int i = 0; i < 40; ++i) {
    auto key = "k" + std::to_string(i);
    auto first = add(c[0], key, 1);
    auto second = add(c[1], key, 1);
    auto third = add(c[2], key, 1);
    CHECK(first["partition"] == third["partition"]);
    CHECK(second["partition"] == third["partition"]);
    CHECK(third["message"]["total"] == "3");
    beyond = beyond || third["partition"] >= 12;
  }
  CHECK(beyond);

  // Nodes whose program still says 12 come back, and are of the cluster.
  n1.child.signal(SIGTERM);
  CHECK(n1.child.wait(seconds{30}) == 0);
  n1.start();
  REQUIRE(eventually(seconds{30}, [&] { return runs_with(c, 50); }));
  CHECK(n1.post(region_path + "/ping?partition=49").good());

  // What is cut off ends, and is not there any more.
  CHECK(n1.post(region_path, R"({"partitions": 5, "force": true})").status
        == 200);
  REQUIRE(eventually(seconds{20}, [&] { return runs_with(c, 5); }));
  for (auto* node : c.running()) {
    CHECK(node->post(region_path + "/ping?partition=5").error()
          == "partition_out_of_range");
    CHECK(node->post(region_path + "/ping?partition=4").good());
  }
  CHECK(eventually(seconds{10}, [&] { // some may be moving
    std::size_t owned = 0;
    for (auto* node : c.running())
      owned +=
          static_cast<std::size_t>(node->metric("troupe_partitions_owned"));
    return owned == 5;
  }));

  // One heavy partition has its node for itself.
  CHECK(n1.post(region_path, R"({"weights": {"2": 1000}})").status == 200);
  REQUIRE(eventually(seconds{20}, [&] {
    auto map = n1.partitions();
    for (std::size_t p = 0; p < map.size(); ++p)
      if (map[p].stage != "running" || (p != 2 && map[p].owner == map[2].owner))
        return false;
    return map.size() == 5;
  }));
}

TEST_CASE("cluster: a node that brings another option of a region loses "
          "nothing, and comes in once a command has changed it",
          "[chaos][cluster]") {
  cluster c{{3, 12, {}}};
  c.start();
  auto total = [&](const std::string& want) {
    for (int i = 0; i < 12; ++i)
      CHECK(add(c[1], "k" + std::to_string(i), 1)["message"]["total"] == want);
  };
  auto restart = [&](counter_node& node, counter_node& by) {
    REQUIRE(by.post("/v1/nodes/" + node.name + "/restart").status == 202);
    REQUIRE(node.child.wait(seconds{30}) == 0);
    node.start();
  };
  auto says = [](counter_node& node, const std::string& strategy) {
    auto& flags = node.flags;
    auto at = std::find(flags.begin(), flags.end(), "--strategy");
    if (at == flags.end())
      flags.insert(flags.end(), {"--strategy", strategy});
    else
      *std::next(at) = strategy;
  };
  total("1");
  says(c[0], "rendezvous");
  restart(c[0], c[1]);
  REQUIRE(c[0].child.wait(seconds{30}) == 1);
  auto text = c[0].child.output();
  CAPTURE(text);
  CHECK(text.find("strategy: rendezvous here, balanced in the cluster")
        != text.npos);
  CHECK(text.find("troupectl region counter --strategy rendezvous")
        != text.npos);

  auto use = [&](const std::string& strategy) {
    auto out = c[1].post(region_path, R"({"strategy": ")" + strategy + "\"}");
    CAPTURE(out.text);
    REQUIRE(out.status == 200);
  };
  use("rendezvous");
  c[0].start();
  c.wait_settled();
  total("2");
  says(c[1], "rendezvous");
  restart(c[1], c[0]);
  c.wait_settled();
  total("3");

  // Once more, while one still runs the first program.
  use("round_robin");
  c.wait_settled();
  for (std::size_t i : {0u, 2u}) {
    restart(c[i], c[1]);
    c.wait_settled();
  }
  total("4");
}

TEST_CASE("cluster: whether a region runs on while it is cut off changes for "
          "partitions that run",
          "[chaos][cluster]") {
  cluster c{{3, 12, {}}};
  c.start();
  auto alone = [&] {
    std::string key = "k";
    while (add(c[0], key, 1)["node"] != "n1")
      key += "k";
    for (std::size_t i : {1u, 2u})
      c[i].child.signal(SIGSTOP);
    REQUIRE(eventually(seconds{10},
                       [&] { return c[0].status()["lease_ms"] == 0.0; }));
    auto out = c[0].post(region_path + "/send?key=" + key,
                         R"({"type": "counter.Get", "message": {},
                             "timeout_ms": 500})")
                   .status;
    for (std::size_t i : {1u, 2u})
      c[i].child.signal(SIGCONT);
    c.wait_balanced();
    return out;
  };
  auto keep = [&](const char* value) {
    auto body = std::string{R"({"keep_running": )"} + value + "}";
    REQUIRE(c[1].post(region_path, body).status == 200);
    REQUIRE(eventually(seconds{10}, [&] {
      return c[0].get(region_path).body()["settings"]["keep_running"].dump()
             == value;
    }));
  };
  CHECK(alone() != 200);
  keep("true");
  CHECK(alone() == 200);
  keep("false");
  CHECK(alone() != 200);
}

TEST_CASE("cluster: a plan without a quorum says that it waits for one",
          "[chaos][cluster]") {
  cluster c{{3, 12, {}}};
  c.start();
  auto waits = [&] { return c[0].post("/v1/plan").body()["waiting_for"]; };
  CHECK(eventually(seconds{10}, [&] { return waits() == nullptr; }));
  c[1].child.kill();
  c[2].child.kill();
  CHECK(eventually(seconds{10}, [&] { return waits() == "a quorum"; }));
  auto out = c[0].post("/v1/moves",
                       R"({"region": "counter", "partition": 0, "to": "n1"})");
  CHECK(out.status == 503);
  CHECK(out.error() == "no_quorum");
}

TEST_CASE("cluster: a move to the present owner is refused, and the map stays "
          "as it is",
          "[chaos][cluster]") {
  cluster c{{3, 12, {}}};
  c.start();
  auto before = c[0].partitions();
  auto out =
      c[1].post("/v1/moves", R"({"region": "counter", "partition": 4, "to": ")"
                                 + before[4].owner + "\"}");
  CHECK(out.status == 409);
  CHECK(out.body()["detail"].get<std::string>().find("already")
        != std::string::npos);
  CHECK(c[0].partitions() == before);
}
