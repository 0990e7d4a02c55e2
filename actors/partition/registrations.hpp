#pragma once

#include <functional>
#include <string>
#include <vector>

#include <troupe/actors/partition/monitor_table.hpp>
#include <troupe/actors/partition/moving_records.hpp>
#include <troupe/actors/partition/own_subscriptions.hpp>
#include <troupe/actors/partition/periodic_calls.hpp>
#include <troupe/actors/partition/reminder_table.hpp>
#include <troupe/actors/partition/stored_outputs.hpp>
#include <troupe/actors/partition/timer_driver.hpp>

namespace troupe {

/// What a partition actor has asked to be told later. It is saved with the
/// state, and in a durable region it is logged with the events.
///
/// Threads: the partition's.
class registrations {
public:
  explicit registrations(partition_runtime& self) : self_(self) {}

private:
  partition_runtime& self_;

public:
  moving_records records{self_};
  timer_driver timers{self_};
  periodic_calls periods{self_, records};
  own_subscriptions subscriptions{self_, records};
  monitor_table monitors{self_, records};
  stored_outputs outputs{self_, records};
  reminder_table reminders{self_};

  /// A change waits until the stored registrations are loaded, so that it
  /// replaces them.
  void when_loaded(std::function<void()> change);

  /// Takes a KeptState or a KeptEvents.
  template <class Part>
  void load(const Part& part) {
    for (auto& row : part.timers())
      timers.load(row);
    for (auto& row : part.records())
      records.load(row);
  }
  /// Appends a KeptState.
  void save(std::string& to) const;

  // -- the actor's life -------------------------------------------------------

  /// `on_start` is about to run.
  void loaded();
  /// The start is complete, or a stop has been rolled back.
  void resume();
  /// The state is about to be saved. Nothing more is delivered.
  void hand_over();
  void end();

  // -- deliveries -------------------------------------------------------------

  /// Timers or publications are due.
  void wake();
  /// For the control message `due`. False: that must keep its place.
  bool run_due();
  void after_message();

private:
  std::vector<std::function<void()>> early_;
  bool is_posted_ = false; // the control message `due`
};

} // namespace troupe
