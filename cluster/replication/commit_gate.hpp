#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <utility>

#include <boost/container/small_vector.hpp>

#include <troupe/cluster/assert.hpp>

namespace troupe::replication {

/// Decides up to which log entry one actor's output may be released.
///
/// Invariants: [INV-KEEP-1], [INV-KEEP-4] in cluster/README.md.
/// Threads:    none of its own.
class commit_gate {
public:
  static constexpr auto never = ~std::uint64_t{0};

  /// The actor's start has written its entries up to `index`. Like `commit`,
  /// this returns true if the actor must now be reported as started.
  bool start_ends_at(std::uint64_t index) {
    TROUPE_ASSERT(index > 0, "[INV-KEEP-4] a start without a log entry");
    start_ = index;
    return has_started();
  }
  bool commit(std::uint64_t index) {
    bool had_started = has_started();
    committed_ = std::max(committed_, index); // reports may arrive out of order
    return !had_started && has_started();
  }
  /// The map shows the actor running, so no later owner lacks its entries.
  void confirm_owner() { is_confirmed_ = true; }
  /// The actor was killed. Its output is taken in order to be refused.
  void abandon() {
    committed_ = never;
    is_confirmed_ = true;
  }

  bool has_started() const { return start_ > 0 && committed_ >= start_; }
  bool is_confirmed() const { return is_confirmed_; }
  std::uint64_t start() const { return start_; }
  std::uint64_t committed() const { return committed_; }
  std::uint64_t released() const { return is_confirmed_ ? committed_ : 0; }

private:
  std::uint64_t start_ = 0;
  std::uint64_t committed_ = 0;
  bool is_confirmed_ = false;
};

/// Outputs in their order, each with the index of the entry that it depends on.
template <class Output, std::size_t InlineCapacity = 0>
class output_queue {
public:
  struct item {
    item(std::uint64_t entry, Output&& value)
        : index(entry), output(std::move(value)) {}
    std::uint64_t index;
    Output output;
  };

  void push(std::uint64_t index, Output&& output) {
    items_.emplace_back(index, std::move(output));
  }
  bool empty() const { return size() == 0; }
  std::size_t size() const { return items_.size() - taken_; }
  std::uint64_t next_index() const {
    return empty() ? commit_gate::never : items_[taken_].index;
  }
  bool has_due(const commit_gate& gate) const {
    return !empty() && next_index() <= gate.released();
  }
  Output release(const commit_gate& gate) {
    TROUPE_ASSERT(has_due(gate), "[INV-KEEP-1] entry {} is not committed",
                  next_index());
    return take();
  }
  /// Takes the next output, which the caller must not deliver.
  Output take() {
    auto output = std::move(items_[taken_++].output);
    if (taken_ * 2 > items_.size())
      compact();
    return output;
  }
  /// Removes the outputs that depend on entries after `index`, the last first.
  template <class F>
  void take_after(std::uint64_t index, F f) {
    for (; !empty() && items_.back().index > index; items_.pop_back())
      f(std::move(items_.back().output));
  }

  auto begin() { return items_.nth(taken_); }
  auto end() { return items_.end(); }

private:
  void compact() {
    items_.erase(items_.begin(), begin());
    taken_ = 0;
    if (items_.empty() && items_.capacity() > InlineCapacity) {
      std::destroy_at(&items_); // the only way back to the inline storage
      std::construct_at(&items_);
    }
  }

  std::size_t taken_ = 0;
  boost::container::small_vector<item, InlineCapacity> items_;
};

} // namespace troupe::replication
