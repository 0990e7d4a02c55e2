#pragma once

#include <troupe/cluster/link/path_finder.hpp>

#include "world.hpp"

namespace troupe::sim {

/// Runs a `path_finder` for each link. Without this, a cut has no detour, as
/// between nodes of earlier releases.
class detours {
public:
  explicit detours(world& in) : world_(in) { tick(); }

  std::size_t taken = 0;

private:
  struct link_state {
    explicit link_state(const link::settings& times) : finder(times) {}

    link::path_finder finder;
    node_id via;
    boot_time heard{};
  };

  void tick() {
    auto nodes = world_.nodes();
    for (auto* a : nodes)
      for (auto* b : nodes)
        if (a->id() < b->id())
          tick(a->id(), b->id());
    world_.net().heal({}, {}); // frames that waited for a path go on
    world_.time().after(std::chrono::milliseconds{100}, [this] { tick(); });
  }

  void tick(node_id a, node_id b) {
    using step = link::path_finder::step;
    auto now = world_.time().now();
    auto& net = world_.net();
    auto [at, is_new] = links_.try_emplace({a, b}, times_);
    auto& one = at->second;
    auto connect = [&](node_id via) {
      if (!net.has_path(a, b, via))
        return;
      net.set_path(a, b, one.via = via);
      one.finder.connected(now, via);
      taken += via ? 1 : 0;
    };
    if (is_new || now - one.heard >= times_.silence_timeout)
      connect({}); // the ordinary dial
    if (net.has_path(a, b, one.via))
      one.heard = now;
    switch (one.finder.tick(now, one.heard, world_.luck().one_in(2))) {
    case step::probe:
      if (auto* relay = world_.any(
              [&](sim_node& x) { return net.has_path(a, b, x.id()); }))
        one.finder.answered(now, relay->id(), now);
      else
        free_hops(a, b);
      return;
    case step::take_detour:
      return connect(one.finder.relay());
    case step::check_direct:
      return one.finder.checked(now, net.has_path(a, b, {}));
    case step::take_direct:
      return connect({});
    case step::none:
      return;
    }
  }

  // An answer that crosses a detoured link ends its probation.
  void free_hops(node_id a, node_id b) {
    for (auto* relay : world_.nodes())
      if (auto via = relay->id();
          world_.net().reachable(a, via) && world_.net().reachable(via, b))
        for (auto end : {a, b})
          if (auto hop = links_.find(std::minmax(end, via));
              hop != links_.end())
            hop->second.finder.end_probation();
  }

  world& world_;
  link::settings times_;
  std::map<std::pair<node_id, node_id>, link_state> links_;
};

} // namespace troupe::sim
