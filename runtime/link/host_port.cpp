#include <troupe/runtime/link/host_port.hpp>

#include <charconv>

namespace troupe::link {

std::optional<host_port> parse_address(std::string_view text) {
  auto colon = text.rfind(':');
  if (colon == text.npos || colon == 0)
    return std::nullopt;
  auto host = text.substr(0, colon);
  auto digits = text.substr(colon + 1);
  if (host.front() == '[') {
    if (host.size() < 3 || host.back() != ']')
      return std::nullopt;
    host = host.substr(1, host.size() - 2);
  } else if (host.contains(':')) {
    return std::nullopt;
  }
  host_port result{std::string{host}, 0};
  auto end = digits.data() + digits.size();
  auto [at, wrong] = std::from_chars(digits.data(), end, result.port);
  if (wrong != std::errc{} || at != end)
    return std::nullopt;
  return result;
}

} // namespace troupe::link
