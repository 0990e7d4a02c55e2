#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <typeinfo>

#include <caf/result.hpp>

namespace google::protobuf {
class Message;
}

namespace troupe {

class partition;

/// What the runtime knows about one handler of a typed region.
struct handler_traits {
  enum class result : std::uint8_t { value, promise, task };

  std::string_view type; // of its message; has static storage
  result returns = result::value;
  bool interleaves = false;
  /// The class of its message. Null unless that is in the region's `api`.
  const std::type_info* api_type = nullptr;
  /// Null for a subscription. If the message is the current routed one, the
  /// function may respond by itself, and then returns `caf::delegated`.
  caf::result<caf::message> (*run)(partition& self, const std::string& key,
                                   const google::protobuf::Message& message,
                                   bool is_routed) = nullptr;
  /// Runs the current routed message, which is still encoded, and responds.
  /// False: it is malformed. Null unless the handler returns a value and is in
  /// `api`.
  bool (*run_encoded)(partition& self, std::string_view key,
                      std::string_view bytes) = nullptr;
  bool has_empty_reply = false;
};

} // namespace troupe
