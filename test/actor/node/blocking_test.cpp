// Regions whose handlers block.
#include <atomic>
#include <chrono>
#include <future>
#include <thread>

#include <caf/scoped_actor.hpp>
#include <caf/thread_hook.hpp>
#include <test/catch.hpp>

#include <troupe/troupe.hpp>

#include "http_client.hpp"

using namespace troupe;
using namespace std::chrono_literals;

TEST_CASE("node: handlers that block in threads of their own stall no others",
          "[actor][node]") {
  node_options options;
  options.configure_caf = [](caf::actor_system_config& cfg) {
    cfg.set("scheduler.max-threads", 1);
  };
  std::promise<void> opens;
  std::atomic<int> inside{0}, most{0};
  node n{options};
  auto slow = n.spawn_region(
      "slow",
      [&, door = opens.get_future().share()](partition*) -> caf::behavior {
        return {[&, door](const std::string&, int x) {
          most = std::max(most.load(), ++inside);
          door.wait();
          --inside;
          return x;
        }};
      },
      {.partitions = 4, .blocking_threads = 2});
  auto quick = n.spawn_region(
      "quick",
      [](partition*) {
        return caf::behavior{[](const std::string&, int x) { return x; }};
      },
      {.partitions = 4});
  REQUIRE_FALSE(n.start());
  caf::scoped_actor self{n.system()};
  auto ask = [&](const region& to, partition_id p) {
    return self->request(to.router(), 20s, to_partition{p, "k"}, 1);
  };
  auto answered = [&](auto answer) {
    bool out = false;
    answer.receive([&](int) { out = true; }, [](const caf::error&) {});
    return out;
  };
  auto first = ask(slow, 0), second = ask(slow, 1), third = ask(slow, 2);
  for (partition_id p = 0; p < 4; ++p)
    CHECK(answered(ask(quick, p)));
  opens.set_value();
  CHECK(answered(first));
  CHECK(answered(second));
  CHECK(answered(third));
  CHECK(most <= 2);
  CHECK(inside == 0);
}

TEST_CASE("node: a partition that is never done lets others run",
          "[actor][node]") {
  node_options options;
  options.configure_caf = [](caf::actor_system_config& cfg) {
    cfg.set("scheduler.max-threads", 1);
  };
  node n{options};
  auto busy =
      n.spawn_region("busy",
                     [](partition* self) {
                       constexpr auto again = caf::atom("again");
                       return caf::behavior{[=](const std::string&, int x) {
                                              self->send(self, again);
                                              return x;
                                            },
                                            [=](caf::atom_constant<again>) {
                                              self->send(self, again);
                                            }};
                     },
                     {.partitions = 4});
  REQUIRE_FALSE(n.start());
  caf::scoped_actor self{n.system()};
  for (int round = 0; round < 2; ++round)
    for (partition_id p = 0; p < 4; ++p)
      self->request(busy.router(), 20s, to_partition{p, "k"}, 1)
          .receive([](int) {},
                   [&](const caf::error& why) { FAIL(to_string(why)); });
}

TEST_CASE("node: so does another actor that is never done", "[actor][node]") {
  node_options options;
  options.configure_caf = [](caf::actor_system_config& cfg) {
    cfg.set("scheduler.max-threads", 1);
  };
  std::atomic<bool> goes_on{true};
  node n{options};
  auto r = n.spawn_region("r",
                          [](partition*) {
                            return caf::behavior{
                                [](const std::string&, int x) { return x; }};
                          },
                          {.partitions = 1});
  REQUIRE_FALSE(n.start());
  auto busy = n.system().spawn([&](caf::event_based_actor* self) {
    self->send(self, 1);
    return caf::behavior{[&, self](int x) {
      if (goes_on)
        self->send(self, x);
    }};
  });
  bool answered = false;
  caf::scoped_actor self{n.system()};
  self->request(r.router(), 20s, std::string{"k"}, 1)
      .receive([&](int) { answered = true; }, [](const caf::error&) {});
  goes_on = false;
  CHECK(answered);
}

namespace {

thread_local bool is_hooked = false;

struct marking_hook final : caf::thread_hook {
  void init(caf::actor_system&) override {}
  void thread_started() override { is_hooked = true; }
  void thread_terminates() override { is_hooked = false; }
};

} // namespace

