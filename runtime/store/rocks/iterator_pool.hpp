#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <vector>

#include <rocksdb/iterator.h>

namespace troupe::storage {

/// Keeps iterators between scans, because making one costs more than a short
/// scan. An iterator misses later writes, and keeps replaced files on disk, so
/// the pool must `expire` after each write, and regularly.
///
/// Threads: any.
class iterator_pool {
public:
  struct entry {
    std::uint64_t generation = 0;
    rocksdb::Slice from, until; // the iterator reads them at each seek
    std::unique_ptr<rocksdb::Iterator> iterator;
  };

  /// The entry has no iterator if none was idle.
  std::unique_ptr<entry> take() {
    std::lock_guard guard{mutex_};
    if (idle_.empty())
      idle_.emplace_back(std::make_unique<entry>())->generation = generation_;
    auto last = std::move(idle_.back());
    idle_.pop_back();
    return last;
  }

  void give_back(std::unique_ptr<entry> used) {
    std::lock_guard guard{mutex_};
    if (used->generation == generation_ && idle_.size() < idle_max)
      idle_.push_back(std::move(used));
  }

  /// No present iterator is reused, even if it is given back later.
  void expire() {
    decltype(idle_) expired; // outlives the lock, because it may delete files
    std::lock_guard guard{mutex_};
    ++generation_;
    expired.swap(idle_);
  }

private:
  static constexpr std::size_t idle_max = 16;

  std::mutex mutex_; // guards the rest
  std::uint64_t generation_ = 0;
  std::vector<std::unique_ptr<entry>> idle_;
};

} // namespace troupe::storage
