#pragma once

#include <map>
#include <string>

#include <troupe/cluster/entity/execution/outbox.hpp>

namespace troupe::entities {

/// Begins the id of a transaction that a job has started.
inline constexpr std::string_view job_transaction = "job:";

/// A job has started the transaction, so it may use only half of each limit.
bool is_background(const batch_item& step, const transaction_plan& plan);

/// Sends the messages of a partition's transactions, and decides whether a step
/// may set out.
///
/// These messages enter the outbox window directly, so no backlog or pause
/// delays them. The limit for holds bounds them, in each direction.
///
/// Invariants: [INV-TX-5], [INV-TX-7] in ../README.md.
class step_sender {
public:
  step_sender(host_context& context, outbox& sender)
      : context_(context), data_(context.data), outbox_(sender) {}

  void send(const transaction_plan::step& to, std::string_view type,
            std::string payload, std::string_view trace = {});
  /// To the step before the plan's next one.
  void send_back(const transaction_plan& plan, transaction_end end);

  /// Why the plan's next step must not run now.
  failure check_way(const batch_item& step, const transaction_plan& plan);
  /// Why no message can reach this step now. `unknown_region`: none ever will.
  failure check_receiver(const transaction_plan::step& to);
  /// The same for the first of the later steps that has such a reason.
  failure check_later_steps(const transaction_plan& plan);

  /// Finds the partitions that have not taken a message of a transaction or a
  /// job's call for too long.
  void find_silent_receivers();
  /// That search has something to do.
  bool watches_receivers() const;
  bool is_silent(const destination& to) const;

private:
  destination destination_of(const transaction_plan::step& to) const {
    return outbox_.destination_of(to.region, to.key);
  }
  bool is_congested(const transaction_plan::step& to) const;
  std::size_t own_hold_bytes(const transaction_plan& plan) const;
  failure check_room(const batch_item& step, const transaction_plan& plan);

  host_context& context_;
  store& data_;
  outbox& outbox_;
  std::map<destination, sequence> silent_; // until this message is acknowledged
};

} // namespace troupe::entities
