#pragma once

#include <optional>
#include <string>

#include <troupe/cluster/entity/execution/inbox_runner.hpp>
#include <troupe/cluster/entity/transactions/call_results.hpp>
#include <troupe/cluster/entity/transactions/open_step.hpp>
#include <troupe/cluster/entity/transactions/step_sender.hpp>

namespace troupe::entities {

/// Runs the steps of transactions in one partition, and passes them on. At the
/// end it applies or discards the output of a hold, or delivers the undos of a
/// receipt.
///
/// Invariants: [INV-TX-1..2], [INV-TX-4], [INV-TX-9..10] in ../README.md.
class transaction_runner {
public:
  transaction_runner(host_context& context, executor& runner,
                     inbox_runner& inboxes, outbox& numbers,
                     step_sender& sender, call_results& results)
      : context_(context),
        data_(context.data),
        executor_(runner),
        inboxes_(inboxes),
        outbox_(numbers),
        sender_(sender),
        results_(results) {}

  /// Takes the call that starts a transaction, or a `prepare`, for a free
  /// entity. Returns the transaction's result if it has ended here.
  std::optional<outcome> run(const batch_item& step);
  /// Sends the result of a `prepare` back.
  void conclude(const batch_item& prepare, const outcome& result);
  void finish(open_step& step, const transaction_end& end);

private:
  outcome run_handlers(const batch_item& step, const transaction_plan& plan);
  void record_and_pass_on(const batch_item& step, transaction_plan& plan,
                          std::string_view output);
  void deliver_undos(const open_step& receipt);

  host_context& context_;
  store& data_;
  executor& executor_;
  inbox_runner& inboxes_;
  outbox& outbox_;
  step_sender& sender_;
  call_results& results_;
  std::string text_; // the replies, or an error
};

} // namespace troupe::entities
