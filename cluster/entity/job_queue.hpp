#pragma once

#include <chrono>
#include <list>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include <troupe/cluster/entity/channel.hpp>

namespace troupe::entities {

/// Orders and retries the outbox entries that do not go to entities: effects,
/// and messages to partition actors and outlets. The entries of one lane run
/// one at a time, and the first is repeated until it succeeds. [INV-ENTITY-11]
///
/// Threads: none of its own.
template <class Source>
class job_queue {
public:
  using time = std::chrono::nanoseconds;

  struct job {
    std::shared_ptr<Source> source;
    /// Expires if an operator skips it or a split moves it. Only a running
    /// attempt may hold it. [INV-ENTITY-13]
    std::weak_ptr<const outgoing> entry;
    unsigned failures = 0;
    time first_started{};

    /// Null if the job is no longer needed.
    outgoing_ptr lock() const {
      return source->is_open() ? entry.lock() : nullptr;
    }
  };

  /// Returns true if the lane was empty, and has to be started.
  bool add(const std::string& lane, job next) {
    auto& jobs = lanes_[lane];
    jobs.push_back(std::move(next));
    return jobs.size() == 1;
  }

  /// The job to run now; null if the lane has ended.
  const job* start(const std::string& lane, time now) {
    auto& jobs = lanes_.at(lane);
    while (!jobs.empty() && !jobs.front().lock())
      jobs.pop_front();
    if (jobs.empty()) {
      lanes_.erase(lane);
      return nullptr;
    }
    if (jobs.front().first_started == time{})
      jobs.front().first_started = now;
    return &jobs.front();
  }

  /// Returns true if the lane has to be started again.
  bool pop(const std::string& lane) {
    auto& jobs = lanes_.at(lane);
    jobs.pop_front();
    if (!jobs.empty())
      return true;
    lanes_.erase(lane);
    return false;
  }

  /// Returns the pause before the lane has to be started again.
  time failed(const std::string& lane) {
    return job_backoff(++lanes_.at(lane).front().failures);
  }

  /// The destinations with a job that has been unfinished since `before`.
  std::set<destination> stalled_since(time before) const {
    std::set<destination> out;
    for (auto& [lane, jobs] : lanes_) {
      auto since = jobs.front().first_started;
      if (auto entry = jobs.front().lock();
          entry && since != time{} && since <= before)
        out.insert({entry->to.kind, 0, entry->to.name});
    }
    return out;
  }

  void clear() { lanes_.clear(); }

private:
  std::map<std::string, std::list<job>> lanes_;
};

} // namespace troupe::entities
