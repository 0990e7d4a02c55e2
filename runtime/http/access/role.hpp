#pragma once

#include <optional>
#include <string_view>

namespace troupe::http {

/// What a caller may do, and a route needs. A route that says nothing gets the
/// first one.
enum class role {
  admin,   // everything
  operate, // moves, drains, restarts, weights; `read` too, to see what came of
           // it
  send,    // messages to partitions, of all regions or of some
  read,    // whatever changes nothing
  data,    // the keys and states of entities, of all regions or of some
  backup,  // copies all data, and records that it has; `read` too
  any,     // every caller that the node knows; the route checks the rest
  none,    // a route that is for everybody
};

/// Those that a caller can have, from the least on.
inline constexpr role caller_roles[] = {role::read,    role::send,
                                        role::data,    role::backup,
                                        role::operate, role::admin};

std::string_view to_string(role x);

/// A caller's `regions` limit these roles.
constexpr bool is_per_region(role x) {
  return x == role::send || x == role::data;
}

/// One of `caller_roles`, by its name.
std::optional<role> parse_role(std::string_view name);

} // namespace troupe::http
