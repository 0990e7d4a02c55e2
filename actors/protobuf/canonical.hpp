#pragma once

#include <string>
#include <string_view>

#include <google/protobuf/message.h>

namespace troupe {

/// By default, protobuf serializes maps in a random order.
std::string deterministic_bytes(const google::protobuf::Message& message);

/// The same bytes for all encodings of a message, including the messages that
/// are packed in an `Any`. What this program cannot parse stays as it is.
std::string canonical_bytes(std::string_view type, std::string_view bytes);

} // namespace troupe
