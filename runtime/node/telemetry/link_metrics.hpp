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

private:
  std::vector<std::shared_ptr<void>> gauges_;
};

} // namespace troupe
