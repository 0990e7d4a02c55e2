// Disks of a durable region that are full, slow, cut or not needed.
#include <test/catch.hpp>
#include <test/chaos/harness/cluster.hpp>
#include <test/chaos/harness/load.hpp>
#include <test/chaos/harness/preloaded.hpp>
#include <test/chaos/harness/small_disk.hpp>

#include <filesystem>
#include <fstream>
#include <set>

#include <troupe/runtime/log/event_log.hpp>
#include <troupe/runtime/log/identity_file.hpp>
#include <troupe/runtime/node/disk/entry_writer.hpp>

using namespace troupe::chaos;

TEST_CASE("a node that was replaced as a keeper deletes what it has",
          "[chaos][durable][disk][long]") {
  cluster c{{4, 12, {"--durable", "--set", "keeper_replaced_after=500"}}};
  c.start();
  load l{c.fronts()};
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
          "[chaos][durable][disk][quick]") {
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

TEST_CASE("a disk is slow: the others' partitions do not wait for it, until it "
          "is faster",
          "[chaos][durable][long]") {
  if (!preloaded::possible())
    return;
  cluster c{{3, 12, {"--durable"}}};
  // On one disk that others keep busy, none would be ten times slower.
  preloaded first{c[0], c.directory(), preloaded::what::own_disk};
  preloaded second{c[1], c.directory(), preloaded::what::own_disk};
  preloaded disk{c[2], c.directory(), preloaded::what::own_disk};
  c.start();
  load l{c.fronts()};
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
    return c[2].get("/v1/health").text.find("slower than those of other nodes")
           != std::string::npos;
  }));
  disk.set(0);
  CHECK(eventually(seconds{60}, [&] { return keeps(3) == 4; }));
  l.stop();
  l.verify(c[0].http);
  INFO(l.summary());
  CHECK(l.problems().empty());
}

TEST_CASE("a log that has lost its end, or all, is named and not served",
          "[chaos][durable][disk][long]") {
  namespace fs = std::filesystem;
  auto log = GENERATE(as<std::string>{}, "events", "raft");
  cluster c{{1, 4, {"--durable"}}};
  auto& node = c[0];
  c.start();
  load l{c.fronts()};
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
  auto copy = node.data + ".recovered";
  fs::copy(node.data, copy, fs::copy_options::recursive);
  auto said = run({TROUPECTL_PATH, "raft", "recover", copy}, seconds{20});
  CHECK(said.status == (log == "raft" ? 1 : 0));
  if (log == "events")
    CHECK_THAT(said.output, troupe::test::has_text(
                                "4 durable partitions are complete on none"));
  node.start();
  auto status = node.child.wait(seconds{20});
  REQUIRE(status);
  CHECK(*status != 0);
  CHECK_THAT(node.child.output(), troupe::test::has_text(named));
  node.restore_disk();
  node.start();
  c.wait_settled();
  l.verify(node.http);
  CHECK(l.problems().empty());
}

TEST_CASE("a node whose directory is taken away says so, and ends",
          "[chaos][durable][disk]") {
  cluster c{{1, 4, {"--durable"}}};
  c.start();
  auto& node = c[0];
  auto gone = [](const std::string& path) {
    return troupe::test::has_text(path + " was deleted, moved or emptied");
  };
  auto named = node.data;
  SECTION("all of it") {
    std::filesystem::remove(node.data + "/identity"); // else a part is named
    for (std::error_code busy; std::filesystem::exists(node.data);)
      std::filesystem::remove_all(node.data, busy); // the node makes files
  }
  SECTION("that of events") {
    named += "/events"; // or all of it, if a write fails first
    std::filesystem::rename(node.data + "/events", node.data + ".events");
  }
  SECTION("it is moved") {
    std::filesystem::rename(node.data, node.data + ".moved");
    node.child.signal(SIGTERM);
  }
  CHECK(node.child.wait(seconds{30}) == 1);
  CHECK_THAT(node.child.output(), gone(named) || gone(node.data));
}

TEST_CASE("a disk that gets no rows notices that it has room to spare again",
          "[chaos][durable][disk]") {
  scratch_directory scratch;
  auto data = scratch.path() + "/n1";
  small_disk disk{data, 400};
  if (disk.skipped())
    return;
  std::ofstream filling{data + "/filling"};
  for (int mebibytes = 0; mebibytes < 330; ++mebibytes)
    filling << std::string(1u << 20, 'x');
  filling.close();
  auto log = troupe::disk::event_log::open(
      troupe::disk::posix_file_system(), data + "/events",
      {.node = {}, .self = {}, .begins_late = true});
  REQUIRE(log);
  troupe::entry_writer writer{std::move(*log), [](auto&) {}, [](auto, auto) {}};
  REQUIRE(eventually(seconds{30}, [&] { return !writer.has_spare_space(); }));
  REQUIRE_FALSE(writer.is_full());
  disk.make_room();
  CHECK(eventually(seconds{30}, [&] { return writer.has_spare_space(); }));
}
