// Where the events of a durable region are, and what its operator is shown.
#include <test/catch.hpp>
#include <test/chaos/harness/cluster.hpp>

#include <filesystem>

using namespace troupe::chaos;
using troupe::test::has_text;

namespace {

answer add_one(counter_node& via, int key, const std::string& mode = "ask") {
  return via.post(
      "/v1/regions/counter/send?key=" + std::to_string(key),
      json{{"type", "counter.Add"}, {"message", {{"by", 1}}}, {"mode", mode}}
          .dump());
}

} // namespace

TEST_CASE("a node without a data directory keeps events where it is started, "
          "and says so",
          "[chaos][durable]") {
  scratch_directory here;
  auto ports = free_ports(2);
  counter_node one;
  one.address = own_host() + ":" + ports[0];
  one.http = own_host() + ":" + ports[1];
  for (auto total : {"1", "2"}) {
    process child{{"/usr/bin/env", "-C", here.path(), one.program, "node",
                   "--durable", "--listen", one.address, "--http", one.http},
                  here.path() + "/log" + total};
    REQUIRE(eventually(seconds{30},
                       [&] { return one.ready() && one.all_have_keepers(1); }));
    auto said = add_one(one, 7);
    INFO(said.text << child.output());
    REQUIRE(said.good());
    CHECK(said.body()["message"]["total"] == total);
    const std::filesystem::directory_iterator own{here.path() + "/troupe-data"};
    CHECK_THAT(child.output(),
               has_text(own->path().string() + ": set another"));
    CHECK(std::filesystem::exists(own->path() / "events"));
  }
}

TEST_CASE("the tools show who keeps a partition, and which disk it waits for",
          "[chaos][durable]") {
  cluster c{{3, 3, {"--durable"}}};
  c.start();
  auto& first = c[0];
  REQUIRE(first.post("/v1/regions/counter", R"({"copies_min": 3})").good());
  REQUIRE(
      eventually(seconds{30}, [&] { return first.all_have_keepers(3, 3); }));
  c.wait_balanced();
  CHECK(first.status()["map_level"] == first.status()["map_level_newest"]);
  auto shown =
      run({TROUPECTL_PATH, "--addr", first.http, "partitions", "counter"},
          seconds{30});
  CHECK_THAT(shown.output, has_text("KEPT BY") && has_text("n1 n2 n3"));
  CHECK(first.metric("troupe_durable_bytes_total") > 0);

  auto blocked_by_n3 = [&](int value) {
    return eventually(seconds{30}, [&] {
      return has_text(R"(keeper="n3"} )" + std::to_string(value))
          .match(first.get("/metrics").text);
    });
  };
  c[2].child.kill();
  for (int key = 0; key < 32; ++key) // some are of the first node
    REQUIRE(add_one(first, key, "tell").good());
  CHECK(blocked_by_n3(1));
  c[2].start();
  CHECK(blocked_by_n3(0));
  CHECK(add_one(first, 7).good());
}
