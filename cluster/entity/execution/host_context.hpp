#pragma once

#include <troupe/cluster/entity/execution/step_budget.hpp>

namespace troupe::entities {

/// What the parts of one `host` share.
struct host_context {
  const entity_type& type;
  host_environment& environment;
  store& data;
  const partition_id partition;
  /// Names this partition as a source of messages.
  const std::string source = source_name(type.name, partition);
  /// Differs for each ownership of each partition of the region.
  std::string ownership{};
  std::uint64_t last_timer_seed = 0;

  // Of the current step.
  moment now{};
  uptime clock{};            // of the queues; no jump of the time affects it
  std::uint32_t release = 0; // the cluster's
  step_budget budget{data, environment};
  std::optional<std::chrono::milliseconds> time_left{}; // of the current call

  /// Its receiver deduplicates by `message_origin`, and not by the entry's id.
  bool is_numbered(const outgoing& entry) const {
    return entry.to.kind == target_kind::entity
           || (entry.to.kind == target_kind::actor
               && !environment.is_outlet(entry.to.name));
  }
  key_range own() const { return {partition, data.split.modulus}; }
};

} // namespace troupe::entities
