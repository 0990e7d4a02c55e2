#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

/// A change of a key.
struct change {
  std::uint64_t index = 0; // changes that were made together share it
  std::string key;
  bool put = false; // false: deleted
  std::string value;
};

/// The newest changes, for those who watch.
///
/// Threads: any. What `listen` is given runs in the thread of the change, and
///          must not block.
class change_feed {
public:
  static constexpr std::size_t count_max = 4096;
  static constexpr std::size_t bytes_max = 64u << 20;
  static constexpr std::size_t page_bytes = 256u << 10;

  void add(change x) {
    std::lock_guard guard{mutex_};
    newest_ = x.index;
    bytes_ += size_of(x);
    changes_.push_back(std::move(x));
    for (; changes_.size() > count_max || bytes_ > bytes_max; ++first_) {
      lost_upto_ = changes_.front().index;
      bytes_ -= size_of(changes_.front());
      changes_.pop_front();
    }
    for (auto& [id, wake] : listeners_)
      wake();
  }

  /// The state came from a snapshot: nobody here saw what led to it.
  void jump(std::uint64_t newest) {
    std::lock_guard guard{mutex_};
    if (newest == newest_)
      return;
    newest_ = lost_upto_ = newest;
    first_ += changes_.size() + 1;
    bytes_ = 0;
    changes_.clear();
    for (auto& [id, wake] : listeners_)
      wake();
  }

  /// Where a watcher is. An index could not say that: it may have read the
  /// first of several changes that share one.
  struct place {
    std::uint64_t since = 0; // it wants greater indexes only
    std::uint64_t next = 0;  // as this feed counts changes
  };
  place end() const {
    std::lock_guard guard{mutex_};
    return {0, first_ + changes_.size()};
  }

  struct page {
    std::vector<change> changes; // none: there are no more for now
    bool gap = false;            // some before them are not known here any more
  };
  page take(place& at, const std::string& prefix) const {
    std::lock_guard guard{mutex_};
    page out;
    out.gap = at.next < first_ && at.since < lost_upto_;
    at.next = std::max(at.next, first_);
    for (std::size_t bytes = 0;
         at.next < first_ + changes_.size() && bytes < page_bytes; ++at.next)
      if (auto& x = changes_[at.next - first_];
          x.index > at.since && x.key.starts_with(prefix))
        bytes += size_of(out.changes.emplace_back(x));
    return out;
  }

  std::uint64_t listen(std::function<void()> wake) {
    std::lock_guard guard{mutex_};
    listeners_[++last_] = std::move(wake);
    return last_;
  }
  void unlisten(std::uint64_t id) {
    std::lock_guard guard{mutex_};
    listeners_.erase(id);
  }

private:
  static std::size_t size_of(const change& x) {
    return x.key.size() + x.value.size();
  }

  mutable std::mutex mutex_;
  std::deque<change> changes_;
  std::uint64_t first_ = 0; // the count of the oldest of them
  std::size_t bytes_ = 0;
  std::uint64_t newest_ = 0;
  std::uint64_t lost_upto_ = 0;
  std::map<std::uint64_t, std::function<void()>> listeners_;
  std::uint64_t last_ = 0;
};
