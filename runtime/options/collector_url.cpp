#include <troupe/runtime/options/collector_url.hpp>

#include <algorithm>

namespace troupe::tracing {

basic_result<collector_url, std::string>
read_collector_url(std::string_view text) {
  using namespace std::string_literals;
  collector_url out;
  out.uses_tls = text.starts_with("https://");
  if (!out.uses_tls && !text.starts_with("http://"))
    return "does not begin with http:// or https://"s;
  if (!std::ranges::all_of(text, [](char x) { return x > ' ' && x < 0x7f; }))
    return "has spaces or characters outside ASCII"s;
  text.remove_prefix(text.find("//") + 2);
  out.authority = text.substr(0, text.find('/'));
  text.remove_prefix(out.authority.size());
  out.target = text.size() > 1 ? text : "/v1/traces";
  if (out.authority.contains('@'))
    return "has a user name or password, which is not supported"s;
  bool has_port = out.authority.contains(':') && !out.authority.ends_with(']');
  auto address = link::parse_address(out.authority
                                     + (has_port       ? ""
                                        : out.uses_tls ? ":443"
                                                       : ":80"));
  if (!address || address->host.empty() || address->port == 0)
    return "has no valid host and port"s;
  out.address = *address;
  return out;
}

} // namespace troupe::tracing
