// Handlers that wait: under overload, in a move, and with many open asks. Three
// nodes run in this process.
//
//   bench_waiting overload [--only CASE] [--seconds 4]
//   bench_waiting move [--rounds 9]
//   bench_waiting when_all [--rounds 5]
#include <cstdio>
#include <ctime>
#include <format>
#include <future>

#include <test/chaos/harness/http_client.hpp>
#include <test/protos/plans.pb.h>
#include <troupe/client.hpp>
#include <troupe/entity.hpp>

#include "three_nodes.hpp"

namespace {

using namespace compare;
using namespace plans;
using namespace std::chrono_literals;
using std::chrono::milliseconds;
using troupe::reply;
using troupe::task;

constexpr milliseconds handler_time{10};
constexpr milliseconds timeout{1000};
const std::string hot_key = "hot";

template <class M>
M taking(milliseconds time) {
  M out;
  out.mutable_step()->set_sleep_ms(static_cast<std::uint32_t>(time.count()));
  return out;
}

Sum work_on(const Peek& m) {
  std::this_thread::sleep_for(milliseconds{m.step().sleep_ms()});
  return {};
}

struct sleeper {
  static constexpr auto name = "sleeper";
  using api = troupe::messages<Sum(Sleep)>;
};

struct sleeper_actor : troupe::typed_partition<sleeper> {
  using typed_partition::typed_partition;
  using promise = caf::typed_response_promise<Sum>;

  caf::behavior make_behavior() override {
    return {[this](std::uint64_t number) {
      asleep.extract(number).mapped().deliver(Sum{});
    }};
  }
  promise on(const std::string&, const Sleep& m) {
    delayed_send(this, milliseconds{m.ms()}, ++last);
    return asleep[last] = make_response_promise<Sum>();
  }

  std::uint64_t last = 0;
  std::map<std::uint64_t, promise> asleep;
};

struct worker {
  static constexpr auto name = "worker";
  using api = troupe::messages<Sum(Peek), Sum(Work), Sum(Sum)>;
};

/// Asks the hot key: with `Work` or `Peek`, as the step says.
template <class From>
troupe::pending_ask<Sum> ask_hot_key(From&& from, const Step& step) {
  if (step.kind() == Step::WORK)
    return from.template ask<worker>(hot_key, taking<Work>(handler_time));
  return from.template ask<worker>(hot_key, taking<Peek>(handler_time));
}

struct worker_actor : troupe::typed_partition<worker> {
  using typed_partition::typed_partition;

  Sum on(const std::string&, const Peek& m) { return work_on(m); }
  task<Sum> on(const std::string& key, const Work& m) {
    Sleep sleep;
    sleep.set_ms(m.step().sleep_ms());
    co_return co_await ask<sleeper>(key, sleep);
  }
  task<Sum> on(const std::string&, const Sum& count) {
    std::vector<troupe::pending_ask<Sum>> asks;
    for (std::int64_t i = 0; i < count.total(); ++i)
      asks.push_back(ask<worker>(std::to_string(i), Peek{}));
    Sum answered;
    for (auto& one : co_await troupe::when_all(std::move(asks)))
      answered.set_total(answered.total() + (one ? 1 : 0));
    co_return answered;
  }
};

struct relay {
  static constexpr auto name = "relay";
  using api = troupe::messages<Sum(Step)>;
};

struct relay_actor : troupe::typed_partition<relay> {
  using typed_partition::typed_partition;

  task<Sum> on(const std::string&, const Step& m) {
    co_return co_await ask_hot_key(*this, m);
  }
};

struct cell : troupe::entity<cell, Sum> {
  static constexpr auto name = "cell";
  using api = troupe::messages<Peek, Step>;

