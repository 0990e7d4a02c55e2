#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "accounts.hpp"

/// Who keeps the partitions of a bank, and whether all of its cents are there.
namespace troupe::test {

inline const region_options eight{.partitions = 8,
                                  .durability = durability::replicated};

inline bool keeps_any(const testing::region& bank, std::size_t node) {
  for (partition_id p = 0; p < bank.partitions(); ++p) {
    auto all = bank.keepers(p);
    if (std::find(all.begin(), all.end(), node) != all.end())
      return true;
  }
  return false;
}

inline void deposit(const testing::region& bank, std::size_t node) {
  for (int i = 0; i < 40; ++i)
    bank.ask<Total>(node, "a" + std::to_string(i), add(1));
}

inline bool all_have(const testing::region& bank, std::size_t node, int cents) {
  for (int i = 0; i < 40; ++i)
    if (ask(bank, node, "a" + std::to_string(i)) != cents)
      return false;
  return true;
}

inline std::vector<std::vector<std::size_t>>
all_keepers(const testing::region& bank) {
  std::vector<std::vector<std::size_t>> out;
  for (partition_id p = 0; p < bank.partitions(); ++p)
    out.push_back(bank.keepers(p));
  return out;
}

inline std::ptrdiff_t copies_on(const testing::region& bank, std::size_t node) {
  return std::ranges::count_if(all_keepers(bank), [&](auto& all) {
    return std::ranges::count(all, node) > 0;
  });
}

inline bool all_have_three(const testing::region& bank) {
  return std::ranges::all_of(all_keepers(bank),
                             [](auto& all) { return all.size() == 3; });
}

inline testing::node_traits in_zone(std::size_t zone) {
  return {.labels = {{"zone", std::to_string(zone)}}};
}

} // namespace troupe::test
