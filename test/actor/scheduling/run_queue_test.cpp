#include <atomic>
#include <chrono>
#include <deque>
#include <functional>
#include <memory>
#include <semaphore>
#include <span>
#include <thread>
#include <vector>

#include <caf/resumable.hpp>
#include <test/catch.hpp>

#include <troupe/actors/scheduling/run_queue.hpp>

using namespace troupe;
using namespace std::chrono_literals;

namespace {

struct job final : caf::resumable {
  explicit job(std::function<void()> f) : run(std::move(f)) {}
  resume_result resume(caf::execution_unit*, size_t) override { return done; }
  void intrusive_ptr_add_ref_impl() override {}
  void intrusive_ptr_release_impl() override {}

  std::function<void()> run;
};

/// Of the thread that runs the job.
thread_local run_queue::worker* here = nullptr;

/// Threads that take jobs until one of them is theirs to end with.
struct crew {
  crew(run_queue& from, int size) : queue(from) {
    for (int i = 0; i < size; ++i)
      threads.emplace_back([this] {
        run_queue::worker me;
        here = &me;
        for (;;) {
          auto* next = static_cast<job*>(queue.take(me));
          if (next == &last)
            return queue.leave(me);
          next->run();
        }
      });
  }
  ~crew() {
    for (std::size_t i = 0; i < threads.size(); ++i)
      queue.put(&last);
    for (auto& one : threads)
      one.join();
  }

  run_queue& queue;
  job last{[] {}};
  std::vector<std::thread> threads;
};

} // namespace

TEST_CASE("run queue: first in, first out, however many",
          "[actor][scheduling]") {
  run_queue queue;
  std::vector<job> jobs(5000, job{[] {}});
  for (int round = 0; round < 3; ++round) {
    for (auto& one : jobs)
      queue.put(&one);
    for (auto& one : jobs)
      REQUIRE(queue.try_take() == &one);
    CHECK(queue.try_take() == nullptr);
  }
}

TEST_CASE("run queue: each job is taken once, from many threads by many",
          "[actor][scheduling]") {
  constexpr int putters = 4, each = 50000;
  std::atomic<int> ran{0};
  std::vector<std::unique_ptr<std::atomic<int>>> counts;
  std::vector<std::unique_ptr<job>> jobs;
  for (int i = 0; i < putters * each; ++i) {
    counts.push_back(std::make_unique<std::atomic<int>>(0));
    jobs.push_back(std::make_unique<job>([&ran, n = counts.back().get()] {
      ++*n;
      ++ran;
      ran.notify_all();
    }));
  }
  run_queue queue;
  {
    crew workers{queue, 3};
    std::vector<std::thread> threads;
    for (int p = 0; p < putters; ++p)
      threads.emplace_back([&, p] {
        for (int i = 0; i < each; ++i) {
          queue.put(jobs[static_cast<std::size_t>(p * each + i)].get());
          if (i % 1000 == 0)
            std::this_thread::yield();
        }
      });
    for (auto& one : threads)
      one.join();
    for (int seen = ran; seen < putters * each; seen = ran)
      ran.wait(seen);
  }
  for (auto& one : counts)
    REQUIRE(*one == 1);
}

TEST_CASE("run queue: a job does not wait for a long one while somebody is "
          "free",
          "[actor][scheduling]") {
  struct round {
    std::binary_semaphore begun{0}, free{0}, ran{0};
    job long_one{[this] {
      begun.release();
      free.acquire();
    }};
    job other{[this] { ran.release(); }};
  };
  std::deque<round> rounds; // outlive the workers
  run_queue queue;
  crew workers{queue, 2};
  for (int i = 0; i < 200; ++i) {
    auto& now = rounds.emplace_back();
    queue.put(&now.long_one);
    bool early = i % 2 != 0; // while the worker still wakes
    if (!early)
      now.begun.acquire();
    queue.put(&now.other);
    REQUIRE(now.ran.try_acquire_for(10s));
    if (early)
      now.begun.acquire();
    now.free.release();
  }
}

TEST_CASE("run queue: jobs put together all run, before those put later",
          "[actor][scheduling]") {
  run_queue queue;
  std::vector<job> jobs(3000, job{[] {}});
  std::vector<caf::resumable*> all;
  for (auto& one : jobs)
    all.push_back(&one);
  std::span<caf::resumable* const> rest{all};
  queue.put(rest.first(2000)); // more than it had room for
  queue.put(rest[2000]);
  queue.put(rest.subspan(2001));
  for (auto* one : all)
    REQUIRE(queue.try_take() == one);
  CHECK(queue.try_take() == nullptr);
}

