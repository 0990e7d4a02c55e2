#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <stdexcept>
#include <string>
#include <type_traits>
#include <vector>

#include <caf/actor.hpp>
#include <caf/actor_cast.hpp>
#include <caf/actor_system.hpp>
#include <caf/detail/type_traits.hpp>

#include <troupe/actors/partition/partition.hpp>
#include <troupe/actors/partition/protobuf_partition.hpp>
#include <troupe/actors/router/region.hpp>
#include <troupe/actors/router/router.hpp>
#include <troupe/cluster/map/types.hpp>
#include <troupe/runtime/ordinal.hpp>

namespace troupe {

/// What all nodes that know the region must agree on.
struct region_options {
  std::uint32_t partitions = 64;
  /// balanced, rendezvous, round_robin, pinned, load, or a name given to
  /// `node::add_strategy`.
  std::string strategy = "balanced";
  std::map<std::string, std::string> strategy_options{};
  /// A node hosts the region only if it has all of these.
  std::vector<std::string> roles{};
  /// Process on while cut off from the cluster, and say degraded: gives up the
  /// single owner for that time.
  bool keep_running = false;
  /// What happens when a handler has not returned `stop_deadline` and
  /// `move_step` after its partition was told to stop, or to start. `wait`: the
  /// move is rolled back, a start goes on. `fence`: the partition starts
  /// elsewhere meanwhile, and only the epoch tells the two apart. `exit`: the
  /// process ends at once, with the status `exit_overrun`.
  overrun_policy overrun = overrun_policy::wait;
  /// What a handler that throws ends, beside its message. Each node's own: the
  /// others may have another.
  exception_policy on_exception = exception_policy::keep;
  /// For handlers that block, as on a database: the region's partitions share
  /// so many threads of their own, and stall no other actors. 0: they share
  /// those of all actors. Each node's own too.
  std::size_t blocking_threads = 0;
  /// `replicated`: what was acknowledged survives the end of any process. It is
  /// the default for a `durable_partition`; other actors need `on_event`.
  /// `none`: a crash loses the state. A new region whose actor has a state or
  /// timers must have one of the two. A proxy needs neither.
  std::optional<troupe::durability> durability{};
  /// The actor's state may be lost at any time, also in a move. It then needs
  /// no durability, no hooks and no data directory. Each node's own.
  bool disposable = false;
  /// Of a durable region: the nodes that keep a partition have an actor of it
  /// ready, with its state, so that no state has to be loaded after a crash.
  /// Takes the memory of the states once more on each. Each node's own.
  bool standby = false;
  /// Partitions that want nodes with a label: {"10-63", "gpu=a100"}.
  std::map<std::string, std::string> wants{};
  /// How long a partition without an owner waits for a node that has what it
  /// wants, or is not reserved for others. Then any node takes it, until there
  /// is one. `never`: none does.
  std::chrono::milliseconds spill = region_settings::spill_default;
  /// Of a durable region: how many disks have an event, at least, before it is
  /// acknowledged, once so many have the partition. Three do where none is lost
  /// or slow; 3 waits for them always. Of two hosts one fewer is enough.
  std::uint32_t copies_min = region_settings::copies_min_default;
  /// This process runs the partition of this number and no other, as
  /// `troupe::ordinal()` finds it: others are processes of their own, and the
  /// node has no cluster. Messages to other partitions are refused with
  /// `no_owner`.
  std::optional<ordinal> only{};
  /// Internal: set for entity types, from `entity_options::grows_to`.
  std::optional<std::uint32_t> entities_grow_to{};
  /// Internal: set for typed regions, from their declaration.
  const calls::region_api* api = nullptr;
  /// Internal: set from the type of the actor.
  struct actor_facts {
    bool has_state = false;
    bool has_timers = false;
    bool is_durable = false;
  } actor{};

  static constexpr std::chrono::milliseconds never = never_spills;
};

/// The status of a process that ended because a handler in it hangs.
inline constexpr int exit_overrun = 70;

namespace detail {

template <class F>
concept partition_function = requires {
  typename caf::detail::get_callable_trait<F>::type;
};

template <class Actor>
concept typed_partition_class = requires {
  typename Actor::declaration::api;
};

template <class State>
constexpr bool holds_state(const stateful_partition<State>*) {
  return !std::is_empty_v<State>;
}
constexpr bool holds_state(const partition*) {
  return false;
}

template <class Actor>
region_options options_for(region_options options) {
  options.actor.is_durable = requires {
    typename Actor::durable_state;
  };
  options.actor.has_state =
      options.actor.is_durable || holds_state(static_cast<Actor*>(nullptr));
  return options;
}

template <class F>
using self_of = std::remove_pointer_t<typename caf::detail::tl_head<
    typename caf::detail::get_callable_trait<F>::arg_types>::type>;

/// From `caf::behavior f(Self*)`, where Self is `partition` or a
/// `stateful_partition<State>`, to a factory.
template <class F>
partition_factory make_partition_factory(F f) {
  using args = typename caf::detail::get_callable_trait<F>::arg_types;
  static_assert(caf::detail::tl_size<args>::value == 1,
                "a partition function takes its self pointer");
  using self = self_of<F>;
  static_assert(std::is_base_of_v<partition, self>,
                "the self pointer is a troupe::partition* or a "
                "troupe::stateful_partition<State>*");
  return [f](caf::actor_system& sys, partition_context context) -> caf::actor {
    caf::actor_config cfg;
    cfg.init_fun = caf::actor_config::init_fun_type{
        [f](caf::local_actor* ptr) -> caf::behavior {
          return f(static_cast<self*>(ptr));
        }};
    return sys.spawn_impl<self, caf::no_spawn_options>(cfg, std::move(context));
  };
}

/// For a class that derives from `partition` and has its constructor's form,
/// with further arguments behind.
template <class Actor, class... Ts>
partition_factory make_partition_class_factory(Ts... xs) {
  static_assert(std::is_base_of_v<partition, Actor>);
  return [xs...](caf::actor_system& sys, partition_context context) {
    caf::actor_config cfg;
    return caf::actor{sys.spawn_impl<Actor, caf::no_spawn_options>(
        cfg, std::move(context), xs...)};
  };
}

} // namespace detail
} // namespace troupe
