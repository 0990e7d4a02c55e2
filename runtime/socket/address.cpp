#include <troupe/runtime/socket/address.hpp>

namespace troupe::http {

std::string to_string(const address& x) {
  auto host = x.host.contains(':') ? '[' + x.host + ']' : x.host;
  return host + ':' + x.port;
}

basic_result<address, std::string> read_address(std::string_view text) {
  auto bad = [&](const char* what) {
    return "'" + std::string(text) + "' is not a valid address: " + what;
  };
  address out;
  auto rest = text;
  out.tls = rest.starts_with("https://");
  if (out.tls || rest.starts_with("http://"))
    rest.remove_prefix(rest.find("//") + 2);
  if (!rest.empty() && rest.back() == '/')
    rest.remove_suffix(1);
  if (rest.empty())
    return bad("it is empty");
  auto colon = rest.rfind(':');
  if (rest[0] == '[') {
    auto end = rest.find(']');
    if (end == rest.npos)
      return bad("the ] is missing");
    out.host = rest.substr(1, end - 1);
    colon = end + 1 < rest.size() ? end + 1 : rest.npos;
    if (colon != rest.npos && rest[colon] != ':')
      return bad("a port must follow the ]");
  } else if (auto host = rest.substr(0, colon); !host.empty()) {
    if (host.contains(':'))
      return bad("an IPv6 address must be enclosed in [ and ]");
    out.host = host;
  }
  if (colon == rest.npos)
    return out;
  out.port = rest.substr(colon + 1);
  if (out.port.empty() || out.port.size() > 5
      || out.port.find_first_not_of("0123456789") != out.port.npos
      || std::stoi(out.port) > 65535 || std::stoi(out.port) == 0)
    return bad("the port must be 1 to 65535");
  return out;
}

} // namespace troupe::http
