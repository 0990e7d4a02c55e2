#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <set>

#include <troupe/actors/entity/effect_pool.hpp>
#include <troupe/cluster/entity/store/record_source.hpp>

namespace troupe::entities {

/// Reads records on threads of its own, and discards them. The partition's own
/// reads then find them in the caches of the store and the kernel. No result
/// is kept, so none can be out of date.
///
/// Threads: any.
class read_ahead {
public:
  /// Below a second of work, if a read takes 10 ms.
  static constexpr std::size_t pending_max = 2048;

  /// Returns false if there is no room. Otherwise `done` runs after the last
  /// read, unless this stops before.
  bool start(record_provider& store, partition_key partition,
             const std::set<record_name>& records, std::function<void()> done) {
    auto all = std::make_shared<reads>(records.size(), std::move(done));
    std::lock_guard guard{mutex_};
    if (!pool_ || pending_ + records.size() > pending_max)
      return false;
    pending_ += records.size();
    for (auto& one : records)
      pool_->post(one.key, false, [this, &store, partition, one, all] {
        read(*store.open(partition), one);
        --pending_;
        if (--all->left == 0)
          all->done();
      });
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

  static void read(record_source& from, const record_name& record) try {
    std::string value;
    from.get(record.in, record.key, value);
  } catch (const storage_error&) {
    return; // the partition's own read reports it
  }

  std::atomic<std::size_t> pending_{0};
  std::mutex mutex_;
  std::unique_ptr<effect_pool> pool_ =
      std::make_unique<effect_pool>(threads_max, thread_name{"troupe.fetch"});
};

} // namespace troupe::entities