TEST_CASE("node: handlers run in threads that the hooks have seen",
          "[actor][node]") {
  region_options how{.partitions = 1};
  how.blocking_threads = GENERATE(0u, 1u);
  node_options options;
  options.listen = "127.0.0.1:0";
  options.configure_caf = [](caf::actor_system_config& cfg) {
    cfg.add_thread_hook<marking_hook>();
  };
  node owner{options};
  owner.spawn_region(
      "r",
      [](partition*) {
        return caf::behavior{[](const std::string&, int) { return is_hooked; }};
      },
      how);
  REQUIRE_FALSE(owner.start());
  options.join = {owner.address()};
  node other{options};
  auto r = other.proxy_region("r", how);
  REQUIRE_FALSE(other.start());
  caf::scoped_actor self{other.system()};
  for (int i = 0; i < 20; ++i)
    self->request(r.router(), 20s, std::string{"k"}, 1)
        .receive([](bool was) { CHECK(was); },
                 [](const caf::error& why) { FAIL(to_string(why)); });
}

TEST_CASE("node: a partition and its caller each run in their own actor system",
          "[actor][node]") {
  node n;
  auto r = n.spawn_region(
      "r",
      [](partition* self) {
        return caf::behavior{[self](const std::string&, int) {
          return &self->context()->system() == &self->home_system();
        }};
      },
      {.partitions = 1});
  REQUIRE_FALSE(n.start());
  caf::actor_system_config config;
  caf::actor_system guests{config};
  for (int i = 0; i < 20; ++i) { // the first ones find it awake
    std::promise<bool> at_home;
    auto guest = guests.spawn([&](caf::event_based_actor* self) {
      self->request(r.router(), 20s, std::string{"k"}, 1)
          .then(
              [&, self](bool is) {
                at_home.set_value(is && &self->context()->system() == &guests);
              },
              [&](const caf::error&) { at_home.set_value(false); });
    });
    CHECK(at_home.get_future().get());
    guests.await_all_actors_done();
  }
}

TEST_CASE("node: slow messages behind many fast ones let others run",
          "[actor][node]") {
  node_options options;
  options.configure_caf = [](caf::actor_system_config& cfg) {
    cfg.set("scheduler.max-threads", 1);
  };
  std::atomic<int> slow{0};
  std::promise<int> slow_before_other;
  caf::actor other;
  node n{options};
  auto r = n.spawn_region("r",
                          [&](partition* self) {
                            return caf::behavior{
                                [=](const std::string&, int count) {
                                  for (int i = 0; i < 2 * count; ++i)
                                    self->send(self, i >= count);
                                },
                                [&, self](bool is_slow) {
                                  if (is_slow && ++slow == 1)
                                    self->send(other, 0);
                                  if (is_slow)
                                    std::this_thread::sleep_for(1ms);
                                }};
                          },
                          {.partitions = 1});
  REQUIRE_FALSE(n.start());
  other = n.system().spawn([&](caf::event_based_actor* self) {
    return caf::behavior{[&, self](int) {
      slow_before_other.set_value(slow);
      self->quit();
    }};
  });
  caf::anon_send(r.router(), std::string{"k"}, 400);
  CHECK(slow_before_other.get_future().get() < 100);
}

TEST_CASE("node: a handler that does not return is named, until it has",
          "[actor][node]") {
  auto options = test::with_http("a");
  options.settings.stop_deadline = 100ms;
  std::promise<void> opens;
  node n{options};
  auto r = n.spawn_region(
      "r",
      [door = opens.get_future().share()](partition*) -> caf::behavior {
        return {[door](const std::string&, int x) {
          if (x == 1)
            door.wait();
          return x;
        }};
      },
      {.partitions = 4});
  REQUIRE_FALSE(n.start());
  auto says = [&](const std::string& what) {
    return test::ask_http(n, "GET", "/v1/health").body.find(what)
           != std::string::npos;
  };
  caf::scoped_actor self{n.system()};
  // One that has much to do does not hang.
  std::atomic<bool> over{false};
  std::thread busy{[&] {
    caf::scoped_actor other{n.system()};
    while (!over)
      other->request(r.router(), 20s, to_partition{1, "k"}, 2)
          .receive([](int) {}, [](const caf::error&) {});
  }};
  auto answer = self->request(r.router(), 20s, to_partition{2, "k"}, 1);
  CHECK(test::eventually([&] { return says("partition 2 of region r on a"); }));
  CHECK_FALSE(says("partition 1 of region r"));
  opens.set_value();
  answer.receive([](int) {}, [](const caf::error&) { FAIL("no answer"); });
  CHECK(test::eventually([&] { return says("\"healthy\":true"); }));
  over = true;
  busy.join();
}
