#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include <troupe/cluster/map/settings.hpp>
#include <troupe/proto/map.pb.h>
#include <troupe/runtime/support/log_line.hpp>

namespace troupe {

/// Tells people what has happened to the cluster and to this node: which node
/// went and why, what began anew without its state, who leads, what fails.
///
/// In:      the events that everybody can read, in their order.
/// Out:     a line each; one for all partitions of a region to which the same
///          happened at about the same time, and then none for a while: what
///          comes meanwhile is told after it, with its age.
/// Threads: one at a time.
class event_lines {
public:
  void add(const proto::Event& event, boot_time now);
  std::vector<log_line> take(boot_time now, bool all = false);

private:
  // Of one kind, region and cause.
  using subject = std::tuple<proto::EventKind, std::string, std::string>;
  struct many {
    boot_time since{0}; // the first that is not told yet
    std::uint64_t count = 0;
    proto::Event last;
    boot_time told_at{0}; // zero: never
  };

  void add_to(const proto::Event& event, boot_time now);

  std::vector<log_line> lines_;
  std::map<subject, many> many_;
};

} // namespace troupe
