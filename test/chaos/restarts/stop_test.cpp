// How nodes end when nobody is left to take over, and what they say.
#include <sstream>
#include <test/catch.hpp>
#include <test/chaos/harness/cluster.hpp>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <thread>

#include <test/chaos/cluster/words.hpp>

using namespace troupe::chaos;

namespace {

std::string content(const std::string& file) {
  std::ifstream in{file};
  return {std::istreambuf_iterator<char>{in}, {}};
}

} // namespace

TEST_CASE("cluster: a node alone says on standard error that it is up and "
          "where, and no more",
          "[chaos][cluster]") {
  scratch_directory scratch;
  auto out = scratch.path() + "/out";
  auto err = scratch.path() + "/err";
  process node{{"/bin/sh", "-c",
                "exec '" + counter_program() + "' node --http " + own_host()
                    + ":0 >" + out + " 2>" + err},
               scratch.path() + "/both"};
  bool up = eventually(seconds{20}, [&] { return says(content(err), "\n"); });
  INFO(node.output());
  REQUIRE(up);
  auto line = content(err);
  auto at = line.find("http://");
  REQUIRE(at != std::string::npos);
  CHECK(says(line, " is up: links on 127.0.0.1:"));

  // The port is the true one, in all that is said.
  auto where = line.substr(at + 7, line.find('/', at + 7) - at - 7);
  CHECK_FALSE(where.ends_with(":0"));
  http_client client{where};
  CHECK(client.get("/v1/status").body()["node"]["http"] == where);
  CHECK(client.get("/v1/nodes").body()["nodes"][0]["http"] == where);

  // All that names a version means the same one.
  auto version = client.get("/v1/status").body()["version"];
  CHECK(client.get("/v1/nodes").body()["nodes"][0]["version"] == version);
  CHECK(says(client.get("/metrics").text,
             "troupe_build_info{version=" + version.dump() + "} 1"));
  node.signal(SIGTERM);
  CHECK(node.wait(seconds{10}) == 0);
  CHECK(content(out).empty());
  auto said = content(err);
  CHECK(std::count(said.begin(), said.end(), '\n') == 2);
}

TEST_CASE("cluster: a node without standard error logs into none of its files",
          "[chaos][cluster]") {
  scratch_directory scratch;
  auto data = scratch.path() + "/data";
  process node{
      {"/bin/sh", "-c",
       "exec '" + counter_program() + "' node --data '" + data + "' 2>&-"},
      scratch.path() + "/out"};
  REQUIRE(eventually(
      seconds{20}, [&] { return std::filesystem::exists(data + "/events"); }));
  CHECK(std::filesystem::read_symlink("/proc/" + std::to_string(node.id())
                                      + "/fd/2")
        == "/dev/null");
}

TEST_CASE("cluster: a node ends that is told so at any moment of its start",
          "[chaos][cluster]") {
  cluster c;
  c.start();
  auto& node = c[2];
  node.child.kill();
  for (int ms = 0; ms < 200; ms += 1 + ms / 2) {
    node.start();
    std::this_thread::sleep_for(milliseconds{ms});
    node.child.signal(SIGTERM);
    INFO(ms << " ms\n" << node.child.output());
    REQUIRE(node.child.wait(seconds{60}));
  }
  node.start();
  c.wait_settled(seconds{60});
}

TEST_CASE("cluster: all nodes told to stop at once end soon, without a warning",
          "[chaos][cluster][quick]") {
  auto count = GENERATE(2u, 3u);
  cluster c{{count, 12, {}}};
  c.start();
  auto begun = clock::now();
  for (auto* node : c.running())
    node->child.signal(SIGINT);
  for (std::size_t i = 0; i < count; ++i) {
    auto ended = c[i].child.wait(seconds{15});
    INFO(c[i].child.output());
    CHECK(ended == 0);
    // A node may end before it learns that the last one is stopping too.
    std::istringstream lines{c[i].child.output()};
    for (std::string line; std::getline(lines, line);)
      CHECK((!says(line, "[warning]") || says(line, "breaks the quorum")));
  }
  measured("stop of all nodes at once", ms_since(begun), "ms");
  std::size_t last = 0;
  for (std::size_t i = 0; i < count; ++i)
    last += says(c[i].child.output(), "the last running node");
  CHECK(last == 1);

  // They come back as the cluster that they were.
  for (std::size_t i = 0; i < count; ++i)
    c[i].start();
  c.wait_settled();
}

TEST_CASE(
    "cluster: all stopped after one crashed; that one alone waits for another",
    "[chaos][cluster]") {
  cluster c{{3, 12, {}}};
  c.start();
  c[1].child.kill();
  REQUIRE(eventually(seconds{10},
                     [&] { return c[0].nodes()["n2"]["status"] == "down"; }));
  for (auto i : {2u, 0u}) {
    c[i].child.signal(SIGTERM);
    REQUIRE(c[i].child.wait(seconds{30}) == 0);
  }
  c[1].start();
  CHECK(eventually(seconds{10}, [&] {
    return says(c[1].child.output(), "waiting for its cluster");
  }));
  c[0].start();
  c[2].start();
  c.wait_settled();
}

