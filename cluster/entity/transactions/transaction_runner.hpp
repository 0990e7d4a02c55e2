#pragma once

#include <map>
#include <optional>
#include <string>

#include <troupe/cluster/entity/execution/executor.hpp>
#include <troupe/cluster/entity/transactions/call_results.hpp>

namespace troupe::entities {

/// A job has started the transaction, so it may use only half of each limit.
bool is_background(const batch_item& step, const transaction_plan& plan);

/// Runs the steps of transactions in one partition: holds their entities,
/// passes them on, and applies or discards their output at the end.
///
/// Its messages enter the outbox window directly, so no backlog or pause delays
/// them. The limit for holds bounds them, in each direction.
///
/// Invariants: [INV-TX-2], [INV-TX-4..5], [INV-TX-7..8] in ../README.md.
class transaction_runner {
public:
  transaction_runner(host_context& context, executor& runner, outbox& sender,
                     call_results& results)
      : context_(context),
        data_(context.data),
        executor_(runner),
        outbox_(sender),
        results_(results) {}

  /// Takes an `atomic_type` call or a `prepare` for a free entity. Returns the
  /// transaction's result if it has ended here, and none if the entity is held.
  std::optional<outcome> run(const batch_item& step);
  /// Sends the result of a `prepare` back.
  void conclude(const batch_item& prepare, const outcome& result);
  /// Returns false if the entity has no hold of that transaction.
  bool finish(std::string_view key, std::string_view end);
  /// Sends an operator's decision after the `prepare` of the entity's hold.
  /// Returns false likewise.
  bool pass_decision_on(std::string_view key, std::string_view end);
  void send(const transaction_plan::step& to, std::string_view type,
            std::string payload, std::string_view trace = {});
  /// Finds the partitions that have not taken a `prepare` or a job's call for
  /// too long.
  void check_receivers();
  /// That check has something to do.
  bool watches_receivers() const;
  bool is_silent(const destination& to) const;

private:
  std::size_t own_hold_bytes(const transaction_plan& plan) const;
  failure check_way(const batch_item& step, const transaction_plan& plan);
  destination destination_of(const transaction_plan::step& to) const {
    return outbox_.destination_of(to.region, to.key);
  }
  void hold_and_pass_on(const batch_item& step, transaction_plan plan,
                        std::string_view output);
  /// Empty unless the hold belongs to this `transaction_end`.
  std::string read_hold(std::string_view key, std::string_view end);

  host_context& context_;
  store& data_;
  executor& executor_;
  outbox& outbox_;
  call_results& results_;
  std::string text_;                       // the replies, or an error
  std::map<destination, sequence> silent_; // until this message is acknowledged
};

} // namespace troupe::entities
