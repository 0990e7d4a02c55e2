#pragma once

#include <map>
#include <string_view>

#include <troupe/cluster/map/settings.hpp>
#include <troupe/cluster/replication/log_record.hpp>

namespace troupe::backup {

/// The durable partitions that run on one node, with their epochs.
using ownerships = std::map<partition_key, epoch>;

inline constexpr std::string_view partitions_move = "partitions are moving";

/// One node's part in one attempt at a cut. The node holds the output of its
/// partitions, takes their images, and releases the output on request or at the
/// deadline, whichever is first.
///
/// Invariants: [INV-STORE-4] in runtime/store/README.md.
/// Threads:    none of its own.
class cut_participant {
public:
  cut_participant(ownerships owned, boot_time deadline)
      : owned_(std::move(owned)), deadline_(deadline) {}

  const ownerships& owned() const { return owned_; }
  bool is_holding(boot_time now) const { return now < deadline_; }

  /// The image of a partition ends with this entry.
  void add_image(partition_key key, replication::entry_id last) {
    current_images_ += owned_.at(key) == last.epoch;
  }

  /// Ends the hold. Returns the reason why the images are unusable, or nothing.
  std::string_view release(boot_time now, bool has_lease,
                           const ownerships& owned) {
    bool has_lasted = is_holding(now);
    deadline_ = boot_time::min();
    if (!has_lasted)
      return "some node was too slow for the barrier";
    if (!has_lease)
      return "the node has no quorum";
    if (owned != owned_ || current_images_ != owned_.size())
      return partitions_move;
    return {};
  }

private:
  ownerships owned_;
  boot_time deadline_;
  std::size_t current_images_ = 0;
};

} // namespace troupe::backup
