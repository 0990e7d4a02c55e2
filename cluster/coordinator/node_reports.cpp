#include <troupe/cluster/coordinator/node_reports.hpp>

#include <algorithm>
#include <utility>

#include <troupe/cluster/coordinator/replica_placement.hpp>
#include <troupe/cluster/handoff/fact_number.hpp>
#include <troupe/cluster/replication/leftover_replica.hpp>

namespace troupe {

// Whether a durable partition has failed on the node, perhaps because of its
// data there, and another replica is up that holds it or has yet to report.
bool node_reports::prefers_other_replica(partition_key key, const assignment& a,
                                         node_id node,
                                         const shard_map& map) const {
  auto may_have = [&](node_id id) {
    return id != node && map.is_up(id)
           && (of(id).told.all() < a.version || holder_of(key, a, id) == id);
  };
  return a.stage == stage::unassigned && a.target == node && !a.quarantined
         && a.replicas && std::ranges::any_of(a.replicas->nodes, may_have);
}

// A partial report replaces only its range. The other ranges follow in turn.
static void forget_part(proto::Facts& known, const proto::Facts& part) {
  auto is_in_part = [&](const proto::PartitionRow& row) {
    auto number = fact_number(key_of(row));
    return number >= part.begin() && (part.end() == 0 || number < part.end());
  };
  for (auto* rows : {known.mutable_confirmed(), known.mutable_started(),
                     known.mutable_failed(), known.mutable_unreadable(),
                     known.mutable_quiet(), known.mutable_busy()})
    rows->erase(std::remove_if(rows->begin(), rows->end(), is_in_part),
                rows->end());
}

bool node_reports::heard(node_id from, log_index applied,
                         const proto::Facts& facts, const shard_map& map) {
  forget_part(facts_[from], facts);
  told(from, facts, map);
  auto& last = by_node_[from];
  last.told.heard(applied, facts);
  last.hanging.clear();
  for (auto& row : facts.hanging())
    last.hanging.insert(key_of(row));
  last.standbys.clear();
  for (auto region : facts.standbys())
    last.standbys.insert(region_id{region});
  last.loading.clear();
  for (auto& row : facts.loading())
    last.loading.insert(key_of(row));
  last.leftovers.clear();
  for (auto& one : facts.remnants())
    last.leftovers[{region_id{one.region()}, one.partition()}] = one;
  last.low_on_space = facts.little_room();
  last.repairs = facts.repairs();
  last.full = facts.full();
  last.stays_tight = last.full || (last.stays_tight && last.low_on_space);
  last.outages = from_proto(facts.outages());
  std::map<node_id, std::uint32_t> lingering;
  for (auto& [to, partitions] : facts.lingering())
    lingering[node_id{to}] = partitions;
  return std::exchange(last.lingering, lingering) != lingering;
}

void node_reports::told(node_id from, const proto::Facts& facts,
                        const shard_map& map) {
  auto& known = facts_[from];
  known.mutable_confirmed()->MergeFrom(facts.confirmed());
  known.mutable_started()->MergeFrom(facts.started());
  known.mutable_failed()->MergeFrom(facts.failed());
  known.mutable_unreadable()->MergeFrom(facts.unreadable());
  known.mutable_quiet()->MergeFrom(facts.quiet());
  known.mutable_busy()->MergeFrom(facts.busy());
  for (auto region : facts.awaiting())
    by_node_[from].awaiting.emplace(region);
  std::set<partition_key> unreadable;
  for (auto& row : facts.unreadable())
    unreadable.insert(key_of(row));
  for (auto& row : facts.holding()) {
    auto key = key_of(row);
    auto* a = map.find(key);
    // A node that is not in sync may lack the newest events, unless it was the
    // last owner. [INV-KEEP-3]
    bool last = a && a->awaits_restart() && a->owner == from;
    if (a && a->replicas && !a->replicas->has(from) && !last)
      continue;
    if (a && prefers_other_replica(key, *a, from, map))
      continue;
    auto& all = holders_[key];
    holder next{from, epoch{row.epoch()}, unreadable.count(key) == 0};
    std::erase_if(all, [&](auto& one) {
      return one.node == from || one.epoch != next.epoch;
    });
    auto position = all.end();
    if (!all.empty()) {
      // Prefer the previous source, where the state may have been repaired.
      auto& known = all.front();
      bool was_source = a && a->source && a->source == known.node;
      if (next.can_read == known.can_read ? !was_source : next.can_read)
        position = all.begin();
    }
    all.insert(position, next);
  }
}

void node_reports::lost(node_id node) {
  by_node_.erase(node);
  for (auto i = holders_.begin(); i != holders_.end();) {
    std::erase_if(i->second, [&](auto& one) { return one.node == node; });
    i = i->second.empty() ? holders_.erase(i) : std::next(i);
  }
}

auto node_reports::of(node_id node) const -> const report& {
  static const report none;
  auto i = by_node_.find(node);
  return i == by_node_.end() ? none : i->second;
}

outage_set node_reports::outages() const {
  constexpr std::size_t outages_max = 32;
  outage_set out;
  for (auto& [node, reported] : by_node_)
    for (auto& one : reported.outages)
      if (out.size() < outages_max)
        out.insert(one);
  return out;
}

std::vector<node_id> node_reports::full_nodes() const {
  std::vector<node_id> out;
  for (auto& [node, reported] : by_node_)
    if (reported.full)
      out.push_back(node);
  return out;
}

node_id node_reports::missing_link(const shard_map& map, partition_key key,
                                   node_id to) const {
  auto& region = *map.region(key.region);
  auto& a = region.partitions[key.partition];
  if (are_disconnected(a.owner, to))
    return a.owner;
  if (!a.replicas || of(to).outages.empty())
    return {};
  auto is_down = [&](node_id id) { return !map.is_up(id); };
  auto missing = a.replicas->nodes;
  std::erase_if(missing, is_down);
  if (missing.size() < map.replicas_min(region)) { // it needs further replicas
    missing.assign(region.hosts.begin(), region.hosts.end());
    std::erase_if(missing, is_down);
  }
  auto disks = missing.size() + 1 - std::ranges::count(missing, to);
  std::erase_if(missing, [&](node_id id) { return !are_disconnected(id, to); });
  return missing.empty() || disks - missing.size() >= map.replicas_min(region)
             ? node_id{}
             : missing.front();
}

node_id node_reports::other_replica(const shard_map& map,
                                    partition_key key) const {
  auto& region = *map.region(key.region);
  auto& a = region.partitions[key.partition];
  if (!a.replicas)
    return {};
  replica_placement placement{map.nodes(), region};
  auto holds = [&](node_id id) { return holder_of(key, a, id) == id; };
  auto all = a.replicas->nodes;
  std::erase_if(all, [&](node_id id) {
    return id == a.target || !placement.may_own(id, key.partition)
           || !(holds(id) || of(id).told.all() < a.version);
  });
  auto best = std::ranges::min_element(all, {}, [&](node_id id) {
    return std::tuple{placement.fit_of(id, key.partition), of(id).full,
                      of(id).is_filling_store(key), !holds(id)};
  });
  return best == all.end() ? node_id{} : *best;
}

std::uint32_t node_reports::level_of(node_id node) const {
  auto i = levels_.find(node);
  return i == levels_.end() ? 0 : i->second;
}

node_id node_reports::holder_of(partition_key key, const assignment& a,
                                node_id preferred) const {
  auto held = holders_.find(key);
  if (held == holders_.end() || held->second.front().epoch != a.epoch)
    return {};
  for (auto& one : held->second)
    if (one.node == preferred && one.can_read)
      return preferred;
  return held->second.front().node;
}

static replication::leftover_replica
leftover_of(const proto::Remnant& reported) {
  auto id_of = [](auto& row) {
    return replication::entry_id{epoch{row.epoch()}, row.number()};
  };
  replication::leftover_replica out{
      id_of(reported), id_of(reported.kept()), {}};
  for (auto& end : reported.ends())
    out.epoch_ends.push_back(id_of(end));
  return out;
}

auto node_reports::best_leftover(partition_key key) const
    -> std::optional<holder> {
  std::optional<holder> out;
  replication::leftover_replica best;
  for (auto& [node, reported] : by_node_)
    if (auto has = reported.leftovers.find(key);
        has != reported.leftovers.end())
      if (auto next = leftover_of(has->second); next.is_better(best)) {
        best = std::move(next);
        out = {node, best.last.epoch, true};
      }
  return out;
}

bool node_reports::can_fail_over(
    node_id node, const shard_map& map,
    const std::function<bool(node_id)>& is_heard) const {
  if (std::ranges::all_of(by_node_,
                          [](auto& kv) { return kv.second.standbys.empty(); }))
    return false; // avoids the scan of all partitions
  bool owns = false;
  for (auto& [id, region] : map.regions()) {
    auto minimum = static_cast<std::ptrdiff_t>(map.replicas_min(region));
    for (partition_id p = 0; p < region.partitions.size(); ++p) {
      auto& a = region.partitions[p];
      bool runs = a.stage == stage::running;
      if (a.owner != node && (runs || a.source != node))
        continue;
      auto is_ready = [&, key = partition_key{id, p}](node_id replica) {
        return is_heard(replica) && map.node(replica)->available()
               && of(replica).has_standby(key);
      };
      if (!runs || !a.replicas
          || std::ranges::count_if(a.replicas->nodes, is_heard) < minimum
          || std::ranges::none_of(a.replicas->nodes, is_ready))
        return false;
      owns = true;
    }
  }
  return owns;
}

std::optional<node_id> node_reports::source_of(partition_key key,
                                               const assignment& a,
                                               const shard_map& map,
                                               bool timed_out,
                                               node_id preferred) const {
  auto sees = [&](node_id id) { return of(id).told.seen() >= a.version; };
  if (auto holder = holder_of(key, a, preferred)) {
    // After a failed start, wait for the previous source: it may be repaired.
    auto* previous = a.failures > 0 ? map.node(a.source) : nullptr;
    if (previous && previous->id != holder && previous->liveness == liveness::up
        && !sees(previous->id) && !timed_out)
      return std::nullopt;
    return holder;
  }
  for (auto& [id, node] : map.nodes()) {
    bool reported = of(id).told.all() >= a.version;
    if (node.liveness == liveness::up && !reported && (sees(id) || !timed_out))
      return std::nullopt;
  }
  return node_id{};
}

} // namespace troupe