TEST_CASE("run queue: what a job causes waits for its worker, but not for all "
          "that others put",
          "[actor][scheduling]") {
  run_queue queue;
  run_queue::worker me, other;
  std::vector<job> jobs(200, job{[] {}});
  queue.put(&jobs[0]);
  REQUIRE(queue.take(me) == &jobs[0]);
  for (std::size_t i = 2; i < jobs.size(); ++i)
    queue.put(&jobs[i], me);
  CHECK(queue.try_take() == nullptr);
  queue.put(&jobs[1]);
  std::size_t own = 0;
  while (queue.take(me) != &jobs[1])
    ++own;
  CHECK(own > 0);
  CHECK(own < 100);
  SECTION("if it takes no more, that is for the others") {
    queue.leave(me);
    for (std::size_t i = 2 + own; i < jobs.size(); ++i)
      REQUIRE(queue.take(other) == &jobs[i]);
    queue.leave(other);
  }
  SECTION("and comes in order") {
    for (std::size_t i = 2 + own; i < jobs.size(); ++i)
      REQUIRE(queue.take(me) == &jobs[i]);
    queue.leave(me);
  }
}

TEST_CASE("run queue: what a worker's jobs cause is for everybody while those "
          "are not small",
          "[actor][scheduling]") {
  run_queue queue;
  run_queue::worker me;
  job one{[] {}};
  auto run = [&](std::chrono::microseconds each, std::size_t messages) {
    for (int i = 0; i < 500; ++i) {
      queue.put(&one);
      REQUIRE(queue.take(me) == &one);
      for (auto end = std::chrono::steady_clock::now() + each;
           std::chrono::steady_clock::now() < end;)
        ;
      run_queue::handled(messages);
    }
  };
  auto waits_for_it = [&] { // or else it is for everybody
    queue.put(&one, me);
    bool own = queue.try_take() == nullptr;
    if (own)
      REQUIRE(queue.take(me) == &one);
    return own;
  };
  run(0us, 1000);
  CHECK(waits_for_it());
  run(5us, 1);
  CHECK_FALSE(waits_for_it());
  run(5us, 1000);
  CHECK(waits_for_it());
  queue.leave(me);
}

TEST_CASE("run queue: a job may wait for one that it has caused",
          "[actor][scheduling]") {
  struct round {
    std::binary_semaphore ran{0}, done{0};
    job caused{[this] { ran.release(); }};
    job waits;
    bool in_time = false;
    explicit round(run_queue& queue)
        : waits{[this, &queue] {
            queue.put(&caused, *here);
            in_time = ran.try_acquire_for(10s);
            done.release();
          }} {}
  };
  run_queue queue;
  std::deque<round> rounds; // outlive the workers
  int workers = GENERATE(2, 4);
  crew threads{queue, workers};
  for (int i = 0; i < 100; ++i) {
    // All but one of the workers wait at once.
    std::vector<round*> now;
    for (int n = 1; n < workers; ++n)
      now.push_back(&rounds.emplace_back(queue));
    for (auto* one : now)
      queue.put(&one->waits);
    for (auto* one : now) {
      one->done.acquire();
      REQUIRE(one->in_time);
    }
    if (i % 10 == 0) // all sleep
      std::this_thread::sleep_for(15ms);
  }
}

TEST_CASE(
    "run queue: a job that another one waits for comes while others never "
    "end",
    "[actor][scheduling]") {
  run_queue queue;
  std::atomic<bool> over{false};
  std::binary_semaphore ran{0}, done{0};
  bool in_time = false;
  job caused{[&] { ran.release(); }};
  job waits{[&] {
    queue.put(&caused, *here);
    in_time = ran.try_acquire_for(10s);
    done.release();
  }};
  std::deque<job> busy;
  for (int i = 0; i < 4; ++i)
    busy.emplace_back([&, i] {
      if (!over)
        queue.put(&busy[static_cast<std::size_t>(i)], *here);
    });
  crew threads{queue, GENERATE(2, 3)};
  for (auto& one : busy)
    queue.put(&one);
  for (int i = 0; i < 20; ++i) {
    queue.put(&waits);
    done.acquire();
    REQUIRE(in_time);
  }
  over = true;
}

TEST_CASE("run queue: what others put does not wait for many messages of jobs "
          "that never end",
          "[actor][scheduling]") {
  run_queue queue;
  run_queue::worker me;
  std::vector<job> busy(4, job{[] {}});
  std::vector<job> others(1000, job{[] {}});
  std::size_t own = 0, done = 0;
  auto run_one = [&] {
    auto* next = static_cast<job*>(queue.take(me));
    if (next < &busy.front() || next > &busy.back()) {
      ++done;
      return;
    }
    ++own;
    run_queue::handled(1000);
    queue.put(next, me);
  };
  for (auto& one : busy)
    queue.put(&one);
  for (int i = 0; i < 100; ++i)
    run_one();
  own = 0;
  for (auto& one : others)
    queue.put(&one);
  while (done < others.size())
    run_one();
  CHECK(own < 100);
  queue.leave(me);
}

TEST_CASE("run queue: what another thread puts for a worker is for everybody",
          "[actor][scheduling]") {
  run_queue queue;
  run_queue::worker me;
  job one{[] {}};
  queue.put(&one);
  REQUIRE(queue.take(me) == &one);
  std::thread{[&] { queue.put(&one, me); }}.join();
  CHECK(queue.try_take() == &one);
  queue.leave(me);
}
