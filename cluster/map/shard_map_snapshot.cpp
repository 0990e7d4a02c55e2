#include <algorithm>

#include <troupe/cluster/map/codec.hpp>
#include <troupe/cluster/map/shard_map.hpp>

namespace troupe {

void shard_map::save(proto::MapSnapshot& to) const {
  to.set_index(version_.value);
  to.set_cluster_id(cluster_id_);
  if (level_ > 1) // as the first releases write it
    to.set_level(level_);
  to.set_rests(rests_);
  to.set_restored(restored_);
  to.set_restore_began(restore_began_);
  to.set_backup_time_ms(backup_time_ms_);
  to.set_backup_interval_ms(backup_interval_ms_);
  for (auto& [id, node] : nodes_)
    to_proto(node, *to.add_nodes());
  for (auto& [id, region] : regions_) {
    auto& out = *to.add_regions();
    to_proto(region, out);
    for (auto host : region.hosts)
      out.add_hosts(host.value);
    for (auto& a : region.partitions)
      to_proto(a, *out.add_partitions());
  }
  to.set_next_region(next_region_);
  to.mutable_deleted_regions()->Add(deleted_names_.begin(),
                                    deleted_names_.end());
  to.set_next_event(next_event_);
  for (auto& event : events_)
    *to.add_events() = event;
  for (auto& [id, last] : retired_)
    (*to.mutable_retired())[id.value] = last.value;
}

bool shard_map::restore(const proto::MapSnapshot& from) {
  if (from.level() > map_level_newest)
    return false;
  shard_map next{event_history_};
  next.version_ = log_index{from.index()};
  next.cluster_id_ = from.cluster_id();
  next.level_ = std::max(1u, from.level());
  next.deleted_names_.assign(from.deleted_regions().begin(),
                             from.deleted_regions().end());
  next.rests_ = from.rests();
  next.restored_ = from.restored();
  next.restore_began_ = from.restore_began();
  next.backup_time_ms_ = from.backup_time_ms();
  next.backup_interval_ms_ = from.backup_interval_ms();
  for (auto& row : from.nodes()) {
    auto node = from_proto(row);
    if (!node)
      return false;
    next.nodes_.emplace(node->id, std::move(*node));
  }
  for (auto& row : from.regions()) {
    region_record region;
    region.id = region_id{row.id()};
    region.settings = from_proto(row.settings());
    region.is_durability_unstated = row.durability_unstated();
    region.rewound_at = log_index{row.rewound_at()};
    if (row.has_announced())
      region.announced = from_proto(row.announced());
    for (auto host : row.hosts())
      region.hosts.emplace_back(host);
    for (auto& one : row.partitions()) {
      auto a = from_proto(one);
      if (!a)
        return false;
      region.partitions.push_back(std::move(*a));
    }
    if (region.partitions.size() != region.settings.partitions)
      return false;
    if (region.settings.entities) {
      auto growth = from_proto(row.growth());
      if (!growth || growth->partitions() != region.settings.partitions)
        return false;
      region.growth = *growth;
    }
    region.version = log_index{row.version()};
    next.region_ids_.emplace(region.settings.name, region.id);
    next.regions_.emplace(region.id, std::move(region));
  }
  next.count_partitions();
  next.next_region_ = from.next_region();
  next.next_event_ = from.next_event();
  next.events_.assign(from.events().begin(), from.events().end());
  for (auto& [id, last] : from.retired())
    next.retired_[node_id{id}] = incarnation{last};
  *this = std::move(next);
  return true;
}

} // namespace troupe
