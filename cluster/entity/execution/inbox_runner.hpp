#pragma once

#include <troupe/cluster/entity/execution/executor.hpp>

namespace troupe::entities {

/// Runs the messages of a partition's entities. One that cannot run at once
/// waits in the inbox of its entity, and so holds up no other key.
///
/// Invariants: [INV-ENTITY-8], [INV-ENTITY-14] in ../README.md.
class inbox_runner {
public:
  inbox_runner(host_context& context, executor& runner, backpressure& limiter)
      : context_(context),
        data_(context.data),
        executor_(runner),
        limiter_(limiter) {}

  /// Runs or queues a message. `others_wait` for it in its channel.
  void deliver(const batch_item& message, bool others_wait,
               bool is_undo = false);
  /// Adds an item that has not run, or has run with this result.
  void add(queue inbox, queue_item item, const executor::verdict& result = {});
  /// Runs the first messages, up to a slow one.
  void take_turn(queue inbox);

  /// For an operator. The caller has read the inbox from its start, and saves
  /// it.
  void discard(queue& inbox, const queue_item& item);

private:
  void set_aside(queue& inbox, const executor::verdict& result) const;
  bool run_first(queue& inbox, queue_item& item);

  host_context& context_;
  store& data_;
  executor& executor_;
  backpressure& limiter_;
};

} // namespace troupe::entities
