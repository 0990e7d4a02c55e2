#pragma once

#include <algorithm>
#include <chrono>
#include <string>

#include "accounts.hpp"

// A durable region of one partition, and what happens to it.
namespace troupe::test {

using bank_partition = stateful_partition<accounts>;

inline region_options only_one(bool standby = false) {
  return {.partitions = 1,
          .durability = durability::replicated,
          .standby = standby};
}

inline void crash_owner(testing::cluster& c, const testing::region& of) {
  auto owner = *of.owner(0);
  c.crash(owner);
  c.run_for(std::chrono::seconds{3});
  c.start(owner);
  c.settle();
}

// So many events of 1 that a state is due.
inline void outweigh_a_state(const testing::region& bank) {
  auto large = add(1);
  large.set_blob(std::string(1000, 'x'));
  for (int i = 0; i < 20; ++i)
    bank.ask<Total>(0, "alice", large);
}

inline void move_on(testing::cluster& c, const testing::region& bank) {
  auto next = (*bank.owner(0) + 1) % c.size();
  bank.move(0, next);
  c.run_until(
      [&] { return bank.owner(0) == next && bank.stage(0) == stage::running; },
      std::chrono::seconds{1});
}

inline bool logs(testing::cluster& c, std::size_t node,
                 const std::string& text) {
  return std::ranges::any_of(c.local_events(node), [&](auto& one) {
    return one.cause().find(text) != std::string::npos;
  });
}

} // namespace troupe::test