TEST_CASE("cluster: a node that is stopping gives all away, even if somebody "
          "takes its drain back",
          "[chaos][cluster]") {
  cluster c{{3, 128, {"--set", "moves_max=1"}}};
  c.start();
  c[2].child.signal(SIGTERM);
  auto drains = [&] { return c[0].nodes()["n3"]["status"] == "draining"; };
  REQUIRE(eventually(seconds{10}, drains));
  REQUIRE(c[0].post("/v1/nodes/n3/undrain").good());
  REQUIRE(c[2].child.wait(seconds{30}) == 0);
  c.wait_settled();
}

TEST_CASE("cluster: a node that left is listed only if asked for; one that "
          "stopped is still a member, until it is forgotten",
          "[chaos][cluster]") {
  cluster c{{3, 12, {}}};
  c.start();
  c[2].child.signal(SIGTERM);
  REQUIRE(c[2].child.wait(seconds{30}) == 0);
  CHECK(eventually(seconds{10},
                   [&] { return c[0].nodes()["n3"]["status"] == "stopped"; }));
  REQUIRE(c[0].post("/v1/nodes/n3/forget").good());
  REQUIRE(eventually(seconds{10}, [&] {
    return c[0].get("/v1/nodes").body()["nodes"].size() == 2;
  }));
  auto all = c[0].get("/v1/nodes?all=1").body()["nodes"];
  REQUIRE(all.size() == 3);
  CHECK(all[2]["status"] == "left");
  c[2].start(); // with its disk: as itself
  c.wait_settled();
  CHECK(c[0].nodes()["n3"]["id"] == all[2]["id"]);
}

TEST_CASE("cluster: a node that waits to come back finds a leader that has "
          "said goodbye to it",
          "[chaos]") {
  cluster c{{4, 4, {}}};
  c.start();
  auto stop = [&](std::size_t i) {
    c[i].child.signal(SIGTERM);
    REQUIRE(c[i].child.wait(seconds{90}) == 0);
  };
  for (std::size_t i = 3; i > 0; --i)
    stop(i);
  REQUIRE(eventually(seconds{30},
                     [&] { return c[0].status()["quorum"] == false; }));
  c[3].start();
  REQUIRE(eventually(seconds{30},
                     [&] { return c[3].metric("troupe_links") == 1; }));
  stop(0);
  for (std::size_t i = 1; i < 3; ++i) // so that n1 is elected
    c[i].flags.insert(c[i].flags.end(), {"--set", "election_min=2000", "--set",
                                         "election_max=4000"});
  for (std::size_t i = 0; i < 3; ++i)
    c[i].start();
  CHECK(eventually(seconds{30}, [&] { return c[3].ready(); }));
}

TEST_CASE("cluster: a node that left comes back to one that had left before it",
          "[chaos][cluster]") {
  cluster c{{3, 12, {}}};
  c.start();
  auto stop = [&](std::size_t i) {
    c[i].child.signal(SIGTERM);
    REQUIRE(c[i].child.wait(seconds{30}) == 0);
  };
  auto start = [&](std::size_t i) {
    c[i].start();
    REQUIRE(eventually(seconds{30}, [&] { return c[i].ready(); }));
  };
  auto voters_are = [&](std::size_t i, std::ptrdiff_t count) {
    auto votes = [](auto& one) { return one.second["member"] == "voter"; };
    return eventually(seconds{30}, [&] {
      return std::ranges::count_if(c[i].nodes(), votes) == count;
    });
  };
  stop(2);
  REQUIRE(eventually(seconds{10},
                     [&] { return c[0].post("/v1/nodes/n3/forget").good(); }));
  REQUIRE(voters_are(0, 2));
  stop(1);
  start(2);
  REQUIRE(voters_are(2, 2));
  stop(0);
  REQUIRE(voters_are(2, 1));
  start(1);
}

TEST_CASE(
    "cluster: a node that hears no majority ends soon when it is told to, "
    "and says why",
    "[chaos][cluster]") {
  cluster c{{3, 12, {}}};
  c.start();
  c[1].child.kill();
  c[2].child.kill();
  c[0].child.signal(SIGTERM);
  CHECK(c[0].child.wait(seconds{20}) == 0);
  CHECK(says(c[0].child.output(), "no majority of the voters answers"));
  CHECK_FALSE(says(c[0], "is saved"));
}

TEST_CASE("cluster: a node without a disk that stops last says what is lost, "
          "and is not missed",
          "[chaos][cluster]") {
  cluster c{{1, 12, {}}};
  c.start();
  auto& light = c.add();
  light.data.clear();
  light.start();
  c.wait_balanced();
  for (auto* node : c.running()) {
    node->child.signal(SIGTERM);
    REQUIRE(node->child.wait(seconds{90}) == 0);
  }
  INFO(light.child.output());
  CHECK((says(light, "stop with it")
         || says(light, "is discarded when it stops")
         || says(light, "stopping without handing over")));
  c[0].start();
  CHECK(eventually(seconds{30}, [&] { return c[0].ready(); }));
  CHECK(c[0].voters() == 1);
}
