#include <troupe/runtime/node/membership/map_mirror.hpp>

#include <algorithm>
#include <utility>

#include <troupe/cluster/coordinator/replica_placement.hpp>
#include <troupe/cluster/coordinator/voter_plan.hpp>
#include <troupe/cluster/map/replicas_min.hpp>

namespace troupe {

void map_mirror::update(const node_core& core, boot_time now,
                        boot_time awake_since) {
  summary next;
  next.leadership = core.leadership();
  next.members = core.members();
  next.version = core.map().version();
  next.level = core.map().level();
  next.backup_time_ms = core.map().backup_time_ms();
  next.backup_interval_ms = core.map().backup_interval_ms();
  if (std::exchange(backup_time_ms_, next.backup_time_ms)
      != next.backup_time_ms)
    backup_seen_at_ = now;
  next.backup_seen_at = backup_seen_at_;
  next.next_region = core.map().next_region();
  next.region_changes = region_changes_;
  next.lease_end = core.lease_end();
  next.started_at = core.started_at();
  next.degraded_since = core.degraded_since();
  next.awake_since = awake_since;
  next.updated_at = now;
  next.joined = core.joined();
  next.cluster_id = core.map().cluster_id();
  next.other_keys = core.findings().other_keys;
  next.outages = core.findings().outages;
  next.full_nodes = core.findings().full_nodes;
  next.starts_that_failed =
      core.planner().starts_that_failed().recent(core.clock().time_us(now));
  next.unannounced = core.unannounced();
  if (next.joined && !readiness_.awaited().empty())
    readiness_.update(now, {core.config().self, core.map(), core.findings(),
                            paths(), core.facts(), next.unannounced.size()});
  next.awaited_at_start = readiness_.awaited();
  // Only this thread writes `state_`.
  next.awaited_voters =
      next.version == state_.version && next.members == state_.members
          ? state_.awaited_voters
          : awaited_voters(core.map(), next.members);
  // Without a majority nobody says who is down.
  bool alone = !next.leadership.leader && now >= next.lease_end;
  auto self = core.config().self;
  auto& missed = core.findings().suspected;
  std::lock_guard guard{mutex_};
  for (auto& [id, node] : core.map().nodes())
    if (node.liveness == liveness::up
        && (alone ? id != self && linked_.count(id) == 0
                  : std::count(missed.begin(), missed.end(), id) != 0))
      next.suspected.push_back(id);
  state_ = std::move(next);
}

std::vector<std::string> map_mirror::linked_and_down() const {
  std::lock_guard guard{mutex_};
  std::vector<std::string> out;
  for (auto& [id, node] : nodes_)
    if (node.liveness == liveness::down && linked_.contains(id))
      out.push_back(node.name);
  return out;
}

void map_mirror::update_nodes(const node_core& core) {
  std::lock_guard guard{mutex_};
  nodes_ = core.map().nodes();
}

void map_mirror::update(const region_record& region) {
  std::lock_guard guard{mutex_};
  auto& known = regions_[region.id];
  auto now = state_.updated_at;
  std::erase_if(new_until_, [&](auto& one) { return one.second <= now; });
  if (partition_id count = known.partitions.size();
      state_.joined && region.settings.entities && count > 0
      && count < region.partitions.size())
    new_until_[{region.id, count}] = now + std::chrono::seconds{30};
  known = region;
  ++region_changes_;
}

std::optional<partition_id> map_mirror::first_new(region_id id,
                                                  boot_time now) const {
  std::lock_guard guard{mutex_};
  for (auto& [key, until] : new_until_)
    if (key.region == id && now < until)
      return key.partition;
  return std::nullopt;
}

void map_mirror::update(const region_record& region, partition_id p) {
  std::lock_guard guard{mutex_};
  auto i = regions_.find(region.id);
  // Of another number of partitions: the whole region follows.
  if (i != regions_.end()
      && i->second.partitions.size() == region.partitions.size())
    i->second.partitions.follow(p, region.partitions);
}

void map_mirror::erase(region_id id) {
  std::lock_guard guard{mutex_};
  regions_.erase(id);
  ++region_changes_;
}

void map_mirror::happened(const proto::Event& event, boot_time now) {
  std::lock_guard guard{mutex_};
  if (event.kind() == proto::EVENT_KIND_DEGRADED)
    degraded_[event.region()] = {
        now - std::chrono::microseconds{event.duration_us()}, event.cause()};
  else if (event.kind() == proto::EVENT_KIND_RESTORED)
    degraded_.erase(event.region());
  else if (event.kind() == proto::EVENT_KIND_BLOCKED)
    blocked_.emplace(event.region(), node_id{event.to()});
  else if (event.kind() == proto::EVENT_KIND_UNBLOCKED)
    blocked_.erase({event.region(), node_id{event.to()}});
}

std::set<std::pair<std::string, node_id>> map_mirror::blocked() const {
  std::lock_guard guard{mutex_};
  return blocked_;
}

void map_mirror::handler_hangs(const hanging_handler& which, bool still,
                               boot_time now) {
  std::lock_guard guard{mutex_};
  std::pair key{which.region, which.partition};
  if (still)
    hanging_[key] = {now - which.lasted, which.is_constructor, which.key};
  else
    hanging_.erase(key);
}

std::vector<hanging_handler> map_mirror::hanging(boot_time now) const {
  std::lock_guard guard{mutex_};
  std::vector<hanging_handler> out;
  for (auto& [key, one] : hanging_)
    out.push_back(
        {key.first, key.second, now - one.since, one.is_constructor, one.key});
  return out;
}

void map_mirror::set_path(node_id peer, std::optional<node_id> via) {
  std::lock_guard guard{mutex_};
  if (via)
    linked_[peer] = *via;
  else
    linked_.erase(peer);
}

link_paths map_mirror::paths() const {
  std::lock_guard guard{mutex_};
  return linked_;
}

auto map_mirror::degraded() const -> std::map<std::string, degraded_region> {
  std::lock_guard guard{mutex_};
  return degraded_;
}

auto map_mirror::state() const -> summary {
  std::lock_guard guard{mutex_};
  return state_;
}

log_index map_mirror::version() const {
  std::lock_guard guard{mutex_};
  return state_.version;
}

std::map<node_id, node_record> map_mirror::nodes() const {
  std::lock_guard guard{mutex_};
  return nodes_;
}

std::optional<node_record> map_mirror::node(node_id id) const {
  std::lock_guard guard{mutex_};
  auto i = nodes_.find(id);
  if (i == nodes_.end())
    return std::nullopt;
  return i->second;
}

std::optional<node_record> map_mirror::node(std::string_view name) const {
  std::lock_guard guard{mutex_};
  for (auto& [id, node] : nodes_)
    if (node.name == name && node.liveness != liveness::removed)
      return node;
  return std::nullopt;
}

std::size_t map_mirror::voters_up_beside(node_id id) const {
  std::lock_guard guard{mutex_};
  auto& voters = state_.members.voters;
  return static_cast<std::size_t>(
      std::count_if(voters.begin(), voters.end(), [&](node_id one) {
        auto node = nodes_.find(one);
        return one != id && node != nodes_.end()
               && node->second.liveness == liveness::up;
      }));
}

std::vector<std::string> map_mirror::voters_out_of_reach(node_id id) const {
  std::vector<node_id> silent;
  {
    std::lock_guard guard{mutex_};
    for (auto one : state_.members.voters)
      if (one != id && linked_.count(one) == 0)
        silent.push_back(one);
  }
  std::vector<std::string> out;
  for (auto one : silent)
    out.push_back(name_of(one));
  return out;
}

std::string map_mirror::name_of(region_id id) const {
  std::lock_guard guard{mutex_};
  auto i = regions_.find(id);
  return i == regions_.end() ? std::to_string(id.value)
                             : i->second.settings.name;
}

std::string map_mirror::name_of(node_id id) const {
  if (!id)
    return {};
  std::lock_guard guard{mutex_};
  auto found = nodes_.find(id);
  return found != nodes_.end() ? found->second.name
                               : "node " + std::to_string(id.value);
}

std::vector<region_record> map_mirror::regions() const {
  std::lock_guard guard{mutex_};
  std::vector<region_record> out;
  for (auto& [id, one] : regions_)
    out.push_back(one);
  return out;
}

std::optional<region_record> map_mirror::find(std::string_view name) const {
  std::lock_guard guard{mutex_};
  for (auto& [id, one] : regions_)
    if (one.settings.name == name)
      return one;
  return std::nullopt;
}

std::optional<std::uint32_t>
map_mirror::partition_count(std::string_view name) const {
  std::lock_guard guard{mutex_};
  for (auto& [id, one] : regions_)
    if (one.settings.name == name)
      return one.settings.partitions;
  return std::nullopt;
}

auto map_mirror::owned() const
    -> std::map<node_id, std::map<std::string, std::uint32_t>> {
  auto all = regions();
  std::map<node_id, std::map<std::string, std::uint32_t>> out;
  for (auto& [id, node] : nodes())
    for (auto& one : all)
      out[id][one.settings.name] = 0;
  for (auto& one : all) {
    std::map<node_id, std::uint32_t> counts;
    for (auto& a : one.partitions)
      ++counts[a.owner];
    for (auto& [id, n] : counts)
      if (id)
        out[id][one.settings.name] = n;
  }
  return out;
}

std::optional<std::string> map_mirror::region_that_needs(node_id id) const {
  auto nodes = this->nodes();
  for (auto& one : regions()) {
    auto least = replicas_min(one, nodes);
    auto stays = [&](node_id x) {
      return x != id && !replica_placement::is_leaving(nodes, x);
    };
    if (std::any_of(one.partitions.begin(), one.partitions.end(), [&](auto& a) {
          return a.replicas && a.replicas->has(id)
                 && std::cmp_less(
                     std::ranges::count_if(a.replicas->nodes, stays), least);
        }))
      return one.settings.name;
  }
  return std::nullopt;
}

bool map_mirror::is_needed(node_id id) const {
  auto all = regions();
  auto nodes = this->nodes();
  auto now = state();
  return std::any_of(all.begin(), all.end(), [&](auto& one) {
    replica_placement places{nodes, one, now.full_nodes,
                             replicas_min(one, nodes)};
    return std::any_of(one.partitions.begin(), one.partitions.end(),
                       [&](const assignment& a) {
                         return a.owner == id || places.must_supply_state(id, a)
                                || places.must_move_replica(id, a);
                       });
  });
}

} // namespace troupe
