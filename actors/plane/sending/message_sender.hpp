#pragma once

#include <atomic>
#include <functional>
#include <string_view>
#include <vector>

#include <troupe/actors/plane/message/held_output.hpp>
#include <troupe/actors/plane/sending/remote_streams.hpp>
#include <troupe/actors/plane/slots/slot_driver.hpp>

namespace troupe {

class travel_check;

/// Under backpressure, a message is refused with a dead letter, is left with
/// its sender, which retries, or passes as far as the link and the hold allow.
enum class overload : std::uint8_t { is_told, is_kept, is_ignored };

/// Takes messages from this node's routers into a local mailbox, to
/// `remote_streams`, or into the hold of a partition without an owner.
///
/// Errors:  any code but `none` means that the sender has got that error.
/// Threads: any. Senders to different partitions share no lock.
class message_sender {
public:
  message_sender(slot_driver& slots, remote_streams& streams,
                 travel_check& travel)
      : node_(slots.node), slots_(slots), streams_(streams), travel_(travel) {}

  /// With durable partitions, even their delayed sends wait for commits.
  void expect_durable() { has_durable_ = true; }

  /// The message begins with a key or a `to_partition`.
  errc accept(region_plane& to, caf::mailbox_element_ptr&& what,
              caf::execution_unit* ctx, overload keeps = overload::is_told);
  /// In the other forms it is `(key, payload...)`.
  errc accept(region_plane& to, std::string_view key,
              caf::mailbox_element_ptr&& what, caf::execution_unit* ctx,
              overload keeps = overload::is_told);
  errc accept_at(region_plane& to, partition_id p,
                 caf::mailbox_element_ptr&& what, caf::execution_unit* ctx,
                 time_limit limit = {}, overload keeps = overload::is_told);
  errc accept_at(region_plane& to, partition_id p, typed_message&& what,
                 caf::execution_unit* ctx);
  /// A shortcut to try before that; see `remote_streams::try_send`. The time
  /// limit must have begun just now.
  bool try_send(region_plane& to, partition_id p, typed_message& what,
                const remote_streams::ticket_issuer* issue = nullptr);
  /// For the messages of feeds; see `partition::place`.
  errc accept(region_plane& to, stream_place from,
              caf::mailbox_element_ptr&& what);
  errc accept_at(region_plane& to, partition_id p, stream_place from,
                 caf::mailbox_element_ptr&& what);
  /// For a message that has waited for its sender's commit.
  void release(replication::held_message& message, bool has_lease);

  // -- held messages ----------------------------------------------------------

  /// Refuses the held requests of `ask_sink`s, for the selected partitions.
  void refuse_held(
      errc why,
      const std::function<bool(const region_plane&, const route&)>& where);
  /// The actor's requests that wait for pausing partitions.
  std::vector<caf::message_id>
  held_in_pauses(const caf::actor_control_block* asker,
                 const std::function<bool(const route&)>& filter);

private:
  bool enter(const region_plane& to, slot& at, caf::mailbox_element_ptr& what,
             caf::execution_unit* ctx);
  errc accept_locked(region_plane& to, partition_id p,
                     caf::mailbox_element_ptr&& what, caf::execution_unit* ctx,
                     overload keeps, replication::held_message* held = nullptr,
                     rare<stream_place> place = {});

  plane_node& node_;
  slot_driver& slots_;
  remote_streams& streams_;
  travel_check& travel_;
  std::atomic<bool> has_durable_{false};
};

} // namespace troupe
