#pragma once

#include <functional>

#include <troupe/cluster/entity/host/host_parts.hpp>

namespace troupe::entities {

/// One kind of background work. Each owner makes its own, and the functions may
/// keep state. What the next owner needs to continue belongs in the store.
///
/// The clocks are valid only while these functions run: `context.now.steady`
/// for pacing, `context.now.wall` for users' times, and `data.running` for
/// stored deadlines that no jump of the time may affect.
struct duty {
  using time = std::chrono::nanoseconds;
  static constexpr time never = time::max();

  /// Until `work` is due. It is asked after each step, so it must be cheap.
  std::function<time()> time_to_work;
  /// Does one bounded page. Returns whether the next may follow at once.
  std::function<bool()> work;
  /// False while a simulation that runs until it is idle must continue.
  std::function<bool()> is_idle = [] { return true; };
};

/// For a component that has `time_to_work` and `work`, and does one page per
/// step.
duty duty_of(auto& part) {
  return {[&] { return part.time_to_work(); },
          [&] {
            part.work();
            return false;
          }};
}

/// The wait for a wall time. It is limited, because the clock may be set
/// forward.
inline duty::time time_until(std::optional<wall_time> time, wall_time now,
                             std::chrono::milliseconds wait_max) {
  return time ? duty::time{std::clamp(*time, now, now + wait_max) - now}
              : duty::never;
}

struct duty_rules {
  bool needs_keys = true;    // it waits while the partition does not serve
  bool writes = true;        // it waits while a disk is full or the store lags
  bool is_exclusive = false; // while it is due, no later duty runs
};

/// The background work of one partition.
class duty_list {
public:
  explicit duty_list(host_parts& host);

  /// Each duty that is due gets one page, and more while the step has room.
  void run(bool is_writable);
  duty::time time_to_work() const;
  bool is_idle() const;

private:
  host_parts& host_;
  std::vector<std::pair<duty, duty_rules>> all_;
};

} // namespace troupe::entities
