#pragma once

#include <troupe/cluster/coordinator/entry_builder.hpp>
#include <troupe/cluster/coordinator/leader_view.hpp>

namespace troupe {

/// Decides when regions of entities grow, and begins their splits one by one.
///
/// Threads: none of its own.
class split_planner {
public:
  static constexpr std::uint32_t partitions_per_host = 4;
  /// Of the mean partition. The largest may hold one large entity, which no
  /// split would divide.
  static constexpr std::uint64_t partition_bytes_max = 64u << 20;

  explicit split_planner(const leader_view& view) : view_(view) {}

  void regions_changed() { next_check_ = {}; }
  void add_splits(entry_builder& b);

private:
  void add_target(entry_builder& b, const region_record& region) const;
  void add_begin(entry_builder& b, const region_record& region) const;

  const leader_view& view_;
  boot_time next_check_{0};
};

} // namespace troupe
