#pragma once

#include <mutex>
#include <string>
#include <thread>

#include <troupe/actors/plane/slots/region_table.hpp>
#include <troupe/cluster/load/activity_history.hpp>
#include <troupe/runtime/support/boot_clock.hpp>

namespace troupe {

/// Feeds the node's `activity_history`. Steps end at multiples of their length
/// on the wall clock, so that those of all nodes line up.
///
/// Threads: any; it has one of its own.
class activity_recorder {
public:
  activity_recorder(region_table& regions,
                    std::function<std::uint64_t()> memory_limit,
                    std::string directory);

  proto::NodeActivity read(const proto::ActivityQuery& query);

private:
  void run(const std::stop_token& stop);
  void end_step_if_due();

  region_table& regions_;
  std::function<std::uint64_t()> memory_limit_;
  const std::string directory_;
  std::mutex mutex_; // guards all but the thread
  activity_history history_;
  proto::NodeActivity resources_;
  std::uint64_t step_number_;
  boot_time step_began_;
  double cpu_seconds_;
  std::jthread thread_;
};

} // namespace troupe
