#pragma once

#include <atomic>
#include <caf/fwd.hpp>
#include <caf/ref_counted.hpp>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include <troupe/cluster/call/region_api.hpp>
#include <troupe/cluster/map/durability.hpp>
#include <troupe/cluster/map/settings.hpp>

namespace troupe {

class data_plane;
class rundown;
struct region_meter;

std::shared_ptr<data_plane> share(data_plane& plane);
rundown& lifetime_of(data_plane& plane);
region_meter& meter_of(data_plane& plane, const std::string& region);

/// The effect of a handler's exception on its actor. The caller receives an
/// error in either case.
enum class exception_policy : std::uint8_t {
  keep,    // the actor continues with its state
  restart, // the partition restarts with a new actor
};

/// What a program has said about the state of a region's actors.
struct state_policy {
  bool has_state = false; // by the type of its actor
  bool is_disposable = false;
  durability_choice choice = durability_choice::stated;
  /// The node deletes its directory, and the program has not asked for that.
  bool lacks_directory = false;
};

/// The settings that all partitions of a region share on a node.
struct region_context : caf::ref_counted {
  region_context(data_plane* p, std::string n, bool keeps, boot_time limit,
                 exception_policy thrown = exception_policy::keep,
                 caf::execution_unit* own = nullptr, bool lasts = false,
                 bool ahead = false,
                 const calls::region_api* declared = nullptr,
                 state_policy of_state = {})
      : plane(p),
        plane_owner(share(*p)),
        lifetime(lifetime_of(*p)),
        meter(meter_of(*p, n)),
        name(std::move(n)),
        durable(lasts),
        standby(ahead),
        keep_running(keeps),
        stop_deadline(limit),
        on_exception(thrown),
        threads(own),
        api(declared),
        state(of_state) {}

  data_plane* const plane;
  /// A promise or a handle may keep an ended actor after its node is gone.
  const std::shared_ptr<data_plane> plane_owner;
  rundown& lifetime; // of the node
  region_meter& meter;
  const std::string name;
  const bool durable; // events are committed before they are acknowledged
  const bool standby; // replicas on other nodes keep the state loaded
  mutable std::atomic<bool> keep_running; // may change while the actors run
  const boot_time stop_deadline;
  const exception_policy on_exception;
  caf::execution_unit* const threads; // dedicated pool; null: the shared one
  const calls::region_api* const api; // null: the region is untyped
  const state_policy state;
  /// Neither this program nor the one that created the region has chosen one.
  mutable std::atomic<bool> lacks_durability{false};
};

} // namespace troupe
