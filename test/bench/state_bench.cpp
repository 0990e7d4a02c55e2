// The durable class and the timers of partition actors. Three nodes run in this
// process.
//
//   bench_state events [--rounds 7]
//   bench_state memory
//   bench_state move [--rounds 7]
#include <malloc.h>

#include <cstdio>
#include <format>
#include <semaphore>

#include <test/chaos/harness/http_client.hpp>
#include <test/protos/alarms.pb.h>

#include "three_nodes.hpp"

namespace {

using namespace alarms;
using namespace compare;
using namespace std::chrono_literals;
using key_type = const std::string&;
using steady = std::chrono::steady_clock;

Sum sum_of(std::int64_t value) {
  Sum out;
  out.set_value(value);
  return out;
}

struct by_class {
  static constexpr auto name = "class";
  using api = troupe::messages<Sum(Add)>;
};
struct by_hooks : by_class {
  static constexpr auto name = "hooks";
};

struct class_actor : troupe::durable_partition<by_class, Sums> {
  using durable_partition::durable_partition;

  static std::int64_t apply(Sums& all, key_type key, const Add& m) {
    return (*all.mutable_by_key())[key] += m.by();
  }
  Sum on(key_type key, const Add& m) { return sum_of(persist(key, m)); }
};

struct hook_actor : troupe::typed_partition<by_hooks, Sums> {
  hook_actor(caf::actor_config& cfg, troupe::partition_context context)
      : typed_partition(cfg, std::move(context)) {
    on_event([this](key_type key, const Add& m) {
      last = (*state.mutable_by_key())[key] += m.by();
    });
  }
  Sum on(key_type key, const Add& m) {
    persist(key, m);
    return sum_of(last);
  }

  std::int64_t last = 0;
};

/// `Add` gives it that many timers, or that many keys of state.
template <bool HasTimers, bool IsDurable>
struct holder {
  static constexpr auto name = HasTimers ? (IsDurable ? "timers-d" : "timers")
                                         : (IsDurable ? "keys-d" : "keys");
  using api = troupe::messages<Sum(Add), Sum(Read)>;

  struct actor : troupe::typed_partition<holder, Sums> {
    actor(caf::actor_config& cfg, troupe::partition_context context)
        : troupe::typed_partition<holder, Sums>(cfg, std::move(context)) {
      this->on_event([this](key_type key, const Reset&) {
        (*this->state.mutable_by_key())[key] = 1;
      });
    }
    Sum on(key_type prefix, const Add& m) {
      for (std::int64_t i = 0; i < m.by(); ++i) {
        auto key = std::format("{}-{:04}", prefix, i);
        if (HasTimers)
          this->set_timer(key, "turn", 1h + i * 7919 % 1000 * 1s, Read{});
        else
          this->persist(key, Reset{});
      }
      return {};
    }
    Sum on(key_type, const Read&) const { return {}; }
  };

  static void spawn(troupe::node& node) {
    node.spawn_region<actor>({.partitions = 1,
                              .durability = IsDurable
                                                ? troupe::durability::replicated
                                                : troupe::durability::none});
  }
  static void fill(troupe::node& node, int thousands) {
    Add thousand;
    thousand.set_by(1000);
    for (int i = 0; i < thousands; ++i)
      node.ask<holder>(std::format("user-{:04}", i), thousand).get().value();
  }
};

template <class R>
double events_per_second(troupe::node& node) {
  constexpr int outstanding = 1024, count = 200'000;
  std::counting_semaphore<> room{outstanding};
  Add one;
  one.set_by(1);
  auto began = steady::now();
  for (int i = 0; i < count + outstanding; ++i)
    if (room.acquire(); i < count)
      node.ask<R>(std::to_string(i % 1000), one)
          .then([&](const troupe::reply<Sum>& done) {
            if (!done)
              fail(done.why());
            room.release();
          });
  return count / std::chrono::duration<double>(steady::now() - began).count();
}

void compare_events(int rounds) {
  with_three_nodes(
      [](troupe::node& node) {
        node.spawn_region<class_actor>({.partitions = 6});
        node.spawn_region<hook_actor>(
            {.partitions = 6, .durability = troupe::durability::replicated});
      },
      [&](troupe::node& node) {
        std::vector<double> classes, hooks, ratios;
        for (int round = 0; round <= rounds; ++round) {
          auto first = events_per_second<by_class>(node);
          auto second = events_per_second<by_hooks>(node);
          if (round == 0)
            continue;
          classes.push_back(first);
          hooks.push_back(second);
          ratios.push_back(first / second);
        }
        std::printf("Events/s of `durable_partition`, and of the hooks: "
                    "%s and %s (%.2f)\n",
                    grouped(median(classes)).c_str(),
                    grouped(median(hooks)).c_str(), median(ratios));
      });
}

void measure_memory() {
  using timers = holder<true, false>;
  with_three_nodes(timers::spawn, [](troupe::node& node) {
    auto used = [] {
      auto heap = ::mallinfo2();
      return static_cast<double>(heap.uordblks + heap.hblkhd);
    };
    node.ask<timers>("", Read{}).get().value();
    auto before = used();
    timers::fill(node, 1000);
    std::printf("Memory per timer, with a key of 14 bytes and a name of 4: "
                "%.0f bytes\n",
                (used() - before) / 1e6);
  });
}

/// The longest wait of a read while the partition moves, in milliseconds.
template <class R>
double pause_of_move(troupe::node& node) {
  auto owner = [&] { return node.view().owner(R::name, 0).value_or(""); };
  auto from = owner();
  std::string to;
  for (auto view = node.view(); auto& one : view.members())
    if (one.name != from)
      to = one.name;
  std::jthread command{[&] {
    troupe::chaos::http_client{node.http_address()}.post(
        "/v1/moves", std::format(R"({{"region":"{}","partition":0,"to":"{}"}})",
                                 R::name, to));
  }};
  std::chrono::duration<double, std::milli> longest{0};
  for (bool has_moved = false; !has_moved;) {
    has_moved = owner() == to;
    auto asked = steady::now();
    node.ask<R>("", Read{}).get().value();
    longest = std::max<decltype(longest)>(longest, steady::now() - asked);
    std::this_thread::sleep_for(200us);
  }
  return longest.count();
}

template <bool IsDurable>
void compare_moves(int rounds) {
  using timers = holder<true, IsDurable>;
  using keys = holder<false, IsDurable>;
  with_three_nodes(
      [](troupe::node& node) {
        timers::spawn(node);
        keys::spawn(node);
      },
      [&](troupe::node& node) {
        timers::fill(node, 100);
        keys::fill(node, 100);
        std::vector<double> with_timers, with_keys;
        for (int round = 0; round < rounds; ++round) {
          with_timers.push_back(pause_of_move<timers>(node));
          with_keys.push_back(pause_of_move<keys>(node));
        }
        std::printf("Pause of a %s move with timers, and with keys: "
                    "%.0f and %.0f ms (%.2f)\n",
                    IsDurable ? "durable" : "non-durable", median(with_timers),
                    median(with_keys), median(with_timers) / median(with_keys));
      });
}

} // namespace

int main(int argc, char** argv) {
  const arguments args{argc, argv};
  auto rounds = static_cast<int>(args.count("rounds", 7));
  if (args.role() == "events") {
    compare_events(rounds);
  } else if (args.role() == "memory") {
    measure_memory();
  } else if (args.role() == "move") {
    compare_moves<false>(rounds);
    compare_moves<true>(rounds);
  } else {
    fail("name events, memory or move");
  }
}
