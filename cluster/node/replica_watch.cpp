#include <troupe/cluster/node/replica_watch.hpp>

#include <troupe/cluster/coordinator/replica_placement.hpp>
#include <troupe/cluster/text.hpp>

namespace troupe {

void replica_watch::waits_for_disk(boot_time now, partition_key key,
                                   node_id replica) {
  node_.host.excuse(key);
  auto region = key.region;
  auto [at, is_new] = blocked_.try_emplace({region, replica});
  auto& [event, since, last] = at->second;
  last = now;
  if (!is_new)
    return;
  since = now;
  event.set_kind(proto::EVENT_KIND_BLOCKED);
  event.set_node(node_.self().value);
  event.set_node_name(node_.map.name_of(node_.self()));
  event.set_region(node_.map.region(region)->settings.name);
  event.set_to(replica.value);
  event.set_to_name(node_.map.name_of(replica));
  node_.local_event(now, event);
}

// Without an intact replica elsewhere, only the actor has the state.
bool replica_watch::cannot_read(partition_key key,
                                const std::vector<node_id>& successors,
                                const std::set<node_id>& damaged) {
  if (std::ranges::none_of(successors, [&](node_id id) {
        return node_.map.is_up(id) && !damaged.contains(id);
      }))
    return false;
  node_.host.steps_down(key, partition_host::lack::rows);
  return true;
}

void replica_watch::tick(boot_time now) {
  end_blockages(now);
  yield_starts_without_space(now);
  report_stranded(now);
}

void replica_watch::end_blockages(boot_time now) {
  constexpr boot_time over_after = std::chrono::seconds{2};
  std::erase_if(blocked_, [&](auto& one) {
    if (now - one.second.last < over_after)
      return false;
    auto event = one.second.event;
    event.set_kind(proto::EVENT_KIND_UNBLOCKED);
    event.set_duration_us(static_cast<std::uint64_t>(
        (one.second.last - one.second.since).count() / 1000));
    node_.local_event(now, std::move(event));
    return true;
  });
}

// A start's first log entry could wait for disk space for ever.
void replica_watch::yield_starts_without_space(boot_time now) {
  if (now >= node_.facts.disk_full_until
      || !node_.leader()) // it knows the full disks
    return;
  for (auto key : node_.host.hanging(now, node_.settings().move_step)) {
    auto* a = node_.map.find(key);
    if (!a || a->stage != stage::starting || !a->replicas)
      continue;
    replica_placement placement{node_.map.nodes(),
                                *node_.map.region(key.region),
                                node_.findings.full_nodes};
    if (std::ranges::any_of(a->replicas->nodes, [&](node_id id) {
          return placement.is_as_good(id, node_.self(), key.partition)
                 && id != node_.self() && !placement.is_full(id);
        }))
      node_.host.steps_down(key, partition_host::lack::room);
  }
}

// Partitions that cannot move would delay a shutdown until its timeout. The
// node would then exit unannounced, and might take the quorum that others need
// to save their states.
void replica_watch::yield_stuck(boot_time now) {
  if (!node_.departure || !node_.departure->empties()
      || now < next_stuck_check_)
    return;
  next_stuck_check_ = now + node_.settings().move_step;
  auto before = std::exchange(stuck_, {});
  for (auto& [id, region] : node_.map.regions()) {
    replica_placement placement{node_.map.nodes(), region,
                                node_.findings.full_nodes,
                                node_.map.replicas_min(region)};
    for (partition_id p = 0; p < region.partitions.size(); ++p) {
      auto& a = region.partitions[p];
      if (a.owner != node_.self()
          || !placement.is_stuck(a, node_.planner.stopped()))
        continue;
      stuck_.insert(id);
      if (before.contains(id))
        node_.host.steps_down({id, p}, partition_host::lack::replicas);
    }
  }
}

// Short outages do not count: the leader notices a dead node sooner, and a
// stalled disk does not justify copying all its replicas.
outage_set replica_watch::own_outages(boot_time now) {
  constexpr boot_time without_link = std::chrono::seconds{2};
  auto is_heard = [&](node_id id) {
    return node_.map.is_up(id)
           && std::ranges::count(node_.findings.suspected, id) == 0;
  };
  outage_set out;
  for (auto& [which, one] : blocked_)
    if (one.last - one.since >= node_.settings().move_step
        && is_heard(which.second))
      out.insert({node_.self(), which.second, which.first});
  auto before = std::exchange(unlinked_, {});
  if (linked_.empty()) // then no heartbeat reaches the leader either
    return out;
  for (auto& [id, node] : node_.map.nodes()) {
    if (id == node_.self() || linked_.contains(id) || !is_heard(id))
      continue;
    unlinked_[id] = before.try_emplace(id, now).first->second;
    auto missed_after =
        failure_detector{node_.settings()}.suspicion(node.lease + node.margin);
    if (now - unlinked_[id] >= std::max(without_link, 2 * missed_after))
      out.insert({node_.self(), id});
  }
  return out;
}

std::vector<partition_key> replica_watch::stranded(boot_time now,
                                                   boot_time since) const {
  auto is_up = [&](node_id id) { return node_.map.is_up(id); };
  std::vector<partition_key> out;
  for (auto& [key, at] : node_.planner.ownerless()) {
    if (out.size() == node_.settings().heartbeat_facts_max)
      break;
    auto* a = now - at >= since ? node_.map.find(key) : nullptr;
    if (!a || !node_.map.region(key.region)->settings.durable())
      continue;
    // An earlier copy of its disk may have been put back.
    if (!a->replicas || std::ranges::none_of(a->replicas->nodes, is_up)
        || (a->replicas->has(node_.self())
            && !node_.host.has_state(key, a->source_epoch)))
      out.push_back(key);
  }
  return out;
}

// Without a lease the map may be old, and no partition could start anyway.
void replica_watch::report_stranded(boot_time now) {
  if (now < next_stranded_check_ || now >= node_.lease.end()
      || node_.planner.starts_many(now))
    return;
  next_stranded_check_ = now + std::chrono::seconds{1};
  struct waiting {
    std::size_t partitions = 0;
    std::set<std::string> replicas;
  };
  std::map<region_id, waiting> all;
  for (auto key : stranded(now, node_.settings().move_step)) {
    auto& a = *node_.map.find(key);
    if (a.is_set_aside())
      continue;
    ++all[key.region].partitions;
    if (a.replicas)
      for (auto id : a.replicas->nodes)
        all[key.region].replicas.insert(node_.map.name_of(id));
  }
  std::erase_if(stranded_, [&](region_id id) { return !all.contains(id); });
  for (auto& [id, one] : all) {
    if (!stranded_.insert(id).second)
      continue;
    proto::Event event;
    event.set_kind(proto::EVENT_KIND_STRANDED);
    event.set_region(node_.map.region(id)->settings.name);
    event.set_text(
        std::to_string(one.partitions)
        + " partitions have no complete replica on a node that is up"
        + (one.replicas.empty()
               ? ""
               : "; their in-sync replicas are on "
                     + list_of(std::vector<std::string>{one.replicas.begin(),
                                                        one.replicas.end()})));
    node_.local_event(now, std::move(event));
  }
}

} // namespace troupe
