#include <troupe/runtime/trace/otlp_json.hpp>

#include <nlohmann/json.hpp>

namespace troupe::tracing {

namespace {

using json = nlohmann::ordered_json;

// The numbers of OTLP's SpanKind and StatusCode.
constexpr int kind_internal = 1;
constexpr int kind_server = 2;
constexpr int kind_client = 3;
constexpr int status_error = 2;

json attribute(const char* key, std::string_view value) {
  return {{"key", key}, {"value", {{"stringValue", value}}}};
}

json span_json(const span_record& span) {
  auto [verb, kind] =
      span.kind == operation::call      ? std::pair{"call ", kind_server}
      : span.kind == operation::handler ? std::pair{"handle ", kind_internal}
                                        : std::pair{"perform ", kind_client};
  json out{{"traceId", span.context.trace_id()},
           {"spanId", span.context.span_id()},
           {"name", verb + span.region + '/' + span.type},
           {"kind", kind},
           {"startTimeUnixNano", std::to_string(span.began.count())},
           {"endTimeUnixNano", std::to_string(span.ended.count())},
           {"attributes", json::array({attribute("rpc.system", "troupe"),
                                       attribute("rpc.service", span.region),
                                       attribute("rpc.method", span.type)})}};
  if (!span.parent_id.empty())
    out["parentSpanId"] = span.parent_id;
  if (auto state = span.context.tracestate(); !state.empty())
    out["traceState"] = state;
  if (span.result != errc::none)
    out["attributes"].push_back(
        attribute("troupe.result", to_string(span.result)));
  if (span.result != errc::none && span.result != errc::rejected)
    out["status"] = {{"code", status_error},
                     {"message", to_string(span.result)}};
  return out;
}

} // namespace

std::string to_otlp_json(const span_source& source,
                         std::span<const span_record> spans) {
  json request;
  auto& resource = request["resourceSpans"][0];
  resource["resource"]["attributes"] =
      json::array({attribute("service.name", source.service),
                   attribute("service.instance.id", source.node)});
  auto& scope = resource["scopeSpans"][0];
  scope["scope"] = {{"name", "troupe"}, {"version", source.version}};
  for (auto& one : spans)
    scope["spans"].push_back(span_json(one));
  return request.dump(-1, ' ', false, json::error_handler_t::replace);
}

} // namespace troupe::tracing
