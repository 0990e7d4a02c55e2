#include <test/unit/ctl/ctl_fixture.hpp>

#include <nlohmann/json.hpp>

#include <atomic>
#include <utility>

using namespace troupe;
using namespace troupe::ctl;
using nlohmann::json;

namespace {

/// A cluster whose plan is empty after some looks at it.
struct settling_backend : http::fake_backend {
  void submit(const http::caller& by, proto::CommandRequest request,
              http::callback<proto::CommandReply> done) override {
    if (!request.has_plan())
      return fake_backend::submit(by, request, done);
    proto::CommandReply out;
    if (looks > 0 && --looks > 0)
      out.set_waiting_for("1 move under way");
    done(out);
  }

  std::atomic<int> looks = 3;
};

} // namespace

TEST_CASE("troupectl: undrain waits for the node's share if asked to",
          "[unit][ctl]") {
  settling_backend backend;
  http::http_server server({}, backend, backend.metrics);
  REQUIRE(server.start());
  auto x = ctl::run({"undrain", "n1", "--wait", "--addr", server.address()});
  CHECK(x.code == 0);
  CHECK(contains(x.out, "n1 is up and owns 2 partitions\n"
                        "n1 owns 2 partitions\n"
                        "n1 is up, and the map is balanced\n"));
  CHECK(backend.looks == 0);
}

TEST_CASE("troupectl: nobody waits for a partition that its region has lost",
          "[unit][ctl]") {
  struct shrinking : http::fake_backend {
    std::optional<http::region_view> region(std::string_view name) override {
      auto out = fake_backend::region(name);
      if (has_shrunk)
        out->partitions.resize(1);
      return out;
    }
    std::atomic<bool> has_shrunk = false;
  } backend;
  backend.delay_moves(1'000'000);
  http::http_server server({}, backend, backend.metrics);
  REQUIRE(server.start());
  auto shrink = [&](const std::string& out) {
    backend.has_shrunk = contains(out, "0 of 1 moved");
  };
  auto x = ctl::run({"move", "counter", "1", "--to", "n3", "--wait", "--addr",
                     server.address()},
                    {{}, false, shrink});
  CHECK(x.code == 0);
  CHECK(backend.has_shrunk);
}

TEST_CASE("troupectl: restart waits until the node runs its partitions again "
          "if asked to",
          "[unit][ctl]") {
  ctl_fixture f;
  bool returns = GENERATE(true, false);
  auto start = [&, done = false](const std::string& out) mutable {
    if (contains(out, "n1 is stopping") && !std::exchange(done, true))
      f.backend.crash("n1", returns ? "n1" : "n2", returns);
  };
  auto x = f.run({"restart", "n1", "--wait"}, {{}, false, start});
  CHECK(x.code == (returns ? 0 : 1));
  CHECK(contains(x.out, "n1 is restarting and owns 2 partitions\n"
                        "n1 is stopping and must be started again\n"));
  CHECK(contains(x.out, "n1 is back, with 2 of 2 partitions\n") == returns);
  CHECK(contains(x.err, "n1 did not come back in time") != returns);
}

TEST_CASE("troupectl: a restart whose partitions went elsewhere is a failure",
          "[unit][ctl]") {
  ctl_fixture f;
  auto start = [&](const std::string& out) {
    if (contains(out, "n1 is stopping") && !contains(out, "n1 is back"))
      f.backend.crash("n1", "n2", true);
  };
  auto x = f.run({"restart", "n1", "--wait"}, {{}, false, start});
  CHECK(x.code == 1);
  CHECK(contains(x.err, "2 partitions of n1 run elsewhere now"));
}

TEST_CASE("troupectl: a restart fails if other keepers run what the node could "
          "not start",
          "[unit][ctl]") {
  struct bad_release : http::fake_backend {
    std::vector<http::node_row> nodes() override {
      auto out = fake_backend::nodes();
      if (is_out)
        out[0].failed_starts = {{"counter", 2, "no on_event takes Moved"}};
      return out;
    }
    std::atomic<bool> is_out = false;
  } backend;
  http::http_server server({}, backend, backend.metrics);
  REQUIRE(server.start());
  auto start = [&](const std::string& out) {
    if (contains(out, "n1 is stopping") && !backend.is_out.exchange(true))
      backend.crash("n1", "n2", true);
  };
  auto x = ctl::run({"restart", "n1", "--wait", "--addr", server.address()},
                    {{}, false, start});
  CHECK(x.code == 1);
  CHECK(contains(x.err, "n1 has failed to start 2 partitions of region "
                        "counter: no on_event takes Moved"));
}

TEST_CASE("troupectl: restart waits also while the only node that it knows is "
          "away",
          "[unit][ctl]") {
  ctl_fixture f;
  http::http_settings same;
  same.port = f.server.port();
  http::http_server next(same, f.backend, f.backend.metrics);
  auto again = [&, step = 0](const std::string& out) mutable {
    if (step == 0 && contains(out, "n1 is stopping")) {
      ++step;
      f.server.stop();
    }
    if (step == 1 && contains(out, "no node answers until n1")) {
      ++step;
      f.backend.crash("n1", "n1", true);
      CHECK(next.start());
    }
  };
  auto x = f.run({"restart", "n1", "--wait"}, {{}, false, again});
  CHECK(x.code == 0);
}

TEST_CASE("troupectl: --json has one object, with what became of a command",
          "[unit][ctl]") {
  ctl_fixture f;
  f.backend.delay_moves(3);
  auto one = [&](std::vector<std::string> args) {
    args.emplace_back("--json");
    auto x = f.run(args);
    CHECK(x.code == 0);
    REQUIRE(lines(x.out).size() == 1);
    return json::parse(x.out);
  };
  CHECK(one({"drain", "n1"})
        == json({{"node", "n1"},
                 {"status", "drained"},
                 {"partitions", 0},
                 {"done", true}}));
  CHECK(one({"drain", "n2", "--no-wait"}).at("partitions") > 0);
  CHECK(one({"move", "counter", "0", "--to", "n1", "--wait"}).at("done"));
  CHECK_FALSE(one({"move", "counter", "1", "--to", "n1"}).contains("done"));
}

TEST_CASE("troupectl: a move to where the partition is has succeeded",
          "[unit][ctl]") {
  ctl_fixture f;
  for (auto& args : std::vector<std::vector<std::string>>{
           {"move", "counter", "1", "--to", "n2"},
           {"move", "counter", "1", "--to", "n2", "--wait"}}) {
    auto x = f.run(args);
    CHECK(x.code == 0);
    CHECK(x.out == "partition 1 of counter is on n2 already\n");
  }
  f.backend.delay_moves(1'000'000);
  CHECK(f.run({"move", "counter", "1", "--to", "n3"}).code == 0);
  CHECK(f.run({"move", "counter", "1", "--to", "n2"}).code == 1);
}
