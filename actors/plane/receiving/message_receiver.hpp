#pragma once

#include <optional>
#include <string_view>

#include <troupe/actors/plane/slots/slot_driver.hpp>

namespace troupe {

class address_book;
class peer_clocks;
struct message_frame;
struct message_record;

/// The owner's side: delivers messages to this node's partitions, and returns
/// the messages that they have not begun.
///
/// Threads: any. Functions that take a slot need its lock.
class message_receiver final : public slot_receiver {
public:
  message_receiver(slot_driver& slots, address_book& addresses,
                   const peer_clocks& clocks)
      : node_(slots.node),
        slots_(slots),
        addresses_(addresses),
        clocks_(clocks) {}

  void started(partition_key key, epoch at, caf::strong_actor_ptr actor);
  void close(partition_key key, epoch at);
  /// The actor has ended or has a new epoch, and has not begun `left`.
  void stopped(partition_key key, epoch at,
               fifo<intake<envelope>::parcel> left);

  void on_messages(node_start from, std::string_view frame,
                   caf::execution_unit* ctx);
  void on_message(node_start from, std::string_view frame,
                  caf::execution_unit* ctx);
  void on_fences(node_id from, incarnation started, std::string_view frame);
  void deliver(slot_env& here, envelope&& msg) override;
  /// The inverse of `deliver`.
  envelope take_back(caf::mailbox_element& x, caf::message_id mid);
  bool give_back(node_id origin, partition_key key, epoch at,
                 const route& known, const envelope& msg) override;
  void answer_fence(partition_key key, const fence& f);

private:
  struct frame_state;

  bool try_deliver(slot& at, const message_record& record, frame_state& frame);
  void arrive(node_start from, std::optional<message_frame> what,
              caf::execution_unit* ctx);
  bool restore_caller(envelope& msg, const region_plane& region, partition_id p,
                      slot& at);

  plane_node& node_;
  slot_driver& slots_;
  address_book& addresses_;
  const peer_clocks& clocks_;
};

} // namespace troupe
