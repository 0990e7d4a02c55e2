#pragma once

#include <chrono>
#include <list>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include <troupe/cluster/entity/format/records.hpp>

namespace troupe::entities {

/// Orders and retries the outbox entries that do not go to entities: effects,
/// and messages to partition actors and outlets. The entries of one lane run
/// one at a time, and the first is repeated until it succeeds. [INV-ENTITY-11]
///
/// Threads: none of its own.
template <class Source>
class effect_queue {
public:
  using time = std::chrono::nanoseconds;

  struct item {
    std::shared_ptr<Source> source;
    /// Expires if an operator skips it or a split moves it. Only a running
    /// attempt may hold it. [INV-ENTITY-13]
    std::weak_ptr<const outgoing> entry;
    unsigned failures = 0;
    time first_started{};

    /// Null if the item is no longer needed.
    outgoing_ptr lock() const {
      return source->is_open() ? entry.lock() : nullptr;
    }
  };

  /// Returns true if the lane was empty, and has to be started.
  bool add(const std::string& lane, item next) {
    auto& items = lanes_[lane];
    items.push_back(std::move(next));
    return items.size() == 1;
  }

  /// The item to run now; null if the lane has ended.
  const item* start(const std::string& lane, time now) {
    auto& items = lanes_.at(lane);
    while (!items.empty() && !items.front().lock())
      items.pop_front();
    if (items.empty()) {
      lanes_.erase(lane);
      return nullptr;
    }
    if (items.front().first_started == time{})
      items.front().first_started = now;
    return &items.front();
  }

  /// Returns true if the lane has to be started again.
  bool pop(const std::string& lane) {
    auto& items = lanes_.at(lane);
    items.pop_front();
    if (!items.empty())
      return true;
    lanes_.erase(lane);
    return false;
  }

  /// Returns the pause before the lane has to be started again.
  time failed(const std::string& lane) {
    return effect_backoff(++lanes_.at(lane).front().failures);
  }

  /// The destinations with an item that has been unfinished since `before`.
  std::set<destination> stalled_since(time before) const {
    std::set<destination> out;
    for (auto& [lane, items] : lanes_) {
      auto since = items.front().first_started;
      if (auto entry = items.front().lock();
          entry && since != time{} && since <= before)
        out.insert({entry->to.kind, 0, entry->to.name});
    }
    return out;
  }

  void clear() { lanes_.clear(); }

private:
  std::map<std::string, std::list<item>> lanes_;
};

} // namespace troupe::entities
