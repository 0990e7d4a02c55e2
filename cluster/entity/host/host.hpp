#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <troupe/cluster/entity/host/scheduler.hpp>
#include <troupe/cluster/entity/host/survey.hpp>
#include <troupe/cluster/entity/splits/split_pacer.hpp>
#include <troupe/cluster/entity/splits/splitter.hpp>
#include <troupe/cluster/entity/views/mirror_sender.hpp>
#include <troupe/cluster/entity/views/view_builder.hpp>

namespace troupe::entities {

class client_session;

/// One partition of entities: the receiving end of channels, and the outbox.
///
/// In:         batches in any order, possibly repeated; acknowledgements; time.
/// Out:        replies, and `data().take_writes()`. The owner logs the writes
///             as one entry, and holds every reply until all entries so far
///             are committed.
/// Invariants: [INV-ENTITY-1..8] in README.md.
/// Threads:    none of its own; used inside one actor.
class host {
public:
  struct config {
    partition_id partition = 0;
    record_source* records = nullptr; // null unless the region is durable
    splitter::limits split_limits{};
    std::size_t idle_cursors = idle_cursors_max;
  };

  host(const entity_type& type, config where, host_environment& environment);

  store& data() { return data_; }
  /// Names this partition as a source of messages.
  const std::string& source() const { return context_.source; }

  /// Begins an ownership: the whole outbox is released again, and all retries
  /// are due.
  void start(epoch owner_epoch, const region_growth& growth);
  splitter& splits() { return splitter_; }
  void declare_mirror(std::string_view name) { views_.declare_mirror(name); }
  /// The last batch had more calls than one step could run.
  bool is_backlogged() const { return is_backlogged_; }

  /// Begins a step at the given time. The following functions belong to one.
  void begin_step(moment now);
  bool can_write() const { return is_writable() && !data_.is_migrating(); }
  /// `effect_finished` may be called. No handler runs during a seal.
  bool takes_results() const { return can_write() && splitter_.modulus() > 0; }
  /// Completes the step's writes.
  void end_step() { splitter_.flush(); }

  /// The states, recorded replies, lists of timers and cursor that `run_batch`
  /// would probably read from the source.
  std::set<record_name> uncached_records(std::string_view batch);
  /// After a failure no item has run.
  failure run_batch(std::string_view batch, std::string& reply);
  /// Answers an IndexQuery.
  failure run_query(std::string_view request, std::string& reply);
  /// Takes a request of the kind `watch` or `results`.
  void poll(std::uint64_t ticket, request_kind kind, std::string_view request);
  /// The polls to answer after the commit. If the partition is moving, all end.
  std::vector<watch_table::answer> take_answers(bool is_moving);
  /// A transaction holds the entity, or earlier calls wait for it.
  bool must_wait(std::string_view key) { return gate_.must_wait(key); }
  /// A call that arrived outside a channel, and is not deduplicated here. The
  /// result is valid until the next handler runs.
  outcome run_single(std::string_view key, std::string_view type,
                     std::string_view payload, std::string_view trace = {});
  /// Runs due timers, gives the queues their turns, expires old records and
  /// advances a split.
  void run_due();
  /// Nothing but later timers and parked messages is left.
  bool is_idle();
  /// When `run_due` should be called next.
  std::optional<std::chrono::nanoseconds> time_to_wake();

  /// The newest outbox entry that may leave after its commit.
  sequence last_sent() const {
    return splitter_.holds_outbox() ? sequence{} : outbox_.last_sent();
  }
  outbox& sender() { return outbox_; }
  backpressure& limiter() { return limiter_; }
  const survey& findings() const { return survey_; }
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
  void receive_transfers(std::string_view items, std::string& reply);
  item_result receive_message(const batch_item& item, bool others_wait);
  void switch_source(std::string_view next);
  item_result receive_call(const batch_item& item, client_session& session);
  bool needs_gate(const batch_item& item);
  outcome run_once(const batch_item& item, const method* to);
  outcome run_gated(batch_item item, std::string_view client, bool is_read);
  outcome run(const batch_item& item, const method* to);
  void run_maintenance();
  std::chrono::nanoseconds time_to_split_page() const;
  template <class F>
  void work_in_pages(F page);

  // host_control.cpp
  static bool is_query(const batch_item& item);
  outcome run_control(const batch_item& item);
  outcome run_pending(const proto::ScanEntities& request);
  outcome run_view_command(const proto::ViewCommand& command);
  outcome control_result(failure why, const google::protobuf::Message& reply);
  outcome retry_parked(std::string_view key, std::uint64_t skip);
  outcome skip_effect(std::string_view key, std::string_view id);
  void inspect_hold(std::string_view key, proto::EntityDetails& to);
  std::string inspect(std::string_view key);

  const entity_type& type_;
  config config_;
  host_environment& environment_;
  store data_;
  host_context context_{type_, environment_, data_, config_.partition};
  outbox outbox_{context_};
  backpressure limiter_{context_};
  executor executor_{context_, outbox_, limiter_};
  inbox_runner inboxes_{context_, executor_, limiter_};
  timer_runner timers_{context_, executor_, inboxes_};
  call_results results_{context_};
  transaction_runner steps_{context_, executor_, outbox_, results_};
  entity_gate gate_{
      context_, steps_, inboxes_, results_, [this](const batch_item& item) {
        return run(item, executor_.handler_for(item.kind, item.type));
      }};
  scheduler scheduler_{context_, inboxes_, timers_, outbox_, limiter_, gate_};
  view_builder views_{context_, executor_};
  mirror_sender mirrors_{context_, outbox_};
  survey survey_{context_};
  splitter splitter_{context_, outbox_, config_.split_limits};
  split_pacer split_pacer_{config_.split_limits.page_records};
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
};

} // namespace troupe::entities
