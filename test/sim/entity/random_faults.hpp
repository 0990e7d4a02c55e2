#pragma once

#include "world.hpp"

namespace probe {

using namespace std::chrono_literals;

// Some runs have tiny limits, and some are upgraded halfway.
inline world_options options_for(std::uint64_t seed) {
  world_options options{.format = seed % 3 == 0 ? partition_format::oldest
                                                : partition_format::newest};
  options.reads_slowly = seed % 3 == 2 && seed % 5 < 2;
  if (seed % 2 == 1)
    options.split = {1, 1000, 2000};
  if (seed % 4 >= 2) {
    options.sizes = tiny_limits;
    options.batch_bytes = 400;
  }
  return options;
}

/// The same for entities with objects.
inline world_options with_objects(world_options options) {
  options.format = partition_format::newest;
  options.sizes = with_small_objects(options.sizes);
  options.has_objects = true;
  return options;
}

/// Every fifth run has objects.
inline world_options mixed_options_for(std::uint64_t seed) {
  return seed % 5 == 4 ? with_objects(options_for(seed)) : options_for(seed);
}

inline void disturb_time(world& w) {
  if (w.idle_cursors == 0)
    w.stall(2h); // cursors expire while calls are stalled
  else
    w.shift_wall_clock(w.random.below(2) == 0 ? 49h : -49h);
}

inline void inject_fault(world& w, std::optional<broken_handlers>& broken,
                         bool jumps_time = true) {
  auto partition = static_cast<unsigned>(w.random.below(w.partitions()));
  auto choice = w.random.below(45);
  if (choice == 44)
    w.set_lagging(partition, true);
  else if (choice == 43)
    w.raise_level(partition % world::nodes);
  else if (choice >= 40)
    w.service = [choice](auto&) {
      return static_cast<effect_fate>(choice - 40);
    };
  else if (choice < 8)
    w.restart(partition);
  else if (choice < 10)
    w.restart_node(partition % world::nodes);
  else if (choice < 12)
    w.lose_any();
  else if (choice < 22)
    w.delay_any();
  else if (choice < 24)
    w.deliver_late();
  else if (choice < 28)
    w.refuse_any();
  else if (choice < 35)
    w.set_writable(partition, choice > 29);
  else if (choice < 38)
    broken.reset();
  // A timer that was parked before the time went back would look early.
  else if (choice < 39 && w.idle_cursors == 0)
    broken.emplace();
  else if (jumps_time)
    disturb_time(w);
}

inline void step_split(world& w) {
  auto choice = w.random.below(40);
  if (choice < 3)
    w.begin_split();
  else if (choice < 4)
    w.random.below(2) == 0 ? w.lose_copy() : w.abort_copy();
  else if (choice < 20)
    w.apply_map(choice % world::nodes);
  else
    w.pass_time(5ms);
}

/// One event of a busy world with splits and faults, but without jumps of the
/// time.
inline void step_at_random(world& w, std::optional<broken_handlers>& broken) {
  auto choice = w.random.below(100);
  if (choice < 12)
    step_split(w);
  else if (choice < 25)
    w.send_batches();
  else if (choice < 55)
    w.deliver_any();
  else if (choice < 75)
    w.commit_one(w.random.below(w.partitions()));
  else if (choice < 80)
    w.pass_time(1ms * w.random.below(400));
  else if (choice < 92)
    w.run_round(10ms);
  else if (choice < 95)
    w.run_for(20ms);
  else
    inject_fault(w, broken, false);
}

inline void end_faults(world& w) {
  w.deliver_late();
  for (unsigned p = 0; p < w.partitions(); ++p) {
    w.set_writable(p, true);
    w.raise_level(p % world::nodes);
  }
}

} // namespace probe
