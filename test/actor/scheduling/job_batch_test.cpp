#include <algorithm>
#include <atomic>
#include <cstdint>
#include <future>
#include <semaphore>
#include <thread>
#include <vector>

#include <caf/all.hpp>
#include <caf/scheduler/test_coordinator.hpp>
#include <test/catch.hpp>

#include <troupe/actors/scheduling/job_batch.hpp>
#include <troupe/actors/scheduling/module.hpp>
#include <troupe/actors/scheduling/run_queue.hpp>

using namespace troupe;

namespace {

void enqueue(const caf::actor& to, int x, caf::execution_unit* ctx) {
  caf::actor_cast<caf::abstract_actor*>(to)->enqueue(
      caf::make_mailbox_element(nullptr, caf::make_message_id(), {}, x), ctx);
}

/// Says for each message that it has got it. It runs for messages alone.
caf::actor counter(caf::actor_system& sys, std::counting_semaphore<>& got) {
  return sys.spawn<caf::lazy_init>(
      [&](caf::event_based_actor*) -> caf::behavior {
        return {[&](int) { got.release(); }};
      });
}

/// A worker may not have put it away yet: then its next message would not go
/// into a batch.
void wait_until_idle(const caf::actor& x) {
  while (!caf::actor_cast<caf::event_based_actor*>(x)->mailbox().blocked())
    std::this_thread::yield();
}

struct scheduled_system {
  std::counting_semaphore<> got{0}; // outlives the actors that release it
  caf::actor_system_config config;
  caf::actor_system sys{config.load<troupe::module>()};
};

} // namespace

TEST_CASE("job batch: actors run once it is flushed", "[actor][scheduling]") {
  caf::actor_system_config config;
  bool ours = GENERATE(true, false);
  if (ours)
    config.load<troupe::module>();
  else
    config.set("scheduler.policy", caf::atom("sharing"));
  caf::actor_system sys{config};
  std::counting_semaphore<> got{0};
  std::atomic<int> sum{0};
  std::vector<caf::actor> actors;
  for (int i = 0; i < 100; ++i)
    actors.push_back(sys.spawn([&](caf::event_based_actor*) -> caf::behavior {
      return {[&](int x) {
        sum += x;
        got.release();
      }};
    }));
  {
    job_batch batch{sys};
    for (auto& one : actors)
      enqueue(one, 1, &batch);
    enqueue(actors[0], 1, &batch); // it may be waiting in the batch already
    batch.flush();
    for (int i = 0; i < 101; ++i)
      got.acquire();
    CHECK(sum == 101);
    batch.flush(); // nothing to do
    enqueue(actors[1], 5, &batch);
  } // its end flushes too
  got.acquire();
  CHECK(sum == 106);
}

TEST_CASE_METHOD(
    scheduled_system,
    "job batch: whoever takes it runs the actors, unless one keeps it: "
    "then workers run the others",
    "[actor][scheduling]") {
  std::counting_semaphore<> begun{0}, go{0};
  std::atomic<int> here{0};
  auto me = std::this_thread::get_id();
  std::vector<caf::actor> actors;
  for (int i = 0; i < 20; ++i)
    actors.push_back(sys.spawn<caf::lazy_init>(
        [&](caf::event_based_actor*) -> caf::behavior {
          return {[&](int x) {
            here += std::this_thread::get_id() == me;
            if (x == 7) {
              begun.release();
              go.acquire();
            }
            got.release();
          }};
        }));
  job_batch batch{sys};
  auto send = [&](std::size_t first, std::size_t last) {
    for (auto i = first; i < last; ++i)
      enqueue(actors[i], 1, &batch);
  };
  auto wait = [&](int count) {
    for (int i = 0; i < count; ++i)
      got.acquire();
  };
  CHECK(batch.take() == nullptr); // there is nothing
  send(0, 20);
  auto* work = batch.take();
  REQUIRE(work);
  work->run();
  wait(20);
  CHECK(here == 20);
  send(0, 5);
  enqueue(actors[5], 7, &batch);
  send(6, 20);
  work = batch.take();
  REQUIRE(work);
  std::jthread other{[&] {
    begun.acquire();
    send(0, 3); // nobody runs these here while that one is away
    CHECK(batch.take() == nullptr);
    wait(5 + 3);
    work->hand_over();
    wait(14);
    go.release();
  }};
  work->run();
  other.join();
  wait(1);
  CHECK(here == 20 + 6);
  // It is back, and a little more careful.
  send(0, 20);
  CHECK(batch.take() == nullptr);
  wait(20);
  work->hand_over(); // too late: nothing is done twice
}

