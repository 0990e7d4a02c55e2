#pragma once

#include <memory>
#include <string>
#include <vector>

#include <troupe/runtime/metrics/registry.hpp>

namespace troupe {

/// What the system says of this process, under the names that Prometheus has
/// for it, and how much room there is for a node's data in `directory`.
std::vector<std::shared_ptr<void>> process_metrics(metrics::registry& to,
                                                   std::string directory);

std::uint64_t resident_bytes();
double cpu_seconds();

} // namespace troupe
