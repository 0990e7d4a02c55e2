#include <troupe/runtime/http/access/role.hpp>

namespace troupe::http {

std::string_view to_string(role x) {
  switch (x) {
  case role::admin:
    return "admin";
  case role::operate:
    return "operate";
  case role::send:
    return "send";
  case role::read:
    return "read";
  case role::data:
    return "data";
  case role::backup:
    return "backup";
  case role::any:
    return "any";
  case role::none:
    return "none";
  }
  return "unknown";
}

std::optional<role> parse_role(std::string_view name) {
  for (auto x : caller_roles)
    if (name == to_string(x))
      return x;
  return std::nullopt;
}

} // namespace troupe::http
