#pragma once

#include <map>
#include <memory>

#include <troupe/cluster/entity/jobs/job_run.hpp>

namespace troupe::entities {

/// The runs of the jobs that were active lately. A run that would take longer
/// to replay stays longer, so replays cost little beside the waits that cause
/// them. [INV-JOB-5]
class run_cache {
public:
  using time = std::chrono::nanoseconds;

  job_run* find(const job_name& name) const {
    auto found = runs_.find(name);
    return found == runs_.end() ? nullptr : found->second.run.get();
  }
  job_run& add(const job_name& name, std::unique_ptr<job_run> run) {
    auto added =
        runs_.emplace(name, entry{std::move(run), expiries_.end()}).first;
    return *added->second.run;
  }
  /// Follows each use of a run, unless that erases it.
  void keep(const job_name& name, time now) {
    using namespace std::chrono_literals;
    auto& [key, one] = *runs_.find(name);
    forget_expiry(one);
    one.expiry = expiries_.emplace(
        now + std::min<time>(2s + 10ms * one.run->fed(), probe_period), &key);
  }
  void erase(const job_name& name) {
    if (auto found = runs_.find(name); found != runs_.end()) {
      forget_expiry(found->second);
      runs_.erase(found);
    }
  }

  std::size_t size() const { return runs_.size(); }
  /// The maximum if it is empty.
  time next_expiry() const {
    return expiries_.empty() ? time::max() : expiries_.begin()->first;
  }
  void trim(time now, std::size_t count_max) {
    while (runs_.size() > count_max || next_expiry() <= now)
      erase(*expiries_.begin()->second);
  }

private:
  using expiry_list = std::multimap<time, const job_name*>;
  struct entry {
    std::unique_ptr<job_run> run;
    expiry_list::iterator expiry;
  };

  void forget_expiry(const entry& one) {
    if (one.expiry != expiries_.end())
      expiries_.erase(one.expiry);
  }

  std::map<job_name, entry> runs_;
  expiry_list expiries_;
};

} // namespace troupe::entities
