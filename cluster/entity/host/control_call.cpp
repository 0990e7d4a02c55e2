#include <troupe/cluster/entity/host/control_call.hpp>

#include <troupe/cluster/entity/format/control.hpp>

namespace troupe::entities {

// Each row ends with the name of a function in control/.
static std::vector<control_call> list_control_calls() {
  std::vector<control_call> all;
#define CALL(type, access, name)                                               \
  control_reply name(host_parts&, const batch_item&);                          \
  all.push_back({type, control_access::access, name})
  CALL(claim_type, changes_partition, claim_key);
  CALL(erase_type, changes_entity, erase_entity);
  CALL(probe_type, changes_entity, answer_probe);
  CALL(scrub_type, changes_partition, scrub_replies);
  CALL(list_quoted_type, reads, list_quoted);
  CALL(has_state_type, reads, has_state);
  CALL(import_type, changes_entity, import_record);
  CALL(inspect_type, reads, inspect_entity);
  CALL(scan_type, reads, scan_entities);
  CALL(read_map_type, reads, read_map);
  CALL(read_pending_type, reads, read_pending);
  CALL(change_pending_type, changes_partition, change_pending);
  CALL(retry_type, changes_partition, retry_or_skip);
  CALL(resolve_hold_type, changes_partition, resolve_hold);
  CALL(has_committed_type, reads, has_committed);
  CALL(read_views_type, reads, read_views);
  CALL(change_views_type, changes_partition, change_views);
  CALL(change_mirror_type, changes_partition, change_views);
#undef CALL
  return all;
}

const control_call* control_call::of(const batch_item& item) {
  if (item.kind != item_kind::control)
    return nullptr;
  static const auto& all =
      *new auto(list_control_calls()); // outlives all nodes
  auto found = std::ranges::find(all, item.type, &control_call::type);
  return found == all.end() ? nullptr : &*found;
}

} // namespace troupe::entities
