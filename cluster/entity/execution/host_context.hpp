#pragma once

#include <troupe/cluster/entity/execution/step_budget.hpp>
#include <troupe/cluster/entity/objects/object_keeper.hpp>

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

  /// A program without objects may meet those of another release.
  object_table object_records{data};
  /// Null unless the entity type has objects.
  const std::unique_ptr<object_keeper> objects =
      type.make_object ? std::make_unique<object_keeper>(
          data, object_records, type.make_object, *environment.for_objects,
          now.steady)
                       : nullptr;

  /// No handler of the entity can run now: a transaction holds it, or its
  /// object is not in memory yet. [INV-TX-3] [INV-OBJECT-4]
  bool is_busy(std::string_view key) const {
    return data.holds().has(key) || (objects && !objects->prepare(key));
  }
  /// Where its queues wait then.
  std::string line_while_busy(std::string_view key) const {
    return data.holds().has(key) ? line_name(line_kind::held)
                                 : objects->line_for(key);
  }

  /// Its receiver deduplicates by `message_origin`, and not by the entry's id.
  bool is_numbered(const outgoing& entry) const {
    return entry.to.kind == target_kind::entity
           || (entry.to.kind == target_kind::actor
               && !environment.is_outlet(entry.to.name));
  }
  key_range own() const { return {partition, data.split.modulus}; }
};

} // namespace troupe::entities