  Sum on(const Peek& m) {
    edit().set_total(state().total() + 1);
    return work_on(m);
  }
  static task<Sum> on(troupe::context cx, Step m) {
    co_return co_await ask_hot_key(cx, m);
  }
};

// -- overload -----------------------------------------------------------------

using completion = std::function<void(bool is_answered)>;

struct way {
  std::string name;
  std::function<void(const Step&, completion)> send;
  bool can_await = true;
};

template <class Pending>
void start(Pending pending, completion done) {
  std::move(pending).timeout(timeout).then(
      [done](const reply<Sum>& result) { done(static_cast<bool>(result)); });
}

std::vector<way> ways_into(troupe::node& node, troupe::client& client) {
  static std::atomic<std::uint64_t> serial{0};
  auto from_actor = [&](const Step& step, completion done) {
    node.system().spawn([=, &node](caf::event_based_actor* self) {
      auto workers = node.proxy_region<worker>();
      if (step.kind() == Step::WORK)
        start(workers.ask(self, hot_key, taking<Work>(handler_time)), done);
      else
        start(workers.ask(self, hot_key, taking<Peek>(handler_time)), done);
    });
  };
  auto over_http = [&](const Step& step, completion done) {
    std::thread{[=, address = node.http_address()] {
      auto target = std::format(
          "/v1/regions/worker/call/plans.{}?key={}&timeout_ms={}",
          step.kind() == Step::WORK ? "Work" : "Peek", hot_key, timeout / 1ms);
      auto body =
          std::format(R"({{"step":{{"sleep_ms":{}}}}})", handler_time / 1ms);
      done(troupe::chaos::http_client{address}.post(target, body).good());
    }}.detach();
  };
  return {
      {"thread",
       [&](auto& step, auto done) { start(ask_hot_key(node, step), done); }},
      {"actor", from_actor},
      {"handler",
       [&](auto& step, auto done) {
         start(node.ask<relay>(std::to_string(++serial), step), done);
       }},
      {"procedure",
       [&](auto& step, auto done) {
         start(node.call<cell>(std::to_string(++serial), step), done);
       }},
      {"client",
       [&](auto& step, auto done) { start(ask_hot_key(client, step), done); }},
      {"HTTP", over_http},
      {"entity",
       [&](auto&, auto done) {
         start(node.call<cell>(hot_key, taking<Peek>(handler_time)), done);
       },
       false},
  };
}

/// Sends at a constant rate, and returns the answers per second that arrive
/// after the first timeout and a half.
double offer(const way& in, const Step& step, double rate,
             load::seconds length) {
  auto began = steady_clock::now();
  auto from = began + 1.5 * timeout;
  auto answers = std::make_shared<std::atomic<int>>(0);
  for (int i = 0; i < rate * length.count(); ++i) {
    std::this_thread::sleep_until(began + load::seconds{i / rate});
    in.send(step, [=](bool is_answered) {
      *answers += is_answered && steady_clock::now() >= from ? 1 : 0;
    });
  }
  return *answers / load::seconds{steady_clock::now() - from}.count();
}

/// Sends that many at once, and returns the time until the last is answered.
std::optional<load::seconds> time_of(const way& in, const Step& step,
                                     int count) {
  auto began = steady_clock::now();
  std::vector<std::future<bool>> results;
  for (int i = 0; i < count; ++i) {
    auto result = std::make_shared<std::promise<bool>>();
    results.push_back(result->get_future());
    in.send(step, [result](bool x) { result->set_value(x); });
  }
  if (std::ranges::count(results, true, &std::future<bool>::get) < count)
    return std::nullopt;
  return steady_clock::now() - began;
}

/// The time until a request is sent that meets no queue.
load::seconds recovery_of(const way& in, const Step& step) {
  auto ended = steady_clock::now();
  for (;;) {
    auto sent = steady_clock::now();
    if (auto took = time_of(in, step, 1); took && *took < 4 * handler_time)
      return sent - ended;
  }
}

void report_overload(troupe::node& node, const arguments& args) {
  troupe::client client{node.http_address()};
  std::puts("| Way in | Handler | Capacity/s | At 3 times | At 5 times | "
            "Recovery ms |\n|---|---|---:|---:|---:|---:|");
  for (auto& in : ways_into(node, client))
    for (auto kind : {Step::PEEK, Step::WORK}) {
      if (!in.name.ends_with(args.text("only"))
          || (kind == Step::WORK && !in.can_await))
        continue;
      Step step;
      step.set_kind(kind);
      recovery_of(in, step);
      auto batch = time_of(in, step, 50);
      if (!batch)
        fail("requests have failed without overload");
      auto capacity = 50 / batch->count();
      std::printf("| %s | %s | %.0f ", in.name.c_str(),
                  kind == Step::WORK ? "awaits" : "works", capacity);
      load::seconds recovery{0};
      for (int factor : {3, 5}) {
        load::seconds length{args.number("seconds", 4)};
        auto answered = offer(in, step, factor * capacity, length);
        recovery = std::max(recovery, recovery_of(in, step));
        std::printf("| %.2f ", answered / capacity);
      }
      std::printf("| %.0f |\n", recovery / 1ms);
      std::fflush(stdout);
    }
}

// -- a move -------------------------------------------------------------------

/// Moves the partition of a key that is read without a pause.
double longest_read_ms(troupe::node& node, bool has_waiting_handler) {
  auto workers = node.proxy_region<worker>();
  auto partition = workers.partition_of(hot_key);
  std::string key = "k";
  while (workers.partition_of(key) != partition)
    key += '+';
  auto owner = [&] { return node.view().owner(worker::name, partition); };
  auto from = owner();
  auto to = from;
  for (troupe::partition_id other = 0; to == from; ++other)
    to = node.view().owner(worker::name, other);
  if (has_waiting_handler)
    workers.ask(hot_key, taking<Work>(1500ms)).then([](const reply<Sum>& x) {
      if (!x)
        fail("the waiting handler has failed");
    });
  std::this_thread::sleep_for(100ms);
  std::jthread move{[&] {
    troupe::chaos::http_client{node.http_address()}.post(
        "/v1/moves",
        std::format(R"({{"region":"worker","partition":{},"to":"{}"}})",
                    partition, *to));
  }};
  load::seconds longest{0};
  for (auto end = steady_clock::now() + 2s; steady_clock::now() < end;) {
    auto sent = steady_clock::now();
    if (!workers.ask(key, Peek{}).get())
      fail("a read has failed");
    longest = std::max<load::seconds>(longest, steady_clock::now() - sent);
  }
  if (owner() != to)
    fail("the partition has not moved");
  return longest / 1ms;
}

void report_move(troupe::node& node, const arguments& args) {
  std::vector<double> without, with;
  for (auto round = args.count("rounds", 9); round > 0; --round) {
    without.push_back(longest_read_ms(node, false));
    with.push_back(longest_read_ms(node, true));
  }
  std::printf("Longest read in a move: %.1f ms\n"
              "Longest read in a move with a waiting handler: %.1f ms\n",
              median(without), median(with));
}

// -- many open asks -----------------------------------------------------------

double cpu_us_per_ask(troupe::node& node, int at_once) {
  constexpr int total = 64'000;
  Sum count;
  count.set_total(at_once);
  auto began = std::clock();
  for (int done = 0; done < total; done += at_once)
    if (auto result = node.ask<worker>(hot_key, count).get();
        !result || result->total() != at_once)
      fail("asks have failed");
  return static_cast<double>(std::clock() - began) * 1e6 / CLOCKS_PER_SEC
         / total;
}

void report_when_all(troupe::node& node, const arguments& args) {
  std::vector<double> few, many;
  for (auto round = args.count("rounds", 5); round > 0; --round) {
    few.push_back(cpu_us_per_ask(node, 1'000));
    many.push_back(cpu_us_per_ask(node, 64'000));
  }
  std::printf("CPU per ask in a `when_all` of 1,000: %.1f µs\n"
              "CPU per ask in a `when_all` of 64,000: %.1f µs\n",
              median(few), median(many));
}

} // namespace

int main(int argc, char** argv) {
  arguments args{argc, argv};
  const std::map<std::string, decltype(&report_move)> reports{
      {"overload", report_overload},
      {"move", report_move},
      {"when_all", report_when_all}};
  if (!reports.contains(args.role()))
    fail("name overload, move or when_all");
  auto set_up = [](troupe::node& node) {
    node.spawn_region<sleeper_actor>({.partitions = 3});
    node.spawn_region<worker_actor>({.partitions = 48});
    node.spawn_region<relay_actor>({.partitions = 12});
    node.host<cell>({.partitions = 12});
  };
  with_three_nodes(set_up, [&](troupe::node& node) {
    std::this_thread::sleep_for(3s); // for the placement
    reports.at(args.role())(node, args);
  });
}
