#pragma once

#include <functional>

#include <troupe/cluster/entity/execution/inbox_runner.hpp>
#include <troupe/cluster/entity/transactions/transaction_runner.hpp>

namespace troupe::entities {

/// Admits calls and the steps of transactions to their entities. While an
/// entity is busy they wait in a queue of its own, in order, and delay no other
/// key. The calls of jobs have a second queue, so that callers neither wait
/// behind them nor share its limits.
///
/// Invariants: [INV-TX-3], [INV-TX-5], [INV-TX-7], [INV-JOB-2] in
/// ../README.md.
class entity_gate {
public:
  using time = std::chrono::nanoseconds;
  using call_runner = std::function<outcome(const batch_item&)>;

  entity_gate(host_context& context, transaction_runner& transactions,
              step_sender& steps, inbox_runner& inboxes, call_results& results,
              call_runner run_call)
      : context_(context),
        data_(context.data),
        transactions_(transactions),
        steps_(steps),
        inboxes_(inboxes),
        results_(results),
        run_call_(std::move(run_call)) {}

  /// False if a new call may run at once.
  bool must_wait(std::string_view key) {
    return context_.is_busy(key) || (!data_.queues().empty() && queue_of(key));
  }
  /// Takes a call that `must_wait`, or a transaction. It needs an idempotency
  /// key, because the result may be deferred.
  outcome admit(const batch_item& call);
  /// Takes a `prepare`, a `finish`, or the call of a job. `others_wait` for
  /// it in its channel.
  void deliver(const batch_item& message, bool others_wait);
  /// Ends the step, and gives a turn to what has waited behind it.
  void finish(open_step& step, const transaction_end& end);
  bool has_waiting_step(std::string_view key, std::string_view transaction);

  /// Runs the first calls of a queue of the kind `calls`.
  void take_turn(queue waiting);
  /// Fails the calls that wait behind overdue holds.
  void work();
  time time_to_work() const;

private:
  enum class origin { callers, jobs };

  static queue_id id_of(std::string_view key, origin from);
  std::optional<queue> queue_of(std::string_view key,
                                origin from = origin::callers);
  std::optional<outcome> check_hold(std::string_view key);
  /// Each returns the result, unless that comes later.
  std::optional<outcome> enter(const batch_item& item);
  std::optional<outcome> enter_from_job(const batch_item& item,
                                        bool others_wait);
  std::optional<outcome> enqueue(const batch_item& item, origin from);
  std::optional<outcome> run(const batch_item& item);
  std::optional<outcome> run_in_time(const batch_item& item,
                                     wall_time queued_at);

  host_context& context_;
  store& data_;
  transaction_runner& transactions_;
  step_sender& steps_;
  inbox_runner& inboxes_;
  call_results& results_;
  call_runner run_call_;
  time sweep_at_{};
  std::string refusal_;
};

} // namespace troupe::entities
