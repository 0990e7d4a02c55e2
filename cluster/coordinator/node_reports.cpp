#include <troupe/cluster/coordinator/node_reports.hpp>

#include <algorithm>
#include <utility>

#include <troupe/cluster/coordinator/disks_in_reach.hpp>
#include <troupe/cluster/handoff/fact_number.hpp>
#include <troupe/cluster/keep/remnant.hpp>

namespace troupe {

// A durable partition has failed there, perhaps for what that disk has, and
// another keeper is up that has it, or has not said yet that it has not.
bool node_reports::is_passed_over(partition_key key, const assignment& a,
                                  node_id node, const shard_map& map) const {
  auto may_have = [&](node_id id) {
    return id != node && map.is_up(id)
           && (of(id).told.all() < a.version || holder_of(key, a, id) == id);
  };
  return a.stage == stage::unassigned && a.target == node && !a.quarantined
         && a.keepers && std::ranges::any_of(a.keepers->nodes, may_have);
}

// What is said again takes the place of what was. The rest comes again only
// when its turn has.
static void forget_part(proto::Facts& known, const proto::Facts& part) {
  auto is_in_part = [&](const proto::PartitionRow& row) {
    auto number = fact_number(key_of(row));
    return number >= part.begin() && (part.end() == 0 || number < part.end());
  };
  for (auto* rows : {known.mutable_confirmed(), known.mutable_started(),
                     known.mutable_failed(), known.mutable_unreadable()})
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
  last.remnants.clear();
  for (auto& one : facts.remnants())
    last.remnants[{region_id{one.region()}, one.partition()}] = one;
  last.little_room = facts.little_room();
  last.repairs = facts.repairs();
  last.full = facts.full();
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
  std::set<partition_key> unreadable;
  for (auto& row : facts.unreadable())
    unreadable.insert(key_of(row));
  for (auto& row : facts.holding()) {
    auto key = key_of(row);
    auto* a = map.find(key);
    // It may lack the newest events, unless it was the last to own them.
    // [INV-KEEP-3]
    bool last = a && a->awaits_restart() && a->owner == from;
    if (a && a->keepers && !a->keepers->has(from) && !last)
      continue;
    if (a && is_passed_over(key, *a, from, map))
      continue;
    auto& all = holders_[key];
    holder next{from, epoch{row.epoch()}, unreadable.count(key) == 0};
    std::erase_if(all, [&](auto& one) {
      return one.node == from || one.epoch != next.epoch;
    });
    auto behind = all.end();
    if (!all.empty()) {
      // Who gave it last gives it again: somebody may have mended it there.
      auto& known = all.front();
      bool gave = a && a->source && a->source == known.node;
      if (next.can_read == known.can_read ? !gave : next.can_read)
        behind = all.begin();
    }
    all.insert(behind, next);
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
  for (auto& [node, said] : by_node_)
    for (auto& one : said.outages)
      if (out.size() < outages_max)
        out.insert(one);
  return out;
}

std::vector<node_id> node_reports::full_nodes() const {
  std::vector<node_id> out;
  for (auto& [node, said] : by_node_)
    if (said.full)
      out.push_back(node);
  return out;
}

node_id node_reports::missing_link(const shard_map& map, partition_key key,
                                   node_id to) const {
  auto& region = *map.region(key.region);
  auto& a = region.partitions[key.partition];
  if (are_apart(a.owner, to) && !(a.keepers && a.keepers->has(to)))
    return a.owner;
  if (!region.settings.durable() || of(to).outages.empty())
    return {};
  return disk_out_of_reach(map, key,
                           [&](node_id id) { return are_apart(id, to); });
}

node_id node_reports::linked_keeper(const shard_map& map,
                                    partition_key key) const {
  auto& region = *map.region(key.region);
  auto& a = region.partitions[key.partition];
  if (!a.keepers)
    return {};
  keeper_places places{map.nodes(), region};
  auto holds = [&](node_id id) { return holder_of(key, a, id) == id; };
  auto all = a.keepers->nodes;
  std::erase_if(all, [&](node_id id) {
    return id == a.target || !places.may_own(id, key.partition)
           || missing_link(map, key, id)
           || !(holds(id) || of(id).told.all() < a.version);
  });
  auto best = std::ranges::min_element(all, {}, [&](node_id id) {
    return std::tuple{places.fit_of(id, key.partition), of(id).full,
                      of(id).repairs, !holds(id)};
  });
  return best == all.end() ? node_id{} : *best;
}

std::uint32_t node_reports::level_of(node_id node) const {
  auto i = levels_.find(node);
  return i == levels_.end() ? 0 : i->second;
}

node_id node_reports::holder_of(partition_key key, const assignment& a,
                                node_id wished) const {
  auto held = holders_.find(key);
  if (held == holders_.end() || held->second.front().epoch != a.epoch)
    return {};
  for (auto& one : held->second)
    if (one.node == wished && one.can_read)
      return wished;
  return held->second.front().node;
}

static keep::remnant remnant_of(const proto::Remnant& said) {
  auto name = [](auto& row) {
    return keep::row_name{epoch{row.epoch()}, row.number()};
  };
  keep::remnant out{name(said), name(said.kept()), {}};
  for (auto& end : said.ends())
    out.ends.push_back(name(end));
  return out;
}

auto node_reports::newest_remnant(partition_key key) const
    -> std::optional<holder> {
  std::optional<holder> out;
  keep::remnant best;
  for (auto& [node, said] : by_node_)
    if (auto has = said.remnants.find(key); has != said.remnants.end())
      if (auto next = remnant_of(has->second); next.is_better(best)) {
        best = std::move(next);
        out = {node, best.last.epoch, true};
      }
  return out;
}

bool node_reports::has_stand_ins(
    node_id node, const shard_map& map,
    const std::function<bool(node_id)>& is_heard) const {
  if (std::ranges::all_of(by_node_,
                          [](auto& kv) { return kv.second.standbys.empty(); }))
    return false; // without a look at each partition
  bool owns = false;
  for (auto& [id, region] : map.regions()) {
    auto least = static_cast<std::ptrdiff_t>(map.keepers_min(region));
    for (partition_id p = 0; p < region.partitions.size(); ++p) {
      auto& a = region.partitions[p];
      bool runs = a.stage == stage::running;
      if (a.owner != node && (runs || a.source != node))
        continue;
      auto is_ready = [&, key = partition_key{id, p}](node_id keeper) {
        return is_heard(keeper) && map.node(keeper)->available()
               && of(keeper).has_standby(key);
      };
      if (!runs || !a.keepers
          || std::ranges::count_if(a.keepers->nodes, is_heard) < least
          || std::ranges::none_of(a.keepers->nodes, is_ready))
        return false;
      owns = true;
    }
  }
  return owns;
}

std::optional<node_id> node_reports::source_of(partition_key key,
                                               const assignment& a,
                                               const shard_map& map,
                                               bool long_ago,
                                               node_id wished) const {
  auto sees = [&](node_id id) { return of(id).told.seen() >= a.version; };
  if (auto holder = holder_of(key, a, wished)) {
    // After a failed start who gave it gives it again: somebody may mend it.
    auto* giver = a.failures > 0 ? map.node(a.source) : nullptr;
    if (giver && giver->id != holder && giver->liveness == liveness::up
        && !sees(giver->id) && !long_ago)
      return std::nullopt;
    return holder;
  }
  for (auto& [id, node] : map.nodes()) {
    bool said = of(id).told.all() >= a.version;
    if (node.liveness == liveness::up && !said && (sees(id) || !long_ago))
      return std::nullopt;
  }
  return node_id{};
}

} // namespace troupe
