#include <troupe/cluster/coordinator/replica_candidates.hpp>

#include <algorithm>

namespace troupe {

namespace {

constexpr std::size_t replicas_wanted = region_settings::copies;
/// A replica changes nodes only if its node has this much more load.
constexpr double balance_margin = 1.1;

} // namespace

std::size_t& replica_counts::of(node_id node, const shard_map& map) {
  if (counts_.empty())
    for (auto& [id, region] : map.regions())
      for (partition_id p = 0;
           region.settings.durable() && p < region.partitions.size(); ++p)
        if (auto& replicas = region.partitions[p].replicas) {
          for (auto replica : replicas->nodes)
            ++counts_[replica];
          ++counts_[replicas->learner];
        }
  return counts_[node];
}

/// The facts about one partition that all its candidates share.
struct replica_candidates::partition {
  const assignment& row;
  partition_id number;
  node_id owner; // after the planned move; none while it starts
  improvement wanted;
  std::size_t reachable = 0; // of its replicas
  std::size_t sound = 0;     // likewise
  bool loses_replica = false;
  bool is_blocked_by_full = false;
};

replica_candidates::replica_candidates(surroundings in,
                                       const region_record& region)
    : in_(in),
      region_(region),
      full_(in.view.reports.full_nodes()),
      replicas_min_(in.map.replicas_min(region)),
      placement_(in.map.nodes(), region, full_, replicas_min_),
      has_zones_(placement_.has_zones()) {
}

replica_health replica_candidates::health_of(node_id id) const {
  auto found = in_.health.find(id);
  return found == in_.health.end() ? replica_health{} : found->second;
}

auto replica_candidates::hosts() -> const std::vector<host>& {
  if (hosts_)
    return *hosts_;
  hosts_.emplace();
  for (auto id : region_.hosts)
    if (auto* node = in_.map.node(id); placement_.may_replicate(id))
      hosts_->push_back({node, node->zone(), health_of(id),
                         in_.view.reports.of(id).low_on_space,
                         &in_.counts.of(id, in_.map)});
  return *hosts_;
}

eligibility replica_candidates::condition_of(const assignment& a,
                                             node_id replica) const {
  auto& outages = in_.view.reports.of(a.owner).outages;
  if (!placement_.is_up(replica)
      || outages.contains({a.owner, replica, region_.id}))
    return eligibility::unreachable;
  if (placement_.is_leaving(replica)
      || (replica != a.owner && placement_.is_unsuited(replica)))
    return eligibility::leaving;
  return placement_.is_full(replica) ? eligibility::full
                                     : eligibility::eligible;
}

// A node that was dropped during its restart lacks little when it returns. The
// map does not record which partitions have dropped it.
bool replica_candidates::awaits_restart(const replica_set& replicas) const {
  auto returns = [&](auto& away) {
    auto& [id, since] = away;
    return in_.now - since < in_.view.settings.restart_grace
           && !replicas.has(id) && region_.has_host(id)
           && !placement_.is_unsuited(id);
  };
  return replicas.nodes.size() >= std::max<std::size_t>(replicas_min_, 2)
         && std::ranges::any_of(in_.view.away.restarting, returns);
}

bool replica_candidates::is_badly_placed(partition_id p) const {
  auto& a = region_.partitions[p];
  return std::ranges::any_of(a.replicas->nodes, [&](node_id id) {
    return id != a.owner
           && (placement_.fit_of(id, p) != fit::good
               || (has_zones_
                   && placement_.zone_peers(id, a.replicas->nodes) > 0));
  });
}

// A replica that is full or unreachable keeps its rank while commits do not
// need it, because it usually recovers before a replacement has caught up.
replica_candidate replica_candidates::describe_holder(const partition& of,
                                                      node_id id) {
  auto& node = *in_.map.node(id);
  auto& replicas = *of.row.replicas;
  replica_candidate out{id, condition_of(of.row, id), false,
                        placement_.fit_of(id, of.number), node.zone()};
  out.load = placement_.load(id, in_.counts.of(id, in_.map))
             / (of.wanted == improvement::balance ? balance_margin : 1);
  auto down = in_.view.away.down.find(id);
  bool is_lost =
      placement_.is_leaving(id) || placement_.is_unsuited(id)
      || (down != in_.view.away.down.end()
          && in_.now - down->second >= in_.view.settings.keeper_replaced_after);
  bool is_tolerated =
      replicas.nodes.size() <= replicas_wanted
      && (out.eligibility == eligibility::full
              ? !of.is_blocked_by_full
              : out.eligibility == eligibility::unreachable && !is_lost
                    && of.reachable >= replicas_min_);
  if (id == of.owner && !placement_.is_leaving(id)) {
    out.eligibility = eligibility::owner;
  } else if (!replicas.has(id)) {
    out.is_slow =
        of.reachable >= replicas_min_ && health_of(id).is_slow(in_.now);
    out.eligibility =
        out.is_slow ? eligibility::eligible : eligibility::learner;
  } else if (is_tolerated) {
    out.eligibility = eligibility::eligible;
  }
  return out;
}

bool replica_candidates::may_get_replica(const partition& of,
                                         const host& one) const {
  auto id = one.node->id;
  auto owner = of.row.owner;
  if (!one.health.takes_repairs(in_.now)
      || in_.view.reports.of(owner).outages.contains({owner, id}))
    return false;
  if (placement_.is_full(id))
    return id == of.owner || placement_.can_join(id, *of.row.replicas);
  if (id == of.owner)
    return true;
  if (of.wanted == improvement::balance)
    return one.health.takes_balancing(in_.now) && !one.is_low_on_space;
  // Nearly full disks must not trade replicas forever.
  bool can_wait = !of.loses_replica && hosts_->size() > replicas_wanted
                  && of.reachable >= std::max<std::size_t>(replicas_min_, 2);
  return !can_wait
         || !(of.is_blocked_by_full ? one.is_low_on_space
                                    : one.health.was_full(in_.now));
}

std::optional<std::vector<node_id>>
replica_candidates::best(partition_id p, node_id move_target,
                         improvement wanted) {
  auto& a = region_.partitions[p];
  auto& replicas = *a.replicas;
  bool runs = a.stage == stage::running;
  auto owner = placement_.may_replicate(move_target) ? move_target
               : runs                                ? a.owner
                                                     : node_id{};
  partition of{a, p, owner, wanted};
  for (auto id : replicas.nodes) {
    auto condition = condition_of(a, id);
    of.reachable += condition != eligibility::unreachable;
    of.sound += condition <= eligibility::full;
    of.loses_replica = of.loses_replica || condition == eligibility::leaving;
  }
  of.is_blocked_by_full = placement_.is_blocked_by_full(a);
  auto count = replicas.nodes.size();
  bool is_sound = of.sound == count && !of.is_blocked_by_full
                  && !replicas.learner
                  && (!move_target || replicas.has(move_target));
  bool may_improve =
      is_sound && count == replicas_wanted && runs && !move_target;
  if (wanted == improvement::balance && !may_improve)
    return std::nullopt;
  if (is_sound && count == replicas_wanted
      && (!may_improve || wanted == improvement::none
          || (wanted == improvement::placement && !is_badly_placed(p))))
    return std::nullopt;
  if (is_sound && count < replicas_wanted
      && (awaits_restart(replicas) || !placement_.any_can_join(replicas)))
    return std::nullopt;

  std::vector<replica_candidate> all;
  for (auto id : replicas.nodes)
    if (in_.map.node(id))
      all.push_back(describe_holder(of, id));
  auto* learner = in_.map.node(replicas.learner);
  if (learner && learner->available())
    all.push_back(describe_holder(of, learner->id));
  auto wants = wanted_by(region_.settings.wants, p);
  for (auto& one : hosts())
    if (auto id = one.node->id;
        !replicas.has(id) && id != replicas.learner && may_get_replica(of, one))
      all.push_back({id,
                     id == owner              ? eligibility::owner
                     : placement_.is_full(id) ? eligibility::full
                                              : eligibility::eligible,
                     one.health.was_slow(in_.now), fit_of(*one.node, wants),
                     one.zone, wanted != improvement::balance,
                     static_cast<double>(*one.count + 1) / one.node->weight});
  return best_replicas(std::move(all), replicas_wanted);
}

} // namespace troupe
