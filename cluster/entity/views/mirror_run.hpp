#pragma once

#include <array>
#include <optional>

#include <troupe/cluster/entity/execution/outbox.hpp>
#include <troupe/cluster/entity/views/mark_sweep.hpp>

namespace troupe::entities {

/// Turns the marks of one mirror into batches, for one owner. A batch is an
/// effect that exists only in memory; its marks stay until it has succeeded.
///
/// The keys of a failed batch move to a lane of their own, where batches are
/// halved until one key fails alone. That key is refused if the function says
/// so, or if other batches succeed just before and after. Otherwise the
/// destination is down.
///
/// Invariants: [INV-VIEW-4..6], [INV-VIEW-8], [INV-VIEW-12] in ../README.md.
class mirror_run {
public:
  using time = std::chrono::nanoseconds;

  mirror_run(host_context& context, outbox& sender, view& mirror)
      : context_(context),
        data_(context.data),
        views_(data_.views()),
        outbox_(sender),
        mirror_(mirror) {}

  /// The maximum: it has no work, or waits for a result.
  time time_to_send();
  /// The same, apart from the regular checks.
  bool is_idle();
  void send();
  /// Of its latest effect.
  sequence number() const { return number_; }
  /// Each takes the end of that effect, which has left the window. The first
  /// returns the keys whose states have unknown fields.
  std::vector<std::string> finished(std::string_view result);
  void failed(std::string_view error) { failed(error, false); }
  /// Sends all refused rows again, without pauses.
  void retry_refused();

private:
  /// The first three are the lanes.
  enum class task : std::uint8_t {
    changed,
    failed,
    refused,
    probe,
    erasure,
    check
  };
  static constexpr std::array work{task::changed, task::failed, task::refused,
                                   task::probe, task::erasure};

  mark_sweep& sweep() { return sweeps_.at(static_cast<std::size_t>(task_)); }
  time due_time(task kind);
  bool is_up() const;
  void send_rows();
  void send_probe();
  void enqueue_rows(const std::string& rows);
  void enqueue(std::uint64_t version, const std::string& rest, std::string key,
               std::string id);
  /// Returns the rest of the result.
  std::string_view take_checkpoints(std::string_view result);
  void found_behind();
  bool has_own_state() const;
  void found_taken(std::string_view error);
  void stored();
  void erased(std::string_view result);
  void failed(std::string_view error, bool is_refusal);
  void set_aside(const std::string& key);
  void run_alone();
  void failed_alone(std::string error, bool is_refusal);
  void refuse(const std::string& key, std::string_view error);
  void rest_after_failure();
  void advance();
  void caught_up_until(wall_time when);

  host_context& context_;
  store& data_;
  view_table& views_;
  outbox& outbox_;
  view& mirror_;
  std::array<mark_sweep, 3> sweeps_{mark_sweep{changed_keys},
                                    mark_sweep{failed_keys},
                                    mark_sweep{refused_keys}};
  // Of the latest effect.
  sequence number_;
  task task_ = task::changed;
  std::vector<std::string> keys_;
  bool has_state_ = false;   // not all of its rows are erased
  std::uint64_t reload_ = 0; // the version of the reload at that time, if any

  /// No earlier change is still in the lane of changed keys.
  wall_time swept_until_{};
  /// None is unsent if the sweep over the failed keys ends as it has gone so
  /// far.
  wall_time settles_until_{};
  std::optional<time> answered_at_; // by a success or a refusal
  bool suspects_outage_ = false;    // until the next success
  std::string probe_from_;          // the key of the row for the next probe
  time probe_at_{};
  time first_probe_at_ = time::max();
  unsigned refused_sweeps_ = 0; // since a row was set apart
  bool hurries_ = false;        // in this sweep over the refused rows
  std::string erasure_cursor_;
  std::uint64_t erasure_through_ = 0; // to which that cursor belongs
  time erasure_at_{};
  time check_at_{};
};

} // namespace troupe::entities
