#pragma once

#include <string>
#include <vector>

#include <troupe/runtime/health/conditions.hpp>
#include <troupe/runtime/node_options.hpp>

namespace troupe {

/// A port that serves whoever reaches it, from other machines too.
struct open_port {
  std::string name; // "links", "http"
  std::string address;
  std::string action; // that anyone can take
  std::string step;

  management::problem problem() const {
    return health::make<health::port_open>(address, action, step);
  }
};

/// Those that a node with these options would have. Looks names up, as
/// listening does.
std::vector<open_port> open_ports(const node_options& options);

/// Why a node that is not to be insecure does not start; code none: it does.
failure refusal_of(const std::vector<open_port>& ports);

} // namespace troupe
