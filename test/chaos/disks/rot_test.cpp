// Files that change or go while their node runs.
#include <test/catch.hpp>
#include <test/chaos/harness/cluster.hpp>
#include <test/chaos/harness/load.hpp>
#include <test/chaos/harness/small_disk.hpp>

#include <filesystem>
#include <fstream>

using namespace troupe::chaos;

static bool says(counter_node& node, const std::string& text) {
  return eventually(seconds{60}, [&] {
    return node.child.output().find(text) != std::string::npos;
  });
}

static bool is_mended(counter_node& node, double files) {
  return eventually(seconds{90}, [&] {
    return node.metric("troupe_damaged_files_total") >= files
           && node.metric("troupe_durable_log_damaged") == 0;
  });
}

// Changes a byte of the one event that has the key "to-be-damaged".
static void damage_key(const counter_node& node) {
  int flipped = 0;
  for (auto& one : std::filesystem::directory_iterator{node.data + "/events"}) {
    std::fstream file{one.path(),
                      std::ios::in | std::ios::out | std::ios::binary};
    std::string head(1u << 20, '\0');
    file.read(head.data(), std::ssize(head));
    if (auto at = head.find("to-be-damaged"); at != head.npos) {
      file.seekp(static_cast<std::streamoff>(at)).put('T');
      ++flipped;
    }
  }
  REQUIRE(flipped == 1);
}

TEST_CASE("an owner that cannot read its only copy says so, and saves anew",
          "[chaos][durable][disk]") {
  cluster c{{1, 1, {"--durable"}}};
  c.start();
  auto send = [&](std::size_t node, const std::string& type) {
    return c[node]
        .post("/v1/regions/counter/send?key=to-be-damaged",
              R"({"type": "counter.)" + type + R"(", "message": {}})")
        .body()["message"]["applied"];
  };
  REQUIRE(send(0, "Add") == "1");
  damage_key(c[0]);
  c.add().start();
  c.add().start();
  REQUIRE(eventually(seconds{90}, [&] { return c[0].all_have_keepers(3); }));
  CHECK(says(c[0], "damaged at byte"));
  REQUIRE(eventually(seconds{30}, [&] { return c[0].voters() == 3; }));
  c[0].child.kill();
  c.wait_settled();
  CHECK(send(1, "Get") == "1");
}

TEST_CASE("a keeper's log is damaged while it runs: its partition goes on, "
          "and then moves there",
          "[chaos][durable][disk][quick]") {
  cluster c{{3, 1, {"--durable"}}};
  c.start();
  auto& heir = c[c[0].partitions()[0].owner == "n1" ? 1 : 0];
  REQUIRE(eventually(seconds{20}, [&] { return heir.all_have_keepers(3); }));
  auto send = [&](const std::string& type) {
    return heir
        .post("/v1/regions/counter/send?key=to-be-damaged",
              R"({"type": "counter.)" + type + R"(", "message": {}})")
        .body()["message"]["applied"];
  };
  REQUIRE(send("Add") == "1");
  damage_key(heir);
  auto move = [&] {
    REQUIRE(run({TROUPECTL_PATH, "--addr", heir.http, "move", "counter", "0",
                 "--to", heir.name},
                seconds{20})
                .status
            == 0);
    c.wait_settled();
    CHECK(send("Get") == "1");
    return heir.partitions()[0].owner;
  };
  auto owner = move(); // that one as well, if it is mended before the next try
  CHECK(says(heir, "damaged at byte"));
  REQUIRE(is_mended(heir, 1));
  CHECK((owner == heir.name || move() == heir.name));
  CHECK_THAT(heir.get("/v1/health").text,
             troupe::test::has_text(heir.name + " has repaired corruption"));
}

