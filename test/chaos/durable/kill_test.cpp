// Processes that are killed while they count in a durable region.
#include <test/catch.hpp>
#include <test/chaos/harness/cluster.hpp>
#include <test/chaos/harness/load.hpp>
#include <test/chaos/harness/preloaded.hpp>
#include <test/chaos/harness/small_disk.hpp>

#include <csignal>
#include <filesystem>
#include <fstream>
#include <random>
#include <set>

#include <troupe/runtime/log/event_log.hpp>
#include <troupe/runtime/log/identity_file.hpp>

using namespace troupe::chaos;

namespace {

std::vector<std::string> fronts(cluster& c) {
  std::vector<std::string> out;
  for (auto* one : c.running())
    out.push_back(one->http);
  return out;
}

} // namespace

TEST_CASE("a node is killed for good, and every count is there",
          "[chaos][durable]") {
  cluster c{{4, 12, {"--durable"}}};
  c.start();
  load l{fronts(c)};
  REQUIRE(l.flows(1000)); // soon three nodes keep each partition
  for (int round = 0; round < 2; ++round) {
    auto& victim = c[1 + static_cast<std::size_t>(round)];
    if (round == 1) { // the others have taken its place
      REQUIRE(l.flows(1000));
      c.add().start();
      c.wait_settled();
    }
    auto began = clock::now();
    victim.child.kill();
    l.set_targets(fronts(c));
    c.wait_settled();
    measured("to the last partition of a killed node", ms_since(began), "ms");
    REQUIRE(l.flows(300));
  }
  l.stop();
  l.verify(c[0].http);
  INFO(l.summary());
  for (auto& one : l.problems())
    UNSCOPED_INFO(one);
  CHECK(l.problems().empty());
}

TEST_CASE(
    "all nodes are stopped and any one disk is lost: every count is there",
    "[chaos][durable]") {
  auto lost = GENERATE(0u, 1u, 2u);
  cluster c{{3, 12, {"--durable"}}};
  c.start();
  load l{fronts(c)};
  REQUIRE(l.flows(2000));
  l.stop();
  for (std::size_t i = 0; i < 3; ++i)
    c[i].child.signal(SIGTERM);
  for (std::size_t i = 0; i < 3; ++i)
    REQUIRE(c[i].child.wait(seconds{30}) == 0);
  std::filesystem::remove_all(c[lost].data);
  for (std::size_t i = 0; i < 3; ++i)
    if (i != lost)
      c[i].start();
  auto& one = c[(lost + 1) % 3];
  REQUIRE(eventually(seconds{20}, [&] { return one.ready(); }));
  REQUIRE(eventually(seconds{20}, [&] {
    return one.post("/v1/nodes/" + c[lost].name + "/forget").good();
  }));
  c.wait_settled();
  l.verify(one.http);
  for (auto& text : l.problems())
    UNSCOPED_INFO(text);
  CHECK(l.problems().empty());
}

TEST_CASE("a node that was replaced as a keeper deletes what it has",
          "[chaos][durable][disk]") {
  cluster c{{4, 12, {"--durable", "--set", "keeper_replaced_after=500"}}};
  c.start();
  load l{fronts(c)};
  REQUIRE(l.flows(1000));
  l.stop();
  auto& node = c[3];
  auto kept_by_node = [&] {
    std::set<unsigned> out;
    auto all = c[0].get("/v1/regions/counter").body()["partitions"];
    for (auto& p : all)
      for (auto& keeper : p["keepers"])
        if (keeper == node.name)
          out.insert(p["partition"].get<unsigned>());
    return out;
  };
  REQUIRE(eventually(seconds{5}, [&] { return !kept_by_node().empty(); }));
  node.child.kill();
  REQUIRE(eventually(seconds{10}, [&] { return kept_by_node().empty(); }));
  node.start();
  c.wait_balanced();
  // Those that it owns by now, and no others.
  REQUIRE(eventually(seconds{10}, [&] { return kept_by_node().size() == 3; }));
  auto kept = kept_by_node();
  node.child.kill();

  namespace disk = troupe::disk;
  auto lock =
      disk::directory_lock::acquire(disk::posix_file_system(), node.data);
  REQUIRE(lock);
  auto who = disk::identity_file{*lock}.load();
  REQUIRE((who && *who));
  auto log = disk::event_log::open(*lock, **who, false);
  REQUIRE(log);
  auto there = (*log)->partitions();
  CHECK(there.size() <= kept.size());
  for (auto key : there)
    CHECK(kept.count(key.partition) != 0);
}

