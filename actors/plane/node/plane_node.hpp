#pragma once

#include <algorithm>
#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include <caf/mailbox_element.hpp>
#include <google/protobuf/message_lite.h>

#include <troupe/actors/plane/meters/load_meter.hpp>
#include <troupe/actors/plane/meters/plane_reports.hpp>
#include <troupe/actors/plane/meters/stopwatch_table.hpp>
#include <troupe/actors/plane/node/node_clock.hpp>
#include <troupe/actors/plane/node/node_stops.hpp>
#include <troupe/actors/scheduling/rundown.hpp>
#include <troupe/cluster/link/transport.hpp>
#include <troupe/cluster/node/frame_order.hpp>

namespace troupe {

class actor_timers;

/// Odd, so that it differs from the address of any message.
inline std::uint64_t stopwatch_id(const caf::actor_control_block& caller,
                                  caf::message_id request) {
  return ((caller.id() << 32) + request.request_id().integer_value()) << 1 | 1;
}

inline std::uint64_t stopwatch_id(const caf::mailbox_element& message) {
  return reinterpret_cast<std::uintptr_t>(&message);
}

/// What all parts of the data plane know of their node: its identity, settings,
/// clock, links and counters.
///
/// Threads: any.
class plane_node {
public:
  struct config {
    node_id self;
    cluster_settings settings;
    std::function<boot_time()> now;
    incarnation started{}; // of this node
    std::function<std::uint64_t()> wall_ms{};
    std::uint64_t seed = 0; // differs for each start of a process
    std::string cluster{};  // its id
  };

  plane_node(caf::actor_system& sys, plane_listener& listener);

  const config& cfg() const { return config_; }
  caf::actor_system& system() { return sys_; }
  plane_listener& listener() { return listener_; }
  boot_time now() const { return config_.now(); }
  node_clock& clock() { return clock_; }
  const node_clock& clock() const { return clock_; }
  node_stops& stops() { return stops_; }
  const node_stops& stops() const { return stops_; }
  bool is_attached() const { return links_.load() != nullptr; }
  bool is_stopped() const { return stopped_.load(std::memory_order_relaxed); }
  /// Guards the node's parts against handles that outlive them. The node closes
  /// it before it destroys any.
  const std::shared_ptr<rundown>& lifetime() const { return lifetime_; }

  /// The map level that all nodes support.
  std::uint32_t level() const { return level_; }
  void set_level(std::uint32_t level) { level_ = level; }
  /// The release number of this node's program, and the lowest of all members.
  std::uint32_t own_release() const { return own_release_; }
  std::uint32_t cluster_release() const { return cluster_release_; }
  void set_releases(std::uint32_t own, std::uint32_t lowest) {
    own_release_ = own;
    cluster_release_ = std::min(own, lowest);
  }

  // -- frames -----------------------------------------------------------------

  link::transport& links() { return *links_.load(std::memory_order_acquire); }
  link::send_result send(node_id to, frame_kind kind, link::frame_class how,
                         link::frame_order order,
                         const google::protobuf::MessageLite& header,
                         std::string_view payload = {});
  link::send_result send(node_id to, frame_kind kind, link::frame_class how,
                         link::frame_order order,
                         link::outgoing_frame::parts bytes);
  void count_malformed() { ++malformed_; }
  std::uint64_t malformed() const { return malformed_; }

  // -- measurements -----------------------------------------------------------

  plane_counters& counters() { return counters_; }
  load_meter& meter() { return meter_; }
  /// Times messages in mailboxes by their address, and requests by
  /// `stopwatch_id`.
  stopwatch_table& stopwatches() { return stopwatches_; }
  /// Ends the timeout and the stopwatch of a request whose response is being
  /// sent.
  void ends_waiting(const caf::strong_actor_ptr& who, caf::message_id request);

protected:
  config config_;
  std::atomic<link::transport*> links_{nullptr};
  std::atomic<bool> stopped_{false};
  actor_timers* const timers_; // null if the actor system uses another clock

private:
  caf::actor_system& sys_;
  plane_listener& listener_;
  const std::shared_ptr<rundown> lifetime_ = std::make_shared<rundown>();
  std::atomic<std::uint32_t> level_{0};
  std::atomic<std::uint32_t> own_release_{0};
  std::atomic<std::uint32_t> cluster_release_{0};
  std::atomic<std::uint64_t> malformed_{0};
  node_clock clock_{config_.now, config_.wall_ms};
  node_stops stops_;
  plane_counters counters_;
  load_meter meter_{config_.now};
  stopwatch_table stopwatches_{config_.now};
};

} // namespace troupe
