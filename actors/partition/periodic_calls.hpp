#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include <troupe/actors/partition/moving_records.hpp>
#include <troupe/cluster/map/settings.hpp>

namespace troupe {

/// Performs `partition::every`. A call is known by its period and its place
/// among those of that period, so the next owner continues its phase.
///
/// Threads: the partition's.
class periodic_calls {
public:
  periodic_calls(partition_runtime& self, moving_records& records)
      : self_(self), records_(records) {}

  /// `is_of_start`: `on_start` makes it, and will do so again.
  void add(boot_time period, std::function<void()> call, bool is_of_start);
  /// `on_start` runs again.
  void restart();
  void hand_over();
  void end() { all_.clear(); }

private:
  struct entry {
    std::string name;
    boot_time period;
    std::function<void()> call;
    bool is_of_start;
    boot_time due{0};
  };

  void begin(const std::shared_ptr<entry>& one);
  void schedule(const std::shared_ptr<entry>& one);
  void record(const entry& one);

  partition_runtime& self_;
  moving_records& records_;
  std::map<std::string, std::shared_ptr<entry>> all_;
};

} // namespace troupe
