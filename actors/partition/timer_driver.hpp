#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include <troupe/actors/partition/handler_traits.hpp>
#include <troupe/cluster/handoff/fifo.hpp>
#include <troupe/cluster/map/settings.hpp>
#include <troupe/cluster/timer/key_timers.hpp>
#include <troupe/proto/keep.pb.h>

namespace troupe {

class partition_runtime;

/// Performs the decisions of a partition's `key_timers`: runs their handlers in
/// the turns of their keys, and logs their changes.
///
/// In a durable region, a firing counts with its handler's first events, or
/// when the handler succeeds. Otherwise it counts when the handler begins.
///
/// Invariants: [INV-TIMER-2..4] in cluster/timer/README.md.
/// Threads:    the partition's.
class timer_driver {
public:
  using ticket = key_timers::ticket;
  enum class outcome : std::uint8_t { success, error, exception };

  explicit timer_driver(partition_runtime& self);

  key_timers::time now() const;
  /// Sets or cancels a timer. Throws if it could not be kept.
  void set(key_timer next);

  void load(const proto::KeptTimer& row);
  /// Appends a KeptState.
  void save(std::string& to) const;
  void resume();
  void end();

  /// False: no timer is due.
  bool fire_next();
  void handler_waits(ticket which);
  void handler_ended(ticket which, outcome how);
  void before_commit();
  /// The events of the current message are discarded, and the actor will end.
  void rolled_back();
  void after_message();

private:
  struct firing {
    proto::KeptTimer row; // as it was taken
    bool waits = false;
    bool counts = false;
  };

  void check(const key_timer& next) const;
  void offer(ticket which);
  void run(ticket which, const handler_traits& handler);
  void give_up(ticket which, const key_timer& timer, const std::string& why);
  void report_unfinished(const firing& one);
  void schedule();
  void account();

  partition_runtime& self_;
  std::optional<key_timers> table_; // none: the actor has ended
  std::map<ticket, firing> running_;
  fifo<ticket> crowded_; // wait until fewer handlers do
  ticket replaced_ = 0;  // by its own handler, in the current message
  std::optional<proto::KeptTimer> failed_; // in the current message
  boot_time wake_at_ = boot_time::max();
  key_timers::time latest_{};
  boot_time busy_since_ = boot_time::max(); // timers have been due since then
  std::array<std::size_t, 3> counted_{};    // in the region's meter
};

} // namespace troupe
