#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <mutex>

#include <troupe/actors/plane/message/held_output.hpp>
#include <troupe/actors/scheduling/small_mutex.hpp>
#include <troupe/cluster/replication/commit_gate.hpp>

namespace troupe {
class partition_runtime;
}

namespace troupe::replication {

/// Holds a durable partition's output until its `commit_gate` and the lease
/// allow it to leave, and then sends it in order.
///
/// Invariants: [INV-GATE-1], [INV-KEEP-1] in cluster/README.md.
/// Threads:    any.
class output_buffer {
public:
  static constexpr std::size_t count_max = 65536;

  explicit output_buffer(partition_runtime& self) : self_(self) {}

  /// Later output depends on this log entry.
  void require(std::uint64_t index) {
    required_.store(index, std::memory_order_release);
  }
  std::uint64_t required() const { return required_; }
  std::uint64_t released() const { return released_; }
  /// New output must pass through `add`.
  bool is_active() const { return count_ > 0 || required_ > released_; }
  bool is_full(std::size_t bytes_max) const {
    return count_ >= count_max || bytes_ >= bytes_max;
  }

  void add(held_output&& output);
  /// Needs no lease, and passes output that depends on later entries.
  void add_early(std::uint64_t index, std::function<void()> send);

  /// Makes all waiting output depend on this entry.
  void renumber(std::uint64_t index);
  /// The entry after `last` is not needed after all.
  void release_entry_after(std::uint64_t last);
  /// The entry after `last` will never be written, so its output is discarded.
  /// The given request and forwarded requests become open again.
  void discard_after(std::uint64_t last, const caf::actor_control_block* caller,
                     caf::message_id request);

  void prefetch_for_release() const;
  // See `commit_gate`.
  bool start_ends_at(std::uint64_t index);
  void commit(std::uint64_t index, caf::execution_unit* context);
  void confirm_owner();
  void abandon();
  /// The lease was extended, or the actor was killed.
  void lease_changed();

  /// All is committed and sent. Otherwise the actor gets `work_done` later.
  bool is_settled(std::uint64_t last);
  /// For an actor that has failed: some output may still be released.
  bool may_release_more(std::uint64_t last);

private:
  using lock = std::unique_lock<small_mutex>;

  void release(lock guard, caf::execution_unit* context = nullptr);
  void send(held_output output, bool has_lease, caf::execution_unit* context);

  partition_runtime& self_;
  std::atomic<std::uint64_t> required_{0};
  std::atomic<std::uint64_t> released_{0};
  std::atomic<std::size_t> count_{0}; // above 0 until the last output is sent
  std::atomic<std::size_t> bytes_{0}; // approximate
  small_mutex mutex_;                 // guards the rest
  bool is_releasing_ = false;         // one thread at a time keeps the order
  bool awaits_lease_ = false;
  bool is_awaited_ = false; // by a stop
  commit_gate gate_;
  output_queue<std::function<void()>> early_;
  output_queue<held_output, 3> queue_;
};

} // namespace troupe::replication
