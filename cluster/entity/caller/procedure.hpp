#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include <troupe/cluster/entity/format/call.hpp>
#include <troupe/cluster/entity/format/request_kind.hpp>

namespace troupe::entities {

/// The services that procedures need from their node. All callbacks run one at
/// a time, and never inside these functions while the node is running.
class procedure_environment {
public:
  virtual ~procedure_environment() = default;
  virtual std::chrono::nanoseconds steady_now() = 0;
  virtual wall_time wall_now() = 0;
  /// Its count is 0 if the region is unknown.
  virtual key_layout layout_of(std::string_view region) = 0;
  /// The region is not in the map, or not any more.
  virtual bool is_deleted(std::string_view region) {
    return layout_of(region).count == 0;
  }
  /// Starts a call of a procedure that is nested `depth` deep.
  virtual errc submit(call&& request, unsigned depth) = 0;
  virtual void after(std::chrono::nanoseconds delay,
                     std::function<void()> task) = 0;
  /// The node that runs the partition, as far as this one knows; none if it
  /// does not run.
  virtual node_id owner_of(std::string_view region, partition_id partition) = 0;
  /// Sends one request outside the channels, without retries.
  virtual void ask(std::string_view region, partition_id partition,
                   request_kind kind, std::string bytes, completion done) = 0;
  /// The lowest release number among the members.
  virtual std::uint32_t cluster_release() { return 0; }
  /// No request can succeed any more, and `after` does not wait.
  virtual bool has_stopped() { return false; }
  /// As `host_environment::report_mistake`.
  virtual void report_mistake(std::string_view /*region*/, const std::string&) {
  }
  /// The current `user_code` must not run, because it has crashed before.
  virtual bool is_blocked() { return false; }
  /// As `user_call::node`.
  virtual const void* node() { return nullptr; }
};

/// The end of a procedure whose `permit` has refused a call.
inline constexpr outcome is_not_permitted{
    errc::stopping,
    {},
    "the job is paused, or a partition that it needs is not running"};

/// Runs `request.procedure` on this node, and then `request.done`.
///
/// The procedure sees only replies and rejections, because only these are the
/// same when it is repeated. An overloaded call is retried; any other failure
/// ends the procedure. If the request has an idempotency key, each call gets a
/// key derived from it and from the number of earlier calls of that type to
/// that entity. [INV-ENTITY-10]
void run_procedure(procedure_environment& environment, call&& request,
                   unsigned depth);

} // namespace troupe::entities
