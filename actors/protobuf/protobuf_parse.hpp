#pragma once

#include <string_view>

#include <google/protobuf/message.h>

namespace troupe {

constexpr int protobuf_depth_max = 1000;

/// Reads into `to` what a message of its type was written as, also what
/// protobuf's own parser refuses and an actor in the same process would get:
/// strings with bytes that are not UTF-8, and messages inside of messages more
/// than 100 deep, up to `protobuf_depth_max`. False: the bytes are no such
/// message, and `to` is in no particular state.
bool parse_protobuf(std::string_view bytes, google::protobuf::Message& to);

/// Whether `parse_protobuf` would refuse what this message was written as, for
/// its depth. Costs next to nothing for most.
bool is_too_deep(std::string_view bytes, const google::protobuf::Message& of);

/// The same before it is written. Only recursive types cost time.
bool is_too_deep(const google::protobuf::Message& message);

} // namespace troupe
