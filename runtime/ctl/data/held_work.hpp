#pragma once

#include <troupe/cluster/entity/format/pause_list.hpp>
#include <troupe/cluster/replication/wire_fields.hpp>
#include <troupe/runtime/ctl/client/session.hpp>

namespace troupe::ctl {

/// Pauses the timers and effects in the KeptState of an entity partition, so
/// that none can run before the operator's decision.
class work_hold {
public:
  /// Finds the pauses that the state has already.
  void read(std::string_view piece);
  /// The bytes to append to the state.
  std::string entry();

private:
  replication::field_buffer fields_;
  entities::pause_list pauses_;
};

/// Counts the held work of a running region, and names the operator's choices.
std::string held_work_notice(session& with, const std::string& region);

} // namespace troupe::ctl
