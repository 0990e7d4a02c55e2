#pragma once

#include <troupe/cluster/entity/transactions/entity_gate.hpp>

namespace troupe::entities {

/// Carries an operator's decision about a transaction whose outcome may be
/// lost. Each hold or receipt on its way stores it, and repeats it until it
/// ends.
///
/// Invariants: [INV-TX-8], [INV-TX-11] in ../README.md.
class operator_decisions {
public:
  using time = std::chrono::nanoseconds;

  operator_decisions(host_context& context, step_sender& sender,
                     entity_gate& gate)
      : context_(context), data_(context.data), sender_(sender), gate_(gate) {}

  /// A step that has a decision keeps it, because that one may have left.
  /// Returns whether the step has ended.
  bool decide(open_step& step, decision what);
  /// Takes a `resolve`.
  void receive(const batch_item& message);

  /// Repeats the stored decisions.
  void work();
  time time_to_work() const;

private:
  bool pass_on(open_step& step, bool is_repeated);

  host_context& context_;
  store& data_;
  step_sender& sender_;
  entity_gate& gate_;
  time work_at_{};
};

} // namespace troupe::entities