TEST_CASE("a full disk takes no events, and loses none",
          "[chaos][durable][disk]") {
  cluster c{{1, 4, {"--durable"}}};
  auto& node = c[0];
  small_disk disk{node.data, 200};
  if (disk.skipped())
    return;
  c.start();
  auto send = [&](const char* type) {
    return node.post("/v1/regions/counter/send?key=k",
                     std::string{R"({"type": "counter.)"} + type + '"'
                         + R"(, "message": {}})");
  };
  auto count = [&] { return send("Get").body()["message"]["applied"]; };
  REQUIRE(send("Add").good());
  auto before = count();
  disk.fill();
  REQUIRE(eventually(seconds{5}, [&] { return !send("Add").good(); }));
  auto refused = send("Add");
  CHECK(refused.text.find("too little room on its disk") != std::string::npos);
  CHECK(send("Get").good());
  disk.make_room();
  REQUIRE(eventually(seconds{5}, [&] { return send("Add").good(); }));
  auto after = count();
  CHECK(before != after);
  node.child.kill();
  node.start();
  c.wait_settled();
  CHECK(count() == after);
}

TEST_CASE(
    "two of three disks are lost: the cluster begins anew from the third, "
    "and every count is there",
    "[chaos][durable]") {
  cluster c{{3, 12, {"--durable"}}};
  c.start();
  load l{fronts(c)};
  REQUIRE(l.flows(2000)); // soon three nodes keep each partition
  l.stop();
  for (std::size_t i = 0; i < 3; ++i)
    c[i].child.kill();
  for (std::size_t i = 1; i < 3; ++i)
    std::filesystem::remove_all(c[i].data);
  REQUIRE(
      run({TROUPECTL_PATH, "raft", "recover", c[0].data}, seconds{20}).status
      == 0);
  c[0].start();
  REQUIRE(eventually(seconds{20}, [&] { return c[0].ready(); }));
  c.wait_settled();
  for (std::size_t i = 1; i < 3; ++i)
    c[i].start();
  c.wait_settled();
  l.verify(c[0].http);
  for (auto& text : l.problems())
    UNSCOPED_INFO(text);
  CHECK(l.problems().empty());
}

TEST_CASE("nodes are killed, one at a time and all at once, and every count is "
          "there",
          "[chaos][durable]") {
  cluster c{{3, 12, {"--durable"}}};
  c.start();
  load l{fronts(c)}; // no state may begin from nothing
  REQUIRE(l.flows(300));
  std::mt19937 random{std::random_device{}()};
  for (int round = 0; round < 6; ++round) {
    auto& victim = c[random() % c.size()];
    victim.child.kill();
    l.set_targets(fronts(c));
    victim.start();
    c.wait_settled();
    l.set_targets(fronts(c));
    REQUIRE(l.flows(100));
  }
  for (auto* one : c.running())
    one->child.kill();
  for (std::size_t i = 0; i < c.size(); ++i)
    c[i].start();
  c.wait_settled();
  REQUIRE(l.flows(100));
  l.stop();
  l.verify(c[0].http);
  INFO(l.summary());
  for (auto& one : l.problems())
    UNSCOPED_INFO(one);
  CHECK(l.problems().empty());
}

TEST_CASE("a disk is slow: the others' partitions do not wait for it, until it "
          "is faster",
          "[chaos][durable]") {
  if (!preloaded::possible())
    return;
  cluster c{{3, 12, {"--durable"}}};
  preloaded disk{c[2], c.directory(), preloaded::what::slow_disk};
  c.start();
  load l{fronts(c)};
  REQUIRE(l.flows(500));
  // How many of its partitions the first node keeps with so many others.
  auto keeps = [&](std::size_t copies) {
    std::size_t out = 0;
    auto rows = c[0].get("/v1/regions/counter").body()["partitions"];
    for (auto& row : rows)
      out += row["owner"] == "n1" && row["keepers"].size() == copies;
    return out;
  };
  REQUIRE(eventually(seconds{20}, [&] { return keeps(3) == 4; }));
  disk.set(100);
  CHECK(eventually(seconds{60}, [&] { return keeps(2) == 4; }));
  CHECK(eventually(seconds{20}, [&] { // which it measures itself
    return c[2].get("/v1/health").text.find("slower than those of others")
           != std::string::npos;
  }));
  disk.set(0);
  CHECK(eventually(seconds{60}, [&] { return keeps(3) == 4; }));
  l.stop();
  l.verify(c[0].http);
  INFO(l.summary());
  CHECK(l.problems().empty());
}

