#pragma once

#include <span>
#include <string>

#include <troupe/cluster/trace/span.hpp>

namespace troupe::tracing {

struct span_source {
  std::string service;
  std::string node;
  std::string version; // of troupe
};

/// An ExportTraceServiceRequest in OTLP's JSON encoding.
std::string to_otlp_json(const span_source& source,
                         std::span<const span_record> spans);

} // namespace troupe::tracing
