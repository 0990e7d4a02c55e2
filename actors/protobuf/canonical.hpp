#pragma once

#include <string>
#include <string_view>

#include <google/protobuf/message.h>

namespace troupe {

/// By default, protobuf serializes maps in a random order.
std::string deterministic_bytes(const google::protobuf::Message& message);

/// The URL in an `Any` has a slash.
inline bool may_have_any(std::string_view bytes) {
  return bytes.find('/') != bytes.npos;
}

/// Each packed level copies its content, so this also bounds time and memory.
inline constexpr int canonical_depth_max = 64;

/// The same bytes for all encodings of a message, including the messages that
/// are packed in an `Any` within `depth` levels. What this program cannot parse
/// stays as it is.
std::string canonical_bytes(std::string_view type, std::string_view bytes,
                            int depth = canonical_depth_max);

} // namespace troupe
