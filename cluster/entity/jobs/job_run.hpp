#pragma once

#include <algorithm>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include <troupe/cluster/entity/execution/host_environment.hpp>
#include <troupe/cluster/entity/store/job_table.hpp>

namespace troupe::entities {

/// The coroutines of one job: its procedure, and those that this one calls. It
/// stores and sends nothing. Given the same replies in the same order, another
/// run asks for the same calls, so a run may be destroyed at any time.
///
/// In:      the finished calls of the journal, in order.
/// Out:     the calls that it asks for, and at last its result or failure.
/// Threads: none of its own; used inside one actor.
class job_run {
public:
  struct ending {
    errc code = errc::none;
    std::string type{};
    std::string bytes{};  // the reply, or the text of the error
    std::string region{}; // whose procedure has failed
    bool is_hopeless = false;
  };

  /// Runs `request`, which has the job's release, up to its first wait. An
  /// earlier run may have seen all but the last of the `finished` calls.
  job_run(host_environment& environment, call&& request, wall_time started,
          std::uint64_t finished);
  job_run(const job_run&) = delete;
  job_run& operator=(const job_run&) = delete;
  ~job_run();

  /// Resumes the code that waits for this call, which it `has_asked` for.
  void feed(const finished_job_call& finished);
  std::uint64_t fed() const { return fed_; }
  bool has_asked(call_id id) const { return asked_.contains(id); }

  /// Whether this holds for some call that it has asked for.
  bool has_asked(std::predicate<const call&> auto test) const {
    return std::ranges::any_of(
        asked_, [&](auto& one) { return test(one.second.request); });
  }

  /// The earliest call that is not marked as sent.
  std::optional<call_id> next_unsent() const;
  /// Without a completion, it is a `tell`.
  const call& call_of(call_id id) const { return asked_.at(id).request; }
  /// Both ignore a call that it has not asked for.
  void mark_sent(call_id id);
  void mark_unsent(call_id id);

  /// After a failure, the run is of no further use.
  const std::optional<ending>& failure() const { return failure_; }
  /// The reply or rejection, once all calls have finished.
  const ending* result() const {
    return result_ && asked_.empty() ? &*result_ : nullptr;
  }

  /// Its calls that are on their way have been marked as sent.
  bool knows_open_calls = false;

private:
  class frame;
  struct asked_call {
    std::shared_ptr<frame> from;
    call request;
    std::uint64_t order = 0;
  };

  void run_tasks();

  host_environment& environment_;
  const std::uint64_t replayed_;
  const std::uint32_t release_;
  wall_time now_;
  std::uint64_t fed_ = 0;
  std::uint64_t last_order_ = 0;
  std::optional<ending> result_;
  std::optional<ending> failure_;
  std::map<call_id, asked_call> asked_;
  std::map<std::uint64_t, call_id> unsent_; // by their order
  /// No coroutine starts or resumes inside another.
  std::deque<std::function<void()>> tasks_;
};

} // namespace troupe::entities
