#include <troupe/cluster/coordinator/voter_plan.hpp>

#include <algorithm>
#include <string_view>

namespace troupe {

namespace {

using raft::change_op;
using raft::member_change;

bool contains(const std::vector<node_id>& xs, node_id x) {
  return std::binary_search(xs.begin(), xs.end(), x);
}

/// The group as it is, and who should be what in it.
class group_view {
public:
  group_view(const shard_map& map, const raft::configuration& members,
             const std::set<node_id>& leaving, bool settled)
      : map_(map), members_(members), leaving_(leaving), settled_(settled) {
    // The last voter that stops still leads when the map shows it down.
    any_disk_ = std::ranges::any_of(map.nodes(), [&](auto& kv) {
      auto& [id, node] = kv;
      return node.liveness == liveness::up
                 ? !node.lacks_disk()
                 : node.keeps_disk && contains(members.voters, id)
                       && !majority_without(map, members, id);
    });
    find_thirds();
    find_witness();
  }

  bool goes(node_id id) const {
    auto* node = map_.node(id);
    return !node || !node->is_member() || leaving_.count(id) != 0;
  }
  bool serves(node_id id) const { return map_.is_up(id); }
  /// What it votes would be gone with its process. Where nobody has a disk that
  /// is so of all.
  bool forgets(node_id id) const {
    auto* node = map_.node(id);
    return node && any_disk_ && node->lacks_disk();
  }
  /// Up, stays, and may vote. Who votes already has time to say what it hosts.
  bool fit(node_id id) const {
    return serves(id) && !goes(id) && !forgets(id)
           && (hosts(*map_.node(id))
               || (!settled_ && contains(members_.voters, id)));
  }
  /// Somebody can take a voter's place, or may say so soon, and is not about to
  /// stop either.
  bool any_successor() const {
    return std::any_of(map_.nodes().begin(), map_.nodes().end(), [&](auto& kv) {
      auto& [id, node] = kv;
      bool comes = node.liveness == liveness::joining;
      bool may_vote =
          !forgets(id) && (hosts(node) || (!settled_ && !has_said(node)));
      return !contains(members_.voters, id) && !goes(id)
             && (comes || (serves(id) && may_vote))
             && node.intent == intent::none;
    });
  }
  std::size_t voters_wanted(const std::set<node_id>& expected = {}) const {
    auto nodes = std::ranges::count_if(map_.nodes(),
                                       [&](auto& x) { return fit(x.first); });
    if (members_.voters.size() >= 5)
      nodes += std::ranges::count_if(members_.voters, [&](node_id id) {
        return expected.contains(id) && !goes(id);
      });
    return nodes >= 5 && !lopsided_ ? 5 : 3;
  }
  std::size_t fit_voters() const {
    return static_cast<std::size_t>(std::ranges::count_if(
        members_.voters, [&](node_id id) { return fit(id); }));
  }

  std::string_view zone(node_id id) const {
    auto* node = map_.node(id);
    return node ? node->zone() : std::string_view{};
  }
  /// Voters in the same zone.
  std::size_t neighbours(node_id id) const {
    auto& all = members_.voters;
    return static_cast<std::size_t>(
        std::count_if(all.begin(), all.end(), [&](node_id other) {
          return other != id && zone(other) == zone(id);
        }));
  }

private:
  // As many nodes of the weight 0 as make three with the others, if they do.
  void find_thirds() {
    std::vector<node_id> light;
    std::size_t others = 0;
    std::size_t serving = 0; // of them
    for (auto& [id, node] : map_.nodes()) {
      if (!could_vote(node))
        continue;
      bool stays = serves(id) && !goes(id);
      if (node.weight > 0) {
        ++others;
        serving += stays ? 1 : 0;
      } else if (stays || contains(members_.voters, id)) {
        light.push_back(id);
      }
    }
    if (others >= 3 || others + light.size() < 3)
      return;
    std::ranges::stable_sort(light, {}, [&](node_id id) {
      return std::pair{goes(id) || !serves(id), !contains(members_.voters, id)};
    });
    light.resize(std::min(light.size(), 3 - serving));
    thirds_.insert(light.begin(), light.end());
  }
  // Between two zones, one node of the weight 0 in a third one decides.
  void find_witness() {
    std::map<std::string_view, std::size_t> zones; // of the others
    std::vector<node_id> light;
    for (auto& [id, node] : map_.nodes()) {
      if (!could_vote(node))
        continue;
      if (node.weight > 0)
        ++zones[node.zone()];
      else if (!node.zone().empty() && serves(id) && !goes(id))
        light.push_back(id);
    }
    std::erase_if(light, [&](node_id id) { return zones.contains(zone(id)); });
    if (zones.size() != 2 || light.empty())
      return;
    lopsided_ = std::min(zones.begin()->second, zones.rbegin()->second) < 2;
    thirds_.insert(std::ranges::min(
        light, {}, [&](node_id id) { return !contains(members_.voters, id); }));
  }
  bool could_vote(const node_record& x) const {
    return x.is_member() && !forgets(x.id) && is_host(x);
  }
  bool has_said(const node_record& x) const {
    return std::ranges::all_of(map_.regions(), [&](auto& region) {
      return region.second.has_host(x.id);
    });
  }
  bool is_host(const node_record& x) const {
    return std::ranges::any_of(map_.regions(), [&](auto& region) {
      return shard_map::can_host(region.second, x);
    });
  }
  bool hosts(const node_record& x) const {
    return map_.regions().empty()
           || ((x.weight > 0 || thirds_.contains(x.id)) && is_host(x));
  }

