#pragma once

#include <functional>

#include <troupe/cluster/entity/execution/inbox_runner.hpp>
#include <troupe/cluster/entity/transactions/transaction_runner.hpp>

namespace troupe::entities {

/// Admits calls and the steps of transactions to their entities. While an
/// entity is held they wait in a queue of its own, in order, and delay no other
/// key.
///
/// Invariants: [INV-TX-3], [INV-TX-5], [INV-TX-7..8] in ../README.md.
class entity_gate {
public:
  using time = std::chrono::nanoseconds;
  using call_runner = std::function<outcome(const batch_item&)>;

  entity_gate(host_context& context, transaction_runner& transactions,
              inbox_runner& inboxes, call_results& results,
              call_runner run_call)
      : context_(context),
        data_(context.data),
        transactions_(transactions),
        inboxes_(inboxes),
        results_(results),
        run_call_(std::move(run_call)) {}

  /// False if a new call may run at once.
  bool must_wait(std::string_view key) {
    return data_.holds().has(key) || (!data_.queues().empty() && queue_of(key));
  }
  /// Takes a call that `must_wait`, or a transaction. It needs an idempotency
  /// key, because the result may be deferred.
  outcome admit(const batch_item& call);
  /// Takes a message for which `is_transaction_type` holds.
  void deliver(const batch_item& message);
  outcome resolve(std::string_view key, const proto::ResolveHold& command);

  /// Runs the first calls of a queue of the kind `calls`.
  void take_turn(queue waiting);
  /// Fails the calls that wait behind overdue holds.
  void work();
  time time_to_work() const;

private:
  std::optional<queue> queue_of(std::string_view key);
  bool has_waiting_step(std::string_view key, std::string_view id);
  std::optional<outcome> check_hold(std::string_view key);
  /// Each returns the result, unless that comes later.
  std::optional<outcome> enter(const batch_item& item);
  std::optional<outcome> run(const batch_item& item);
  void released(std::string_view key);

  host_context& context_;
  store& data_;
  transaction_runner& transactions_;
  inbox_runner& inboxes_;
  call_results& results_;
  call_runner run_call_;
  time sweep_at_{};
  std::string refusal_;
};

} // namespace troupe::entities
