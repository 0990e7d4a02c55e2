// The permanent removal of a node.
#include <troupe/cluster/map/apply_context.hpp>
#include <troupe/cluster/map/shard_map.hpp>

namespace troupe {

bool shard_map::has_last_copy(node_id node) const {
  auto is_other = [&](node_id id) { return id != node && is_up(id); };
  auto is_last = [&](const assignment& a) {
    if (a.replicas)
      return a.replicas->has(node)
             && std::ranges::none_of(a.replicas->nodes, is_other);
    return a.owner == node || (a.source == node && a.source_epoch);
  };
  return std::ranges::any_of(regions_, [&](auto& entry) {
    auto& partitions = entry.second.partitions;
    return std::any_of(partitions.begin(), partitions.end(), is_last);
  });
}

// A running node takes its vote along, so all others must be there and stay.
static failure removal_refusal(const shard_map& map, const node_record& node) {
  if (node.liveness != liveness::up)
    return !map.has_last_copy(node.id)
               ? failure{}
               : failure{errc::conflict,
                         node.name
                             + " is down and has the last copy of a partition",
                         "start it, or give its data up: troupectl forget "
                             + node.name};
  bool has_others = false;
  for (auto& [id, other] : map.nodes()) {
    if (id == node.id || !other.is_member())
      continue;
    has_others = true;
    if (other.decommissioned)
      return {errc::conflict, other.name + " is still being removed",
              "remove one node at a time"};
    if (other.liveness != liveness::up)
      return {errc::conflict,
              other.name + " is not up, so the removal could break the quorum",
              "start or remove " + other.name + " first"};
  }
  return has_others ? failure{}
                    : failure{errc::conflict, node.name + " is the last node",
                              "stop its process instead"};
}

command_result shard_map::on(apply_context& ctx, const proto::RemoveNode& cmd) {
  auto* named = node(cmd.node());
  if (!named)
    return refuse(errc::unknown_node, "no node '" + cmd.node() + "'",
                  "list the nodes with 'troupectl nodes'");
  if (auto why = removal_refusal(*this, *named))
    return {why, {}, {}};
  if (named->liveness == liveness::up) {
    proto::SetIntent drain;
    drain.set_node(named->id.value);
    drain.set_intent(proto::INTENT_DRAIN);
    drain.set_cause("removal " + cmd.cause());
    if (auto result = on(ctx, drain); result.refused)
      return result;
  }
  nodes_.at(named->id).decommissioned = true;
  ctx.out.nodes = true;
  return {{}, named->id, {}};
}

} // namespace troupe
