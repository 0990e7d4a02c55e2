#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>

#include <troupe/actors/plane/node/view_feed.hpp>
#include <troupe/actors/scheduling/module.hpp>
#include <troupe/cluster/map/error.hpp>
#include <troupe/cluster/placement/strategy.hpp>
#include <troupe/proto/map.pb.h>
#include <troupe/runtime/entity/access.hpp>
#include <troupe/runtime/node_options.hpp>
#include <troupe/runtime/region.hpp>
#include <troupe/runtime/typed/typed_hosting.hpp>
#include <troupe/runtime/typed/typed_region.hpp>

namespace troupe {

/// What happens in the cluster, as a message to subscribers.
using event = proto::Event;

/// One process of a cluster: its actor system, its links to other nodes, its
/// member of the coordinator group, and the partitions it owns.
///
/// Made, told its regions, started, and at the end stopped; once. Destroy it
/// before `main` returns: CAF's actor system cannot end among statics. It is of
/// no use behind a fork; until such a child calls exec or ends, it shares the
/// ports and the lock of the data directory.
///
/// Errors:  `start` says what is wrong and what to do; afterwards `wait` says
///          when the node must not go on, and why: then call `stop`.
/// Threads: any, but `start`, `stop` and the destructor belong to one.
class node : public entities::host_access<node>,
             public detail::subscriber_access<node> {
public:
  explicit node(node_options options = {});
  /// A node in the program's own actor system, which must outlive it. Load
  /// `troupe::module` into that system, or messages cost two to three times as
  /// much. `options.configure_caf` must be empty.
  explicit node(caf::actor_system& system, node_options options = {});
  /// Without a stop before it this is `stop_kind::now`. Waits until its
  /// partition actors have ended. If the node has a system of its own, it also
  /// waits for the actors that the program has spawned there.
  ~node();
  node(const node&) = delete;
  node& operator=(const node&) = delete;

  // -- regions ----------------------------------------------------------------

  /// Hosts a region: `f` is `caf::behavior f(troupe::partition*)`, or takes a
  /// `troupe::stateful_partition<State>*`. Before or after `start`. A second
  /// call with the name takes the place of the first for actors that start from
  /// then on, unless it is refused.
  template <detail::partition_function F>
  region spawn_region(const std::string& name, F f,
                      region_options options = {}) {
    return host(name,
                detail::options_for<detail::self_of<F>>(std::move(options)),
                detail::make_partition_factory(std::move(f)));
  }

  /// Hosts a region whose partitions are actors of a class.
  template <class Actor, class... Ts>
  requires(!detail::typed_partition_class<Actor>) region
      spawn_region(const std::string& name, region_options options = {},
                   Ts... xs) {
    return host(name, detail::options_for<Actor>(std::move(options)),
                detail::make_partition_class_factory<Actor>(std::move(xs)...));
  }

  /// Hosts a typed region; see `typed_partition`. Its constructor gets `xs`.
  template <detail::typed_partition_class Actor, class... Ts>
  auto spawn_region(region_options options = {}, Ts... xs) {
    using declared = typename Actor::declaration;
    return typed_region<declared>{
        host(declared::name, detail::hosted_options<Actor>(std::move(options)),
             detail::make_typed_factory<Actor>(
                 detail::handled_messages<declared>{}, std::move(xs)...))};
  }

  /// This program has called `spawn_region` with that name, and this node has
  /// not refused it. The cluster may yet: an event says so.
  bool hosts(const std::string& region) const;

  /// Sends to a region that other nodes host, with the same options; it may
  /// leave out `durability`. Of one
  /// that this node hosts it is the same as `spawn_region` returned.
  region proxy_region(const std::string& name, region_options options = {});
  /// The same for the typed region that `R` declares.
  template <class R>
  typed_region<R> proxy_region(region_options options = {}) {
    return typed_region<R>{
        proxy_region(R::name, detail::declared_options<R>(std::move(options)))};
  }

  // `ask`, `ask_all` and `tell` are in call/ask_access.hpp.

  /// A strategy of the user's own, for regions that name it. Every node has to
  /// add the same one, before `start`. While it throws or its answer is wrong,
  /// the region gets no new owners; it is asked again after 1 to 30 s.
  void add_strategy(const std::string& name, placement_function place);

  // -- the program's own actors -----------------------------------------------

  // `subscribe`, `unsubscribe`, `watch` and `unwatch` are in
  // typed/subscriber_access.hpp.
  using subscriber_access::subscribe;

  /// A name for the actor that can be sent, stored and moved with a state. It
  /// holds until the actor exits or this node stops. After `start`.
  Address address_of(const any_actor& actor);
  /// A handle that takes one-way messages, at most once. `monitor` reports the
  /// actor's exit, and the loss of its node. After `start`.
  caf::actor resolve(const Address& address);

  // -- entities ---------------------------------------------------------------
  //
  // `host`, `proxy`, `provide`, `mirror`, `call`, `find` and the others are in
  // entity/access.hpp.

  using host_access::host;

  /// Names an outlet, so that entities can `send_to` it. Call it on every node
  /// that hosts them, before `start`.
  void add_outlet(const std::string& name, caf::actor outlet);

  // -- life -------------------------------------------------------------------

  /// Returns once this node is a member and the map says so; that can take as
  /// long as the other founders do.
  ///
  /// It leaves signals alone but for SIGPIPE: whoever reads what the process
  /// prints may go, and that must not end it. So a handler that does nothing is
  /// set, unless the program has set one or ignores it; programs that it starts
  /// have the system's.
  [[nodiscard]] failure start();

  enum class stop_kind {
    drain,   // give everything away first, then leave
    restart, // keep the partitions: their states wait in the data directory
    now,     // as a crash, but tidy
  };

  /// Ends the node. A drain takes as long as its partitions need to move; what
  /// no other node can take is saved in its data directory, if it has one.
  /// In one of its partitions this is `request_stop`.
  void stop(stop_kind how = stop_kind::drain);

  /// After `stop`: waits up to `stop_deadline` for the threads of effects,
  /// mirrors and reads, as the destructor does. False: some thread has hung.
  /// The node's memory then stays, and `std::_Exit` is the safe way to end the
  /// process.
  [[nodiscard]] bool finish();

  /// After a drain, while other nodes go on: whether it has left partitions
  /// on its disk that none of these has. Then keep the data directory.
  /// After any stop: whether the disk has failed, perhaps while it saved, or
  /// has damage with which the node will not start again. After `finish`, also
  /// the threads that have hung.
  failure left_behind() const;

  struct end {
    stop_kind how = stop_kind::drain;
    failure why; // code none: asked for
  };

  /// Asks `wait` to return. May be called in a signal handler.
  void request_stop(stop_kind how = stop_kind::drain) noexcept;

  /// Waits until a stop is asked for: by `request_stop`, by the cluster (an
  /// announced restart), or because the node must not go on.
  end wait();

  /// What came of a `reload`; options by their names.
  struct reloaded {
    failure why = {}; // code none: all is well
    std::vector<std::string> taken = {};
    std::vector<std::string> waiting = {}; // for a restart
  };

  /// Reads again what `read_options` has read, after `start`. What can change
  /// while the node runs does; the rest waits for a restart. A file with a
  /// mistake changes nothing. If a file that it names cannot be used, other
  /// options are `taken` all the same.
  reloaded reload();

  /// Asks `wait` to do that. May be called in a signal handler.
  void request_reload() noexcept;

  // -- what it has ------------------------------------------------------------

  caf::actor_system& system();
  /// With the true port. After `start`.
  std::string address() const;
  std::string http_address() const;
  /// The same for people, "https://127.0.0.1:8101/"; empty: there is none.
  std::string http_url() const;
  /// Before `start`, only a name that the options give.
  std::string name() const;
  /// The lowest release number among the members. It is 0 before `start`.
  std::uint32_t cluster_release() const;

  /// The members and owners as this node knows them. Empty before it has
  /// joined.
  cluster_view view() const;
  /// Sends `(troupe::cluster_view, troupe::event)` to `who`: first the current
  /// view with an empty event, as soon as the node has joined, and then each
  /// cluster event with the view after its change. An observer that is 4096
  /// messages behind, or whose node has missed events, gets the newest view
  /// with an event of the kind `gap` instead.
  void observe(const caf::actor& who);
  /// The same for a function, whose calls run one at a time and must not block.
  void observe(std::function<void(const cluster_view&, const event&)> f);

  /// Sends every event from now on to `who`, as a message (troupe::event), in
  /// the order of their numbers: the cluster's, and those of this node alone,
  /// which include a dead letter for each message that reached nobody. An event
  /// of the kind `gap` replaces those that it misses, as for an observer.
  /// A second call for the same actor changes nothing.
  void subscribe(const caf::actor& who);

  class impl; // the parts; for `runtime/` alone

private:
  friend class outlet_tally;
  friend class program;
  friend host_access;
  friend caller_access;
  friend ask_access;
  friend subscriber_access;
  calls::ask_origin asks();
  subscription_port& subscriptions();
  entities::call_port& entity_port();
  region add_entity(const entities::entity_type& type,
                    const entity_options& options, entities::presence role);
  void add_effect(const entities::effect& function);
  void add_mirror(std::string_view region, std::string_view name,
                  const entities::effect& function);
  region host(const std::string& name, region_options options,
              partition_factory make);

  std::unique_ptr<impl> impl_;
};

} // namespace troupe