TEST_CASE("a keeper's log is damaged while it runs: its partition goes on "
          "elsewhere, and then there",
          "[chaos][durable][disk]") {
  cluster c{{3, 1, {"--durable"}}};
  c.start();
  auto owner = c[0].partitions()[0].owner;
  auto& heir = c[owner == "n1" ? 1 : 0];
  REQUIRE(eventually(seconds{20}, [&] {
    return heir.get("/v1/regions/counter")
               .body()["partitions"][0]["keepers"]
               .size()
           == 3;
  }));
  auto send = [&](const std::string& type) {
    return heir
        .post("/v1/regions/counter/send?key=to-be-damaged",
              R"({"type": "counter.)" + type + R"(", "message": {}})")
        .body()["message"]["applied"];
  };
  REQUIRE(send("Add") == "1");
  int flipped = 0;
  for (auto& one : std::filesystem::directory_iterator{heir.data + "/events"}) {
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
  CHECK(move() != heir.name);
  CHECK(heir.child.output().find("damaged at byte") != std::string::npos);
  CHECK(move() == heir.name);
}

TEST_CASE(
    "all nodes are killed, and one comes back with an earlier copy of its "
    "disk: every count is there",
    "[chaos][durable][disk]") {
  cluster c{{3, 12, {"--durable"}}};
  c.start();
  load l{fronts(c)};
  REQUIRE(l.flows(2000)); // soon three nodes keep each partition
  auto& stale = c[c.leader() == &c[0] ? 1 : 0];
  stale.copy_disk();
  REQUIRE(l.flows(500));
  l.stop();
  for (std::size_t i = 0; i < 3; ++i)
    c[i].child.kill();
  stale.restore_disk();
  // Without a third node nobody is dropped, and it gets half of all.
  stale.start();
  c.node("n3").start();
  c.wait_settled();
  CHECK(stale.child.output().find("earlier copy") != std::string::npos);
  l.verify(stale.http);
  INFO(l.summary());
  CHECK(l.problems().empty());
}

TEST_CASE("the only keeper is gone for good: who accepts the loss goes on from "
          "an older copy, also when that keeper returns",
          "[chaos][durable]") {
  cluster c{{3, 1, {"--durable"}}};
  for (std::size_t i = 0; i < 3; ++i) // they vote, and keep nothing
    c[i].flags.insert(c[i].flags.end(), {"--weight", "0"});
  auto& last = c.add();
  auto& earlier = c.add();
  for (std::size_t i = 0; i < 4; ++i)
    c[i].start();
  c.wait_settled();
  auto send = [&](const std::string& type) {
    return c[0].post("/v1/regions/counter/send?key=k",
                     R"({"type": "counter.)" + type + R"(", "message": {}})");
  };
  auto count = [&] { return send("Get").body()["message"]["applied"]; };
  auto keepers = [&] {
    return c[0].get("/v1/regions/counter").body()["partitions"][0]["keepers"];
  };
  earlier.start();
  c.wait_settled();
  REQUIRE(eventually(seconds{20}, [&] { return keepers().size() == 2; }));
  REQUIRE(c[0].post("/v1/regions/counter", R"({"copies_min": 1})").good());
  REQUIRE(send("Add").good());
  auto older = count();
  earlier.child.kill();
  REQUIRE(send("Add").good());
  REQUIRE(count() != older);
  REQUIRE(keepers() == json::array({last.name}));
  last.child.kill();
  earlier.start();
  auto move = R"({"region": "counter", "partition": 0, "accept_loss": true, )"
              R"("to": ")"
              + earlier.name + "\"}";
  REQUIRE(eventually(seconds{30}, [&] {
    return c[0].partitions()[0].stage == "unassigned"
           && c[0].post("/v1/moves", move).good();
  }));
  c.wait_settled();
  CHECK(count() == older);
  CHECK(std::ranges::count(c[0].events(), "state_lost",
                           [](auto& x) { return x["event"]; })
        == 1);

  REQUIRE(send("Add").good());
  REQUIRE(send("Add").good());
  auto newer = count();
  last.start();
  REQUIRE(eventually(seconds{20}, [&] { return keepers().size() == 2; }));
  earlier.child.kill();
  c.wait_settled();
  CHECK(count() == newer);
}