TEST_CASE_METHOD(scheduled_system,
                 "job batch: the oftener it took too long, the more workers do",
                 "[actor][scheduling]") {
  auto one = counter(sys, got);
  job_batch batch{sys};
  auto send = [&](bool slow) {
    enqueue(one, 1, &batch);
    auto* work = batch.take();
    if (work) {
      work->run();
      if (slow)
        work->hand_over();
    }
    got.acquire();
    wait_until_idle(one);
    return work != nullptr;
  };
  auto by_workers = [&] { // until the next one that is not
    int count = 0;
    while (!send(true))
      ++count;
    return count;
  };
  CHECK(by_workers() == 0);
  CHECK(by_workers() == 2);
  CHECK(by_workers() == 4);
  int longest = 0;
  for (int i = 0; i < 12; ++i)
    longest = std::max(longest, by_workers());
  CHECK(longest > 500);
  CHECK(longest < 2000);
  int taken = 0;
  for (int i = 0; i < 10'000; ++i)
    taken += send(false);
  CHECK(taken > 8'000);
}

TEST_CASE_METHOD(scheduled_system,
                 "job batch: many messages earn more time, within a limit",
                 "[actor][scheduling]") {
  using namespace std::chrono_literals;
  auto one = sys.spawn<caf::lazy_init>([]() -> caf::behavior {
    return {[](int count) { run_queue::handled(count); }};
  });
  auto time_after = [&](job_batch& batch, int messages) {
    enqueue(one, messages, &batch);
    auto* work = batch.take();
    REQUIRE(work);
    work->run();
    return work->expected_time();
  };
  job_batch alone{sys, SIZE_MAX};
  CHECK(time_after(alone, 1) < 100us);
  CHECK(time_after(alone, 100) >= 1ms);
  CHECK(time_after(alone, 1'000'000) == 5ms);
  for (int i = 0; i < 100; ++i)
    time_after(alone, 1);
  CHECK(alone.expected_time() < 100us);

  job_batch beside_free_workers{sys, 64};
  CHECK(time_after(beside_free_workers, 100) == 0ns);
}

TEST_CASE_METHOD(scheduled_system,
                 "job batch: too many for one thread go to the workers",
                 "[actor][scheduling]") {
  std::vector<caf::actor> actors;
  for (int i = 0; i < 4; ++i)
    actors.push_back(counter(sys, got));
  job_batch batch{sys, 3};
  for (auto& one : actors)
    enqueue(one, 1, &batch);
  CHECK(batch.take() == nullptr);
  for (int i = 0; i < 4; ++i)
    got.acquire();
  for (auto& one : actors)
    wait_until_idle(one);
  for (int i = 0; i < 3; ++i)
    enqueue(actors[static_cast<std::size_t>(i)], 1, &batch);
  auto* work = batch.take();
  REQUIRE(work);
  work->run();
}

TEST_CASE("job batch: with CAF's scheduler for tests too",
          "[actor][scheduling]") {
  caf::actor_system_config config;
  config.set("scheduler.policy", caf::atom("testing"));
  caf::actor_system sys{config};
  auto& scheduler =
      dynamic_cast<caf::scheduler::test_coordinator&>(sys.scheduler());
  int sum = 0;
  auto one = sys.spawn([&](caf::event_based_actor*) -> caf::behavior {
    return {[&](int x) { sum += x; }};
  });
  scheduler.run();
  job_batch batch{sys};
  enqueue(one, 3, &batch);
  scheduler.run();
  CHECK(sum == 0);
  batch.flush();
  scheduler.run();
  CHECK(sum == 3);
}

TEST_CASE_METHOD(
    scheduled_system,
    "job batch: what its actors send is handled, also while they go on",
    "[actor][scheduling]") {
  std::counting_semaphore<> sent{0}, go{0};
  std::vector others{counter(sys, got), counter(sys, got), counter(sys, got)};
  auto one = sys.spawn<caf::lazy_init>(
      [&](caf::event_based_actor* self) -> caf::behavior {
        return {[&, self](int) {
          for (auto& to : others) {
            self->send(to, 1);
            sent.release();
            go.acquire();
          }
        }};
      });
  job_batch batch{sys};
  enqueue(one, 1, &batch);
  auto* work = batch.take();
  REQUIRE(work);
  std::jthread runs{[&] { work->run(); }};
  for (int i = 0; i < 3; ++i) {
    sent.acquire();
    if (i == 1)
      work->hand_over();
    got.acquire();
    // Until then a worker on patrol would find the next one by itself.
    std::this_thread::sleep_for(std::chrono::milliseconds{50});
    go.release();
  }
}

TEST_CASE_METHOD(
    scheduled_system,
    "job batch: its thread runs a batch that follows, unless it is slow",
    "[actor][scheduling]") {
  bool is_slow = GENERATE(false, true);
  std::promise<std::thread::id> ran_on;
  auto thread = ran_on.get_future();
  auto second = sys.spawn<caf::lazy_init>([&]() -> caf::behavior {
    return {[&](int) { ran_on.set_value(std::this_thread::get_id()); }};
  });
  job_batch batch{sys};
  auto first = sys.spawn<caf::lazy_init>([&]() -> caf::behavior {
    return {[&](int) {
      job_batch sequel{sys};
      enqueue(second, 1, &sequel);
      sequel.follow_current();
      if (is_slow) {
        batch.hand_over();
        thread.wait();
      }
    }};
  });
  enqueue(first, 1, &batch);
  batch.take()->run();
  CHECK((thread.get() == std::this_thread::get_id()) == !is_slow);
}

TEST_CASE_METHOD(
    scheduled_system,
    "job batch: a wait runs once, and blocks only a thread that is idle",
    "[actor][scheduling]") {
  std::vector<bool> runs;
  job_batch batch{sys};
  auto offer = [&] {
    job_batch::short_wait task = [&](bool blocks) { runs.push_back(blocks); };
    return batch.offer_wait(task);
  };
  REQUIRE(offer());
  SECTION("alone") {
    batch.take()->run();
    CHECK(runs == std::vector{true});
  }
  SECTION("after the jobs, in a run of its own") {
    enqueue(counter(sys, got), 1, &batch);
    batch.take()->run();
    CHECK(runs.empty());
    REQUIRE(batch.continues());
    batch.run();
    CHECK(runs == std::vector{true});
  }
  SECTION("behind a slow job") {
    enqueue(counter(sys, got), 1, &batch);
    batch.take()->run();
    batch.hand_over();
    CHECK(runs == std::vector{false});
  }
  SECTION("after a disconnection") {
    batch.flush();
    CHECK(runs == std::vector{false});
  }
  CHECK_FALSE(batch.continues());
  for (int i = 0; i < 5; ++i)
    enqueue(counter(sys, got), 1, &batch);
  if (auto* work = batch.take()) // after a slow job, the workers get them
    work->run();
  CHECK_FALSE(offer());
}
