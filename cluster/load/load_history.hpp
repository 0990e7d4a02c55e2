#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include <troupe/cluster/load/load_window.hpp>
#include <troupe/proto/control.pb.h>

namespace troupe {

/// Smooths a node's measurements into its report for the leader.
///
/// Threads: none of its own.
class load_history {
public:
  static constexpr boot_time period = std::chrono::seconds{1};
  /// The most loaded are followed. The node's totals include the others.
  static constexpr std::size_t partitions_max = load_window::partitions_max;
  static constexpr std::size_t keys_max = 16;

  struct node_state {
    std::function<bool(partition_key)> runs;
    /// For partitions that do not report their size themselves.
    std::function<std::uint64_t(partition_key)> logged_bytes;
  };

  /// Adds a window of this length.
  proto::NodeLoad add(const load_window& window, boot_time length,
                      const node_state& node);

private:
  /// An exponential average of rates per second.
  struct average {
    double calls = 0;
    double busy = 0;
    double last_cost = 0;
    double variance = 0; // of one window's cost
    std::uint32_t windows = 0;

    void add(load_sum sum, boot_time length);
    double cost() const;
    double error() const;
    bool is_idle() const { return calls < 0.05; }
  };
  struct partition {
    average load;
    std::optional<std::uint64_t> stored_bytes;
  };

  void report_partitions(const node_state& node, proto::NodeLoad& to);
  void add_keys(const load_window& window, boot_time length,
                proto::NodeLoad& to);

  std::map<partition_key, partition> partitions_;
  average other_partitions_;
  std::map<std::pair<partition_key, std::string>, average> keys_;
};

/// A key whose calls would have to wait on any node, because they run one at a
/// time. It either keeps a thread busy, or causes its partition's backlog.
std::optional<proto::Load>
find_saturating_key(const proto::NodeLoad& report,
                    const std::function<bool(partition_key)>& is_backlogged);

} // namespace troupe
