#include <troupe/cluster/map/survivor.hpp>

#include <algorithm>

#include <troupe/cluster/assert.hpp>

namespace troupe {

namespace {

void take_from(proto::Assignment& a, bool may_have_state) {
  if (may_have_state && a.epoch() != 0)
    a.set_source_epoch(a.epoch());
  a.set_stage(proto::STAGE_UNASSIGNED);
  a.set_owner(0);
  a.set_owner_incarnation(0);
  a.set_target(0);
  a.set_source(0);
}

// One of these nodes' disks has all that the durable partition has answered.
bool is_whole_on(partition_key key, const assignment& a,
                 const std::set<node_id>& disks, const may_lack& lacks) {
  // Nothing is answered between one owner that ran and the next.
  bool runs = a.stage == stage::running || a.stage == stage::pausing;
  return a.keepers && std::ranges::any_of(disks, [&](node_id id) {
           return (a.keepers->has(id) || id == (runs ? a.owner : a.source))
                  && !lacks(id, key);
         });
}

} // namespace

shard_map survivor_map(const shard_map& last, node_id survivor,
                       std::string cluster_id, log_index at,
                       std::set<node_id> also,
                       const std::map<partition_key, epoch>& earlier,
                       const std::set<partition_key>& kept,
                       const may_lack& lacks) {
  TROUPE_ASSERT(at > last.version(), "a map at {} after one at {}", at,
                last.version());
  proto::MapSnapshot all;
  last.save(all);
  all.set_index(at.value);
  all.set_cluster_id(std::move(cluster_id));
  all.set_rests(false);
  also.insert(survivor);
  bool waits = false;
  for (auto& region : *all.mutable_regions()) {
    auto& hosts = *region.mutable_hosts();
    bool hosted =
        std::find(hosts.begin(), hosts.end(), survivor.value) != hosts.end();
    hosts.Clear();
    if (hosted)
      hosts.Add(survivor.value);
    // What is on this disk is all that is left.
    bool durable = region.settings().durability() != 0;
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
        take_from(a, durable && a.source_epoch() == 0);
      else if (a.stage() != proto::STAGE_UNASSIGNED)
        take_from(a, pausing || durable || a.source() != 0);
      // What a dropped keeper has may be of the last epoch, but not all of it.
      if (durable
          && (was.keepers ? !is_whole_on(key, was, also, lacks)
                          : a.source_epoch() != 0 && lacks(survivor, key)))
        a.set_source_epoch(at.value);
      if (auto copy = earlier.find(key); copy != earlier.end())
        a.set_source_epoch(copy->second.value);
      if (kept.contains(key) && a.stage() == proto::STAGE_UNASSIGNED) {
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
