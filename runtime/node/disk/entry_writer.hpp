#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <troupe/cluster/map/settings.hpp>
#include <troupe/runtime/node/disk/write_clock.hpp>
#include <troupe/runtime/store/replica_storage.hpp>
#include <troupe/runtime/support/work_queue.hpp>

namespace troupe {

/// Appends to the event log and compacts it on one thread. While that is idle,
/// callers may append themselves. A second thread reads the entries that other
/// nodes are missing.
///
/// Errors:  a write waits while the disk is full. After any other error,
///          `failed` is called once and no further write is acknowledged.
/// Threads: any. The next `append` must wait for the previous one's `done`.
class entry_writer final : public replica_storage {
public:
  /// `written` receives the duration and size of each write.
  entry_writer(std::unique_ptr<disk::event_log> log,
               std::function<void(const disk::refusal&)> failed,
               std::function<void(boot_time, std::size_t)> written);
  ~entry_writer() override;

  void append(std::vector<std::string> records,
              std::function<void()> done) override;
  void append_here(std::vector<std::string> records,
                   std::function<void()> done) override;
  bool writes_quickly() const override { return was_quick_ && !is_full(); }
  void gather(std::size_t records, std::function<void()> done) override;
  bool call_soon(std::function<void()> task) override;
  void call_within(boot_time delay, std::function<void()> task) override;
  bool has_timer() const override { return true; }
  void in_background(std::function<void()> f) override {
    background_.give(std::move(f));
  }
  bool is_full() const override {
    return full_.load(std::memory_order_relaxed);
  }
  bool has_spare_space() const override { return !is_full() && !tight_; }
  bool is_starved() const override { return events_->starved(); }

  const write_clock& writes() const { return writes_; }

private:
  void request_compaction() override;
  void run();
  void check_space();
  bool is_idle();
  bool has_records();
  disk::result<void> try_append(std::string_view records);
  disk::result<void> append_now(const std::vector<std::string>& records);

  std::function<void(const disk::refusal&)> failed_;
  std::function<void(boot_time, std::size_t)> written_;
  write_clock writes_;
  std::atomic<bool> full_{false};
  std::atomic<bool> tight_{false};
  std::atomic<bool> was_quick_{false};         // the last write
  std::atomic<boot_time> began_{boot_time{0}}; // likewise

  std::mutex writing_;                     // guards the log and the next seven
  disk::result<void> written_here_;        // for the thread to report
  std::uint64_t free_ = ~std::uint64_t{0}; // bytes, at the last check
  bool refused_ = false;                   // the last write found no space
  std::chrono::steady_clock::time_point next_check_{};
  std::chrono::steady_clock::time_point next_attempt_{}; // to create a file
  boot_time backoff_{0};
  std::string batch_;

  std::mutex mutex_; // is taken after `writing_`
  std::condition_variable work_;
  std::vector<std::string> records_; // guarded by `mutex_`, like the next seven
  std::function<void()> done_;       // null unless a write is pending
  std::size_t expected_records_ = 0; // the argument of `gather`
  bool wakes_soon_ = false;          // by a timeout
  std::function<void()> soon_;
  std::optional<boot_time> soon_due_; // after `call_within`
  bool compaction_requested_ = false;
  bool stopping_ = false;
  std::thread thread_;
  work_queue background_{"troupe.copy"};
};

} // namespace troupe
