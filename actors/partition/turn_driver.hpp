#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <caf/mailbox_element.hpp>

#include <troupe/actors/partition/handler_traits.hpp>
#include <troupe/actors/partition/stop_preparation.hpp>
#include <troupe/actors/partition/turn_reports.hpp>
#include <troupe/actors/plane/message/request_scope.hpp>
#include <troupe/cluster/turn/backlog_meter.hpp>
#include <troupe/cluster/turn/deadlock_finder.hpp>

namespace troupe {

class partition_runtime;
class suspended_handler;

/// Performs the decisions of a partition's `turn_table`: takes messages out of
/// the mailbox, and runs or refuses them later. A partition has one only while
/// its handlers wait or are slow.
///
/// Invariants: [INV-TURN-1..7] in cluster/turn/README.md.
/// Threads:    the partition's.
class turn_driver {
public:
  explicit turn_driver(partition_runtime& self);
  ~turn_driver();

  // -- messages ---------------------------------------------------------------

  /// False: the message must run now.
  bool takes(caf::mailbox_element& x, bool is_routed, boot_time now);
  /// The same for other work of a key.
  bool takes(std::string_view key, std::function<void()> work,
             const handler_traits* traits = nullptr);
  bool has_queued() const { return table_.has_queued(); }
  bool has_ready() const { return table_.has_ready(); }
  /// For the control message `turns`. False: that must keep its place.
  bool run_ready();
  /// For `turn_tick`. False: this driver is no longer needed.
  bool tick(boot_time due);
  void after_message();
  void on(proto::DeadlockProbe probe) { probes_.push_back(std::move(probe)); }
  /// Gives all queued messages back to the mailbox.
  void return_mail();
  /// At the end of a stop, runs the queued work that is no message.
  void run_remaining_work();

  /// How long the handlers of each type take until they return.
  run_times step_times;

  // -- handlers ---------------------------------------------------------------

  ask_chain chain_for(suspended_handler& handler, const ask_chain& incoming);
  void begin_wait(suspended_handler& handler, std::string_view key,
                  std::string_view type);
  void end_wait(turn_id turn, bool has_succeeded);
  /// Takes a response to this handler if it must not resume yet.
  bool defers(turn_id turn, caf::mailbox_element& response);

  stop_preparation stop;

private:
  struct queued_element;
  struct waiting {
    std::string_view type;
    boot_time since;
    troupe::epoch epoch;
    std::optional<message_credit> credit;
  };

  bool holds_turns() const;
  void describe(turn_request& request, const handler_traits* traits) const;
  void queue(turn_request request, caf::mailbox_element_ptr element,
             const handler_traits* traits);
  void run(turn_request request, boot_time now);
  void refuse(turn_request request, errc code, std::string_view why);
  void perform(deadlock_finder::effects effects);
  void release(const waiting& handler);
  void release_responses();
  void tick_at(boot_time due);

  partition_runtime& self_;
  turn_table table_;
  deadlock_finder finder_;
  turn_reports reports_;
  backlog_meter backlog_;
  run_times task_times_; // until their ends
  std::map<turn_id, waiting> waiting_;
  std::map<turn_id, std::vector<caf::mailbox_element_ptr>> deferred_;
  std::vector<proto::DeadlockProbe> probes_;
  boot_time next_tick_ = boot_time::max();
  boot_time next_survey_{0};
  boot_time used_at_;
  bool is_posted_ = false; // the control message `turns`
};

} // namespace troupe