  const shard_map& map_;
  const raft::configuration& members_;
  const std::set<node_id>& leaving_;
  bool settled_;
  bool any_disk_ = false;
  bool lopsided_ = false; // of five votes, one zone would have three
  std::set<node_id> thirds_;
};

} // namespace

bool is_one_of_three(const raft::configuration& members, node_id id) {
  return members.voters.size() == 3 && contains(members.voters, id);
}

bool keeps_vote(const shard_map& map, const raft::configuration& members,
                node_id id, const std::set<node_id>& leaving, bool settled) {
  if (!contains(members.voters, id))
    return false;
  if (members.voters.size() == 1)
    return std::ranges::any_of(map.nodes(), [&](auto& kv) {
      return kv.first != id && kv.second.is_member();
    });
  return is_one_of_three(members, id)
         && !group_view{map, members, leaving, settled}.any_successor();
}

bool is_one_too_many(const shard_map& map, const raft::configuration& members,
                     node_id id, const std::set<node_id>& leaving,
                     bool settled) {
  if (members.joint() || members.voters.size() % 2 != 0)
    return false;
  group_view group{map, members, leaving, settled};
  return group.serves(id) && !group.goes(id) && !group.fit(id)
         && group.fit_voters() >= group.voters_wanted();
}

std::vector<node_id> awaited_voters(const shard_map& map,
                                    const raft::configuration& members) {
  std::set<node_id> leaving;
  group_view group{map, members, leaving, true};
  if (group.fit_voters() >= group.voters_wanted())
    return {};
  auto out = members.learners;
  std::erase_if(out, [&](node_id id) { return !group.fit(id); });
  return out;
}

bool majority_without(const shard_map& map, const raft::configuration& members,
                      node_id id) {
  auto& voters = members.voters;
  auto stay = std::count_if(voters.begin(), voters.end(),
                            [&](node_id x) { return x != id && map.is_up(x); });
  return 2 * static_cast<std::size_t>(stay) > voters.size();
}

std::optional<member_change>
next_member_change(const shard_map& map, const raft::configuration& members,
                   node_id leader, const std::set<node_id>& caught_up,
                   const std::set<node_id>& leaving,
                   const std::set<node_id>& silent, bool settled,
                   const std::set<node_id>& expected) {
  if (members.joint())
    return std::nullopt;
  auto& voters = members.voters;
  group_view group{map, members, leaving, settled};
  for (auto& [id, node] : map.nodes())
    if (!group.goes(id) && !contains(voters, id)
        && !contains(members.learners, id))
      return member_change{change_op::add_learner, id};
  for (auto id : members.learners)
    if (group.goes(id))
      return member_change{change_op::remove, id};
  auto target = group.voters_wanted(expected);
  auto good = group.fit_voters();
  std::optional<node_id> candidate; // from the zone with the fewest voters
  for (auto id : members.learners)
    if (group.fit(id) && caught_up.count(id) != 0
        && map.node(id)->intent != intent::restart
        && (!candidate || group.neighbours(id) < group.neighbours(*candidate)))
      candidate = id;
  if (good < target && candidate)
    return member_change{change_op::add_voter, *candidate};
  // Who goes serves until it is let go, and takes its vote along: what stays
  // must be able to decide without it. One that is down or forgotten may be
  // back, and make the majority.
  auto enough_without = [&](node_id gone) {
    auto stay = std::count_if(voters.begin(), voters.end(), [&](node_id id) {
      return id != gone && group.serves(id) && silent.count(id) == 0;
    });
    return 2 * static_cast<std::size_t>(stay) > voters.size() - 1;
  };
  // Of those that may go, one from the zone with the most voters.
  auto demote = [&](auto may_go) -> std::optional<member_change> {
    std::optional<node_id> out;
    for (auto i = voters.rbegin(); i != voters.rend(); ++i)
      if (*i != leader && may_go(*i) && enough_without(*i)
          && (!out || group.neighbours(*i) > group.neighbours(*out)))
        out = *i;
    if (!out)
      return std::nullopt;
    return member_change{change_op::add_learner, *out};
  };
  bool missed = false;
  for (auto id : voters) {
    if (!group.goes(id) || id == leader || voters.size() == 1
        || (leaving.contains(id) && is_one_of_three(members, id)))
      continue;
    if (enough_without(id))
      return member_change{change_op::remove, id};
    missed = true;
  }
  if (missed)
    return demote([&](node_id x) { return !group.serves(x); });
  if (auto change = demote([&](node_id x) { return group.forgets(x); }))
    return change;
  if (voters.size() <= target) {
    // One more for a moment, so that a zone has not two more than another.
    if (candidate && voters.size() == target
        && std::any_of(voters.begin(), voters.end(), [&](node_id id) {
             return id != leader
                    && group.neighbours(id) > group.neighbours(*candidate);
           }))
      return member_change{change_op::add_voter, *candidate};
    return std::nullopt;
  }
  if (auto change = demote([&](node_id id) { return !group.serves(id); }))
    return change;
  if (auto change = demote([&](node_id id) { return !group.fit(id); }))
    return change;
  if (good <= target)
    return std::nullopt; // the leader is the one too many
  return demote([](node_id) { return true; });
}

} // namespace troupe
