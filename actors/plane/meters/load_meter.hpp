#pragma once

#include <functional>
#include <mutex>
#include <optional>
#include <utility>
#include <vector>

#include <troupe/cluster/load/load_history.hpp>
#include <troupe/cluster/turn/key_troubles.hpp>

namespace troupe {

/// Collects the samples of a node's partitions.
///
/// Threads: any, but only the coordinator calls `report`.
class load_meter final : public load_sink {
public:
  explicit load_meter(const std::function<boot_time()>& clock)
      : clock_(clock) {}

  boot_time now() const override { return clock_(); }
  void add(partition_key partition, std::string_view key, std::uint32_t calls,
           boot_time time) override {
    std::lock_guard guard{mutex_};
    window_.add(partition, key, {calls, time});
  }
  void set_stored_bytes(partition_key partition, std::uint64_t bytes) {
    std::lock_guard guard{mutex_};
    window_.stored_bytes[partition] = bytes;
  }

  /// The partition leaves calls waiting after each step, or no longer does.
  void set_backlogged(partition_key partition, bool is_backlogged) {
    std::lock_guard guard{mutex_};
    if (is_backlogged)
      backlogged_since_.emplace(partition, now());
    else
      backlogged_since_.erase(partition);
  }

  /// As in `key_troubles`.
  void set_trouble(key_trouble found, boot_time lasts) {
    std::lock_guard guard{mutex_};
    troubles_.set(std::move(found), now(), lasts);
  }
  void count_trouble(key_trouble::kind what, partition_key at,
                     std::string_view key) {
    std::lock_guard guard{mutex_};
    troubles_.count(what, at, key, now());
  }
  std::vector<key_trouble> troubles() {
    std::lock_guard guard{mutex_};
    return troubles_.current(now());
  }

  /// Ends the window if it is due. None: there is nothing to report.
  std::optional<proto::NodeLoad> report(const load_history::node_state& node) {
    auto length = now() - began_;
    if (length < load_history::period)
      return std::nullopt;
    bool is_first = std::exchange(began_, now()) == boot_time{0};
    if (is_first)
      return std::nullopt;
    std::unique_lock guard{mutex_};
    auto window = std::exchange(window_, {});
    guard.unlock();
    auto next = history_.add(window, length, node);
    guard.lock();
    saturating_key_ = find_saturating_key(next, [&](partition_key partition) {
      auto since = backlogged_since_.find(partition);
      return since != backlogged_since_.end()
             && now() - since->second >= length;
    });
    for (auto& one : worst_of(troubles_.current(now()), troubles_max)) {
      auto& row = *next.add_troubles();
      row.set_region(one.at.region.value);
      row.set_partition(one.at.partition);
      row.set_key(one.key);
      row.mutable_trouble()->assign(to_string(one.what));
      row.set_messages(one.messages);
      row.set_waited_ms(one.waited / std::chrono::milliseconds{1});
    }
    bool had_troubles = std::exchange(has_troubles_, next.troubles_size() > 0);
    return next.partitions().empty() && !had_troubles && !has_troubles_
               ? std::nullopt
               : std::optional{std::move(next)};
  }

  std::optional<proto::Load> saturating_key() const {
    std::lock_guard guard{mutex_};
    return saturating_key_;
  }

private:
  static constexpr std::size_t troubles_max = 8; // of each kind, in a report

  const std::function<boot_time()>& clock_;
  load_history history_;
  boot_time began_{0};
  bool has_troubles_ = false; // the last report
  mutable std::mutex mutex_;  // guards the rest
  load_window window_;
  std::map<partition_key, boot_time> backlogged_since_;
  std::optional<proto::Load> saturating_key_;
  key_troubles troubles_;
};

} // namespace troupe
