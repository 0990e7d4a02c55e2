#pragma once

#include <memory>
#include <vector>

#include <troupe/runtime/link/asio_transport.hpp>
#include <troupe/runtime/link/link_keys.hpp>
#include <troupe/runtime/metrics/registry.hpp>

namespace troupe {

/// What the links of a node count, for `GET /metrics`. What it reads has to
/// outlive it.
class link_metrics {
public:
  link_metrics(metrics::registry& to, const link::transport& links,
               const link::link_keys& keys);

  /// On the transport's thread.
  void set_detour(node_id id, const std::string& peer, const std::string& via);
  void clear_detour(node_id id) { detours_.erase(id); }

private:
  metrics::registry& registry_;
  std::map<node_id, std::shared_ptr<void>> detours_;
  std::vector<std::shared_ptr<void>> gauges_;
};

} // namespace troupe
