// What an operator does when disks of a durable region are gone for good.
#include <test/catch.hpp>
#include <test/chaos/harness/cluster.hpp>
#include <test/chaos/harness/load.hpp>

#include <csignal>
#include <filesystem>
#include <fstream>

using namespace troupe::chaos;
using troupe::test::has_text;

namespace {

// What it printed. `with`: further directories; `more`: a further argument.
std::string recover(const std::string& directory,
                    const std::vector<std::string>& with = {},
                    const std::string& more = {}) {
  std::vector<std::string> all{TROUPECTL_PATH, "raft", "recover", directory};
  for (auto& one : with)
    all.insert(all.end(), {"--with", one});
  if (!more.empty())
    all.push_back(more);
  auto said = run(all, seconds{20});
  INFO(said.output);
  CHECK((said.status == 0)
        == (said.output.find("continues as the only member")
            != std::string::npos));
  return said.output;
}

void start_recovered(cluster& c, counter_node& node) {
  node.start();
  REQUIRE(eventually(seconds{20}, [&] { return node.ready(); }));
  c.wait_settled();
}

// Of three nodes, each of which has all that was counted.
void kill_all_once_kept(cluster& c, load& l) {
  REQUIRE(l.flows(200));
  l.stop();
  REQUIRE(eventually(seconds{30}, [&] { return c[0].all_have_keepers(3); }));
  for (std::size_t i = 0; i < 3; ++i)
    c[i].child.kill();
}

} // namespace

