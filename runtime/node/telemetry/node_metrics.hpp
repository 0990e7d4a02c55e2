#pragma once

#include <memory>
#include <vector>

#include <troupe/actors/plane/data_plane.hpp>
#include <troupe/runtime/metrics/registry.hpp>
#include <troupe/runtime/node/membership/map_mirror.hpp>
#include <troupe/runtime/node/membership/own_identity.hpp>

namespace troupe {

/// What `/metrics` tells of a node besides its HTTP interface, read when it is
/// asked for.
///
/// Threads: any reads.
class node_metrics {
public:
  node_metrics(metrics::registry& to, plane_counters& messages,
               const map_mirror& map, const own_identity& self);

private:
  std::vector<std::shared_ptr<void>> gauges_;
};

} // namespace troupe
