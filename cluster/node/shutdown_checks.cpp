#include <troupe/cluster/node/shutdown_checks.hpp>

#include <algorithm>
#include <chrono>

#include <troupe/cluster/coordinator/replica_placement.hpp>

namespace troupe::shutdown_checks {

using namespace std::chrono_literals;

bool any_restarting(const node_core& core) {
  return any_restarting(core, [](auto&) { return true; });
}

bool is_alone(const node_core& core) {
  return !any_peer_up(core, [](auto&) { return true; });
}

bool others_are_drained(const node_core& core) {
  auto& map = core.map();
  auto* self = map.node(core.config().self);
  if (self == nullptr || any_restarting(core))
    return false;
  for (auto& [id, region] : map.regions()) {
    replica_placement placement{
        map.nodes(), region, {}, map.replicas_min(region)};
    for (partition_id p = 0; p < region.partitions.size(); ++p)
      if (auto& a = region.partitions[p];
          (a.owner == self->id
               ? a.stage == stage::starting
               : map.is_up(a.owner) && map.can_take(region, p, *self))
          && !placement.is_stuck(a, core.planner().stopped()))
        return false;
  }
  return true;
}

bool leads(const node_core& core) {
  return core.leadership().leader == core.config().self;
}

bool votes(const node_core& core) {
  return std::ranges::binary_search(core.members().voters, core.config().self);
}

static std::uint32_t unsaved(const node_core& core, region_id id,
                             const region_record& region) {
  auto self = core.config().self;
  std::uint32_t out = 0;
  for (partition_id p = 0; p < region.partitions.size(); ++p) {
    auto& a = region.partitions[p];
    bool is_incoming = a.stage == stage::pausing && a.target == self;
    bool waits = a.awaits_restart()
                 && a.owner_incarnation == core.config().started
                 && core.host().is_on_disk({id, p}, a.epoch);
    out += (a.owner == self || is_incoming) && !waits;
  }
  return out;
}

std::uint32_t unsaved(const node_core& core) {
  std::uint32_t out = 0;
  for (auto& [id, region] : core.map().regions())
    out += unsaved(core, id, region);
  return out;
}

bool has_unsaved_memory(const node_core& core) {
  return std::ranges::any_of(core.map().regions(), [&](auto& kv) {
    return !kv.second.settings.durable()
           && unsaved(core, kv.first, kv.second) > 0;
  });
}

bool is_saved(const node_core& core) {
  return core.host().alive() == 0 && unsaved(core) == 0;
}

bool is_last(const node_core& core) {
  auto is_awaited = [&](auto& x) {
    return x.intent == intent::restart
           && !(core.planner().stopped().is_stopped(x) && is_saved(core));
  };
  return is_alone(core) && !any_peer(core, is_awaited);
}

bool any_incoming(const node_core& core) {
  auto self = core.config().self;
  return std::ranges::any_of(core.map().regions(), [&](auto& kv) {
    auto& rows = kv.second.partitions;
    return !kv.second.settings.durable()
           && std::any_of(rows.begin(), rows.end(), [&](auto& a) {
                return a.stage == stage::pausing && a.target == self
                       && a.owner != self;
              });
  });
}

bool any_is_handed_over(const node_core& core) {
  return std::ranges::any_of(core.map().regions(), [](auto& kv) {
    auto& rows = kv.second.partitions;
    return kv.second.settings.durable()
           && std::any_of(rows.begin(), rows.end(),
                          [](auto& a) { return a.is_handed_over(); });
  });
}

std::uint32_t owned(const node_core& core, const region_record& region,
                    bool saved) {
  return static_cast<std::uint32_t>(std::count_if(
      region.partitions.begin(), region.partitions.end(), [&](auto& a) {
        return a.owner == core.config().self && !(saved && a.awaits_restart());
      }));
}

bool awaits_majority(boot_time now, const node_core& core) {
  auto& times = core.config().settings;
  auto without = now - core.lease_end();
  return without >= 0s && without < std::min(times.restart_grace, times.drain)
         && any_restarting(core)
         && std::ranges::any_of(core.map().regions(), [&](auto& kv) {
              return !kv.second.settings.durable()
                     && owned(core, kv.second, true) > 0;
            });
}

std::uint32_t last_replica_count(const node_core& core) {
  std::uint32_t out = 0;
  for (auto& [id, region] : core.map().regions())
    for (auto& a : region.partitions)
      out += replica_placement::is_last_replica(
          core.map().nodes(), core.config().self, a, core.planner().stopped());
  return out;
}

std::optional<partition_id> first_movable(const node_core& core,
                                          const region_record& region,
                                          partition_id from, bool saved) {
  auto& map = core.map();
  auto self = core.config().self;
  replica_placement placement{map.nodes(), region, core.findings().full_nodes,
                              map.replicas_min(region)};
  bool has_host =
      map.has_host_beside(self, region)
      || any_restarting(core, [&](auto& x) { return map.can_host(region, x); });
  auto has_successor = [&](partition_id p) {
    return region.settings.spill != never_spills
           || map.has_successor(self, region, p)
           || any_restarting(
               core, [&](auto& x) { return map.can_take(region, p, x); });
  };
  // A new replica needs an owner to catch up from.
  auto has_source = [&](const assignment& a, partition_id p) {
    if (!a.awaits_restart() || map.is_up(a.owner))
      return true;
    auto* owner = map.node(a.owner);
    return !map.rests()
           && (!owner || !core.planner().stopped().is_stopped(*owner)
               || has_successor(p));
  };
  for (auto p = from; p < region.partitions.size(); ++p) {
    auto& a = region.partitions[p];
    // Without this node, the next owner would start without the state.
    bool is_here =
        a.owner == self
            ? !(saved && a.awaits_restart()) && has_successor(p)
            : placement.must_supply_state(self, a, core.planner().stopped());
    if ((has_host && is_here)
        || (region.settings.durable() && has_source(a, p)
            && placement.must_move_replica(self, a)))
      return p;
  }
  return std::nullopt;
}

bool may_leave(const node_core& core) {
  auto& map = core.map();
  auto* self = map.node(core.config().self);
  return self != nullptr
         && std::any_of(map.regions().begin(), map.regions().end(),
                        [&](auto& kv) {
                          return map.can_host(kv.second, *self)
                                 && map.has_host_beside(self->id, kv.second);
                        });
}

bool is_gone(const node_core& core) {
  auto* self = core.map().node(core.config().self);
  return self == nullptr || self->liveness == liveness::left;
}

bool quorum_without(const node_core& core) {
  auto& voters = core.members().voters;
  auto stay = std::count_if(voters.begin(), voters.end(), [&](node_id id) {
    auto* node = core.map().node(id);
    return id != core.config().self && node != nullptr && node->available();
  });
  return voters.size() <= 1
         || static_cast<std::size_t>(stay) >= voters.size() / 2 + 1;
}

} // namespace troupe::shutdown_checks
