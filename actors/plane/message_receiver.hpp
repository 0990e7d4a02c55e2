#pragma once

#include <string_view>

#include <troupe/actors/plane/region_table.hpp>

namespace troupe {

class data_plane;
class remote_sender;
struct slot_env;

/// The owner's side: delivers messages to this node's partitions, returns the
/// messages that they have not begun, and sends their responses to other nodes.
///
/// Threads: any. Functions that take a slot need its lock.
class message_receiver {
public:
  explicit message_receiver(data_plane& plane) : plane_(plane) {}

  void started(partition_key key, epoch at, caf::strong_actor_ptr actor);
  void close(partition_key key, epoch at);
  /// The actor has ended or has a new epoch, and has not begun `left`.
  void stopped(partition_key key, epoch at,
               fifo<intake<envelope>::parcel> left);

  void on_message(node_id from, incarnation started, std::string_view frame,
                  caf::execution_unit* ctx);
  void on_fences(node_id from, incarnation started, std::string_view frame);
  void deliver(slot_env& here, envelope&& msg);
  /// The inverse of `deliver`.
  envelope take_back(caf::mailbox_element& x, caf::message_id mid);
  /// Returns false if the link refuses the frame.
  bool give_back(node_id origin, partition_key key, epoch at,
                 const route& known, const envelope& msg);
  void answer_fence(partition_key key, const fence& f);

  /// `region` is that of the responding partition, if one responds.
  void send_response(const remote_sender& to, std::uint64_t request, epoch at,
                     const caf::type_erased_tuple& content,
                     std::string_view region = {});
  /// Returns false if the link's send buffer is full.
  bool send_response(const remote_sender& to, std::uint64_t request, epoch at,
                     std::string_view payload, std::string_view region = {});
  /// Sends a one-way message.
  void send_to_actor(const remote_sender& to, epoch at,
                     const caf::mailbox_element& what);
  /// Takes such a message for an actor of this node, by its sender number.
  void deliver_to_actor(std::uint64_t actor, std::string_view payload,
                        caf::execution_unit* ctx);

private:
  bool restore_caller(envelope& msg, const region_plane& region, partition_id p,
                      slot& at);

  data_plane& plane_;
};

} // namespace troupe
