#pragma once

#include <troupe/cluster/entity/host/deadline_check.hpp>
#include <troupe/cluster/entity/host/duty.hpp>

namespace troupe::entities {

class client_session;

/// One partition of entities: the receiving end of channels, and the outbox.
///
/// In:         batches in any order, possibly repeated; acknowledgements; time.
/// Out:        replies, and `data().take_writes()`. The owner logs the writes
///             as one entry, and holds every reply until all entries so far
///             are committed.
/// Invariants: [INV-ENTITY-1..8] in ../README.md.
/// Threads:    none of its own; used inside one actor.
class host {
public:
  using config = host_config;

  host(const entity_type& type, config where, host_environment& environment);

  store& data() { return data_; }
  /// Names this partition as a source of messages.
  const std::string& source() const { return context_.source; }

  /// Begins an ownership: the whole outbox is released again, and all retries
  /// are due.
  void start(epoch owner_epoch, const region_growth& growth);
  splitter& splits() { return parts_.splits; }
  void declare_mirror(std::string_view name) {
    parts_.views.declare_mirror(name);
  }
  /// The last batch had more calls than one step could run.
  bool is_backlogged() const { return is_backlogged_; }

  /// Begins a step at the given time. The following functions belong to one.
  void begin_step(moment now);
  bool can_write() const { return is_writable() && !data_.is_upgrading(); }
  /// `effect_finished` may be called. No handler runs during a seal.
  bool takes_results() const {
    return can_write() && parts_.splits.is_serving();
  }
  /// Completes the step's writes.
  void end_step();

  /// The states, recorded replies, lists of timers and cursor that `run_batch`
  /// would probably read from the source.
  std::set<record_name> uncached_records(std::string_view batch);
  /// The same for `run_query`. It reads the index.
  std::set<record_name> uncached_states(std::string_view request);
  /// As `deadline_check::sent`, for the batches of this step.
  void set_sent(std::optional<boot_time> time) { deadlines_.sent = time; }
  /// After a failure no item has run.
  failure run_batch(std::string_view batch, std::string& reply);
  /// Runs an impatient batch up to its first call that would read a record, and
  /// names the keys of all such calls.
  failure run_cached(std::string_view batch, std::string& reply);
  /// Answers an IndexQuery.
  failure run_query(std::string_view request, std::string& reply);
  /// Takes a request of the kind `watch` or `results`.
  void poll(std::uint64_t ticket, request_kind kind, std::string_view request);
  /// The polls to answer after the commit. If the partition is moving, all end.
  std::vector<watch_table::answer> take_answers(bool is_moving);
  /// The entity is busy, or earlier calls wait for it.
  bool must_wait(std::string_view key) {
    return context_.own().has(key) && parts_.gate.must_wait(key);
  }
  /// A call that arrived outside a channel, and is not deduplicated here. The
  /// result is valid until the next handler runs.
  outcome run_single(std::string_view key, std::string_view type,
                     std::string_view payload, std::string_view trace = {});
  /// Runs the handler of a request to subscribe, and adds the subscriber. The
  /// result's bytes are a TopicAnswer, or the text of the error.
  std::pair<errc, std::string> join(const proto::TopicJoin& join,
                                    std::string_view key,
                                    topics::encoded_message request);
  /// Gives the topic table's next change of presence to its entity, if it can.
  void tell_presence();
  /// Runs the duties that are due.
  void run_due();
  /// Nothing but later timers and parked messages is left.
  bool is_idle();
  /// When `run_due` should be called next.
  std::optional<std::chrono::nanoseconds> time_to_wake();

  /// The newest outbox entry that may leave once the writes so far, which the
  /// owner has taken, are committed.
  sequence last_sent() const;
  outbox& sender() { return parts_.sender; }
  backpressure& limiter() { return parts_.limiter; }
  /// Null unless the entity type has objects.
  object_keeper* objects() { return context_.objects.get(); }
  job_runner& jobs() { return parts_.jobs; }
  const survey& findings() const { return parts_.findings; }
  /// Counts work that the owner has done, and returns whether it may do more.
  bool count_work() {
    context_.budget.count();
    return !context_.budget.is_spent();
  }
  /// Delivers the result of an effect to its entity, once.
  void effect_finished(sequence number, std::string_view type,
                       std::string_view result);
  /// The effect is to run again. Without an error, it was paused.
  void effect_returned(sequence number, std::optional<std::string_view> error);

private:
  bool is_writable() const { return writability_ == write_access::open; }
  bool is_lagging() const { return writability_ == write_access::lagging; }
  void add_uncached(const batch_item& item, std::set<record_name>& missing);
  void receive_transfers(std::string_view items, std::string& reply);
  item_result receive_message(const batch_item& item, bool others_wait);
  void switch_source(std::string_view next);
  item_result receive_call(const batch_item& item, client_session& session);
  bool needs_gate(const batch_item& item);
  outcome run_once(const batch_item& item, const method* to);
  outcome run_gated(batch_item item, std::string_view client, bool is_read);
  outcome run(const batch_item& item, const method* to);
  std::chrono::nanoseconds time_to_next_step();

  host_parts parts_;
  store& data_ = parts_.data;
  host_context& context_ = parts_.context;
  duty_list duties_{parts_};
  deadline_check deadlines_{context_};
  /// The monotonic time up to which the uptime has been counted.
  std::optional<std::chrono::nanoseconds> counted_until_;
  // Of the current step.
  const moment& now_ = context_.now;
  bool is_backlogged_ = false;
  write_access writability_ = write_access::open;
  pressure reported_;
  /// The source of the latest messages in a batch, and its cursor. One write
  /// covers them all.
  std::string_view source_;
  sequence source_cursor_;
  std::string control_reply_;
  std::string control_type_;
};

} // namespace troupe::entities
