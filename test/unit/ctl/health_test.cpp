#include <test/unit/ctl/ctl_fixture.hpp>

#include <troupe/runtime/health/conditions.hpp>

using namespace troupe;
using namespace troupe::ctl;

TEST_CASE("troupectl: health lists what is wrong, and its exit code says so",
          "[unit][ctl]") {
  ctl_fixture f;
  f.backend.sound = true;
  auto x = f.run({"health"});
  CHECK(x.code == 0);
  CHECK(x.out == "nothing is wrong\n");
  http::node_health now{true, false, "no quorum"};
  now.quorum = false;
  now.age = std::chrono::milliseconds{12'000};
  f.backend.set_health(now);
  x = f.run({"health"});
  CHECK(x.code == 1);
  CHECK(contains(x.out, "urgent: no majority of the voters (n1, n2, n3)"));
  CHECK(contains(x.out, "troupectl raft recover DIR"));
  CHECK(contains(x.out, " [no_quorum]\n"));
  x = f.run({"--json", "health"});
  CHECK(x.code == 1);
  CHECK(contains(x.out, "\"healthy\":false"));
}

TEST_CASE("troupectl: health waits until nothing is wrong", "[unit][ctl]") {
  ctl_fixture f;
  f.backend.sound = true;
  std::atomic<bool> is_missing = true;
  f.backend.own_problems = [&] {
    return std::vector<http::problem>(is_missing ? 1 : 0,
                                      {false, "a copy is missing", "wait"});
  };
  auto x = f.run({"--timeout", "1", "health", "--wait"});
  CHECK(x.code == 4);
  CHECK(x.out == "a copy is missing\n  wait\n");
  std::atomic<int> asked = 0;
  f.backend.on_status = [&] {
    if (++asked == 4)
      is_missing = false;
  };
  x = f.run({"health", "--wait"});
  CHECK(x.code == 0);
  CHECK(x.out == "nothing is wrong\n");
}

TEST_CASE("troupectl: views of a node that hears no majority are marked",
          "[unit][ctl]") {
  ctl_fixture f;
  http::node_health now{true, false, "no quorum"};
  now.quorum = false;
  now.age = std::chrono::milliseconds{12'000};
  f.backend.set_health(now);
  for (auto& command : std::vector<std::vector<std::string>>{
           {"status"}, {"nodes"}, {"regions"}, {"partitions", "counter"}}) {
    auto x = f.run(command);
    CHECK(x.code == 0);
    CHECK(contains(x.err, "this information is from 12 s ago"));
  }
}

TEST_CASE("troupectl: growth is healthy, but a wait outlasts it",
          "[unit][ctl]") {
  ctl_fixture f;
  f.backend.sound = true;
  f.backend.own_problems = [] {
    return std::vector{health::make<health::region_growing>("counter", 1)};
  };
  CHECK(f.run({"health"}).code == 0);
  CHECK(f.run({"--timeout", "1", "health", "--wait"}).code == 4);
}
