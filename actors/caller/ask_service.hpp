#pragma once

#include <atomic>
#include <cstddef>

#include <caf/allowed_unsafe_message_type.hpp>

#include <troupe/actors/caller/open_requests.hpp>

/// An entity's gateway takes `(key, call)` from this service.
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::calls::call)

namespace troupe {

/// Sends a node's typed asks and tells, and the entity calls of its partition
/// actors. An ask leaves in its encoded form, also for a local partition, and
/// is never repeated.
///
/// Threads: any. A completion runs in the call's actor, or else on the event
///          loop.
class ask_service final : public calls::call_port {
public:
  /// Limits of callers that are not actors. Keys and regions share them as in
  /// `shared_limit`.
  static constexpr std::size_t open_asks_max = 1u << 18;
  /// An `ask_all` counts as its partitions, up to twice its window. Their asks
  /// share the event loop with all others, so this bounds the wait there.
  static constexpr std::size_t ask_all_load_max = 1u << 15;

  explicit ask_service(data_plane& plane);

  errc start(calls::call&& request) override;
  void start_and_wait(calls::call&& request) override;
  /// For simulations, which wait by running: takes the place of
  /// `start_and_wait`.
  void wait_through(calls::call_port& port) { waiter_ = &port; }
  /// Ends the asks of callers that are not actors, and refuses new ones.
  void stop() { open_.stop(); }

private:
  void inherit(calls::call& request);
  shared_limit::user share_of(const region_plane& region,
                              const calls::call& request) const;
  failure check(const calls::call& request, const region_plane* region);
  errc refuse(calls::call&& request, const failure& why);
  errc send(region_plane& region, calls::call& request);
  errc send_with_ticket(region_plane& region, partition_id partition,
                        calls::call& request, typed_message&& message);
  errc call_entity(region_plane& region, calls::call&& request);
  errc ask_all(region_plane& region, calls::call&& request);

  data_plane& plane_;
  calls::call_port* waiter_ = nullptr;
  std::atomic<std::size_t> ask_all_load_{0};
  shared_limit ask_all_shares_;
  open_requests open_;
};

} // namespace troupe
