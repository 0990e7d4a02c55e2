#include <troupe/cluster/map/cluster_view.hpp>

#include <algorithm>
#include <array>
#include <numeric>
#include <utility>

#include <troupe/cluster/hex_text.hpp>
#include <troupe/cluster/map/shard_map.hpp>
#include <troupe/cluster/map/shared_array.hpp>

namespace troupe {

struct cluster_view::state {
  struct row {
    node_id owner{};
    troupe::stage stage = stage::unassigned;
    friend bool operator==(row, row) = default;
  };
  struct region {
    key_layout layout{};
    std::uint32_t partitions = 0; // with the child of a split
    shared_array<row> rows{};
  };
  struct membership {
    std::string cluster_id;
    std::vector<cluster_member> members;
    std::map<node_id, std::string> names;
  };
  using region_names = std::map<std::string, region_id, std::less<>>;

  static row row_of(const assignment& x) { return {x.owner, x.stage}; }

  const region& find(std::string_view name) const {
    auto found = ids->find(name);
    return regions[found == ids->end() ? 0 : found->second.value];
  }
  row find(std::string_view name, partition_id partition) const {
    auto& in = find(name);
    return partition < in.partitions ? in.rows[partition] : row{};
  }

  // Each of these returns whether it has changed anything.

  bool read_nodes(const shard_map& map) {
    membership next{to_hex(map.cluster_id()), {}, {}};
    for (auto& [id, node] : map.nodes()) {
      next.names.emplace(id, node.name);
      if (node.is_member())
        next.members.push_back({node.name, node.address, node.http_address,
                                node.roles, node.labels, node.liveness,
                                node.intent});
    }
    bool differs = next.members != nodes->members;
    nodes = std::make_shared<const membership>(std::move(next));
    return differs;
  }

  void read_names(const shard_map& map) {
    region_names next;
    for (auto& [id, record] : map.regions())
      next.emplace(record.settings.name, id);
    ids = std::make_shared<const region_names>(std::move(next));
  }

  bool read_region(const shard_map& map, region_id id) {
    auto* record = map.region(id);
    auto& old = regions[id.value];
    auto count = record ? record->partitions.size() : 0;
    if (count == old.partitions && (!record || record->layout() == old.layout))
      return false;
    if (!record) {
      put(id, {});
      return true;
    }
    region next{record->layout(), static_cast<std::uint32_t>(count), old.rows};
    auto first = std::min(old.partitions, next.partitions);
    std::vector<partition_id> added(next.partitions - first);
    std::iota(added.begin(), added.end(), first);
    put(id, with_rows(std::move(next), *record, added));
    return true;
  }

  bool read_partitions(const shard_map& map,
                       const std::vector<partition_key>& sorted) {
    bool differs = false;
    for (auto key = sorted.begin(); key != sorted.end();) {
      auto id = key->region;
      auto& old = regions[id.value];
      std::vector<partition_id> changed;
      for (; key != sorted.end() && key->region == id; ++key)
        if (auto* now = map.find(*key);
            now && row_of(*now) != old.rows[key->partition])
          changed.push_back(key->partition);
      if (!changed.empty())
        put(id, with_rows(old, *map.region(id), changed));
      differs = differs || !changed.empty();
    }
    return differs;
  }

  static region with_rows(region next, const region_record& record,
                          const std::vector<partition_id>& sorted) {
    next.rows = next.rows.with(
        sorted, [&](partition_id p) { return row_of(record.partitions[p]); });
    return next;
  }
  void put(region_id id, const region& value) {
    regions = regions.with(std::array{id.value}, [&](auto) { return value; });
  }

  std::uint64_t seq = 0;
  std::shared_ptr<const membership> nodes = std::make_shared<membership>();
  std::shared_ptr<const region_names> ids = std::make_shared<region_names>();
  shared_array<region> regions; // by id, which is never 0
};

cluster_view::cluster_view() {
  static const auto empty = std::make_shared<const state>();
  state_ = empty;
}

cluster_view::cluster_view(const shard_map& map) {
  auto made = std::make_shared<state>();
  made->seq = map.next_event() - 1;
  made->read_nodes(map);
  made->read_names(map);
  for (auto& [id, record] : map.regions())
    made->read_region(map, id);
  state_ = std::move(made);
}

std::optional<cluster_view> cluster_view::after(const shard_map& map,
                                                const applied& changes) const {
  auto next = *state_;
  next.seq = map.next_event() - 1;
  bool differs = next.seq != state_->seq;
  if (changes.nodes)
    differs |= next.read_nodes(map);
  auto is_new_or_deleted = [&](region_id id) {
    return !map.region(id) || next.regions[id.value].partitions == 0;
  };
  if (std::ranges::any_of(changes.regions, is_new_or_deleted))
    next.read_names(map);
  for (auto id : changes.regions)
    differs |= next.read_region(map, id);
  differs |= next.read_partitions(map, changes.partitions);
  if (!differs)
    return std::nullopt;
  auto out = *this;
  out.state_ = std::make_shared<const state>(std::move(next));
  return out;
}

const std::string& cluster_view::cluster_id() const {
  return state_->nodes->cluster_id;
}

std::uint64_t cluster_view::seq() const {
  return state_->seq;
}

const std::vector<cluster_member>& cluster_view::members() const {
  return state_->nodes->members;
}

std::vector<std::string> cluster_view::regions() const {
  std::vector<std::string> names;
  for (auto& [name, id] : *state_->ids)
    names.push_back(name);
  return names;
}

std::uint32_t cluster_view::partitions(std::string_view region) const {
  return state_->find(region).partitions;
}

std::optional<partition_id>
cluster_view::partition_of(std::string_view region,
                           std::string_view key) const {
  auto& found = state_->find(region);
  if (found.partitions == 0)
    return std::nullopt;
  return found.layout.partition_for(key);
}

std::optional<std::string> cluster_view::owner(std::string_view region,
                                               partition_id partition) const {
  auto& names = state_->nodes->names;
  auto found = names.find(state_->find(region, partition).owner);
  if (found == names.end())
    return std::nullopt;
  return found->second;
}

std::optional<std::string> cluster_view::owner(std::string_view region,
                                               std::string_view key) const {
  auto partition = partition_of(region, key);
  return partition ? owner(region, *partition) : std::nullopt;
}

troupe::stage cluster_view::stage(std::string_view region,
                                  partition_id partition) const {
  return state_->find(region, partition).stage;
}

} // namespace troupe
