#pragma once

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include <troupe/cluster/feed/types.hpp>
#include <troupe/cluster/map/settings.hpp>
#include <troupe/runtime/health/node_checks.hpp>
#include <troupe/runtime/metrics/registry.hpp>

namespace troupe {

/// The latest reports of this node's feed readers, for metrics and health.
///
/// Threads: any.
class feed_watch {
public:
  explicit feed_watch(metrics::registry& to) : metrics_(to) {}

  void record(const feed_report& report);
  health::problems check() const;

private:
  using name = std::pair<std::string, std::string>; // region and stream
  struct reader {
    feed_report last;
    boot_time at{0};

    bool is_read_here() const;
  };

  void add_gauges(const name& which);

  metrics::registry& metrics_;
  mutable std::mutex mutex_; // guards what follows; taken after the registry's
  std::map<name, reader> readers_;
  std::vector<std::shared_ptr<void>> gauges_;
};

} // namespace troupe
