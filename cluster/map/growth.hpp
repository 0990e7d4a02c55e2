#pragma once

#include <bit>
#include <cstdint>
#include <string_view>

#include <troupe/cluster/ids.hpp>

namespace troupe {

/// Maps keys to partitions by linear hashing. Partition p has the keys whose
/// hash is p modulo `modulus_of(p)`. One more partition doubles the modulus of
/// one existing partition, and takes half of its keys.
///
/// Stored data and other programs depend on this mapping.
struct alignas(8) key_layout {
  std::uint32_t base = 0;  // the initial count; 0: the region never splits
  std::uint32_t count = 1; // of the partitions that have keys

  /// The modulus of the partitions that this round has not split yet.
  std::uint32_t round_modulus() const {
    if (base == 0)
      return count;
    auto modulus = base << (std::bit_width(count) - std::bit_width(base));
    return modulus > count ? modulus / 2 : modulus;
  }
  std::uint32_t modulus_of(partition_id p) const {
    auto lower = round_modulus();
    return p < count - lower || p >= lower ? 2 * lower : lower;
  }
  /// Given the number of a later partition, this returns its ancestor.
  partition_id partition_for_hash(std::uint64_t hash) const {
    auto lower = round_modulus();
    if (lower == count)
      return static_cast<partition_id>(hash % count);
    auto p = static_cast<partition_id>(hash % (std::uint64_t{2} * lower));
    return p < count ? p : p - lower;
  }
  partition_id partition_for(std::string_view key) const;

  friend bool operator==(key_layout, key_layout) = default;
};

/// The numbers are stored.
enum class split_phase : std::uint8_t {
  none = 0,
  copying = 1,   // the child has no keys, and receives the parent's records
  switching = 2, // senders route to the child, which awaits the last records
};

/// How far a region of entities has grown. One partition, the parent, is split
/// at a time; the child is the region's last partition.
struct region_growth {
  key_layout layout;
  std::uint32_t target = 0; // splits continue up to this count
  split_phase phase = split_phase::none;
  std::uint32_t attempt = 0; // rises when the child loses its copy

  bool is_splitting() const { return phase != split_phase::none; }
  bool is_growing() const { return is_splitting() || layout.count < target; }
  /// Of the current split, or else of the next one.
  partition_id child() const {
    return layout.count - (phase == split_phase::switching ? 1 : 0);
  }
  /// The parent's modulus before the split.
  std::uint32_t old_modulus() const {
    return key_layout{layout.base, child()}.round_modulus();
  }
  partition_id parent() const { return child() - old_modulus(); }
  /// The rows of the region in the map.
  std::uint32_t partitions() const {
    return child() + (is_splitting() ? 1 : 0);
  }

  friend bool operator==(const region_growth&, const region_growth&) = default;
};

} // namespace troupe
