#pragma once

#include <troupe/cluster/entity/format/pending_report.hpp>
#include <troupe/cluster/entity/jobs/call_sender.hpp>

namespace troupe::entities {

/// What an operator needs to know about the pending work of one partition.
struct survey_result {
  proto::PendingReport report;
  proto::ViewReport views;
  /// Since when the oldest item that is no job, and neither paused nor parked,
  /// has waited.
  std::map<queue_kind, wall_time> oldest;
  text_map<wall_time> oldest_effects; // by type
  /// Of the jobs that are not paused, one that has been idle for long.
  std::optional<proto::EntityDetails::Item> stalled_job;
  std::string longest_key; // that has the longest single queue
  std::size_t longest_bytes = 0;
  std::size_t backlog_bytes_max = 0;
  struct overdue_steps {
    std::size_t count = 0;
    std::string key; // of one of their entities
  };
  overdue_steps holds, receipts;
  bool is_congested = false;
  std::size_t keys_over_quota = 0;
  object_report objects;
};

/// Passes over the queues of a partition in the background. It only reads, so
/// the queues need no index by age or size.
class survey {
public:
  using time = std::chrono::nanoseconds;

  survey(host_context& context, const call_sender& job_calls)
      : context_(context), data_(context.data), job_calls_(job_calls) {}

  /// The maximum: there is nothing to survey.
  time time_to_work();
  /// Does one page.
  void work();
  /// Null if nothing is pending. It changes about once a second.
  const std::shared_ptr<const survey_result>& result() const { return result_; }

private:
  bool has_subject();
  void add(const queue_id& id, std::uint64_t count, std::uint64_t bytes,
           wall_time since, bool is_stopped);
  void add_resident();
  void add_transactions();
  void add_jobs(queue& one);
  void describe_jobs();
  void publish(bool is_complete);

  host_context& context_;
  store& data_;
  const call_sender& job_calls_;
  /// The jobs of this pass that have been idle for longest, by whether they are
  /// paused.
  std::array<std::optional<job_state>, 2> idle_jobs_;
  time work_at_{};
  std::optional<wall_time> first_time_; // stands for times that were not stored
  std::string next_;                    // empty between passes
  survey_result current_;
  std::size_t queues_ = 0;           // of `current_`
  std::size_t published_queues_ = 0; // of `result_`
  std::shared_ptr<const survey_result> result_;
};

} // namespace troupe::entities
