#pragma once

#include <troupe/runtime/health/condition.hpp>
#include <troupe/runtime/metrics/registry.hpp>
#include <troupe/runtime/node/membership/node_view.hpp>

namespace troupe {

/// All metrics in Prometheus' format. It first updates those whose labels come
/// from the map or from the table of conditions.
std::string metrics_with_cluster(metrics::registry& to, node_view& view,
                                 const health::problems& conditions);

} // namespace troupe
