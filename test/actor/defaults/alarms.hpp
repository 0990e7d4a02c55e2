#pragma once

#include <map>
#include <stdexcept>
#include <string>

#include <test/catch.hpp>
#include <test/protos/alarms.pb.h>
#include <troupe/testing.hpp>

/// Partition actors with sums and timers.
namespace alarms {

using namespace std::chrono_literals;
using std::chrono::milliseconds;
using troupe::errc;
using troupe::reply;
using troupe::task;
using troupe::test::has_text;
using troupe::testing::cluster;
using key_type = const std::string&;

inline const troupe::region_options in_memory{
    .partitions = 1, .durability = troupe::durability::none};
inline const troupe::region_options durable{
    .partitions = 1, .durability = troupe::durability::replicated};

inline Add add(std::int64_t by) {
  Add out;
  out.set_by(by);
  return out;
}
inline Sum sum(std::int64_t value) {
  Sum out;
  out.set_value(value);
  return out;
}
inline Sum sum(const Sums& all, key_type key) {
  auto found = all.by_key().find(key);
  return sum(found == all.by_key().end() ? 0 : found->second);
}
inline Arm arm(const std::string& name, milliseconds delay) {
  Arm out;
  out.set_name(name);
  out.set_delay_ms(static_cast<std::uint32_t>(delay.count()));
  out.mutable_ring()->set_name(name);
  return out;
}
inline Sleep sleep_of(std::uint32_t ms) {
  Sleep out;
  out.set_ms(ms);
  return out;
}

inline std::size_t next_node(const troupe::testing::region& of) {
  return (of.owner(0u).value() + 1) % 3;
}
inline void move_on(cluster& c, const troupe::testing::region& which) {
  which.move(0u, next_node(which));
  c.settle();
}
inline void crash_owner(cluster& c, const troupe::testing::region& of) {
  auto owner = of.owner(0u).value();
  c.crash(owner);
  c.run_for(5s);
  c.start(owner);
  c.settle();
}

struct counter {
  static constexpr auto name = "counter";
  using api = troupe::messages<Sum(Add), Sum(Read)>;
};

struct durable_counter : troupe::durable_partition<counter, Sums> {
  using durable_partition::durable_partition;

  static std::int64_t apply(Sums& all, key_type key, const Add& m) {
    return (*all.mutable_by_key())[key] += m.by();
  }
  Sum on(key_type key, const Add& m) { return sum(persist(key, m)); }
  Sum on(key_type key, const Read&) const { return sum(state, key); }
};

/// Changes its state without events.
struct plain_counter : troupe::typed_partition<counter, Sums> {
  using typed_partition::typed_partition;

  Sum on(key_type key, const Add& m) {
    return sum((*state.mutable_by_key())[key] += m.by());
  }
  Sum on(key_type key, const Read&) const { return sum(state, key); }
};

struct sleeper {
  static constexpr auto name = "sleeper";
  using api = troupe::messages<Sum(Sleep)>;
};

/// It never moves: only node 3 has its role.
struct sleeper_actor : troupe::typed_partition<sleeper> {
  using typed_partition::typed_partition;
  using promise = caf::typed_response_promise<Sum>;

  caf::behavior make_behavior() override {
    return {[this](int id) { asleep.extract(id).mapped().deliver(Sum{}); }};
  }
  promise on(key_type, const Sleep& m) {
    delayed_send(this, milliseconds{m.ms()}, ++last);
    return asleep[last] = make_response_promise<Sum>();
  }

  int last = 0;
  std::map<int, promise> asleep;
};

struct bell {
  static constexpr auto name = "bell";
  using api = troupe::messages<void(Arm), void(Disarm), Sum(Read)>;
};

inline bool bells_fail = false;
inline bool bells_fail_to_stop = false;
inline int rings_begun = 0;

struct bell_actor : troupe::typed_partition<bell, Sums> {
  bell_actor(caf::actor_config& cfg, troupe::partition_context context)
      : typed_partition(cfg, std::move(context)) {
    on_event([this](key_type key, const Ring& m) {
      ++(*state.mutable_by_key())[key + '/' + m.name()];
    });
    before_stop([] {
      if (bells_fail_to_stop)
        throw std::runtime_error{"not now"};
    });
  }

  void on(key_type key, const Arm& m) {
    milliseconds delay{m.delay_ms()};
    SlowRing slow;
    *slow.mutable_ring() = m.ring();
    if (m.repeats())
      set_repeating_timer(key, m.name(), delay, m.ring());
    else if (m.waits())
      set_timer(key, m.name(), now() + delay, slow);
    else
      set_timer(key, m.name(), delay, m.ring());
    if (m.throws())
      throw std::runtime_error{"as asked"};
  }
  task<void> on(key_type key, const Disarm& m) {
    if (m.after_ms() > 0)
      *co_await ask<sleeper>(key, sleep_of(m.after_ms()));
    cancel_timer(key, m.name());
  }
  /// The sum of all timers whose "KEY/NAME" begins with the key.
  Sum on(key_type key, const Read&) const {
    std::int64_t total = 0;
    for (auto& [name, count] : state.by_key())
      total += name.starts_with(key) ? count : 0;
    return sum(total);
  }

  reply<void> on(key_type key, const Ring& m) {
    ++rings_begun;
    auto failure = bells_fail ? m.failure() : Ring::NONE;
    if (failure == Ring::REJECT)
      return troupe::reject{"as asked"};
    if (failure != Ring::THROW)
      persist(key, m);
    if (failure != Ring::NONE)
      throw std::runtime_error{"as asked"};
    return {};
  }
  task<void> on(key_type key, const SlowRing& m) {
    bool fails = bells_fail && m.ring().failure() == Ring::ASK_FAILS;
    *co_await ask<sleeper>(key, sleep_of(m.ring().sleep_ms()))
         .timeout(fails ? 1ms : 30s);
    *on(key, m.ring());
  }
};

/// Bells on the nodes 0 to 2. Node 3 has the sleepers, and asks.
struct belfry : cluster {
  explicit belfry(bool is_durable, std::uint32_t partitions = 1,
                  std::uint64_t seed = 1)
      : cluster(4, options(seed)),
        bells(spawn_region<bell_actor>(
            {.partitions = partitions,
             .roles = {"bells"},
             .durability = (is_durable ? durable : in_memory).durability})) {
    bells_fail = bells_fail_to_stop = false;
    rings_begun = 0;
    spawn_region<sleeper_actor>({.partitions = 1, .roles = {"sleeps"}});
    settle();
  }

  template <class M>
  void send(const M& message, key_type key = "k") {
    via(3).ask<bell>(key, message).get().value();
  }
  std::int64_t rung(key_type key = "k") {
    return via(3).ask<bell>(key, Read{}).get()->value();
  }

  const troupe::testing::region bells;

private:
  static troupe::testing::cluster_options options(std::uint64_t seed) {
    troupe::testing::node_traits rings{.roles = {"bells"}};
    return {.seed = seed,
            .nodes = {rings, rings, rings, {.roles = {"sleeps"}}}};
  }
};

} // namespace alarms
