// The owner's periodic checks of its partitions' replicas.
#include <troupe/cluster/replication/replica_tracker.hpp>

#include <algorithm>
#include <set>

namespace troupe::replication {

void replica_tracker::watch(partition_key key, partition_info& part) {
  if (!std::exchange(part.is_watched, true))
    watched_.push_back(key);
}

// There is nothing to report until the next append or change of the map.
bool replica_tracker::is_quiet(const partition_info& part) {
  return part.is_announced && part.owner_in_sync && !part.learner
         && std::all_of(
             part.followers.begin(), part.followers.end(), [&](auto& one) {
               return one.matched >= part.last.index && !one.buffered;
             });
}

template <class F>
void replica_tracker::each_watched(F f) {
  auto all = std::exchange(watched_, {});
  // A partition that was dropped and assigned again is listed twice.
  auto added = std::is_sorted_until(all.begin(), all.end());
  std::sort(added, all.end());
  std::inplace_merge(all.begin(), added, all.end());
  all.erase(std::unique(all.begin(), all.end()), all.end());
  each_warmed(
      all, [&](partition_key key) { warm(key); },
      [&](partition_key key) {
        auto* found = partitions_.find(key);
        if (!found)
          return;
        f(key, *found);
        found->is_watched = false;
        if (!is_quiet(*found))
          watch(key, *found);
      });
}

auto replica_tracker::take_idle_commits(boot_time now)
    -> std::vector<std::pair<partition_key, entry_id>> {
  constexpr boot_time idle_delay = std::chrono::seconds{1};
  std::vector<std::pair<partition_key, entry_id>> out;
  each_watched([&](partition_key key, partition_info& part) {
    if (part.is_announced || committed(key) < part.last.index)
      return;
    if (part.idle_since == boot_time{0}) {
      part.idle_since = now;
    } else if (now - part.idle_since >= idle_delay) {
      part.is_announced = true;
      out.emplace_back(key, part.last);
    }
  });
  return out;
}

std::optional<entry_id>
replica_tracker::unannounced_commit(partition_key key) const {
  auto* part = partitions_.find(key);
  if (!part || part->is_running || part->is_announced
      || committed(key) < part->last.index)
    return std::nullopt;
  return part->last;
}

void replica_tracker::announce_again(partition_key key) {
  if (auto* found = partitions_.find(key); found && found->last.index > 0) {
    found->is_announced = false;
    watch(key, *found);
  }
}

bool replica_tracker::is_backlogged(const peer& to) const {
  return to.is_bypassed && to.inflight_bytes + to.buffered_bytes > backlog_max_;
}

// Keeps a slow replica that is not required from slowing all partitions.
void replica_tracker::throttle(boot_time now, partition_key key,
                               partition_info& part) {
  for (auto& replica : part.followers) {
    bool needed = replica.is_required || part.too_few;
    // No other node can replace it, and the log may be readable again.
    bool retries = replica.state == progress::stage::read_failed && part.too_few
                   && now - replica.lagging_since > std::chrono::seconds{5};
    if (needed && replica.state != progress::stage::throttled && !retries)
      continue;
    auto& to = peers_.at(replica.node);
    if (replica.state == progress::stage::throttled || retries) {
      if (!replica.is_required && to.inflight_bytes >= backlog_max_ / 4)
        continue;
      replica.first_sequence = begin_request(to);
      probe(key, part, replica);
    } else if (replica.state != progress::stage::unavailable
               && is_backlogged(to)) {
      // Throttling would restart a large snapshot. A probe finds the rest.
      if (replica.state == progress::stage::catching_up && replica.is_receiving)
        replica.buffered.reset();
      else
        stop_replicating(now, replica, progress::stage::throttled);
    } else if (replica.buffered && replica.buffered->size() > backlog_max_) {
      replica.buffered.reset(); // a long copy of a busy partition
    }
  }
}

// Repairs and snapshots replace only committed entries, and usually do so
// within this delay. Unreadable uncommitted entries need another owner.
std::vector<node_id> replica_tracker::successors(boot_time now,
                                                 const partition_info& part) {
  auto is_stuck = [&](const progress& one) {
    return one.state == progress::stage::read_failed
           && now - one.lagging_since > std::chrono::seconds{3};
  };
  std::vector<node_id> out;
  if (part.too_few && std::ranges::any_of(part.followers, is_stuck))
    for (auto& one : part.followers)
      if (one.node != part.learner && one.matched > 0
          && one.matched >= part.committed
          && (one.state == progress::stage::replicating
              || one.state == progress::stage::read_failed))
        out.push_back(one.node);
  return out;
}

bool replica_tracker::is_full(node_id node) const {
  return std::ranges::binary_search(capacity_.full, node);
}

std::ptrdiff_t
replica_tracker::full_replicas(const partition_info& part) const {
  return std::ranges::count_if(part.followers, [&](auto& one) {
    return one.node != part.learner && is_full(one.node);
  });
}

void replica_tracker::check_space(partition_key key,
                                  const partition_info& part) {
  if (full_replicas(part) > std::max<std::ptrdiff_t>(part.surplus, 0))
    out_of_space_.insert(key);
  else
    out_of_space_.erase(key);
}

void replica_tracker::set_capacity(node_capacity capacity) {
  auto before = std::exchange(capacity_, std::move(capacity));
  if (before.full == capacity_.full)
    return;
  for (auto& [key, part] : partitions_)
    check_space(key, part);
}

std::vector<finding>
replica_tracker::check_replicas(boot_time now, boot_time cutoff,
                                const std::function<bool(node_id)>& is_gone) {
  constexpr boot_time report_interval = std::chrono::seconds{1};
  // A node that lags but makes progress is busy, as its replacement would be.
  auto is_silent = [&](node_id node, boot_time since) {
    auto& to = peers_.at(node);
    return !to.inflight.empty()
           && std::max(to.inflight.front().sent_at, to.acknowledged_at) < since;
  };
  // A lagging learner blocks no commit, but it occupies the only learner slot.
  auto learner_cutoff = now - 10 * (now - cutoff);
  auto blocks_commit = [&](const partition_info& part, const progress& one) {
    if (!one.is_required || one.matched >= part.synced) // [INV-KEEP-17]
      return false;
    return one.state == progress::stage::replicating
               ? is_silent(one.node, cutoff)
               : one.lagging_since < cutoff || is_gone(one.node);
  };
  auto is_lagging = [&](const partition_info& part, const progress& one,
                        bool drops_slow) {
    if (!one.is_required)
      return one.state == progress::stage::unavailable
                     || one.state == progress::stage::read_failed
                 ? one.lagging_since < learner_cutoff
                 : is_silent(one.node, learner_cutoff);
    return (drops_slow && disks_.is_slow(one.node)) || blocks_commit(part, one);
  };
  // A slow replica is preferable to one whose node is waiting to leave.
  auto leaving_beside_slow = [&](const partition_info& part) -> std::ptrdiff_t {
    if (std::ranges::none_of(part.followers, [&](auto& one) {
          return disks_.is_slow(one.node) && !is_gone(one.node);
        }))
      return 0;
    return std::ranges::count_if(part.followers, [&](auto& one) {
      return one.node != part.learner && !blocks_commit(part, one)
             && !disks_.is_slow(one.node) && is_gone(one.node);
    });
  };
  // A full replica would accept entries until its node has no space at all.
  auto should_drop_full = [&](const partition_info& part, const progress& one) {
    auto is_unfit = [&](const progress& x) {
      return x.node != part.learner
             && (is_full(x.node) || x.state != progress::stage::replicating
                 || !std::ranges::binary_search(capacity_.staying, x.node));
    };
    return is_full(one.node) && !capacity_.staying.empty()
           && (one.node == part.learner
               || (part.is_running && !part.is_announced))
           && std::ranges::count_if(part.followers, is_unfit) <= part.surplus;
  };
  if (disks_.update(now) && now >= next_full_check_) {
    next_full_check_ = now + report_interval;
    for (auto& [key, part] : partitions_)
      watch(key, part);
  }
  std::vector<finding> out;
  std::map<node_id, std::size_t> buffered;
  std::set<node_id> awaited;
  each_watched([&](partition_key key, partition_info& part) {
    // A slow replica is preferable to a silent one.
    auto stuck = std::ranges::count_if(part.followers, [&](auto& one) {
      return one.node != part.learner && blocks_commit(part, one);
    });
    auto leaving = leaving_beside_slow(part);
    part.too_few = stuck + leaving > part.surplus;
    throttle(now, key, part);
    for (auto& replica : part.followers) {
      if (replica.buffered)
        buffered[replica.node] += replica.buffered->size();
      if ((replica.is_required || part.too_few)
          && replica.matched < part.last.index)
        awaited.insert(replica.node);
    }
    if (part.last.index == 0 || now - part.reported_at < report_interval)
      return;
    // An owner that starts from another node's state may be its own learner.
    finding found{
        key, {}, part.owner_is_learner && part.synced == part.last.index};
    found.epoch = part.last.epoch;
    bool drops_slow =
        !part.too_few && stuck + leaving == 0 && full_replicas(part) == 0;
    for (auto& replica : part.followers) {
      bool is_replicating = replica.state == progress::stage::replicating;
      // It was not required while its disk was slow.
      if (is_replicating && replica.matched > 0
          && (part.too_few || !disks_.is_slow(replica.node)))
        replica.is_required = true;
      if (replica.node == part.learner)
        found.learner_caught_up = is_replicating && replica.is_required
                                  && replica.matched >= part.committed;
      if (replica.is_required && replica.state == progress::stage::unavailable
          && peers_.at(replica.node).connected && !found.is_ahead) {
        found.refused_by = replica.node;
        found.is_ahead = replica.is_ahead;
      }
      if (is_lagging(part, replica, drops_slow)
          || (stuck == 0 && should_drop_full(part, replica)))
        found.lagging.push_back(replica.node);
    }
    if (part.owner_in_sync && found.lagging.empty() && !found.learner_caught_up
        && !found.refused_by)
      return;
    part.reported_at = now;
    std::ranges::stable_sort(found.lagging, {}, [&](node_id node) {
      return peers_.at(node).acknowledged_at;
    });
    if (stuck > 0)
      found.successors = successors(now, part);
    out.push_back(std::move(found));
  });
  for (auto& [node, to] : peers_) {
    to.buffered_bytes = buffered[node];
    to.is_bypassed = !awaited.contains(node)
                     && (disks_.is_slow(node) || is_silent(node, cutoff));
  }
  return out;
}

} // namespace troupe::replication
