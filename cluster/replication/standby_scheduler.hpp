#pragma once

#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include <troupe/cluster/map/settings.hpp>
#include <troupe/cluster/map/types.hpp>

namespace troupe::replication {

/// Schedules standbys: actors for durable partitions that this node replicates
/// but does not own. They preload the state, ready for this node to take over.
///
/// Threads: the coordinator's.
template <class Actor>
class standby_scheduler {
public:
  /// `make` requests a standby, which arrives through `made`; `end` stops a
  /// standby; `is_large` tells whether a partition is slow to load.
  struct calls {
    std::function<bool(partition_key)> make;
    std::function<void(partition_key, const Actor&)> end;
    std::function<bool(partition_key)> is_large;
  };
  /// A large standby occupies a thread while loading; at most `workers` do so.
  standby_scheduler(calls calls, std::size_t workers)
      : calls_(std::move(calls)), workers_(workers) {}

  void want(partition_key key, bool wanted) {
    if (!wanted) {
      if (auto standby = take(key))
        calls_.end(key, standby);
    } else if (!has(key) && !requested_.contains(key) && !is_backing_off(key)) {
      enqueue(key);
    }
  }

  /// Requests only a few standbys at a time, so that other work is not delayed.
  void make_some(boot_time now) {
    constexpr std::size_t batch_max = 16;
    if (now < next_ || (wanted_.empty() && failed_.empty()))
      return;
    next_ = now + pause;
    for (auto& [key, one] : failed_)
      if (one.until && now >= *one.until) {
        one.until.reset();
        enqueue(key);
      }
    if (in_progress_.size() >= workers_
        && wanted_.size() + in_progress_.size() == loading_.size())
      return; // only large standbys remain
    auto next = wanted_.begin();
    for (auto i = requested_.size(); i < batch_max && next != wanted_.end();) {
      auto key = *next++;
      bool large = loading_.contains(key);
      if (large && in_progress_.size() >= workers_)
        continue;
      ++i;
      wanted_.erase(key);
      requested_.insert(key);
      if (large)
        in_progress_.insert(key);
      if (!calls_.make(key))
        made(key, nullptr, now);
    }
  }

  /// `one` is null if creation failed. Returns whether the actor is retained.
  bool made(partition_key key, const Actor& one, boot_time now) {
    if (requested_.erase(key) == 0)
      return false;
    if (one)
      return all_.emplace(key, one).second;
    loaded(key);
    back_off(key, now);
    return false;
  }

  bool has(partition_key key) const { return all_.count(key) > 0; }

  void loaded(partition_key key) {
    loading_.erase(key);
    if (in_progress_.erase(key) > 0)
      next_ = boot_time{0};
  }
  /// The large standbys that are wanted but not ready.
  std::vector<partition_key> loading() const {
    return {loading_.begin(), loading_.end()};
  }

  /// Removes the standby so that it can become the owner's actor. May be null.
  Actor take(partition_key key) {
    wanted_.erase(key);
    requested_.erase(key);
    failed_.erase(key);
    loaded(key);
    auto found = all_.extract(key);
    return found ? std::move(found.mapped()) : nullptr;
  }

  /// The standby could not follow its owner, and will be replaced soon.
  void lost(partition_key key) {
    if (has(key)) {
      calls_.end(key, take(key)); // the report may concern a predecessor
      enqueue(key);
    }
  }

  /// The standby has thrown. Its replacement may throw too after a full reload,
  /// so retries back off. Meanwhile it does not count as loading.
  void failed(partition_key key, boot_time now) {
    if (auto found = all_.extract(key)) {
      loaded(key);
      calls_.end(key, found.mapped());
      back_off(key, now);
    }
  }

  /// Stops the standbys of a region.
  void clear(region_id region) {
    auto is_its = [&](partition_key key) { return key.region == region; };
    std::erase_if(wanted_, is_its);
    std::erase_if(requested_, is_its);
    std::erase_if(loading_, is_its);
    std::erase_if(in_progress_, is_its);
    std::erase_if(failed_, [&](auto& one) { return is_its(one.first); });
    for (auto i = all_.lower_bound({region, 0});
         i != all_.end() && is_its(i->first);)
      want((i++)->first, false);
  }

  /// Stops all standbys.
  void clear() {
    wanted_.clear();
    requested_.clear();
    failed_.clear();
    for (auto& [key, standby] : std::exchange(all_, {}))
      calls_.end(key, standby);
  }

private:
  static constexpr boot_time pause = std::chrono::milliseconds{100};
  struct failure {
    boot_time backoff{0};
    std::optional<boot_time> until; // empty once the retry is scheduled
  };

  void back_off(partition_key key, boot_time now) {
    constexpr boot_time longest = std::chrono::minutes{1};
    auto& one = failed_[key];
    one.backoff = std::clamp(2 * one.backoff, pause, longest);
    one.until = now + one.backoff;
  }
  bool is_backing_off(partition_key key) const {
    auto one = failed_.find(key);
    return one != failed_.end() && one->second.until;
  }
  void enqueue(partition_key key) {
    if (wanted_.insert(key).second && calls_.is_large(key))
      loading_.insert(key);
  }

  calls calls_;
  std::size_t workers_;
  std::map<partition_key, Actor> all_;
  std::set<partition_key> wanted_;    // not yet requested
  std::set<partition_key> requested_; // requested, not yet created
  std::set<partition_key> loading_;
  std::set<partition_key> in_progress_; // the part of `loading_` in progress
  std::map<partition_key, failure> failed_;
  boot_time next_{0};
};

} // namespace troupe::replication
