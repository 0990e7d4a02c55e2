// Actors of the program, and when they and the node end.
#include <test/catch.hpp>

#include <atomic>
#include <filesystem>
#include <future>
#include <thread>

#include <caf/scoped_actor.hpp>
#include <google/protobuf/wrappers.pb.h>

#include <troupe/runtime/node/graceful_shutdown.hpp>

#include "directory.hpp"
#include "http_client.hpp"
#include "mirror.hpp"

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;

namespace {

caf::behavior helper() {
  return {[](int) {}};
}

} // namespace

TEST_CASE("ends: hooks end with their actor, and what they hold",
          "[actor][node]") {
  using google::protobuf::Int64Value;
  auto held = std::make_shared<int>();
  caf::actor partition_itself; // as a helper of it would hold it
  node n;
  auto r = n.spawn_region(
      "r",
      [&](partition* self) -> caf::behavior {
        partition_itself = self;
        self->on_start([held](epoch) {});
        self->before_stop([held] {});
        self->on_save([held] { return std::string{}; });
        self->on_load([held](std::string_view) {});
        self->on_keys([held](const key_changes&) {});
        self->on_event([held](const std::string&, const Int64Value&) {});
        return mirror(self);
      },
      {.partitions = 1, .disposable = true});
  REQUIRE_FALSE(n.start());
  REQUIRE(answers(n, r));
  n.stop(GENERATE(node::stop_kind::now, node::stop_kind::drain));
  CHECK(eventually([&] { return held.use_count() == 1; }));
  partition_itself = nullptr;
}

TEST_CASE("ends: a router ends with its node, not with who is linked to it",
          "[actor][node]") {
  node n;
  auto r = n.spawn_region("r", mirror, {.partitions = 1});
  REQUIRE_FALSE(n.start());
  caf::scoped_actor self{n.system()};
  self->monitor(r.router());
  self->wait_for(n.system().spawn([&](caf::event_based_actor* client) {
    client->link_to(r.router());
    client->quit(caf::exit_reason::unknown);
  }));
  CHECK(answers(n, r));
  n.stop();
  caf::error why;
  self->receive([&](const caf::down_msg& x) { why = x.reason; },
                caf::after(10s) >> [] {});
  CHECK(why == caf::exit_reason::user_shutdown);
}

TEST_CASE("ends: a subscriber that has ended is let go", "[actor][node]") {
  node n;
  REQUIRE_FALSE(n.start());
  auto who = n.system().spawn(helper);
  n.subscribe(who);
  caf::anon_send_exit(who, caf::exit_reason::kill);
  auto address = std::exchange(who, nullptr).address();
  CHECK(eventually(
      [&] { return !caf::actor_cast<caf::strong_actor_ptr>(address); }));
}

TEST_CASE("ends: a node that is alone does what it has taken, and calls hooks",
          "[actor][node]") {
  std::atomic<int> booked{0};
  std::atomic<int> stopped{0};
  node n;
  auto ledger =
      n.spawn_region("ledger",
                     [&](partition* self) -> caf::behavior {
                       self->before_stop([&] { ++stopped; });
                       return {[&](const std::string&, int) { ++booked; }};
                     },
                     {.partitions = 4});
  auto orders =
      n.spawn_region("order",
                     [&](partition* self) -> caf::behavior {
                       return {[&, self](const std::string& key, int x) {
                         self->send(ledger.router(), key, x);
                       }};
                     },
                     {.partitions = 4});
  REQUIRE_FALSE(n.start());
  for (int i = 0; i < 500; ++i)
    REQUIRE(orders.send(std::to_string(i), i) == errc::none);
  n.stop();
  CHECK(booked == 500);
  CHECK(stopped == 4);
}

TEST_CASE("ends: a node that is alone waits for what waits for its disk",
          "[actor][node]") {
  using google::protobuf::Int64Value;
  constexpr int steps = 10; // between two of them nothing is in a mailbox
  std::atomic<int> done{0};
  directory data;
  node_options options;
  options.data = data.path;
  node n{options};
  caf::actor next;
  auto chain = n.spawn_region(
      "chain",
      [&](partition* self) -> caf::behavior {
        self->on_event([](const std::string&, const Int64Value&) {});
        return {[&, self](const std::string& key, int step) {
          self->persist(key, Int64Value{});
          ++done;
          if (step < steps)
            self->send(next, std::to_string(step), step + 1);
        }};
      },
      {.partitions = 4, .durability = durability::replicated});
  next = chain.router();
  REQUIRE_FALSE(n.start());
  for (int i = 0; i < steps; ++i) // their partitions run
    REQUIRE(chain.send(std::to_string(i), steps) == errc::none);
  REQUIRE(eventually([&] { return done == steps; }));
  done = 0;
  REQUIRE(chain.send("0", 1) == errc::none);
  n.stop();
  CHECK(done == steps);
}

