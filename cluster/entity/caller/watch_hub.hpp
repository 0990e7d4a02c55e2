#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <troupe/cluster/entity/caller/dispatcher.hpp>
#include <troupe/cluster/entity/caller/key_watch.hpp>

namespace troupe::entities {

/// The watchers of one node. All watchers of a partition share one session of
/// its `watch_table`. The hub keeps no states: a watcher that has missed one
/// causes a new read.
///
/// In:         watchers, answers to polls, ticks.
/// Out:        polls to send, and states to deliver.
/// Invariants: [INV-WATCH-2..3] in ../README.md.
/// Threads:    none of its own.
class watch_hub {
public:
  using time = std::chrono::nanoseconds;
  using watcher_id = std::uint64_t;
  using deliveries = std::vector<std::pair<watcher_id, watched_state_ptr>>;

  struct poll {
    std::uint64_t id; // 0: its answer is not needed
    std::string_view region;
    partition_id partition;
    std::string bytes;
  };

  /// `node` must differ from the id of every other hub, past or present.
  watch_hub(std::string node, dispatcher::directory& regions)
      : node_(std::move(node)), directory_(regions) {}

  /// `region` must outlive the hub.
  watcher_id add(std::string_view region, std::string key);
  /// These ignore an unknown id.
  void resume(watcher_id id);
  void remove(watcher_id id);
  bool is_stale(time now, watcher_id id) const;
  std::size_t size() const { return watchers_.size(); }

  /// Needs ticks unless it is idle.
  bool is_idle() const { return groups_.empty(); }
  bool has_polls() const { return !ready_.empty(); }
  std::vector<poll> take_polls();
  /// Each poll with an id needs one of these two.
  deliveries answered(time now, std::uint64_t id, std::string_view reply);
  void failed(time now, std::uint64_t id);
  /// Retries failed polls, and follows splits.
  void tick(time now);
  /// Ends all watches of a region.
  deliveries discard(std::string_view region);

private:
  using group_key = std::pair<std::string_view, partition_id>;

  struct watcher {
    group_key group;
    std::string key;
    std::uint64_t since = 0; // it takes only the answers to later polls
    std::optional<std::pair<bool, std::uint64_t>> last{}; // stored, and a hash
    bool is_busy = false;                                 // until `resume`
    bool has_missed = false;
  };
  struct group {
    std::uint32_t modulus = 0;
    text_map<std::set<watcher_id>> keys;
    text_map<bool> edits; // for the next poll; true: add, false: remove
    std::string session;
    std::uint64_t number = 0;    // of the last poll in the session
    std::uint64_t in_flight = 0; // a poll id
    bool is_interrupted = false;
    unsigned failures = 0;
    std::optional<time> paused_until;
    time stale_at = time::max(); // without a further answer
    std::optional<time> expires; // while it has no keys
  };

  void join(watcher_id id, watcher& one);
  void read_again(watcher& one);
  std::vector<watcher_id> dissolve(const group_key& key);
  poll next_poll(const group_key& key, group& from);
  void deliver(std::uint64_t poll_id, const std::set<watcher_id>& to,
               const watched_state_ptr& state, deliveries& out);

  std::string node_;
  dispatcher::directory& directory_;
  std::map<watcher_id, watcher> watchers_;
  std::map<group_key, group> groups_;
  std::set<group_key> ready_;
  std::map<std::uint64_t, group_key> in_flight_;
  watcher_id last_watcher_ = 0;
  std::uint64_t last_poll_ = 0;
};

} // namespace troupe::entities
