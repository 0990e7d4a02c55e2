#include <troupe/cluster/map/survivor.hpp>

#include <algorithm>

#include <troupe/cluster/assert.hpp>

namespace troupe {

namespace {

void clear_owner(proto::Assignment& a, bool may_have_state) {
  if (may_have_state && a.epoch() != 0)
    a.set_source_epoch(a.epoch());
  a.set_stage(proto::STAGE_UNASSIGNED);
  a.set_owner(0);
  a.set_owner_incarnation(0);
  a.set_target(0);
  a.set_serves(false);
  a.set_source(0);
}

// Whether one of these disks has all committed data of the durable partition.
bool is_complete_on(partition_key key, const assignment& a,
                    const std::set<node_id>& disks,
                    const data_loss_check& lacks) {
  // Nothing commits between one running owner and the next.
  bool runs = a.stage == stage::running || a.stage == stage::pausing;
  return a.replicas && std::ranges::any_of(disks, [&](node_id id) {
           return (a.replicas->has(id) || id == (runs ? a.owner : a.source))
                  && !lacks(id, key);
         });
}

} // namespace

shard_map survivor_map(const shard_map& last, node_id survivor,
                       std::string cluster_id, log_index at,
                       std::set<node_id> merged,
                       const std::map<partition_key, epoch>& earlier,
                       const std::set<partition_key>& in_sync,
                       const data_loss_check& lacks) {
  TROUPE_ASSERT(at > last.version(), "a map at {} after one at {}", at,
                last.version());
  proto::MapSnapshot all;
  last.save(all);
  all.set_index(at.value);
  all.set_cluster_id(std::move(cluster_id));
  all.set_rests(false);
  merged.insert(survivor);
  bool waits = false;
  for (auto& region : *all.mutable_regions()) {
    auto& hosts = *region.mutable_hosts();
    bool hosted = std::ranges::contains(hosts, survivor.value);
    hosts.Clear();
    if (hosted)
      hosts.Add(survivor.value);
    // Only the data on the survivor's disk remains.
    bool durable = region.settings().durability() != 0;
    if (durable && region.settings().entities())
      region.set_rewound_at(at.value);
    partition_id p = 0;
    for (auto& a : *region.mutable_partitions()) {
      partition_key key{region_id{region.id()}, p++};
      auto& was = *last.find(key);
      a.clear_keepers();
      bool pausing = a.stage() == proto::STAGE_PAUSING;
      bool saved = pausing && a.target() == a.owner();
      if (saved && a.owner() == survivor.value)
        waits = true;
      else if (a.stage() == proto::STAGE_STARTING) // no disk may have its epoch
        clear_owner(a, durable && a.source_epoch() == 0);
      else if (a.stage() != proto::STAGE_UNASSIGNED)
        clear_owner(a, pausing || durable || a.source() != 0);
      // A dropped replica may have only part of the last epoch's entries.
      if (durable
          && (was.replicas ? !is_complete_on(key, was, merged, lacks)
                           : a.source_epoch() != 0 && lacks(survivor, key)))
        a.set_source_epoch(at.value);
      if (auto older = earlier.find(key); older != earlier.end())
        a.set_source_epoch(older->second.value);
      if (in_sync.contains(key) && a.stage() == proto::STAGE_UNASSIGNED) {
        a.mutable_keepers()->add_nodes(survivor.value);
        a.mutable_keepers()->set_changed_at(at.value);
      }
    }
  }
  google::protobuf::RepeatedPtrField<proto::NodeRecord> nodes;
  nodes.Swap(all.mutable_nodes());
  for (auto& node : nodes) {
    if (node.id() != survivor.value) {
      (*all.mutable_retired())[node.id()] = node.incarnation();
      continue;
    }
    node.set_liveness(proto::LIVENESS_DOWN);
    node.set_intent(waits ? proto::INTENT_RESTART : proto::INTENT_UNSPECIFIED);
    *all.add_nodes() = node;
  }
  shard_map out;
  bool sound = out.restore(all);
  TROUPE_ASSERT(sound, "the survivor's map at {} is malformed", at);
  return out;
}

} // namespace troupe
