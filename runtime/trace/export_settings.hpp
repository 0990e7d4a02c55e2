#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <troupe/runtime/node_options.hpp>
#include <troupe/runtime/options/collector_url.hpp>

namespace troupe::tracing {

using attribute_map = std::map<std::string, std::string>;

/// Where a node's spans go, and which there are.
struct export_settings {
  std::optional<collector_url> collector; // none: nothing is exported
  attribute_map headers;                  // they may be secret
  attribute_map resource;
  std::chrono::milliseconds timeout{5000}; // of one request
  std::uint32_t one_in = 0;                // as `node_options::trace_one_in`
  std::vector<std::string> warnings;       // about variables that are ignored
};

/// The node's options take precedence over OpenTelemetry's variables.
/// `variable` returns an empty string for one that is not set.
export_settings read_export_settings(
    const node_options& options,
    const std::function<std::string(const std::string&)>& variable);

} // namespace troupe::tracing
