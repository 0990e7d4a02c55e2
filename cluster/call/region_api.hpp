#pragma once

#include <string_view>
#include <vector>

namespace troupe::calls {

/// The declaration of a typed region, without its C++ types. It has static
/// storage.
struct region_api {
  struct method {
    std::string_view request_type;
    std::string_view reply_type; // empty for void
  };

  std::vector<method> methods;
  bool is_singleton = false;
  std::vector<method> subscriptions{}; // the reply is the welcome
  std::vector<std::string_view> publishes{};
};

} // namespace troupe::calls
