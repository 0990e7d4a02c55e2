#pragma once

#include <memory>
#include <stdexcept>
#include <string>
#include <string_view>

#include <caf/message.hpp>

#include <troupe/actors/error.hpp>
#include <troupe/actors/payload/packed_state.hpp>
#include <troupe/actors/payload/protobuf_types.hpp>
#include <troupe/actors/payload/values.hpp>
#include <troupe/cluster/entity/format/call.hpp>

/// Conversions between the messages of actors and those of entities.
namespace troupe::entities {

/// Throws if the type is not linked, or the bytes are not such a message.
inline std::unique_ptr<google::protobuf::Message>
parse_message(std::string_view type, std::string_view bytes) {
  auto* prototype = find_message_type(type);
  if (!prototype)
    throw std::runtime_error{"this program does not know " + std::string{type}};
  std::unique_ptr<google::protobuf::Message> message{prototype->New()};
  unpack_state(bytes, *message);
  return message;
}

/// Null unless the content is `(key, protobuf message)`.
inline const google::protobuf::Message*
request_in(const caf::type_erased_tuple& content) {
  return content.size() == 2 && content.match_element<std::string>(0)
             ? as_protobuf(content, 1)
             : nullptr;
}

inline constexpr outcome not_a_request{
    errc::malformed_message,
    {},
    "a message to an entity is (std::string key, protobuf message)"};

/// The reply, an empty message or a `caf::error`.
inline caf::message answer_for(const outcome& result) try {
  if (result.code != errc::none)
    return caf::make_message(
        make_error(result.code, std::string{result.bytes}));
  if (result.type.empty())
    return {};
  payload_values values;
  values.append(payload_value{parse_message(result.type, result.bytes)});
  return values_to_message(std::move(values));
} catch (const std::runtime_error& error) {
  return caf::make_message(make_error(errc::outcome_unknown, error.what()));
}

} // namespace troupe::entities
