#pragma once

#include <troupe/cluster/entity/execution/inbox_runner.hpp>
#include <troupe/cluster/entity/jobs/call_sender.hpp>
#include <troupe/cluster/entity/jobs/run_cache.hpp>

namespace troupe::entities {

/// Takes the jobs of one partition from their start to their result. It decides
/// when a job runs, and what each failure means.
///
/// In:         turns of the jobs' queues; replies; results of `node_request`s.
/// Out:        calls, and at last one message to the job's entity.
/// Invariants: [INV-JOB-1..6] in ../README.md.
/// Threads:    none of its own; used inside one actor.
class job_runner {
public:
  using time = std::chrono::nanoseconds;

  job_runner(host_context& context, call_sender& sender, inbox_runner& inboxes)
      : context_(context),
        data_(context.data),
        jobs_(data_.jobs()),
        sender_(sender),
        inboxes_(inboxes) {}

  /// Takes a queue of jobs, or of `waiting_jobs`.
  void take_turn(queue one);
  /// Runs the first woken job. False if there is none.
  bool run_woken();
  /// These two free memory.
  time time_to_work() const;
  void work();

  /// Takes a `job_reply`.
  void receive(std::string_view reply);
  /// Returns false if the entry is no `node_request`. Without a result, it was
  /// paused before it began.
  bool request_ended(sequence number, const std::optional<outcome>& result);
  /// Ends the backoff of the entity's first jobs. False if none has one.
  bool retry_now(std::string_view key);
  /// Accepts the kind of change that the job has stalled at. False: it has
  /// none.
  bool accept_changes(job_state job);
  /// For an operator, who saves the queue. The entity gets no result.
  void drop(queue& from, const queue_item& item);

  std::size_t cached_runs() const { return runs_.size(); }

private:
  enum class next_step { waits, continues, has_ended };
  enum class severity { temporary, curable, hopeless };

  void run_due(const queue_id& jobs);
  void run_waiting(const queue_id& waiting);
  void advance(job_state job, const destination* turn = nullptr);
  bool is_paused(const job_state& job) const {
    return data_.pauses().stops(queue_kind::external, job.name.key, job.type);
  }
  uptime due_time(const job_state& job) const;
  void probe(job_state& job, const destination* turn);
  next_step run(job_state& job, const destination* turn);
  job_run* start_run(job_state& job);
  bool replay(job_state& job, job_run& run);
  void forget_awaited_calls(job_state& job, const job_run& run);
  next_step send_calls(job_state& job, job_run& run, const destination* turn);
  void meet(job_state& job, const call_sender::obstacle& found,
            const call_name& call);
  void settle(job_state& job, const begun_request& ended, const outcome& result,
              std::string quoted, severity of_failure);
  void fail(job_state& job, severity how, std::string_view region,
            std::string_view error);
  void wake(job_state& job);
  void erase(job_state& job, queue& from, const queue_item& item);
  void end(job_state& job, outcome result);

  host_context& context_;
  store& data_;
  job_table& jobs_;
  call_sender& sender_;
  inbox_runner& inboxes_;
  run_cache runs_;
  std::uint32_t modulus_ = 0; // as of the last `work`
};

} // namespace troupe::entities
