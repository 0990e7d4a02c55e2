#include <troupe/runtime/trace/otlp_json.hpp>

#include <nlohmann/json.hpp>

#include <troupe/cluster/text.hpp>

namespace troupe::tracing {

namespace {

using json = nlohmann::ordered_json;

// The numbers of OTLP's SpanKind and StatusCode.
constexpr int kind_internal = 1;
constexpr int kind_server = 2;
constexpr int kind_client = 3;
constexpr int status_error = 2;

json attribute(std::string_view key, std::string_view value) {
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
  for (auto& [name, value] : source.resource)
    resource["resource"]["attributes"].push_back(attribute(name, value));
  auto& scope = resource["scopeSpans"][0];
  scope["scope"] = {{"name", "troupe"}, {"version", source.version}};
  for (auto& one : spans)
    scope["spans"].push_back(span_json(one));
  return request.dump(-1, ' ', false, json::error_handler_t::replace);
}

rejected_spans rejections_in(const std::string& response) try {
  auto partial = json::parse(response.substr(0, 16384)).at("partialSuccess");
  auto& count = partial.at("rejectedSpans");
  return {count.is_string() ? std::stoull(count.get<std::string>())
                            : count.get<std::size_t>(),
          for_people(partial.value("errorMessage", "no reason is given"), 500)};
} catch (const std::exception&) { // it has none
  return {};
}

} // namespace troupe::tracing