TEST_CASE("both logs rot or are deleted under load: the nodes find it, and "
          "start again with every count",
          "[chaos][durable][disk][long]") {
  namespace fs = std::filesystem;
  cluster c{{3, 12, {"--durable", "--set", "files_checked_every=1000"}}};
  c.start();
  load l{c.fronts()};
  REQUIRE(l.flows(2000));
  REQUIRE(eventually(seconds{20}, [&] { return c[0].all_have_keepers(3); }));
  for (std::string log : {"/events", "/raft"}) {
    std::fstream{c[0].data + log + "/0000000001.log",
                 std::ios::in | std::ios::out | std::ios::binary}
            .seekp(600)
        << std::string(8192, 'r');
    REQUIRE(fs::remove(c[1].data + log + "/0000000001.log"));
  }
  CHECK(is_mended(c[0], 2));
  CHECK(is_mended(c[1], 2));
  CHECK(says(c[1], "[damage_repaired]"));
  CHECK(c[2].metric("troupe_damaged_files_total") == 0);
  CHECK(eventually(seconds{30}, [&] {
    auto health = c[2].get("/v1/health").text;
    return health.find("n1 has repaired corruption") != health.npos
           && health.find("n2 has repaired corruption") != health.npos;
  }));
  REQUIRE(l.flows(500));
  l.stop();
  for (std::size_t i = 0; i < 3; ++i)
    c[i].child.kill();
  c[0].start();
  c[1].start();
  c.wait_settled();
  l.verify(c[0].http);
  INFO(l.summary());
  CHECK(l.problems().empty());
}

TEST_CASE("a node mends its log: the restarts of the others wait",
          "[chaos][durable][disk]") {
  cluster c{{3, 14, {"--durable"}, counter_program(), true}};
  c.start();
  REQUIRE(eventually(seconds{60}, [&] { return c[0].all_have_keepers(3); }));
  for (std::size_t i = 1; i < 3; ++i) // it asks for one partition at a time
    c.net().delay(c[i].host(), c[0].host(), milliseconds{60});
  REQUIRE(std::filesystem::remove(c[0].data + "/events/0000000001.log"));
  REQUIRE(says(c[0], "cannot restart"));
  for (std::size_t i = 1; i < 3; ++i)
    REQUIRE(c[i].post("/v1/nodes/" + c[i].name + "/restart").good());
  for (std::size_t i = 1; i < 3; ++i)
    REQUIRE(c[i].child.wait(seconds{90}));
  CHECK(is_mended(c[0], 1));
}

TEST_CASE(
    "a repair finds no room: health says so, and no restart ends the node",
    "[chaos][durable][disk]") {
  cluster c{{3, 4, {"--durable"}}};
  small_disk disk{c[0].data, 300};
  if (disk.skipped())
    return;
  c.start();
  REQUIRE(eventually(seconds{60}, [&] { return c[0].all_have_keepers(3); }));
  auto file = [&](const char* n) {
    return c[0].data + "/events/000000000" + n + ".log";
  };
  REQUIRE(eventually(seconds{60},
                     [&] { return std::filesystem::exists(file("2")); }));
  disk.fill();
  for (const auto* n : {"2", "1"}) // their room stays in use
    std::filesystem::rename(file(n), c[0].data + "/moved-" + n);
  REQUIRE(eventually(seconds{60}, [&] {
    return c[1].get("/v1/health").text.find("n1 has no disk space for a repair")
           != std::string::npos;
  }));
  // Health asks n1. A stop goes by what that says four times a second, and few
  // other frames come.
  auto frames = [&] {
    return c[2].metric(R"(troupe_link_frames_total{lane="messages",way="in"})");
  };
  auto before = frames();
  REQUIRE(eventually(seconds{60}, [&] { return frames() > before + 12; }));
  REQUIRE(c[2].post("/v1/nodes/n3/restart").good());
  CHECK(says(c[2], "waiting for the repair of a corrupt log on n1"));
  for (std::size_t i : {0, 1})
    REQUIRE_THAT(c[i].post("/v1/nodes/n1/restart").text,
                 troupe::test::has_text("cannot restart"));
  disk.make_room();
  CHECK(is_mended(c[0], 1));
  REQUIRE(c[2].child.wait(seconds{90}));
}
