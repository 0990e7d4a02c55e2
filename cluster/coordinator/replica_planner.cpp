#include <troupe/cluster/coordinator/replica_planner.hpp>

#include <algorithm>
#include <utility>

#include <troupe/cluster/map/codec.hpp>

namespace troupe {

static void add_replica_row(proto::Keep& to, partition_key key,
                            const assignment& a, const replica_set& next) {
  auto& row = *to.add_rows();
  row.set_region(key.region.value);
  row.set_partition(key.partition);
  row.set_epoch(a.epoch.value);
  to_proto(next, *row.mutable_keepers());
}

replica_planner::replica_planner(const leader_view& view)
    : view_(view),
      targets_(view.settings.stop_deadline + view.settings.move_step),
      replica_balance_(view.settings.stop_deadline + view.settings.move_step) {
}

// -- input --------------------------------------------------------------------

void replica_planner::heard(boot_time now, node_id from,
                            const proto::Facts& facts) {
  if (std::ssize(view_.reports.of(from).loading) > facts.loading_size())
    targets_.standby_loaded(now, from);
  if (facts.copies()) {
    targets_.chunk_received(now, from);
    replica_balance_.chunk_received(now, from);
  }
  for (auto id : facts.slow_disks())
    health_[node_id{id}].reported_slow(now);
  if (facts.full())
    health_[from].reported_full(now);
}

// An owner drops a node that is up because its disk is too slow. A missing link
// is no fault of the node, and other owners may reach it.
void replica_planner::note_dropped(boot_time now, const proto::Keep& proposed,
                                   const shard_map& map) {
  for (auto& row : proposed.rows()) {
    auto* a = map.subject_of(row);
    if (!a)
      continue;
    auto next = from_proto(row.keepers());
    auto check = [&](node_id id) {
      if (auto* node = map.node(id);
          node && node->available() && !next.has(id)
          && !view_.reports.of(a->owner).outages.contains({a->owner, id}))
        health_[id].dropped(now);
    };
    if (auto learner = a->replicas->learner; next.has(learner))
      targets_.learner_promoted(now, learner);
    else if (learner != next.learner)
      check(learner);
    if (next.nodes.size() < region_settings::copies)
      std::ranges::for_each(a->replicas->nodes, check);
  }
}

void replica_planner::nodes_changed(const shard_map& map) {
  if (scan_)
    scan_->counts = {};
  std::erase_if(health_, [&](auto& one) {
    return leader_view::is_replaced(one.first, map);
  });
}

bool replica_planner::is_too_large_to_hand_over(const entry_builder& b,
                                                partition_key key) const {
  constexpr std::uint64_t bytes_max = 64u << 20;
  return b.map.region(key.region)->settings.entities
         && view_.load.of(b.now, key).bytes > bytes_max;
}

bool replica_planner::awaits_replica(const entry_builder& b, partition_key key,
                                     node_id to) {
  auto& a = *b.map.find(key);
  auto* node = b.map.node(to);
  if (!a.replicas || !node || !node->available())
    return false;
  auto& report = view_.reports.of(to);
  bool is_loading = report.loading.contains(key)
                    || report.told.seen() < a.replicas->changed_at;
  if (targets_.must_wait(b.now, key, to, *a.replicas, is_loading))
    return true;
  if ((a.replicas->has(to) && !is_loading)
      || !is_too_large_to_hand_over(b, key))
    return false;
  if (!targets_.of(key))
    targets_.forget(key); // it becomes a learner again
  return true;
}

// -- one partition ------------------------------------------------------------

replica_candidates
replica_planner::candidates_for(const entry_builder& b,
                                const region_record& region) {
  return {{b.now, b.map, view_, health_, scan_->counts}, region};
}

// Returns the new learner, if there is one.
node_id replica_planner::add_step(entry_builder& b,
                                  replica_candidates& candidates,
                                  partition_key key, improvement wanted,
                                  proto::Keep& to) {
  auto& a = *b.map.find(key);
  if (!a.replicas || (a.stage != stage::running && a.stage != stage::starting))
    return {};
  auto& now = *a.replicas;
  scan_->has_learners = scan_->has_learners || now.learner;
  auto best = candidates.best(key.partition, targets_.of(key), wanted);
  if (!best)
    return {};
  auto next = step_towards(*best, now, a.owner);
  // A start may need any replica, and a running owner adds itself.
  if (a.stage == stage::starting || !now.has(a.owner))
    next.nodes = now.nodes;
  if (a.stage == stage::running && next.learner == a.owner)
    next.learner = now.learner;
  std::erase_if(next.nodes, [&](node_id id) { return !b.map.node(id); });
  if ((next.learner == now.learner && next.nodes == now.nodes) || !b.claim(key))
    return {};
  add_replica_row(to, key, a, next);
  // A replica that will be replaced no longer counts, so that its node does not
  // give away too many at once.
  auto replaced = std::ranges::find_if(now.nodes, [&](node_id id) {
    return std::ranges::count(*best, id) == 0;
  });
  if (replaced != now.nodes.end())
    if (auto& count = scan_->counts.of(*replaced, b.map); count > 0)
      --count;
  if (next.learner == now.learner)
    return {};
  ++scan_->counts.of(next.learner, b.map);
  return next.learner;
}

// -- all partitions -----------------------------------------------------------

// The entry may fill up, so partitions with the fewest replicas go first.
void replica_planner::add_batch(entry_builder& b, proto::Keep& to) {
  constexpr std::size_t most = region_settings::copies;
  auto from = *std::exchange(scan_->next, std::nullopt);
  auto& regions = b.map.regions();
  for (std::size_t disks = 1; disks <= most; ++disks) {
    auto budget = batch_max;
    for (auto i = regions.lower_bound(from.region); i != regions.end(); ++i) {
      auto& [id, region] = *i;
      partition_id p = id == from.region ? from.partition : 0;
      if (!region.settings.durable())
        continue;
      auto candidates = candidates_for(b, region);
      for (; p < region.partitions.size() && budget > 0; ++p, --budget)
        if (auto& replicas = region.partitions[p].replicas;
            replicas && !b.full()
            && std::clamp<std::size_t>(replicas->nodes.size(), 1, most)
                   == disks)
          add_step(b, candidates, {id, p}, scan_->wanted, to);
      if (p < region.partitions.size()) {
        scan_->next = partition_key{id, p};
        break;
      }
    }
    if (disks == most)
      scan_->seen += batch_max - budget;
  }
}

// Moves must not wait until a long scan reaches their partitions.
void replica_planner::add_move_targets(entry_builder& b, proto::Keep& to) {
  for (auto key : targets_.without_replica(b.map))
    if (!b.touched.contains(key) && !b.full()) {
      auto candidates = candidates_for(b, *b.map.region(key.region));
      add_step(b, candidates, key, improvement::none, to);
    }
}

// Starts up to `moves_max` transfers, and continues there next time.
void replica_planner::add_balancing(entry_builder& b, proto::Keep& to) {
  auto left = std::max<std::size_t>(1024, scan_->seen / 64);
  scan_->counts = {};
  auto& regions = b.map.regions();
  auto& [id, p] = replica_balance_.next;
  for (auto i = regions.lower_bound(id); i != regions.end(); ++i, p = 0) {
    auto& region = i->second;
    id = region.id;
    if (!region.settings.durable())
      continue;
    auto candidates = candidates_for(b, region);
    for (; p < region.partitions.size(); ++p) {
      if (left-- == 0
          || std::cmp_equal(to.rows_size(), view_.settings.moves_max))
        return;
      if (auto node =
              add_step(b, candidates, {id, p}, improvement::balance, to))
        replica_balance_.begin(b.now, {id, p}, node);
    }
  }
  replica_balance_.next = {};
}

void replica_planner::cancel_stalled_balancing(entry_builder& b,
                                               proto::Keep& to) {
  for (auto [key, node] : replica_balance_.overdue(b.now, b.map)) {
    health_[node].dropped(b.now);
    if (auto* a = targets_.of(key) == node ? nullptr : b.claim(key))
      add_replica_row(to, key, *a,
                      {a->replicas->nodes, {}, a->replicas->changed_at});
  }
}

void replica_planner::add_changes(entry_builder& b,
                                  const std::function<bool()>& is_idle) {
  using namespace std::chrono_literals;
  if (b.now < next_batch_ || b.full())
    return;
  next_batch_ = b.now + 100ms;
  targets_.expire(b.now);
  proto::Keep out;
  cancel_stalled_balancing(b, out);
  if (!scan_) {
    // Without a change of the map, only the passing of time brings new work.
    if (out.rows().empty() && b.map.version() == quiet_version_
        && targets_.empty() && b.now < quiet_until_)
      return;
    scan_ = scan{b.map.version()};
    if (b.now >= next_improvement_) {
      scan_->wanted = improvement::placement;
      next_improvement_ = b.now + 1s;
    }
  }
  add_batch(b, out);
  if (scan_->next)
    add_move_targets(b, out);
  else if (scan_->wanted == improvement::placement && !scan_->has_learners
           && !scan_->has_changes && out.rows().empty() && scan_->seen > 0
           && view_.is_settled(b.now) && is_idle())
    add_balancing(b, out);
  if (!out.rows().empty()) {
    scan_->has_changes = true;
    *b.add().mutable_keep() = std::move(out);
  }
  if (scan_->next) {
    next_batch_ = b.now + 2 * pause_after(batch_max);
    return;
  }
  quiet_version_ = scan_->has_changes ? log_index{} : scan_->version;
  quiet_until_ = b.now + 20 * pause_after(scan_->seen);
  scan_.reset();
}

} // namespace troupe
