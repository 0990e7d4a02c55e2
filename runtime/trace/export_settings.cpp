#include <troupe/runtime/trace/export_settings.hpp>

#include <algorithm>
#include <cctype>
#include <cmath>
#include <cstdlib>

#include <boost/algorithm/hex.hpp>
#include <boost/algorithm/string.hpp>
#include <boost/lexical_cast/try_lexical_convert.hpp>

#include <troupe/runtime/options/sources.hpp>

namespace troupe::tracing {

namespace {

// "a=1,b=x%20y". None if it is malformed.
std::optional<attribute_map> read_pairs(const std::string& text) try {
  std::vector<std::string> items;
  attribute_map pairs;
  for (auto& item :
       boost::split(items, text, [](char x) { return x == ','; })) {
    auto equals = item.find('=');
    if (equals == item.npos && boost::trim_copy(item).empty())
      continue;
    auto name = boost::trim_copy(item.substr(0, equals));
    if (equals == item.npos || name.empty())
      return std::nullopt;
    auto value = boost::trim_copy(item.substr(equals + 1));
    for (auto at = value.find('%'); at != value.npos;
         at = value.find('%', at + 1))
      value.replace(at, 3, 1,
                    boost::algorithm::unhex(value.substr(at + 1, 2)).at(0));
    pairs[name] = value;
  }
  return pairs;
} catch (const std::exception&) {
  return std::nullopt;
}

bool is_header(const attribute_map::value_type& header) {
  auto is_in_name = [](unsigned char x) {
    return std::isalnum(x) || x == '-' || x == '_' || x == '.';
  };
  auto is_in_value = [](unsigned char x) { return x >= ' ' && x != 0x7f; };
  return std::ranges::all_of(header.first, is_in_name)
         && std::ranges::all_of(header.second, is_in_value);
}

class settings_reader {
public:
  explicit settings_reader(
      const std::function<std::string(const std::string&)>& variable)
      : variable_(variable) {}

  export_settings read(const node_options& options) {
    read_collector(options.trace_endpoint);
    if (!out_.collector)
      return out_;
    read_request();
    read_resource(options.trace_service);
    out_.one_in = options.trace_one_in;
    if (options.trace_one_in == node_options{}.trace_one_in
        && !(options.sources
             && options.sources->places.contains("trace.one_in")))
      read_sampler();
    return out_;
  }

private:
  // The variable for traces, or else the one for all signals.
  std::string name_of(const std::string& suffix) const {
    auto own = "OTEL_EXPORTER_OTLP_TRACES_" + suffix;
    return variable_(own).empty() ? "OTEL_EXPORTER_OTLP_" + suffix : own;
  }
  std::string word(const std::string& name) const {
    return boost::to_lower_copy(variable_(name));
  }
  void ignore(const std::string& name, const std::string& why) {
    out_.warnings.push_back(name + " is ignored: it " + why);
  }

  void read_collector(const std::string& own) {
    if (!own.empty())
      return void(out_.collector = *read_collector_url(own));
    auto name = name_of("ENDPOINT"), url = variable_(name);
    auto exporters = word("OTEL_TRACES_EXPORTER");
    if (url.empty() || word("OTEL_SDK_DISABLED") == "true"
        || (!exporters.empty() && !exporters.contains("otlp")))
      return;
    if (word(name_of("PROTOCOL")) == "grpc")
      return ignore(
          name,
          "is for gRPC, and troupe exports over HTTP; set trace.endpoint");
    bool is_base = name == "OTEL_EXPORTER_OTLP_ENDPOINT";
    if (is_base)
      url += url.ends_with('/') ? "v1/traces" : "/v1/traces";
    auto parsed = read_collector_url(url);
    if (!parsed)
      return ignore(name, parsed.error());
    out_.collector = *parsed;
    if (!is_base && !url.ends_with(parsed->target)) // it is used as it is
      out_.collector->target = "/";
  }

  void read_request() {
    auto name = name_of("HEADERS");
    if (auto headers = read_pairs(variable_(name));
        headers && std::ranges::all_of(*headers, is_header))
      out_.headers = *headers;
    else
      ignore(name, "is not a list of NAME=VALUE");
    name = name_of("TIMEOUT");
    if (unsigned ms = 0;
        boost::conversion::try_lexical_convert(variable_(name), ms) && ms >= 1
        && ms <= 600'000)
      out_.timeout = std::chrono::milliseconds{ms};
    else if (!variable_(name).empty())
      ignore(name, "is not a number of milliseconds up to 600000");
    if (name = name_of("CERTIFICATE"); !variable_(name).empty())
      ignore(name, "is not supported; name the CA file in SSL_CERT_FILE");
    if (name = name_of("CLIENT_KEY"); !variable_(name).empty())
      ignore(name, "is not supported; authenticate with a header");
  }

  void read_resource(const std::string& own_service) {
    if (auto attributes = read_pairs(variable_("OTEL_RESOURCE_ATTRIBUTES")))
      out_.resource = *attributes;
    else
      ignore("OTEL_RESOURCE_ATTRIBUTES", "is not a list of NAME=VALUE");
    for (auto& service : {variable_("OTEL_SERVICE_NAME"), own_service})
      if (!service.empty())
        out_.resource["service.name"] = service;
  }

  // A caller's decision always holds, as with the samplers "parentbased_".
  void read_sampler() {
    auto sampler =
        boost::erase_first_copy(word("OTEL_TRACES_SAMPLER"), "parentbased_");
    auto argument = variable_("OTEL_TRACES_SAMPLER_ARG");
    char* end = nullptr;
    auto ratio = argument.empty() ? 1 : std::strtod(argument.c_str(), &end);
    if (sampler == "always_on" || sampler == "always_off")
      out_.one_in = sampler == "always_on";
    else if (sampler == "traceidratio" && (!end || *end == 0) && ratio >= 0
             && ratio <= 1)
      out_.one_in =
          ratio < 1e-9 ? 0 : static_cast<std::uint32_t>(std::lround(1 / ratio));
    else if (!sampler.empty())
      ignore("OTEL_TRACES_SAMPLER",
             "is not supported, or its argument is no ratio");
  }

  const std::function<std::string(const std::string&)>& variable_;
  export_settings out_;
};

} // namespace

export_settings read_export_settings(
    const node_options& options,
    const std::function<std::string(const std::string&)>& variable) {
  return settings_reader{variable}.read(options);
}

} // namespace troupe::tracing
