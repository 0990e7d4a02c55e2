#pragma once

#include <map>
#include <mutex>
#include <set>
#include <vector>

#include <troupe/actors/plane/node/event_receivers.hpp>
#include <troupe/runtime/http/api/event_ring.hpp>
#include <troupe/runtime/metrics/registry.hpp>
#include <troupe/runtime/node/telemetry/event_lines.hpp>

namespace troupe {

/// What happens to the cluster and to this node, for all who want to know:
/// HTTP, the log, the metrics and the program's own actors, in one order.
///
/// Threads: any.
class event_feed {
public:
  /// `history`: so many of the cluster's events can be read again, and 4,096 at
  /// least.
  event_feed(metrics::registry& to, std::size_t history);

  void add(const proto::Event& event);
  /// One of the cluster's that is no news: only who reads them gets it.
  void remember(const proto::Event& event);
  /// The rings, which the role `read` sees, get no keys or handlers' errors of
  /// this region. The log and subscribers still do.
  void hide_data_of(const std::string& region);

  /// The node has joined: what was added before is history, which is neither
  /// logged nor counted. False: it had joined already.
  bool begin();
  /// For the log. `all`: also those that would wait for more of their kind.
  std::vector<log_line> take_lines(boot_time now, bool all = false);

  http::event_ring& ring(http::event_sequence which) {
    return which == http::event_sequence::local ? local_ : cluster_;
  }

  event_receivers subscribers;

private:
  metrics::histogram& moves_;
  http::event_ring cluster_;
  http::event_ring local_{4096};
  std::mutex mutex_; // guards what follows, and the order in the rings
  bool begun_ = false;
  event_lines log_;
  std::set<std::string> hidden_;
  std::map<proto::EventKind, metrics::counter*> counts_;
};

} // namespace troupe
