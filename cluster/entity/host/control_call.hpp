#pragma once

#include <troupe/cluster/entity/host/host_parts.hpp>

namespace troupe::entities {

/// The answer to a control call: nothing, a protobuf message, or an error.
struct control_reply {
  control_reply() = default;
  control_reply(const google::protobuf::MessageLite& message)
      : bytes(message.SerializeAsString()) {}
  control_reply(errc error, std::string_view text) : code(error), bytes(text) {}
  control_reply(const outcome& result)
      : control_reply(result.code, result.bytes) {}

  errc code = errc::none;
  std::string bytes;
  std::string type;
};

/// A newer release may also give a known type a new meaning.
inline constexpr outcome unknown_command{
    errc::unknown_type, {}, "the owner's release lacks this command"};

enum class control_access {
  reads,             // runs at once, also on a full disk, and may run twice
  changes_partition, // runs once, and is answered after the commit
  changes_entity,    // the same, and waits while a transaction holds the key
};

/// A call that a partition answers itself, without a handler of the entity.
struct control_call {
  std::string_view type;
  control_access access;
  control_reply (*run)(host_parts& host, const batch_item& call);

  /// Null if the item is no control call, or this release lacks it.
  static const control_call* of(const batch_item& item);
};

/// None if the call's payload is no such protobuf message.
template <class Request>
std::optional<Request> request_of(const batch_item& call) {
  Request request;
  if (!request.ParseFromString(std::string{call.payload}))
    return std::nullopt;
  return request;
}

} // namespace troupe::entities
