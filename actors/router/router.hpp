#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <caf/monitorable_actor.hpp>

#include <troupe/actors/plane/endpoint/key_list.hpp>
#include <troupe/actors/plane/endpoint/subscription_port.hpp>
#include <troupe/actors/plane/message/stream_place.hpp>
#include <troupe/actors/plane/message/to_partition.hpp>
#include <troupe/cluster/call/call.hpp>
#include <troupe/cluster/ids.hpp>
#include <troupe/cluster/map/error.hpp>
#include <troupe/cluster/map/partitioning.hpp>

namespace troupe {

class data_plane;
class rundown;
struct region_plane;

/// A node's handle for a region: takes `(key, payload...)` from any actor and
/// relays it to the partition that owns the key, wherever that is.
///
/// Routes in the sender's thread: it has no mailbox. It may outlive its node,
/// and then refuses everything with `stopping`.
///
/// Errors:  as responses to requests, always as a dead letter; who sends a
///          plain message is sent nothing. What is lost with its
///          owner is counted, and only requests hear of it (outcome_unknown).
/// Threads: any number at once.
class router : public caf::monitorable_actor,
               public calls::call_port,
               public subscription_port {
public:
  router(caf::actor_config& cfg, data_plane& plane, region_plane& region);

  using caf::abstract_actor::enqueue;
  void enqueue(caf::mailbox_element_ptr what,
               caf::execution_unit* ctx) override;
  const char* name() const override { return "troupe.router"; }

  /// Relays `(key, payload...)` in any form that a stream from outside brought:
  /// it takes effect once, if the ones of a partition come one after the other,
  /// each when all before it are answered without an error. See
  /// partition::place.
  errc send(stream_place from, caf::mailbox_element_ptr what);

  /// Sends `(key, payload...)` as nobody, and says at once if it is refused.
  errc send(caf::message what);
  /// Waits for room while it would be `overloaded`, up to `limit`. Blocks: for
  /// threads, not for actors that share theirs.
  errc send_within(std::chrono::milliseconds limit, const caf::message& what);

  /// For the asks of typed handles.
  errc start(calls::call&& request) override;
  void start_and_wait(calls::call&& request) override;

  void submit(subscription_request&& request) override;
  /// These two throw `std::logic_error` unless the node runs.
  Address address_of(const caf::strong_actor_ptr& actor) const;
  caf::actor resolve(const Address& address) const;

  partition_id partition_of(std::string_view key) const;
  std::optional<std::string> owner(partition_id partition) const;

  /// The partition that this process runs where others run the rest alone.
  std::optional<partition_id> only() const;

  /// See region::set_keys.
  errc set_keys(key_weights all);
  /// The same for a source that lives as long as the region on this node.
  void keep_keys_of(std::shared_ptr<void> source);
  /// Why that cannot be read right now; empty: it can.
  void keys_problem(std::string why);

  bool cleanup(caf::error&& reason, caf::execution_unit* host) override;

private:
  errc try_send(caf::message what, bool sender_retries);

  data_plane& plane_;
  region_plane& region_;
  const std::shared_ptr<rundown> lifetime_; // of these two
  key_layout last_layout_;                  // for the time after them
};

caf::actor make_router(data_plane& plane, region_plane& region);

} // namespace troupe
