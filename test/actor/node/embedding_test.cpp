// Calls of a program that are unusual, or come at the wrong time.
#include <test/catch.hpp>

#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <optional>
#include <stdexcept>
#include <thread>

#include <caf/actor_system_config.hpp>
#include <caf/scheduler/abstract_coordinator.hpp>

#include "http_client.hpp"
#include "mirror.hpp"

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;

TEST_CASE("embedding: the longest limit of send_within waits",
          "[actor][node]") {
  node_options options;
  options.settings.mailbox_messages_max = 64;
  node n{options};
  auto slow = n.spawn_region("slow",
                             [](partition*) -> caf::behavior {
                               return {[](const std::string&, int x) {
                                 std::this_thread::sleep_for(200us);
                                 return x;
                               }};
                             },
                             {.partitions = 1, .blocking_threads = 1});
  REQUIRE_FALSE(n.start());
  REQUIRE(answers(n, slow));
  for (int i = 0; i < 1000; ++i)
    REQUIRE(slow.send_within(std::chrono::milliseconds::max(), "k", i)
            == errc::none);
}

TEST_CASE("embedding: the options that a region is hosted with count from the "
          "first message",
          "[actor][node]") {
  std::atomic<int> got{0};
  auto counts = [&](partition*) -> caf::behavior {
    return {[&](const std::string&, int) { ++got; }};
  };
  node n;
  auto r =
      GENERATE(false, true) ? n.proxy_region("r") : n.spawn_region("r", counts);
  n.spawn_region("r", counts, {.partitions = 100});
  n.proxy_region("r");
  REQUIRE_FALSE(n.start());
  for (partition_id p = 0; p < 100; ++p)
    REQUIRE(r.send(to_partition{p, "k"}, 1) == errc::none);
  CHECK(eventually([&] { return got == 100; }));
}

TEST_CASE("embedding: an empty handle says so", "[actor][node]") {
  CHECK_THROWS_AS(region{}.send("k", 1), std::logic_error);
}

TEST_CASE("embedding: a stop in a handler is asked for", "[actor][node]") {
  node n;
  auto r = n.spawn_region("r", [&](partition*) -> caf::behavior {
    return {[&](const std::string&, int x) {
      n.stop(node::stop_kind::restart);
      return x;
    }};
  });
  REQUIRE_FALSE(n.start());
  REQUIRE(answers(n, r));
  CHECK(n.wait().how == node::stop_kind::restart);
}

TEST_CASE("embedding: so is one while a partition is made", "[actor][node]") {
  static node* made_by = nullptr; // a state's constructor has no arguments
  struct stops {
    stops() { made_by->stop(node::stop_kind::now); }
  };
  node n;
  made_by = &n;
  REQUIRE_FALSE(n.start());
  if (GENERATE(false, true))
    n.spawn_region("r",
                   [](stateful_partition<stops>* self) { return mirror(self); },
                   {.partitions = 1});
  else
    n.spawn_region("r",
                   [&](partition* self) {
                     n.stop(node::stop_kind::now);
                     return mirror(self);
                   },
                   {.partitions = 1});
  CHECK(n.wait().how == node::stop_kind::now);
}

TEST_CASE("embedding: a node does not start behind a fork", "[actor][node]") {
  std::optional<node> n{std::in_place};
  auto child = ::fork();
  if (child == 0) {
    ::alarm(30);
    auto why = n->start();
    n->stop();
    n.reset();
    ::_exit(why.code == errc::wrong_state ? 0 : 1);
  }
  int status = -1;
  REQUIRE(::waitpid(child, &status, 0) == child);
  CHECK(status == 0);
}

TEST_CASE("embedding: there is one worker at least", "[actor][node]") {
  node_options options;
  options.configure_caf = [](auto& cfg) {
    cfg.set("scheduler.max-threads", 0);
  };
  node n{options};
  CHECK(n.system().scheduler().num_workers() == 1);
}
