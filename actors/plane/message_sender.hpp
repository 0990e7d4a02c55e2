#pragma once

#include <functional>
#include <mutex>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include <troupe/actors/plane/held_output.hpp>
#include <troupe/actors/plane/region_table.hpp>

namespace troupe {

struct slot_env;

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
  explicit message_sender(data_plane& plane) : plane_(plane) {}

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
  /// For the messages of feeds; see `partition::place`.
  errc accept(region_plane& to, stream_place from,
              caf::mailbox_element_ptr&& what);
  errc accept_at(region_plane& to, partition_id p, stream_place from,
                 caf::mailbox_element_ptr&& what);
  /// For a message that has waited for its sender's commit.
  void release(replication::held_message& message, bool has_lease);

  // -- held messages ----------------------------------------------------------

  void tick(boot_time now);
  bool is_idle();
  /// The time at which a router gives up holding the message.
  boot_time hold_deadline(const envelope& message) const;
  /// The slot needs ticks.
  void note_active(region_plane& region, partition_id p);
  void note_held(region_plane& region, partition_id p, slot_env& e);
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
  template <class F>
  void each_active(F f);

  data_plane& plane_;
  std::mutex mutex_;
  std::set<std::pair<region_plane*, partition_id>> active_; // guarded
};

} // namespace troupe
