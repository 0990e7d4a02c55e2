#pragma once

#include <string>
#include <string_view>

#include <troupe/cluster/result.hpp>
#include <troupe/runtime/link/host_port.hpp>

namespace troupe::tracing {

struct collector_url {
  bool uses_tls = false;
  std::string authority; // for the Host header
  link::host_port address;
  std::string target;
};

/// The default path is /v1/traces. The error is a sentence without a subject.
basic_result<collector_url, std::string>
read_collector_url(std::string_view text);

} // namespace troupe::tracing
