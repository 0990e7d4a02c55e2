#pragma once

#include <mutex>
#include <optional>
#include <set>
#include <string_view>

#include <troupe/actors/plane/message/reply_batch.hpp>
#include <troupe/actors/plane/message/typed_message.hpp>
#include <troupe/actors/plane/sending/sent_tickets.hpp>
#include <troupe/actors/plane/slots/slot_driver.hpp>
#include <troupe/cluster/link/function_ref.hpp>
#include <troupe/cluster/link/transport.hpp>

namespace troupe {

class address_book;
class peer_clocks;

/// The sender's side of the protocol with owners on other nodes: encodes
/// messages, tracks their requests, and takes responses and returned messages.
///
/// Threads: any. Functions that take a slot need its lock.
class remote_streams final : public slot_sender {
public:
  remote_streams(slot_driver& slots, address_book& addresses,
                 const peer_clocks& clocks)
      : node_(slots.node),
        slots_(slots),
        addresses_(addresses),
        clocks_(clocks) {}

  std::optional<envelope> send_message(slot_env& here, node_id owner, epoch e,
                                       envelope&& msg) override;
  /// Call it before the first message.
  void set_tickets(sent_tickets& table);
  /// Adds a request to that table, and returns its ticket. 0: do not send it.
  using ticket_issuer = link::function_ref<std::uint64_t(const sent_on&)>;
  /// Locks the slot itself. A request has either a sender or an `issue`. False:
  /// the message cannot leave at once. If it has got a ticket meanwhile, that
  /// stays open without a stream.
  bool try_send(region_plane& region, partition_id p, typed_message& msg,
                const ticket_issuer* issue);
  /// Fails the tickets of the streams that were given up.
  void fail_lost_tickets();
  /// Fails the held messages and the open requests.
  void stop();
  /// Responses to other nodes' requests must still pass through this node.
  /// This visits all partitions.
  bool relays_responses();

  void on_answers(node_id from, std::string_view frame,
                  caf::execution_unit* ctx);
  void on_answer(node_id from, std::string_view frame,
                 caf::execution_unit* ctx);
  void on_give_back(node_id from, std::string_view frame);
  void on_fences_answered(std::string_view frame);
  void on_processed(node_id from, std::string_view frame);

  /// Precedes all frames of the next session.
  void session_ended(const link::session_end& end);
  void connected(node_id peer, incarnation started);
  /// The outcome is unknown for the node's incarnations up to `upto` and its
  /// assignments up to `at`.
  void owner_lost(node_id node, incarnation upto, log_index at);

private:
  link::send_result send_record(node_id owner, link::frame_class how,
                                const message_record& record,
                                std::string_view prefix = {});
  void take_answer(node_id from, const answer_record& answer,
                   reply_batch::writer& batch);
  std::optional<open_request> take_request(node_id from, std::uint64_t number);
  void move_ticket_to_slot(slot_env& here, envelope& msg, epoch sent_at);
  void fail_tickets(const char* why,
                    const std::function<bool(const sent_on&)>& which);
  void pass_on(node_id from, const answer_record& answer, open_request waiting,
               caf::execution_unit* ctx);
  void take_back(const link::untaken_frame& frame, node_id from);
  std::optional<std::string_view> payload_of(slot_env& here, envelope& msg,
                                             std::string& room);
  void wait_for_owner(region_plane& region, partition_id p, slot& at,
                      node_id from, envelope& msg);
  void came_back(node_id from, struct message_frame what,
                 const std::optional<route>& known);
  void end_streams(node_id node, incarnation upto, log_index at, bool in_order);

  plane_node& node_;
  slot_driver& slots_;
  address_book& addresses_;
  const peer_clocks& clocks_;
  sent_tickets* tickets_ = nullptr;
  std::uint64_t ticket_sender_ = 0; // the number of its address
  std::mutex mutex_;
  std::set<node_id> between_sessions_; // guarded
};

} // namespace troupe
