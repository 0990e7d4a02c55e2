#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <troupe/cluster/load/load_probe.hpp>

namespace troupe {

/// A call also costs time outside its handler.
inline constexpr boot_time call_overhead = std::chrono::microseconds{1};

struct load_sum {
  std::uint64_t calls = 0;
  boot_time time{0};

  boot_time cost() const {
    return time + static_cast<std::int64_t>(calls) * call_overhead;
  }
};

/// The samples of one node during about a second. Keys are counted by the
/// Space-Saving algorithm: a key with more than 1/64 of the cost is always
/// among `keys`, and its `load` is never overstated.
struct load_window {
  static constexpr std::size_t keys_max = 64;
  /// Busy partitions are called early in a window, so they are among these.
  static constexpr std::size_t partitions_max = 4096;

  struct counted_key {
    std::size_t hash = 0;
    partition_key partition{};
    std::string key{};
    load_sum load{};
    boot_time rank{0}; // its cost, plus that of the keys that it has replaced
  };

  void add(partition_key partition, std::string_view key, load_sum more);

  std::map<partition_key, load_sum> partitions;
  load_sum other_partitions;
  std::map<partition_key, std::uint64_t> stored_bytes; // where they changed
  std::vector<counted_key> keys;
};

} // namespace troupe
