#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <troupe/cluster/map/settings.hpp>
#include <troupe/cluster/map/types.hpp>

namespace troupe {

/// A key that an operator should know about.
struct key_trouble {
  enum class kind : std::uint8_t {
    hangs,      // its handler does not return
    blocked,    // its handler has waited for long, and messages are behind it
    holds_move, // a move has given way to its handler
    overloaded, // requests were refused; this key had the most
    deadlocked, // the same
    lacks_room, // the same, for the memory of `once`
    throws,     // handlers have thrown; this key had the most
    times_out,  // the same, for asks that this node's handlers have made to it
  };

  kind what;
  partition_key at;
  std::string key;            // empty also if no key stands out
  std::uint64_t messages = 0; // that wait, or were refused
  boot_time waited{0};        // by its handler
};

constexpr std::string_view to_string(key_trouble::kind x) {
  constexpr std::string_view names[] = {
      "hangs",      "blocked",    "holds_move", "overloaded",
      "deadlocked", "lacks_room", "throws",     "times_out"};
  return names[static_cast<std::size_t>(x)];
}

/// A few exceptions or timeouts are no problem, but a bad release spreads them
/// over all partitions. Leaves each region's worst one, with the sum of all.
std::vector<key_trouble> summed_by_region(std::vector<key_trouble> all);

/// Of each kind, those that concern the most messages.
std::vector<key_trouble> worst_of(std::vector<key_trouble> all,
                                  std::size_t count);

/// The recent troubles of a node, with one key for each partition and kind.
///
/// Threads: none of its own.
class key_troubles {
public:
  using kind = key_trouble::kind;

  /// For a state, which its partition reports again within `lasts`.
  void set(key_trouble found, boot_time now, boot_time lasts);
  /// For the refusal of one request.
  void count(kind what, partition_key at, std::string_view key, boot_time now);
  std::vector<key_trouble> current(boot_time now);

private:
  static constexpr std::size_t entries_max = 1024;
  static constexpr std::size_t key_bytes_max = 256;

  struct entry {
    key_trouble trouble;
    boot_time until{0};
    std::uint64_t lead = 0; // of its key over all others
    bool is_counted = false;
  };

  entry* find(kind what, partition_key at, boot_time now);

  std::map<std::pair<kind, partition_key>, entry> entries_;
};

} // namespace troupe