TEST_CASE("ends: a node that will not start again says so", "[actor][node]") {
  using google::protobuf::Int64Value;
  directory data;
  auto options = with_http("n");
  options.data = data.path;
  node n{options};
  std::promise<void> kept;
  auto r = n.spawn_region(
      "r",
      [&](partition* self) -> caf::behavior {
        self->on_event([](const std::string&, const Int64Value&) {});
        return {[&, self](const std::string& key, int) {
          self->persist(key, Int64Value{});
          self->when_kept([&] { kept.set_value(); });
        }};
      },
      {.partitions = 1, .durability = durability::replicated});
  REQUIRE_FALSE(n.start());
  REQUIRE(r.send("k", 1) == errc::none);
  kept.get_future().wait();
  REQUIRE(std::filesystem::remove(options.data + "/events/0000000001.log"));
  REQUIRE(eventually([&] {
    return ask_http(n, "GET", "/v1/health").body.find("cannot restart")
           != std::string::npos;
  }));
  n.stop(node::stop_kind::now);
  CHECK(n.left_behind().code == errc::data_directory);
}

TEST_CASE("ends: a second spawn that is refused leaves the first one",
          "[actor][node]") {
  std::atomic<int> first{0};
  node n;
  auto r = n.spawn_region("r",
                          [&](partition* self) -> caf::behavior {
                            ++first;
                            return {[self](const std::string&, int x) {
                              self->quit();
                              return x;
                            }};
                          },
                          {.partitions = 1});
  REQUIRE_FALSE(n.start());
  REQUIRE(eventually([&] { return first == 1; }));
  n.spawn_region("r", mirror, {.partitions = 4});
  answers(n, r);
  CHECK(eventually([&] { return first == 2; }));
}

TEST_CASE("ends: a stop ends every wait", "[actor][node]") {
  node n;
  REQUIRE_FALSE(n.start());
  auto waits = std::async(std::launch::async, [&] { return n.wait(); });
  n.stop(node::stop_kind::now);
  CHECK(waits.wait_for(20s) == std::future_status::ready);
  n.request_stop(); // or a failure would hang
  CHECK(waits.get().how == node::stop_kind::now);
  CHECK_FALSE(n.wait().why);
}

TEST_CASE("ends: an actor finds the system while the node waits for it",
          "[actor][node]") {
  std::atomic<bool> found{false};
  {
    node n;
    n.system().spawn([&](caf::event_based_actor* self) {
      self->delayed_send(self, 300ms, 1);
      return caf::behavior{[&, self](int) {
        found = &n.system() == &self->system();
        self->quit();
      }};
    });
  }
  CHECK(found);
}

TEST_CASE("ends: a router is no subscriber", "[actor][node]") {
  node n;
  auto r = n.spawn_region("r", mirror, {.partitions = 1});
  n.subscribe(r.router());
  n.subscribe({});
  REQUIRE_FALSE(n.start());
  CHECK(answers(n, r));
}

TEST_CASE("ends: states are saved though the working directory is another",
          "[actor][node]") {
  namespace fs = std::filesystem;
  struct return_to {
    fs::path before = fs::current_path();
    ~return_to() { fs::current_path(before); }
  };
  directory dir;
  return_to end;
  fs::create_directories(dir / "elsewhere");
  std::string loaded;
  for (int start = 0; start < 2; ++start) {
    fs::current_path(dir / ".");
    node_options options;
    options.data = "data";
    node n{options};
    auto r = n.spawn_region(
        "r",
        [&](partition* self) {
          self->on_save([] { return std::string{"saved"}; });
          self->on_load([&](std::string_view bytes) { loaded = bytes; });
          return mirror(self);
        },
        {.partitions = 1, .durability = durability::none});
    REQUIRE_FALSE(n.start());
    REQUIRE(answers(n, r));
    fs::current_path("elsewhere");
    n.stop();
  }
  CHECK(loaded == "saved");
}

TEST_CASE("ends: timers do not keep a partition that has ended",
          "[actor][node]") {
  bool to_itself = GENERATE(false, true);
  caf::weak_actor_ptr actor;
  node n;
  region r = n.spawn_region("r",
                            [&](partition* self) {
                              actor = self->ctrl();
                              self->delayed_send(to_itself ? caf::actor{self}
                                                           : r.router(),
                                                 1h, std::string{"k"}, 1);
                              return mirror(self);
                            },
                            {.partitions = 1});
  REQUIRE_FALSE(n.start());
  REQUIRE(answers(n, r));
  n.stop();
  CHECK(eventually([&] { return !actor.lock(); }));
}

TEST_CASE(
    "ends: a thread that has used the actor system does not keep the node",
    "[actor][node]") {
  auto n = std::make_unique<node>();
  REQUIRE_FALSE(n->start());
  std::promise<void> has_used, may_end;
  std::jthread thread{[&] {
    caf::scoped_actor {
      n->system()
      } -> spawn([] {});
    has_used.set_value();
    may_end.get_future().wait();
  }};
  has_used.get_future().wait();
  n.reset();
  may_end.set_value();
  CHECK_FALSE(graceful_shutdown::process_has_hung_threads());
}
