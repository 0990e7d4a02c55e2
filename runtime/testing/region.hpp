#pragma once

#include <memory>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include <caf/message.hpp>

#include <troupe/actors/router/router.hpp>
#include <troupe/runtime/testing/cluster.hpp>

namespace troupe::testing {

/// A request on its way. Good as long as its cluster.
class answer {
public:
  bool ready() const;
  /// RUNS until it is there.
  const answer& wait() const;
  /// RUNS. The code of the error it was answered with; none: no error, or one
  /// of the user's.
  errc code() const;
  /// RUNS. Whether it was answered, and not with an error.
  bool ok() const;
  /// RUNS. The error's text, or nothing.
  std::string error() const;
  /// RUNS. Throws `refused` for an error and for an answer of another type.
  template <class T>
  T get() const {
    auto& content = checked(std::is_void_v<T>);
    if constexpr (!std::is_void_v<T>) {
      if (!content.template match_elements<T>())
        other_type(content);
      return content.template get_as<T>(0);
    }
  }

  struct shared; // for `runtime/testing/` alone
  explicit answer(std::shared_ptr<shared> state) : state_(std::move(state)) {}

private:
  const caf::message& checked(bool any) const;
  [[noreturn]] void other_type(const caf::message& content) const;

  std::shared_ptr<shared> state_;
};

/// A region of a simulated cluster. Cheap to copy; good as long as its cluster.
///
/// A key is a std::string, or a `troupe::to_partition` to name the partition.
class region {
public:
  const std::string& name() const { return name_; }

  /// The node's router, as `troupe::region::router`; for actors of the test's
  /// own, spawned in that node's system. Another one after each start.
  const caf::actor& router(std::size_t node) const;
  /// The same for an actor: `router(self->system())`.
  const caf::actor& router(const caf::actor_system& of_node) const;

  // -- messages, by way of a node's router ------------------------------------

  /// Time does not pass: nothing was processed when it returns.
  template <class Key, class... Ts>
  void tell(std::size_t node, Key key, Ts... xs) const {
    send(node, caf::make_message(name_key(std::move(key)), std::move(xs)...));
  }
  template <class Key, class... Ts>
  answer request(std::size_t node, Key key, Ts... xs) const {
    return send_request(
        node, caf::make_message(name_key(std::move(key)), std::move(xs)...));
  }
  /// RUNS until the answer is there.
  template <class T = void, class Key, class... Ts>
  T ask(std::size_t node, Key key, Ts... xs) const {
    return request(node, std::move(key), std::move(xs)...).template get<T>();
  }

  /// The node's program names keys, as by `troupe::region::set_keys`; one that
  /// has started again has named none. Time does not pass.
  void set_keys(std::size_t node, key_weights all) const;

  // -- where its partitions are -----------------------------------------------

  std::uint32_t partitions() const;
  partition_id partition_of(const std::string& key) const;
  /// The node that owns it as far as the newest map says; none: no one.
  std::optional<std::size_t> owner(partition_id p) const;
  std::optional<std::size_t> owner(const std::string& key) const {
    return owner(partition_of(key));
  }
  /// Durable: the nodes whose disks have all that it acknowledged.
  std::vector<std::size_t> keepers(partition_id p) const;
  /// Those that have anything of it: also learners, and keepers of before.
  std::vector<std::size_t> disks(partition_id p) const;
  troupe::epoch epoch(partition_id p) const;
  troupe::stage stage(partition_id p) const;
  /// RUNS until the leader has begun the move, which `settle` or `run_until`
  /// wait for.
  void move(partition_id p, std::size_t to) const;
  void move(const std::string& key, std::size_t to) const {
    move(partition_of(key), to);
  }
  /// The same for a durable one of which no keeper is up: it goes on from the
  /// newest copy that is left, as with `troupectl move --accept-loss`.
  void accept_loss(partition_id p, std::size_t to) const;
  /// Or it begins with nothing, as with `troupectl move --empty`.
  void start_empty(partition_id p, std::size_t to) const;
  /// RUN until the map has the change, as the commands of `troupectl` do.
  void suspend(partition_id p) const { ask_to_suspend(p, false); }
  void resume(partition_id p) const { ask_to_suspend(p, true); }

  /// RUNS until the map has the new target of a region of entities, as
  /// `troupectl region --partitions`. The splits follow while it `is_growing`.
  void grow_to(std::uint32_t count) const;
  bool is_growing() const;
  /// RUNS until the map has it, as `troupectl region --copies-min`.
  void set_copies_min(std::uint32_t copies) const;
  /// RUNS until the map has it: as `troupectl region --roles`.
  void set_roles(const std::vector<std::string>& roles) const;

  // -- checks -----------------------------------------------------------------

  /// RUNS. Replays the log of each durable partition into a new actor, and
  /// compares the results of `on_save`. Throws `replay_mismatch` if they
  /// differ, which means that a crash would change the state. Call it after
  /// each step of a test, because a later snapshot or move can hide the
  /// mistake.
  void verify_replay() const { compare_replays(nullptr); }
  /// The same for snapshots of this protobuf type. It names the fields that
  /// differ, and ignores the order of maps and repeated fields.
  template <std::derived_from<google::protobuf::Message> State>
  void verify_replay() const {
    compare_replays(&State::default_instance());
  }

private:
  friend class cluster;
  region(cluster::impl& all, std::string name)
      : all_(&all), name_(std::move(name)) {}

  static std::string name_key(std::string key) { return key; }
  static to_partition name_key(to_partition key) { return key; }
  void compare_replays(const google::protobuf::Message* type) const;
  void ask_to_suspend(partition_id p, bool resume) const;
  void ask_to_move(partition_id p, std::size_t to, bool accept_loss) const;
  void send(std::size_t node, caf::message what) const;
  answer send_request(std::size_t node, caf::message what) const;

  cluster::impl* all_;
  std::string name_;
};

/// A typed region of a simulated cluster.
template <class R>
class typed_region : public region {
public:
  explicit typed_region(region untyped) : region(std::move(untyped)) {}

  /// The handle that the node's program would have, for actors in its system.
  /// Another one after each start.
  troupe::typed_region<R> on(std::size_t node) const {
    return troupe::typed_region<R>{{name(), router(node)}};
  }
};

template <troupe::detail::typed_partition_class Actor, class... Ts>
typed_region<typename Actor::declaration>
cluster::spawn_region(region_options options, Ts... xs) {
  using declared = typename Actor::declaration;
  return typed_region<declared>{host(
      declared::name, troupe::detail::hosted_options<Actor>(std::move(options)),
      troupe::detail::make_typed_factory<Actor>(
          troupe::detail::handled_messages<declared>{}, std::move(xs)...))};
}

template <troupe::detail::partition_function F>
region cluster::spawn_region(const std::string& name, F f,
                             region_options options) {
  return host(name,
              troupe::detail::options_for<troupe::detail::self_of<F>>(
                  std::move(options)),
              troupe::detail::make_partition_factory(std::move(f)));
}

template <class Actor, class... Ts>
requires(!troupe::detail::typed_partition_class<Actor>)
    region cluster::spawn_region(const std::string& name,
                                 region_options options, Ts... xs) {
  return host(
      name, troupe::detail::options_for<Actor>(std::move(options)),
      troupe::detail::make_partition_class_factory<Actor>(std::move(xs)...));
}

} // namespace troupe::testing