TEST_CASE(
    "all nodes are stopped and any one disk is lost: every count is there",
    "[chaos][durable][long]") {
  auto lost = GENERATE(0u, 1u, 2u);
  cluster c{{3, 12, {"--durable"}}};
  c.start();
  load l{c.fronts()};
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

TEST_CASE(
    "two of three disks are lost: the cluster begins anew from the third, "
    "and every count is there",
    "[chaos][durable][long]") {
  cluster c{{3, 12, {"--durable"}}};
  c.start();
  load l{c.fronts()};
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

TEST_CASE("the only keeper is gone for good: who accepts the loss goes on from "
          "an older copy, also when that keeper returns",
          "[chaos][durable][long]") {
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
  auto replicas = [&](std::size_t by = 0) {
    return c[by].get("/v1/regions/counter").body()["partitions"][0]["keepers"];
  };
  earlier.start();
  c.wait_settled();
  REQUIRE(eventually(seconds{20}, [&] { return replicas().size() == 2; }));
  REQUIRE(c[0].post("/v1/regions/counter", R"({"copies_min": 1})").good());
  REQUIRE(send("Add").good());
  auto older = count();
  earlier.child.kill();
  REQUIRE(send("Add").good());
  REQUIRE(count() != older);
  // By the owner's map: an answer does not wait for that of others.
  REQUIRE(replicas(3) == json::array({last.name}));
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
  REQUIRE(eventually(seconds{20}, [&] { return replicas().size() == 2; }));
  earlier.child.kill();
  c.wait_settled();
  CHECK(count() == newer);
}

TEST_CASE(
    "a cluster of five begins anew from several disks together, and every "
    "count is there",
    "[chaos][durable][long]") {
  cluster c{{5, 12, {"--durable"}}};
  c.start();
  load l{c.fronts()};
  REQUIRE(l.flows(2000));
  REQUIRE(eventually(seconds{20}, [&] { return c[0].all_have_keepers(3); }));
  c[2].child.kill(); // its map and its copies fall behind
  l.set_targets(c.fronts());
  c.wait_settled();
  REQUIRE(l.flows(500));
  l.stop();
  for (std::size_t i : {1, 3, 4, 0}) // the first one's log is the newest
    c[i].child.kill();
  CHECK_THAT(recover(c[2].data),
             has_text("continues as the only member")
                 && has_text("after its node stopped: n1, n2, n4, n5."));
  CHECK_THAT(recover(c[2].data, {c[0].data}), has_text("has a newer log"));
  CHECK_THAT(recover(c[0].data, {}, "--accept-loss"),
             has_text("continues as the only member"));
  CHECK_THAT(recover(c[0].data), has_text("complete on other disks only: n"));
  // One after the other, as they turn up.
  CHECK_THAT(recover(c[0].data, {c[2].data}),
             has_text("complete on other disks only: n"));
  CHECK_THAT(recover(c[0].data, {c[1].data}),
             has_text("continues as the only member"));
  CHECK_THAT(recover(c[0].data, {c[3].data}),
             has_text("the events of 12.") && !has_text("other disks"));
  start_recovered(c, c[0]);
  l.verify(c[0].http);
  INFO(l.summary());
  CHECK(l.problems().empty());
}

TEST_CASE("a recovered cluster is recovered again, and a disk turns up that "
          "knew more than the first time",
          "[chaos][durable][long]") {
  cluster c{{3, 12, {"--durable"}}};
  c.start();
  load l{c.fronts()};
  REQUIRE(l.flows(200));
  REQUIRE(eventually(seconds{20}, [&] { return c[0].all_have_keepers(3); }));
  c[0].child.kill();
  l.set_targets(c.fronts());
  c.wait_settled();
  REQUIRE(l.flows(200));
  l.stop();
  c[1].child.kill();
  c[2].child.kill();
  std::filesystem::remove_all(c[1].data);
  CHECK_THAT(recover(c[0].data), has_text("node stopped: n"));
  start_recovered(c, c[0]);
  c[1].start();
  c.wait_settled();
  c[1].child.kill();
  c[0].child.kill();
  CHECK_THAT(recover(c[0].data), has_text("continues as the only member"));
  CHECK_THAT(recover(c[0].data, {c[1].data}),
             has_text("continues as the only member")
                 && !has_text("keep that directory"));
  CHECK_THAT(recover(c[0].data, {c[2].data}),
             has_text("continues as the only member")
                 && has_text("keep that directory"));
}

TEST_CASE("a recovery goes on after it was killed among its last steps",
          "[chaos][durable][long]") {
  namespace fs = std::filesystem;
  cluster c{{3, 4, {"--durable"}}};
  c.start();
  load l{c.fronts()};
  kill_all_once_kept(c, l);
  fs::path root{c[0].data};
  REQUIRE_THAT(recover(root), has_text("continues as the only member"));
  // Its last steps are taken back.
  fs::path before;
  for (auto& one : fs::directory_iterator{root})
    if (one.path().filename().string().starts_with("before-recovery"))
      before = one;
  std::ofstream{root / "half-recovered"} << before.filename().string();
  fs::create_directory(root / "recovering");
  fs::rename(root / "identity", root / "recovering/identity");
  fs::copy(before / "identity", root / "identity");
  auto steps = GENERATE(1, 2, 3);
  if (steps > 1)
    fs::rename(root / "raft", root / "recovering/raft");
  if (steps > 2)
    fs::rename(before / "raft", root / "raft");
  c[0].start();
  CHECK(c[0].child.wait(seconds{30}) == 1);
  CHECK_THAT(c[0].child.output(), has_text("a recovery was interrupted"));
  REQUIRE_THAT(recover(root, {c[1].data, c[2].data}),
               has_text("continues as the only member"));
  start_recovered(c, c[0]);
  l.verify(c[0].http);
  CHECK(l.problems().empty());
}

TEST_CASE("what is recovered has a keeper before it runs",
          "[chaos][durable][quick]") {
  cluster c{{3, 4, {"--durable"}}};
  c.start();
  load l{c.fronts()};
  kill_all_once_kept(c, l);
  REQUIRE_THAT(recover(c[0].data), has_text("the events of 4"));
  c[0].flags.insert(c[0].flags.end(), {"--weight", "0"}); // so nothing runs
  c[0].start();
  REQUIRE(eventually(seconds{30}, [&] { return c[0].ready(); }));
  CHECK_THAT(c[0].get("/v1/health").text, !has_text("--empty"));
  std::filesystem::remove_all(c[1].data);
  c[1].start();
  c.wait_settled();
  l.verify(c[1].http);
  CHECK(l.problems().empty());
}

TEST_CASE("a recovery does not take a backup for its node's last disk",
          "[chaos][durable]") {
  namespace fs = std::filesystem;
  cluster c{{3, 4, {"--durable"}}};
  c[0].flags.insert(c[0].flags.end(), {"--weight", "0"}); // it keeps nothing
  c.start();
  REQUIRE(eventually(seconds{30}, [&] { return c[0].all_have_keepers(2); }));
  REQUIRE(c[1].post("/v1/nodes/" + c[1].name + "/restart").good());
  REQUIRE(c[1].child.wait(seconds{60}) == 0);
  auto backup = c[1].data + ".copy";
  fs::copy(c[1].data, backup, fs::copy_options::recursive);
  c[1].start();
  c.wait_settled();
  for (std::size_t i : {1, 2, 0}) // the first one's log is the newest
    c[i].child.kill();
  CHECK_THAT(
      recover(c[0].data, {backup}),
      has_text("is from before the last start of " + c[1].name)
          && has_text("4 durable partitions are complete on other disks"));
}

TEST_CASE("a recovery names nodes that were down, as they may have come back",
          "[chaos][durable]") {
  cluster c{{3, 4, {"--durable"}}};
  c.start();
  REQUIRE(eventually(seconds{30}, [&] { return c[0].all_have_keepers(3); }));
  c[1].child.kill();
  c.wait_settled();
  c[0].child.kill();
  c[2].child.kill();
  auto said = recover(c[0].data);
  CHECK_THAT(said.substr(said.find("node stopped: ")), has_text(c[1].name));
}

TEST_CASE(
    "a recovery takes what partitions in memory have saved on other disks",
    "[chaos][durable]") {
  cluster c{{3, 12, {}}};
  c[0].flags.insert(c[0].flags.end(), {"--weight", "0"}); // it outlives them
  c.start();
  load l{c.fronts()};
  REQUIRE(l.flows(500));
  l.stop();
  for (std::size_t i : {2, 1}) {
    REQUIRE(c[i].post("/v1/nodes/" + c[i].name + "/restart").good());
    REQUIRE(c[i].child.wait(seconds{60}) == 0);
  }
  c[0].child.kill();
  CHECK_THAT(recover(c[0].data, {c[1].data}),
             has_text("6 non-durable partitions had stopped")
                 && has_text("If the disk of " + c[2].name + " still exists"));
  CHECK_THAT(recover(c[0].data, {c[2].data}),
             has_text("saved states of 12 partitions")
                 && !has_text("start empty"));
  c[0].flags.resize(c[0].flags.size() - 2);
  start_recovered(c, c[0]);
  l.verify(c[0].http);
  INFO(l.summary());
  CHECK(l.problems().empty());
}

TEST_CASE("backups of five nodes, one after the other, are restored",
          "[chaos][durable][long]") {
  namespace fs = std::filesystem;
  bool drains = GENERATE(false, true);
  cluster c{{5, 12, {"--durable"}}};
  c.start();
  load l{c.fronts()};
  REQUIRE(l.flows(500));
  l.stop();
  std::vector<std::string> backups;
  for (std::size_t i = 0; i < 5; ++i) {
    REQUIRE(eventually(seconds{30}, [&] { return c[i].all_have_keepers(3); }));
    if (drains)
      c[i].child.signal(SIGTERM);
    else
      REQUIRE(c[i].post("/v1/nodes/" + c[i].name + "/restart").good());
    REQUIRE(c[i].child.wait(seconds{60}) == 0);
    fs::copy(c[i].data, backups.emplace_back(c[i].data + ".copy"),
             fs::copy_options::recursive);
    c[i].start();
    c.wait_settled();
  }
  for (std::size_t i = 0; i < 5; ++i)
    c[i].child.kill();
  backups.pop_back();
  c[4].restore_disk();
  if (drains) {
    CHECK_THAT(recover(c[4].data, backups), has_text("was drained"));
    return;
  }
  CHECK_THAT(recover(c[4].data, backups, "--accept-loss"),
             has_text("continues as the only member")
                 && !has_text("other disks") && !has_text("run this again"));
  start_recovered(c, c[4]);
  l.verify(c[4].http);
  INFO(l.summary());
  CHECK(l.problems().empty());
}

TEST_CASE("a copy from before the last start stays out, however often it is "
          "started",
          "[chaos][durable][long]") {
  auto [starts_since, others_restart] =
      GENERATE(table<int, bool>({{1, false}, {2, false}, {1, true}}));
  cluster c{{3, 12, {"--durable"}}};
  c.start();
  auto& node = c[2];
  REQUIRE(eventually(seconds{20}, [&] { return node.all_have_keepers(3); }));
  node.copy_disk();
  for (int i = 0; i < starts_since; ++i) {
    node.child.kill();
    node.start();
    c.wait_settled();
  }
  node.child.kill();
  node.restore_disk();
  if (others_restart) { // then their maps alone know of that start
    c[0].child.kill();
    c[1].child.kill();
    c[0].start();
    c[1].start();
  }
  for (int i = 0; i < 4; ++i) {
    node.start();
    REQUIRE(node.child.wait(seconds{30}) == 1);
  }
  CHECK_THAT(node.child.output(), has_text(node.data + "/refused-as-copy: "));
  c[0].child.kill();
  c[1].child.kill();
  // By the entries that it was sent, it knows that it lacks later starts.
  recover(node.data, {}, others_restart ? "--accept-loss" : "");
  start_recovered(c, node);
}

TEST_CASE("a recovered node starts though one of its old cluster runs",
          "[chaos][durable]") {
  cluster c{{3, 4, {"--durable"}}};
  c.start();
  load l{c.fronts()};
  kill_all_once_kept(c, l);
  recover(c[0].data);
  c[1].start();
  REQUIRE(eventually(seconds{30}, [&] { return c[1].nodes().size() == 3; }));
  c[0].start();
  CHECK(eventually(seconds{30}, [&] {
    return c[0].child.output().find("'n2' needs an empty data directory")
           != std::string::npos;
  }));
  REQUIRE(eventually(seconds{30}, [&] { return c[0].ready(); }));
  c[1].child.kill();
  c.wait_settled();
  l.verify(c[0].http);
  CHECK(l.problems().empty());
}
