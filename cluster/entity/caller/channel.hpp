#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <troupe/cluster/entity/caller/call_queue.hpp>

namespace troupe::entities {

/// A call whose completion has to run. `result` points into the reply that was
/// passed in, or into the item.
struct finished_call {
  queued_item_ptr item;
  outcome result;
};

using finished_calls = std::vector<finished_call>;

/// The calls of this key wait until the partition has read their records.
struct awaited_read {
  std::string key;
  std::string item; // of a batch, without its payload
};

/// The calls, or the messages, of one node for one partition. One batch is in
/// flight at a time, and always starts at the oldest unacknowledged item, so
/// batches grow with the load and nothing overtakes a lost item.
///
/// Invariants: [INV-ENTITY-4], [INV-ENTITY-9] in ../README.md.
/// Threads:    none of its own.
class channel {
public:
  using time = std::chrono::nanoseconds;

  /// `last_number` is the counter that gives the items their `order`.
  channel(std::uint64_t& last_number, std::size_t batch_bytes)
      : last_number_(last_number), batch_bytes_(batch_bytes) {}

  void push(queued_item_ptr item);
  bool can_send() const { return state_ == state::idle && size() > 0; }
  /// Returns an empty string if no item is left to send.
  std::string take_batch(time now, batch_header header,
                         bool with_deadlines = false);

  bool awaits_reply() const { return state_ == state::in_flight; }
  /// The batch in flight has only calls that may still change their order.
  bool can_reorder() const;
  /// Each of the returned reads must end with `resume`.
  std::vector<awaited_read> answered(time now, std::string_view reply,
                                     finished_calls& out);
  void resume(std::string_view key, bool is_read) {
    waiting_.resume(key, is_read);
  }
  void failed(time now, errc code, std::string_view text);
  /// Applies the batch's timeout, the retry pause and the calls' deadlines.
  void tick(time now, finished_calls& out);
  /// Ends the calls that somebody waits for, unless they are in flight.
  void give_up_calls(errc code, const std::string& text, finished_calls& out);

  /// Abandons the batch in flight and empties the channel.
  std::deque<queued_item_ptr> take_all();

  bool empty() const { return size() == 0 && !waiting_.has_calls_aside(); }
  /// Without the calls that wait for a read.
  std::size_t size() const { return items_.size() + waiting_.size(); }
  std::size_t items_in_flight() const { return in_flight_; }
  std::size_t call_bytes() const { return call_bytes_; }
  /// A key that fills the channel leaves some room for the others.
  bool has_room(const call& request) const {
    auto bytes = call_bytes_ + request.bytes();
    return bytes <= channel_bytes_max
           || (bytes <= channel_bytes_max / 4 * 5
               && waiting_.is_bystander(request.key));
  }
  bool has_call_up_to(std::uint64_t order) const;
  /// The last error, if messages have made no progress since `before`.
  std::string_view stalled_since(time before) const;

private:
  enum class state { idle, in_flight, paused };

  void add_waiting(std::size_t bytes);
  bool take_results(std::string_view reply, finished_calls& out,
                    outcome& obstacle);
  void give_back_unanswered();
  std::vector<awaited_read> set_aside(std::span<const unread_key> keys);
  void share_turns(const finished_calls& answered);
  void expire_calls(time now, finished_calls& out);
  void end_flight(bool may_have_run);
  void pause(time now, errc code, std::string_view text);

  std::uint64_t& last_number_;
  std::size_t batch_bytes_;
  state state_ = state::idle;
  time until_{}; // the batch's timeout, or the end of the pause
  /// Null stands for a call that has expired while in flight.
  std::deque<queued_item_ptr> items_;
  std::size_t in_flight_ = 0; // the first so many items
  call_queue waiting_;
  std::uint64_t highest_ = 0; // of the numbers that the host may have recorded
  bool was_full_ = false;     // the last batch
  std::size_t call_bytes_ = 0;
  time next_deadline_ = time::max(); // no call expires earlier
  unsigned failures_ = 0;            // in a row
  time failing_since_{};
  std::string error_;
};

/// Ends a call that has no reply: with `code` if it has certainly not run, and
/// otherwise with `outcome_unknown`. [INV-ENTITY-9]
finished_call give_up(queued_item_ptr item, errc code, std::string text);

} // namespace troupe::entities
