#pragma once

#include <set>
#include <vector>

#include <troupe/cluster/entity/execution/host_context.hpp>

namespace troupe::entities {

/// The messages and effects that a partition's entities have committed. An
/// entry goes straight to the window if its share has room, and otherwise waits
/// in a queue of its sender.
///
/// A message gets its number when it enters the window, so it can overtake
/// other senders' backlogs. A queued effect stays in its queue until it has
/// succeeded.
///
/// Invariants: [INV-ENTITY-2], [INV-ENTITY-5], [INV-ENTITY-14..15] in
/// ../README.md.
class outbox {
public:
  explicit outbox(host_context& context)
      : context_(context), data_(context.data), window_(data_.window()) {}

  /// Begins an ownership: the whole window is released again.
  void start(epoch owner_epoch);

  /// Takes the output of one handler.
  void send(std::string_view sender, std::vector<outgoing>& entries);
  /// Numbers an entry, and adds it to the window whatever its size.
  sequence enqueue(outgoing entry);
  /// Of a message to this entity.
  destination destination_of(std::string_view region,
                             std::string_view key) const;

  sequence last_sent() const { return last_sent_; }
  /// The entries that may be sent, now that the writes of all entries up to
  /// `committed` are committed. [INV-ENTITY-2]
  std::vector<outgoing_ptr> release(sequence committed);

  /// Removes an entry from the window, but not from its queue. Null if it has
  /// gone. The write that this needs can wait.
  outgoing_ptr withdraw(sequence number);
  /// Removes an external entry for good.
  outgoing_ptr finish(sequence number);
  /// Returns an effect to its queue. It has failed, or else it is paused.
  void put_back(sequence number, bool has_failed);
  /// Removes an item of a sender's queue for good. The caller saves the queue.
  void discard(queue& from, const queue_item& item);

  /// The turn of a queue: moves its first items to the window.
  void admit(queue from, bool is_first_in_line);
  /// Gives a turn to a queue whose entries have left the window, if there is
  /// one.
  bool admit_woken();
  bool has_woken() const { return !woken_.empty(); }

private:
  bool may_enter(std::string_view sender, const outgoing& entry);
  bool admit_item(queue& from, queue_item& item, std::string_view own_line);
  queue_item to_item(outgoing entry);
  uptime retry_time(const queue& in, unsigned failures);
  void await_own_entries(queue& one) const;

  host_context& context_;
  store& data_;
  outbox_window& window_;
  sequence last_sent_;
  sequence released_;
  /// The queues that wait for an entry of a flow to leave, by `flow_id`.
  std::map<std::uint64_t, std::set<std::string>> sleeping_;
  std::set<std::string> woken_;
  std::string last_woken_;
  text_map<std::uint64_t> failures_in_a_row_; // by effect
};

} // namespace troupe::entities
