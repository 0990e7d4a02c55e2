#pragma once

#include <troupe/cluster/entity/format/records.hpp>
#include <troupe/cluster/entity/objects/object_environment.hpp>
#include <troupe/cluster/load/load_probe.hpp>
#include <troupe/cluster/topic/topic_table.hpp>
#include <troupe/cluster/trace/span.hpp>

namespace troupe::entities {

enum class write_access {
  open,
  lagging, // writes wait until the store has caught up
  failed   // a disk is full or failing
};

/// What this node knows about a partition that a job needs.
enum class receiver_state { running, stopped, unknown, deleted };

/// The services that a host needs from its node.
class host_environment {
public:
  virtual ~host_environment() = default;
  /// The `destination::partition` of a key. None: the
  /// node knows no such target.
  virtual std::optional<partition_id>
  locate(target_kind kind, std::string_view target, std::string_view key) = 0;
  /// This target of `send_to` is no region.
  virtual bool is_outlet(std::string_view) { return false; }
  /// Why a transaction must not set out for this entity now. [INV-TX-7]
  virtual failure check_participant(std::string_view /*region*/,
                                    std::string_view /*key*/) {
    return {};
  }
  virtual receiver_state state_of(std::string_view /*region*/, partition_id) {
    return receiver_state::running;
  }
  /// Null unless this node hosts or proxies the region as an entity type.
  virtual const entity_type* find_type(std::string_view /*region*/) {
    return nullptr;
  }
  /// A job's procedure has ended or failed.
  virtual void procedure_ended(const call& /*request*/, const outcome&,
                               std::chrono::milliseconds /*duration*/) {}
  /// The program works, but not as its author meant.
  virtual void report_mistake(const std::string&) {}
  virtual write_access writability() { return write_access::open; }
  /// The newest format that all nodes know.
  virtual partition_format newest_format() = 0;
  /// The lowest release number among the members.
  virtual std::uint32_t cluster_release() { return 0; }
  /// Differs if the program's code or release number differs. It is never 0.
  virtual std::uint32_t executable() { return 1; }
  /// The same bytes for all encodings of a message.
  virtual std::string canonical(std::string_view /*type*/,
                                std::string_view bytes) {
    return std::string{bytes};
  }
  /// A restore or a recovery changes it.
  virtual std::string_view cluster_id() { return {}; }
  /// Changes whenever a partition of the region loses data.
  virtual std::uint64_t rewound_at() { return 0; }
  /// A monotonic clock that also advances within a step.
  virtual std::chrono::nanoseconds read_clock() { return {}; }
  /// The host should let other actors run.
  virtual bool is_out_of_time() = 0;
  /// The current `user_code` must not run, because it has crashed before.
  virtual bool is_blocked() { return false; }
  virtual void handler_failed(std::string_view key, std::string_view type,
                              std::string_view error) = 0;
  /// A queue would have made a call of this key miss its deadline.
  virtual void call_was_shed(std::string_view /*key*/) {}
  /// The partition's position in each stream, as a serialized StreamPlace.
  virtual text_map<std::string> feed_positions() { return {}; }
  /// Null unless the entity type has objects.
  object_environment* for_objects = nullptr;
  /// Null unless the entity type has subscriptions.
  topics::topic_table* topic_table = nullptr;
  std::size_t publication_bytes_max = value_bytes_max;
  /// Of a message to a partition actor.
  std::size_t actor_key_bytes_max = key_bytes_max;
  /// Null if the load is not measured.
  load_probe* probe = nullptr;
  /// Null unless spans are exported.
  tracing::tracer* tracer = nullptr;
};

} // namespace troupe::entities
