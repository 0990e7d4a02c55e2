// Jobs of three calls. Three nodes run in this process, with three replicas.
//
//   bench_jobs rate [--seconds 5] [--outstanding 1024]
//   bench_jobs jobs|messages [--waiting 1000000] [--rest 20]
//
// The second form leaves that many jobs waiting for a partition that no node
// runs, or that many messages for it. After a rest it reports the memory, and
// the time of a healthy job before and after.
#include <cstdio>
#include <ctime>
#include <fstream>
#include <latch>
#include <semaphore>

#include <test/protos/probe.pb.h>

#include "compare/entity_load.hpp"
#include "three_nodes.hpp"

namespace {

using namespace probe;
using namespace std::chrono_literals;
using steady = std::chrono::steady_clock;

std::counting_semaphore<> ended{0};

/// Only a node with the role "absent" could run it.
struct absent : troupe::entity<absent, Count> {
  static constexpr auto name = "absent";
  using api = troupe::messages<Read>;
  void on(const Read&) {}
};

struct worker : troupe::entity<worker, Count> {
  static constexpr auto name = "worker";
  using api = troupe::messages<Work, Note, Read>;
  using internal = troupe::messages<Step, Result, troupe::JobFailed>;

  void on(const Read&) { edit().set_steps(state().steps() + 1); }
  /// With the id 0, the job waits at its second call.
  void on(const Work& m) {
    Step job;
    job.set_id(m.id());
    perform<worker>(key(), job);
  }
  void on(const Note&) { send<absent>("key", Read{}); }
  void on(const Result&) { ended.release(); }
  void on(const troupe::JobFailed& m) { compare::fail(m.reason()); }

  static troupe::task<Result> on(troupe::context cx, Step m) {
    for (std::uint64_t i = 0; i < 3; ++i)
      if (m.id() == 0 && i == 1)
        *co_await cx.call<absent>("key", Read{});
      else
        *co_await cx.call<worker>(std::to_string((m.id() * 3 + i) % 10'000),
                                  Read{});
    co_return Result{};
  }
};

void start_job(troupe::node& node, std::uint64_t id) {
  Work work;
  work.set_id(id);
  node.call<worker>("office " + std::to_string(id % 10'000), work)
      .then([](const auto& reply) {
        if (!reply)
          compare::fail(reply.why());
      });
}

void measure_rate(troupe::node& node, const compare::arguments& args) {
  std::uint64_t started = 0;
  auto outstanding = args.count("outstanding", 1024);
  while (started < outstanding)
    start_job(node, ++started);
  auto run_for = [&](double seconds) {
    auto before = started;
    auto cpu = std::clock();
    for (auto end = steady::now() + seconds * 1s; steady::now() < end;) {
      ended.acquire();
      start_job(node, ++started);
    }
    auto count = static_cast<double>(started - before);
    return std::pair{count / seconds,
                     static_cast<double>(std::clock() - cpu) / count};
  };
  run_for(2);
  auto [rate, cpu_us] = run_for(args.number("seconds", 5));
  std::printf("Jobs of three calls: %s/s, %.0f us of CPU each\n",
              compare::grouped(rate).c_str(), cpu_us);
  for (; outstanding > 0; --outstanding)
    ended.acquire();
}

double healthy_job_ms(troupe::node& node) {
  std::vector<double> times;
  for (std::uint64_t id = 1; id <= 300; ++id) {
    auto began = steady::now();
    start_job(node, id);
    ended.acquire();
    times.push_back((steady::now() - began) / 1.0ms);
  }
  return compare::median(times);
}

double mib_per_node(const std::string& field) {
  std::ifstream status{"/proc/self/status"};
  double kib = 0;
  for (std::string word; status >> word && !(word == field && status >> kib);)
    continue;
  return kib / 1024 / 3;
}

// Each key gets one job or message.
void add_backlog(troupe::node& node, std::size_t count, const auto& request) {
  for (std::size_t next = 0; next < count;) {
    auto wave = std::min<std::size_t>(2000, count - next);
    auto done = std::make_shared<std::latch>(wave);
    for (; wave > 0; --wave)
      node.call<worker>("customer " + std::to_string(next++), request)
          .timeout(10min)
          .then([done](const auto& reply) {
            if (!reply)
              compare::fail(reply.why());
            done->count_down();
          });
    done->wait();
  }
}

void measure_backlog(troupe::node& node, const compare::arguments& args) {
  auto before = healthy_job_ms(node);
  auto count = args.count("waiting", 1'000'000);
  if (args.role() == "jobs")
    add_backlog(node, count, Work{});
  else
    add_backlog(node, count, Note{});
  std::this_thread::sleep_for(args.number("rest", 20) * 1s);
  auto backlog =
      compare::grouped(static_cast<double>(count)) + " waiting " + args.role();
  std::printf("Memory per node with %s: %.0f MiB, peak %.0f\n", backlog.c_str(),
              mib_per_node("VmRSS:"), mib_per_node("VmHWM:"));
  std::printf("A healthy job beside them: %.2f ms; before, %.2f\n",
              healthy_job_ms(node), before);
}

} // namespace

int main(int argc, char** argv) {
  compare::arguments args{argc, argv};
  compare::with_three_nodes(
      [](troupe::node& node) {
        node.host<worker>({16});
        node.host<absent>({.partitions = 1, .roles = {"absent"}});
      },
      [&](troupe::node& node) {
        args.role() == "rate" ? measure_rate(node, args)
                              : measure_backlog(node, args);
      });
}
