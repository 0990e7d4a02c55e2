#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <map>
#include <mutex>
#include <vector>

#include <troupe/actors/plane/endpoint/partition_endpoint.hpp>
#include <troupe/actors/plane/slots/region_table.hpp>
#include <troupe/cluster/handoff/queue_room.hpp>
#include <troupe/proto/message.pb.h>

namespace troupe {

class plane_node;

/// Backpressure: limits the mailboxes of this node, the messages in flight to
/// other nodes, and the messages that routers hold. Owners report their
/// progress and their free space to the routers that send to them.
///
/// Threads: any.
class flow_control {
public:
  explicit flow_control(plane_node& node);
  void start();
  void tick(boot_time now);
  bool is_idle();
  /// Releases all partitions.
  void end();

  // -- as an owner ------------------------------------------------------------

  /// A quick check for the `entered`th sender that passes the slot's door.
  bool admits_local(slot& at, std::uint64_t entered, std::size_t payload) const;
  /// The exact check, which needs the slot's lock.
  bool update_crowded(slot& at) const;
  void received_from(node_start router);
  /// The partition has processed messages of other nodes.
  void will_report(caf::strong_actor_ptr who);
  void report_soon();

  // -- as a sender ------------------------------------------------------------

  void learn_room(node_id owner, std::uint64_t room);
  bool has_room(node_id owner, std::uint64_t bytes);
  /// The partition names the keys that fill its turns. [INV-TURN-6]
  void learn_reserve(const proto::Reserve& granted);
  /// Messages of this key may exceed the partition's limits by a quarter.
  bool has_reserve(partition_key at, std::string_view key);
  /// The same check, with the limits of a local mailbox. It needs the lock.
  bool fits_reserve(slot& at) const;
  /// Charges a message that waits for an owner. False: a limit is reached.
  bool hold(slot& at, envelope& message);
  void unhold(slot& at, const envelope& message);
  /// Only a few bytes may wait for the actors of a node that is down.
  void set_down(const std::vector<node_id>& nodes);
  bool may_wait_for(node_id node, std::size_t bytes);

private:
  struct reserve {
    boot_time until;
    std::vector<std::uint64_t> heavy_keys;
  };

  void report(boot_time now);
  void share_memory();
  std::uint64_t mailbox_bytes_max() const;
  std::atomic<std::uint64_t>& least_room(node_id owner) {
    return least_rooms_[owner.value % least_rooms_.size()];
  }

  plane_node& node_;
  // The limits of each local mailbox.
  std::atomic<std::uint64_t> room_{any_room};
  std::atomic<std::uint32_t> mailbox_messages_max_{0};
  std::atomic<bool> report_due_{false};
  std::atomic<bool> any_down_{false};
  // Lower bounds of `rooms_`, so that most checks need no lock.
  std::array<std::atomic<std::uint64_t>, 64> least_rooms_;

  std::mutex mutex_; // guards the rest
  bool ended_ = false;
  std::vector<caf::strong_actor_ptr> reports_;
  boot_time reported_at_{0};
  std::map<node_id, std::uint64_t> down_; // bytes sent since each went down
  // Senders during a shortage. True: it has sent since its last notification.
  std::map<node_start, bool> crowding_;
  std::map<node_id, std::uint64_t> rooms_; // per partition of each owner
  std::map<partition_key, reserve> reserves_;
};

} // namespace troupe
