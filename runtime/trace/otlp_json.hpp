#pragma once

#include <map>
#include <span>
#include <string>

#include <troupe/cluster/trace/span.hpp>

namespace troupe::tracing {

struct span_source {
  std::map<std::string, std::string> resource; // its attributes
  std::string version;                         // of troupe
};

struct rejected_spans {
  std::size_t count = 0;
  std::string reason{};
};

/// The `partialSuccess` of an ExportTraceServiceResponse in JSON.
rejected_spans rejections_in(const std::string& response);

/// An ExportTraceServiceRequest in OTLP's JSON encoding.
std::string to_otlp_json(const span_source& source,
                         std::span<const span_record> spans);

} // namespace troupe::tracing
