#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <vector>

#include <troupe/actors/entity/effect_pool.hpp>
#include <troupe/cluster/entity/store/record_source.hpp>

namespace troupe::entities {

/// Reads records on threads of its own, and discards them. The partition's own
/// reads then find them in the caches of the store and the kernel. No result
/// is kept, so none can be out of date. Requests for one record share a read.
///
/// Threads: any.
class read_ahead {
public:
  /// Below a second of work, if a read takes 10 ms.
  static constexpr std::size_t pending_max = 2048;

  /// Returns false if there is no room. Otherwise `done` runs after the last
  /// read, unless this stops before. A partition leaves as much room as it has
  /// taken before.
  bool start(record_provider& store, partition_key partition,
             const std::set<record_name>& records, std::function<void()> done) {
    auto all = std::make_shared<reads>(records.size(), std::move(done));
    std::lock_guard guard{mutex_};
    auto own = pending_of_.contains(partition) ? pending_of_[partition] : 0;
    if (!pool_ || pending_ + own + records.size() > pending_max)
      return false;
    pending_of_[partition] += records.size();
    pending_ += records.size();
    for (auto& one : records) {
      auto [found, is_new] = running_.try_emplace({partition, one});
      found->second.push_back(all);
      if (is_new)
        pool_->post(one.key, false, [this, &store, found = found] {
          read(*store.open(found->first.first), found->first.second);
          for (auto& waiter : finish(found))
            if (--waiter->left == 0)
              waiter->done();
        });
    }
    return true;
  }

  /// Waits for the reads that have begun.
  void stop() {
    std::unique_lock guard{mutex_};
    auto pool = std::move(pool_);
    guard.unlock();
  }

private:
  static constexpr std::size_t threads_max = 32;

  struct reads {
    reads(std::size_t count, std::function<void()> then)
        : left(count), done(std::move(then)) {}

    std::atomic<std::size_t> left;
    std::function<void()> done;
  };

  using waiters = std::vector<std::shared_ptr<reads>>;
  using read_table = std::map<std::pair<partition_key, record_name>, waiters>;

  waiters finish(read_table::iterator ended) {
    std::lock_guard guard{mutex_};
    pending_ -= ended->second.size();
    if (auto partition = ended->first.first;
        (pending_of_[partition] -= ended->second.size()) == 0)
      pending_of_.erase(partition);
    return std::move(running_.extract(ended).mapped());
  }

  static void read(record_source& from, const record_name& record) try {
    std::string value;
    from.get(record.in, record.key, value);
  } catch (const storage_error&) {
    return; // the partition's own read reports it
  }

  std::mutex mutex_;        // guards the rest
  std::size_t pending_ = 0; // all waiters of `running_`
  std::map<partition_key, std::size_t> pending_of_;
  read_table running_;
  std::unique_ptr<effect_pool> pool_ =
      std::make_unique<effect_pool>(threads_max, thread_name{"troupe.fetch"});
};

} // namespace troupe::entities
