#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <caf/actor_control_block.hpp>

#include <troupe/cluster/map/settings.hpp>
#include <troupe/cluster/map/types.hpp>

namespace troupe {

/// Keys, and how much work each of them is: 1 is normal. Those of a partition
/// count as a million at most.
using key_weights = std::map<std::string, std::uint32_t>;

/// What has changed of a partition's keys.
struct key_changes {
  key_weights added; // or they have another weight now
  std::vector<std::string> removed;

  bool empty() const { return added.empty() && removed.empty(); }
};

key_changes changes_of(const key_weights& before, const key_weights& now);

/// The keys of a region for which there is work without messages, as its node's
/// program has named them last, by partition.
///
/// Threads: any.
class key_list {
public:
  static constexpr std::size_t keys_max = 1'000'000;

  /// Partitions that listen hear of it.
  void set(boot_time now, key_weights all);
  /// What names them from now on, until this list ends.
  void keep(std::shared_ptr<void> source) { source_ = std::move(source); }
  /// Why that cannot be read right now; empty: it can.
  void set_problem(std::string why);
  std::string problem();
  /// The region has another number of partitions: most keys are another's now.
  void spread_anew();
  /// The partition's keys now; null before the first list. `who` hears of the
  /// next change.
  std::shared_ptr<const key_weights>
  listen(partition_id p, std::uint32_t partitions, caf::weak_actor_ptr who);

  /// Of the keys and their weights, the same on all nodes. 0: nobody has named
  /// any.
  std::uint64_t fingerprint() const { return fingerprint_; }
  /// What each partition's keys weigh together, beside which one without any
  /// counts little, once they have been the same for a while. None: nobody has
  /// named any.
  std::optional<std::vector<std::uint32_t>> weights(boot_time now,
                                                    std::uint32_t partitions);
  /// Named so lately that the region may still be balanced by them.
  bool are_new(boot_time now);

private:
  void sort_by(std::uint32_t partitions);

  std::atomic<bool> any_{false};
  std::atomic<std::uint64_t> fingerprint_{0};
  std::mutex mutex_; // guards what follows
  key_weights all_;
  boot_time changed_{0};
  std::vector<std::shared_ptr<const key_weights>> by_partition_;
  std::vector<std::uint32_t> weights_; // the same
  std::map<partition_id, caf::weak_actor_ptr> listeners_;
  std::string problem_;
  std::shared_ptr<void> source_; // the last member: it ends first
};

} // namespace troupe
