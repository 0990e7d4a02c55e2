#pragma once

#include <optional>
#include <string>

#include <troupe/cluster/entity/jobs/job_run.hpp>

namespace troupe::entities {

call_name name_of_call(const call& request);
/// It omits the key, which is data of another region.
std::string text_of(const call_name& call);
call_origin origin_of(host_environment& node, const call& request);

/// Compares the calls of a job's journal with those that its replay asks for.
///
/// A payload counts only if another executable has made it, because the same
/// code may put a time or a random number into it.
///
/// Invariants: [INV-JOB-4], [INV-JOB-6] in ../README.md.
class replay_check {
public:
  struct difference {
    std::string text;
    job_change kind;
  };
  using result = std::optional<difference>;

  replay_check(host_environment& node, job_table& jobs, const job_state& job,
               const job_run& run)
      : node_(node), jobs_(jobs), job_(job), run_(run) {}

  /// For a finished or open call, before its reply is fed.
  result sent(call_id id, const call_name& call, call_origin origin) const;
  /// For the calls that the job waits to make, after all replies were fed.
  result awaited() const;

private:
  bool has_same_payload(const call& request, call_origin origin) const;
  result next_call() const;
  bool has_finished(std::predicate<const finished_job_call&> auto test) const;
  bool has_unchecked_calls() const;
  difference missing(const call_name& call, job_change kind) const;

  host_environment& node_;
  job_table& jobs_;
  const job_state& job_;
  const job_run& run_;
};

} // namespace troupe::entities
