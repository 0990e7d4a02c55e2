#pragma once

#include <cstdint>
#include <string>
#include <string_view>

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
  /// Runs the handler for a timer, and drops its reply. Null: it cannot.
  void (*run)(partition& self, const std::string& key,
              const google::protobuf::Message& message) = nullptr;
};

} // namespace troupe
