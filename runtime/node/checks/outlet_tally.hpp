#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include <caf/fwd.hpp>

#include <troupe/cluster/map/settings.hpp>
#include <troupe/runtime/health/conditions.hpp>
#include <troupe/runtime/metrics/registry.hpp>

namespace troupe {

class node;

/// Counts the messages of a node's outlets with one subject, for metrics and
/// health. It may outlive the node.
///
/// Threads: any.
class outlet_tally {
public:
  /// All outlets of a subject share one tally.
  static std::shared_ptr<outlet_tally> of(node& by, const std::string& subject);

  /// Lets the node's durable partitions send their stored messages through it.
  static void announce(node& by, const std::string& kind, const void* client,
                       const caf::actor& outlet);

  outlet_tally() = default;
  outlet_tally(metrics::registry& metrics, const std::string& subject);

  std::atomic<std::uint64_t> waiting{0};
  std::atomic<std::uint64_t> stored{0};

  /// A message has to be sent again.
  void delayed(boot_time now, std::string why);
  void lose(boot_time now, std::string why);

  void check(boot_time now, const std::string& subject, const std::string& node,
             health::problems& found) const;

private:
  struct trouble {
    std::string why; // empty: it has never happened
    boot_time since{0};
    boot_time last{0};
  };

  bool is_delayed(boot_time now) const;

  std::atomic<std::uint64_t> lost_{0};
  std::vector<std::shared_ptr<void>> gauges_;
  mutable std::mutex mutex_; // guards what follows
  trouble delay_;
  std::uint64_t stored_then_ = 0; // at the last delay
  trouble loss_;
};

} // namespace troupe
