#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

#include <troupe/actors/partition/partition_control.hpp>
#include <troupe/cluster/handoff/lifecycle.hpp>
#include <troupe/cluster/map/settings.hpp>

namespace troupe {

class partition_runtime;

/// Feeds a partition's `lifecycle` with control messages, the lease and the
/// clock, and performs its decisions.
class lifecycle_driver {
public:
  lifecycle_driver(partition_runtime& self, bool is_standby)
      : self_(self), machine_(is_standby) {}

  // -- any thread -------------------------------------------------------------

  void request_start();
  void request_stop();
  /// The process ends, so the actor saves its state and does nothing else.
  void request_save();
  /// See `stop_preparation`.
  void request_preparation(log_index version, bool is_restart,
                           std::shared_ptr<void> group);
  void cancel_preparation();
  /// No further message begins. [INV-GATE-3]
  void kill();
  /// A durable actor has failed, and no more of its entries will commit.
  void abandon();
  /// Lets an actor whose stop has failed continue. False: it is retrying.
  bool request_rollback(epoch next);
  /// For a standby.
  void take_over(epoch at);
  void stand_down();

  bool is_killed() const { return is_killed_; }
  bool is_gone() const { return is_gone_; }
  /// The lease has not expired, so output may leave. [INV-GATE-1]
  bool may_send() const;

  // -- in the actor -----------------------------------------------------------

  life_state state() const { return machine_.state(); }
  const lifecycle* operator->() const { return &machine_; }
  /// The stored state and registrations are there.
  bool has_loaded() const {
    return !machine_.is_loading() || has_done(once::load);
  }

  /// Applies the lifecycle's table, and the limits of a stop.
  admission admit(message_class kind, boot_time now);
  /// Returns false if the message must wait.
  bool control(const partition_control& message, caf::mailbox_element& x);
  void wait_for_lease();
  void check_start();
  void response_failed();
  void check_stop() {
    if (machine_.is_stopping())
      advance_stop();
  }
  /// A standby that `is_behind` is replaced; after a `failure`, with backoff.
  void leave_standby(bool is_behind, const char* failure = "");

  /// For an actor that quits by itself. The first returns the reason as text.
  std::string close_after_quit(const caf::error& reason);
  void report_end(const std::string& reason);

  /// A stop lets no more routed messages begin.
  bool is_cut_off() const {
    return has_cutoff() && (machine_.is_finishing() || is_past_cutoff());
  }
  bool admits_everything() const {
    return machine_.is_serving() && !is_stalled_ && !has_cutoff();
  }
  bool only_commit_remains() const;

  /// Actions that happen at most once per epoch.
  enum class once : std::uint8_t {
    standby_warning,
    mail_warning,
    last_snapshot,
    blocked_by_restart,
    load,
    refusal,
    hand_over,
  };
  bool has_done(once action) const {
    return (done_once_ >> static_cast<unsigned>(action) & 1u) != 0;
  }
  bool is_first(once action);

private:
  using kind = partition_control::kind;

  bool lease_holds(boot_time now) const;
  bool may_run(boot_time now) const;
  bool has_cutoff() const {
    return cutoff_.load(std::memory_order_relaxed) != boot_time::max();
  }
  bool is_past_cutoff() const;
  boot_time time_to_end() const;
  outstanding_work work() const;
  admission apply_stop_limits(message_class kind);
  void check_kill();
  void perform(const partition_control& message, caf::mailbox_element& x);

  void start();
  void check_actor();
  void retry_start();
  void start_failed();
  void run_standby_task(const std::function<void()>& task);

  void stop_unstarted();
  void drain();
  void advance_stop();
  void on_stop_deadline();
  void schedule_blocked_poll();
  void drop_blocked_requests();
  void fail_blocked_asks();
  void report_outlet_wait();
  bool waits_for_snapshot();
  void finish();
  void save();
  void save_at_once();
  bool finish_before_stop();
  void report_unanswered();
  void roll_back();
  void return_mail();

  partition_runtime& self_;
  std::atomic<boot_time> cutoff_{boot_time::max()};
  lifecycle machine_;
  std::atomic<bool> is_killed_{false};
  std::atomic<bool> is_gone_{false};
  /// After a failed stop, either the retry or the rollback takes this.
  std::atomic<bool> is_undecided_{false};
  bool is_stalled_ = false; // later messages must not pass a waiting one
  std::uint8_t done_once_ = 0;
};

} // namespace troupe
