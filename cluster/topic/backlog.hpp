#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

#include <boost/container/small_vector.hpp>

#include <troupe/cluster/handoff/fifo.hpp>
#include <troupe/cluster/rare.hpp>
#include <troupe/cluster/topic/limits.hpp>

namespace troupe::topics {

/// What a subscriber gets at once. A single item may have more bytes.
struct portion_limits {
  std::size_t items;
  std::size_t bytes;
  /// Portions need no confirmation until they add up to these limits.
  bool confirms_each = true;
};

/// The items that wait for one subscriber, who takes one portion at a time.
/// Subscribers share the batches, so a backlog costs a pointer for each.
///
/// A `BatchPtr` points to something with `size()`, `bytes()` and
/// `bytes_of(index)`.
///
/// Invariants: [INV-TOPIC-2], [INV-TOPIC-4] in README.md.
/// Threads:    none of its own.
template <class BatchPtr>
class backlog {
public:
  struct slice {
    BatchPtr batch;
    std::size_t begin;
    std::size_t end;
  };
  using portion = boost::container::small_vector<slice, 2>;

  std::size_t batch_count() const {
    return waiting_ ? waiting_->batches.size() : 0;
  }
  /// The subscriber must confirm its last portion, with `next`.
  bool is_busy() const { return is_busy_; }
  /// Null if nothing waits.
  const BatchPtr* oldest() const {
    return waiting_ ? waiting_->batches.begin() : nullptr;
  }

  /// Returns a portion unless the subscriber is busy with one.
  portion push(const BatchPtr& batch, portion_limits limits,
               std::size_t bytes_max = backlog_bytes_max) {
    if (has_skipped_)
      return {};
    if (!is_busy_ && batch->size() <= limits.items
        && batch->bytes() <= limits.bytes) {
      unconfirmed_items_ += batch->size();
      unconfirmed_bytes_ += batch->bytes();
      is_busy_ = limits.confirms_each || unconfirmed_items_ >= limits.items
                 || unconfirmed_bytes_ >= limits.bytes;
      return {{batch, 0, batch->size()}};
    }
    auto& waiting = waiting_.own();
    waiting.batches.push_back(batch);
    waiting.bytes += batch->bytes();
    if (!is_busy_)
      return next(limits);
    if (waiting.bytes > bytes_max)
      skip();
    return {};
  }

  /// The subscriber has handled its portion. Returns the next, which is empty
  /// if nothing waits.
  portion next(portion_limits limits) {
    unconfirmed_items_ = 0;
    unconfirmed_bytes_ = 0;
    portion out;
    std::size_t items = 0, bytes = 0;
    auto has_room = [&] {
      return items < limits.items && bytes < limits.bytes;
    };
    while (waiting_ && has_room()) {
      auto& [batches, taken, waiting_bytes] = *waiting_;
      auto& first = batches.front();
      auto begin = taken;
      for (; taken < first->size() && has_room(); ++taken, ++items) {
        bytes += first->bytes_of(taken);
        waiting_bytes -= first->bytes_of(taken);
      }
      if (taken < first->size()) {
        out.push_back({first, begin, taken});
        break;
      }
      out.push_back({batches.pop_front(), begin, std::exchange(taken, 0)});
      if (batches.empty())
        waiting_.reset();
    }
    is_busy_ = !out.empty();
    return out;
  }

  /// Discards what waits, and all further items until `reopen`.
  void skip() {
    waiting_.reset();
    has_skipped_ = true;
  }
  /// Once it is not busy, the subscriber needs a gap.
  bool has_skipped() const { return has_skipped_; }
  void reopen() { has_skipped_ = false; }

private:
  struct queue {
    fifo<BatchPtr> batches;
    std::size_t taken = 0; // items of the first
    std::size_t bytes = 0; // of the rest
  };

  rare<queue> waiting_; // never empty
  std::uint32_t unconfirmed_bytes_ = 0;
  std::uint16_t unconfirmed_items_ = 0;
  bool is_busy_ = false;
  bool has_skipped_ = false;
};

} // namespace troupe::topics
