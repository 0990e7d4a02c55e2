// A disk is to go, and others may lack what it keeps.
#include <test/catch.hpp>
#include <test/chaos/harness/cluster.hpp>

#include <csignal>
#include <filesystem>

using namespace troupe::chaos;
using troupe::test::has_text;

namespace {

// Three voters that keep nothing, and n4 with the only copies.
counter_node& start_with_one_keeper(cluster& c) {
  auto& keeper = c.add();
  for (std::size_t i = 0; i < 3; ++i)
    c[i].flags.insert(c[i].flags.end(), {"--weight", "0"});
  for (std::size_t i = 0; i < 4; ++i)
    c[i].start();
  c.wait_settled();
  REQUIRE(eventually(seconds{20}, [&] { return c[0].all_have_keepers(1, 1); }));
  // Until a partition can reply, its replica is provisional and not a last one.
  for (int p = 0; p < 4; ++p)
    REQUIRE(c[0].post("/v1/regions/counter/send?partition=" + std::to_string(p),
                      R"({"type": "counter.Get", "message": {}})")
                .good());
  return keeper;
}

answer add_three(counter_node& by) {
  return by.post("/v1/regions/counter/send?key=alice",
                 R"({"type": "counter.Add", "message": {"by": 3}})");
}

} // namespace

TEST_CASE("a stop that leaves the last copies behind says so",
          "[chaos][durable]") {
  cluster c{{3, 4, {"--durable", "--set", "drain=2s"}}};
  auto& keeper = start_with_one_keeper(c);
  keeper.child.signal(SIGTERM);
  CHECK(keeper.child.wait(seconds{60}) == 1);
  CHECK_THAT(
      keeper.child.output(),
      has_text("4 partitions have no replica on any remaining node; keep "
               + keeper.data));
  keeper.start();
  c.add().start();
  c.wait_settled();
  REQUIRE(eventually(seconds{20}, [&] { return c[0].all_have_keepers(2); }));
  keeper.child.signal(SIGTERM);
  CHECK(keeper.child.wait(seconds{60}) == 0);
}

TEST_CASE(
    "forget names the last copies, and they count when their disk is back",
    "[chaos][durable]") {
  cluster c{{3, 4, {"--durable"}}};
  auto& keeper = start_with_one_keeper(c);
  REQUIRE(add_three(c[0]).good());
  keeper.child.kill();
  REQUIRE(eventually(seconds{30}, [&] {
    return c[0].nodes()[keeper.name]["status"] == "down";
  }));
  CHECK(c[0].post("/v1/nodes/" + keeper.name + "/forget").body()["last_copies"]
        == 4);
  keeper.start();
  c.wait_settled();
  CHECK(add_three(c[0]).body()["message"]["total"] == "6");
}

TEST_CASE("a start with an empty directory does not replace the last keeper",
          "[chaos][durable]") {
  cluster c{{3, 4, {"--durable"}}};
  auto& keeper = start_with_one_keeper(c);
  REQUIRE(add_three(c[0]).good());
  keeper.child.kill();
  std::filesystem::rename(keeper.data, keeper.data + ".volume");
  keeper.start();
  REQUIRE(eventually(seconds{60}, [&] {
    return keeper.child.output().find("had another data directory, with 4")
           != std::string::npos;
  }));
  SECTION("its volume is mounted") {
    keeper.child.kill();
    std::filesystem::remove_all(keeper.data);
    std::filesystem::rename(keeper.data + ".volume", keeper.data);
    keeper.start();
    c.wait_settled();
    CHECK(add_three(c[0]).body()["message"]["total"] == "6");
  }
  SECTION("until it is forgotten") {
    REQUIRE(c[0].post("/v1/nodes/" + keeper.name + "/forget").good());
    CHECK(eventually(seconds{60}, [&] {
      return c[0].nodes()[keeper.name]["status"] == "up";
    }));
  }
}

TEST_CASE("a directory that is restored in part does not replace its node",
          "[chaos][durable]") {
  cluster c{{3, 4, {"--durable"}}};
  c.start();
  REQUIRE(eventually(seconds{20}, [&] { return c[0].all_have_keepers(3); }));
  auto& node = c[2];
  node.child.kill();
  auto whole = node.data + ".backup";
  std::filesystem::rename(node.data, whole);
  std::filesystem::create_directory(node.data);
  std::filesystem::copy(whole + "/events", node.data + "/events");
  node.start();
  CHECK(node.child.wait(seconds{60}) == 1);
  CHECK_THAT(node.child.output(), has_text("identity: the file is missing"));
  std::filesystem::remove_all(node.data);
  std::filesystem::rename(whole, node.data);
  node.start();
  c.wait_settled();
}

