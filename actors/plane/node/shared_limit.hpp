#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdint>
#include <string_view>

#include <troupe/cluster/map/partitioning.hpp>

namespace troupe {

/// A limit of which no key can take all. A key may hold as much as is still
/// free, so one key gets half of the limit, and any number of them leave some
/// room. A group of keys, such as a partition, may hold four times as much.
///
/// Keys and groups are counted by their hashes in a count-min sketch, so their
/// number costs no memory.
///
/// Invariants: [INV-TURN-6] in cluster/turn/README.md.
/// Threads:    any. Concurrent users may exceed the limit by one item each.
class shared_limit {
public:
  struct user {
    std::uint64_t key = 0;
    std::uint64_t group = 0; // 0: none

    /// An empty key differs in each partition, as in `ask_all`.
    static user of(std::string_view region, partition_id partition,
                   std::string_view key) {
      auto salt = hash_of(region);
      return {hash_of(key) ^ (salt + partition), 3 * salt + partition};
    }
  };

  /// `free` is the part of the limit that nobody holds.
  bool admits(user who, std::uint64_t free) const {
    return held_by(who.key) < free
           && (who.group == 0 || held_by(who.group) / 4 < free);
  }
  void add(user who, std::uint64_t amount) {
    for (auto hash : {who.key, who.group})
      if (hash != 0)
        for (auto cell : cells_of(hash))
          cells_[cell].fetch_add(amount, std::memory_order_relaxed);
  }
  void remove(user who, std::uint64_t amount) { add(who, 0 - amount); }

private:
  static constexpr unsigned row_bits = 11;

  static std::array<std::size_t, 2> cells_of(std::uint64_t hash) {
    constexpr std::size_t row = std::size_t{1} << row_bits;
    auto mixed = hash * 0x9e3779b97f4a7c15 >> (64 - 2 * row_bits);
    return {mixed % row, row + mixed / row};
  }
  std::uint64_t held_by(std::uint64_t hash) const {
    auto [first, second] = cells_of(hash);
    return std::min(cells_[first].load(std::memory_order_relaxed),
                    cells_[second].load(std::memory_order_relaxed));
  }

  std::array<std::atomic<std::uint64_t>, 2u << row_bits> cells_{};
};

} // namespace troupe