TEST_CASE("all of five nodes are killed, and the last owner is back before "
          "other keepers",
          "[chaos][durable][disk]") {
  bool restores = GENERATE(false, true);
  cluster c{{5, 5, {"--durable"}}};
  c.start();
  load l{fronts(c)};
  REQUIRE(l.flows(500));
  json first;
  REQUIRE(eventually(seconds{20}, [&] {
    first = c[0].get("/v1/regions/counter").body()["partitions"][0];
    return first["keepers"].size() == 3 && c[0].voters() == 5;
  }));
  std::vector<counter_node*> late;
  for (std::string name : first["keepers"])
    if (name != first["owner"])
      late.push_back(&c.node(name));
  late.back()->copy_disk();
  REQUIRE(l.flows(500));
  l.stop();
  for (std::size_t i = 0; i < c.size(); ++i)
    c[i].child.kill();
  if (restores) { // one of them comes along, with an earlier copy of its disk
    late.back()->restore_disk();
    late.pop_back();
  }
  for (std::size_t i = 0; i < c.size(); ++i)
    if (std::ranges::count(late, &c[i]) == 0)
      c[i].start();
  c.wait_settled();
  l.verify(c.running().front()->http);
  INFO(l.summary());
  CHECK(l.problems().empty());
}

TEST_CASE("a log that has lost its end, or all, is named and not served",
          "[chaos][durable][disk]") {
  namespace fs = std::filesystem;
  auto log = GENERATE(as<std::string>{}, "events", "raft");
  cluster c{{1, 4, {"--durable"}}};
  auto& node = c[0];
  c.start();
  load l{fronts(c)};
  REQUIRE(l.flows(200));
  l.stop();
  node.copy_disk();
  node.child.kill();
  auto verify = [&] {
    return run({TROUPECTL_PATH, "raft", "inspect", node.data, "--verify"},
               seconds{20})
        .status;
  };
  CHECK(verify() == 0);
  auto directory = node.data + '/' + log;
  std::string named;
  SECTION("a file is cut") {
    fs::resize_file(directory + "/0000000001.log", 1024);
    named = directory + "/0000000001.log: the log ends at byte";
  }
  SECTION("all files are gone") {
    fs::remove_all(directory);
    named = directory + ": the log is missing";
  }
  CHECK(verify() == 1);
  node.start();
  auto status = node.child.wait(seconds{20});
  REQUIRE(status);
  CHECK(*status != 0);
  CHECK_THAT(node.child.output(), Catch::Contains(named));
  node.restore_disk();
  node.start();
  c.wait_settled();
  l.verify(node.http);
  CHECK(l.problems().empty());
}

TEST_CASE(
    "a cluster of five begins anew from several disks together, and every "
    "count is there",
    "[chaos][durable]") {
  cluster c{{5, 12, {"--durable"}}};
  c.start();
  load l{fronts(c)};
  REQUIRE(l.flows(2000));
  REQUIRE(eventually(seconds{20}, [&] {
    auto rows = c[0].get("/v1/regions/counter").body()["partitions"];
    return std::all_of(rows.begin(), rows.end(),
                       [](auto& row) { return row["keepers"].size() >= 3; });
  }));
  c[2].child.kill(); // its map and its copies fall behind
  l.set_targets(fronts(c));
  c.wait_settled();
  REQUIRE(l.flows(500));
  l.stop();
  for (std::size_t i : {1, 3, 4, 0}) // the first one's log is the newest
    c[i].child.kill();
  std::filesystem::copy(c[0].data, c[0].data + ".copy",
                        std::filesystem::copy_options::recursive);
  auto alone = run({TROUPECTL_PATH, "raft", "recover", c[0].data}, seconds{20});
  CHECK_THAT(alone.output, Catch::Contains("whole on other disks only: n"));
  c[0].restore_disk();
  auto behind =
      run({TROUPECTL_PATH, "raft", "recover", c[2].data, "--with", c[0].data},
          seconds{20});
  CHECK_THAT(behind.output, Catch::Contains("has a newer log"));
  auto together = run({TROUPECTL_PATH, "raft", "recover", c[0].data, "--with",
                       c[2].data, "--with", c[1].data, "--with", c[3].data},
                      seconds{20});
  REQUIRE(together.status == 0);
  CHECK_THAT(together.output, !Catch::Contains("other disks"));
  c[0].start();
  REQUIRE(eventually(seconds{20}, [&] { return c[0].ready(); }));
  c.wait_settled();
  l.verify(c[0].http);
  INFO(l.summary());
  CHECK(l.problems().empty());
}