TEST_CASE("all disks are wiped in turn, each as soon as health is good",
          "[chaos][durable]") {
  cluster c{{3, 12, {"--durable"}}};
  c.start();
  const std::string send = "/v1/regions/counter/send?key=alice";
  const std::string add = R"({"type": "counter.Add", "message": {"by": 1}})";
  REQUIRE(c[0].post(send, add).good());
  for (std::size_t i = 0; i < 4; ++i) {
    auto& node = c[i % 3];
    REQUIRE(eventually(seconds{60}, [&] {
      auto said = node.get("/v1/health");
      return said.good() && said.body()["healthy"] == true;
    }));
    if (i > 0) {
      CHECK(node.voters() == 3);
      CHECK(node.all_have_keepers(3));
    }
    if (i == 3)
      break;
    auto& next = c[(i + 1) % 3];
    next.child.kill();
    std::filesystem::remove_all(next.data);
    next.start();
  }
  c.wait_settled();
  CHECK(c[0].post(send, add).body()["message"]["total"] == "2");
}

TEST_CASE("keepers that are down do not make a drained node's copy a spare one",
          "[chaos][durable]") {
  cluster c{{3, 1, {"--durable"}}};
  for (std::size_t i : {1, 2}) {
    c[i].flags.insert(c[i].flags.end(), {"--label", "gpu=yes"});
    c.add();
  }
  for (std::size_t i : {0, 1, 2})
    c[i].start();
  c.wait_settled();
  REQUIRE(eventually(seconds{30}, [&] { return c[0].all_have_keepers(3); }));
  REQUIRE(c[0].post("/v1/regions/counter",
                    R"({"wants": {"0": "gpu=yes"}, "spill": "never"})")
              .good());
  c[3].start();
  c[4].start();
  c.wait_balanced();
  REQUIRE(eventually(seconds{60}, [&] { return c[0].voters() == 5; }));
  c[1].child.kill();
  c[2].child.kill();
  REQUIRE(eventually(seconds{60}, [&] {
    auto all = c[0].nodes();
    return all["n2"]["status"] == "down" && all["n3"]["status"] == "down";
  }));
  auto said =
      run({TROUPECTL_PATH, "--addr", c[0].http, "drain", "n1"}, seconds{90});
  CHECK(said.status != 0);
  CHECK_THAT(said.output,
             has_text("have no replica on a running node that stays"));
  c[0].child.signal(SIGTERM);
  CHECK(c[0].child.wait(seconds{90}) == 1);
}

TEST_CASE("a drain remarks on a vote that the majority needs", "[chaos]") {
  std::size_t nodes = GENERATE(2, 3);
  cluster c{{nodes, 4, {}}};
  c.start();
  auto said =
      run({TROUPECTL_PATH, "--addr", c[0].http, "drain", "n2"}, seconds{90});
  INFO(said.output);
  CHECK(said.status == 0);
  CHECK((said.output.find("the cluster has no quorum without n2")
         != std::string::npos)
        == (nodes == 2));
}

TEST_CASE("the only node that may own a partition stops in order, and its "
          "keepers do not wait for it",
          "[chaos][durable]") {
  cluster c{{3, 1, {"--durable", "--set", "restart_grace=600s"}}};
  c[0].flags.insert(c[0].flags.end(), {"--label", "gpu=yes"});
  c.start();
  REQUIRE(c[0].post("/v1/regions/counter",
                    R"({"wants": {"0": "gpu=yes"}, "spill": "never"})")
              .good());
  c.wait_balanced();
  REQUIRE(eventually(seconds{30}, [&] { return c[0].all_have_keepers(3); }));
  REQUIRE(add_three(c[1]).good());
  for (std::size_t i = 0; i < 3; ++i) {
    c[i].child.signal(SIGTERM);
    CHECK(c[i].child.wait(seconds{50}) == 0);
  }
  CHECK_THAT(c[0].child.output(),
             has_text("no other node takes over is saved"));
  c.start();
  CHECK(add_three(c[1]).body()["message"]["total"] == "6");
}

TEST_CASE("a node that was stopped with a partition is none that goes on",
          "[chaos][durable]") {
  cluster c{{3, 4, {"--durable", "--set", "restart_grace=600s"}}};
  auto& keeper = start_with_one_keeper(c);
  auto& owner = c.add();
  owner.flags.insert(owner.flags.end(), {"--label", "gpu=yes"});
  owner.start();
  c.wait_settled();
  REQUIRE(c[0].post("/v1/regions/counter",
                    R"({"wants": {"0-3": "gpu=yes"}, "spill": "never"})")
              .good());
  c.wait_balanced();
  REQUIRE(eventually(seconds{30}, [&] { return c[0].all_have_keepers(2); }));
  owner.child.signal(SIGTERM);
  CHECK(owner.child.wait(seconds{50}) == 0);
  keeper.child.signal(SIGTERM);
  CHECK(keeper.child.wait(seconds{50}) == 1);
}
