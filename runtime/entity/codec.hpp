#pragma once

#include <concepts>
#include <string>
#include <string_view>
#include <type_traits>

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include <troupe/cluster/entity/call.hpp>
#include <troupe/cluster/entity/entity_type.hpp>
#include <troupe/runtime/entity/reply.hpp>

/// Converts between users' protobuf types and the bytes that the runtime moves.
namespace troupe::entities {

template <class T>
concept protobuf_message = std::derived_from<T, google::protobuf::Message>;

/// The full protobuf name, with static storage; empty for void.
template <class M>
std::string_view name_of() {
  if constexpr (std::is_void_v<M>) {
    return {};
  } else {
    static const std::string_view name = M::descriptor()->full_name();
    return name;
  }
}

void encode_unchecked(const google::protobuf::Message& message,
                      std::string& to);
/// Throws `handler_refusal` if the message is too large or too deeply nested.
void encode(const google::protobuf::Message& message, std::string& to);
std::string encode(const google::protobuf::Message& message);
/// Keeps unknown fields. Throws if the bytes are not such a message.
void decode(std::string_view bytes, google::protobuf::Message& to);
scan_page<std::string> decode_page(std::string_view bytes);
migration_progress decode_progress(std::string_view bytes);

inline call_error error_in(const outcome& result) {
  return {result.code, std::string{result.bytes},
          result.is_examined ? *result.is_examined : nullptr};
}

/// The payload of the effect that runs a job.
std::string encode_job(std::string_view region, std::string_view key,
                       const google::protobuf::Message& request, wall_time now);

template <class T>
reply<T> decode_reply(const outcome& result) try {
  if (result.code != errc::none)
    return error_in(result);
  typename reply<T>::value_type value;
  if constexpr (protobuf_message<T>) {
    if (result.type != name_of<T>())
      throw std::runtime_error{"its type is '" + std::string{result.type}
                               + "', not " + std::string{name_of<T>()}};
    decode(result.bytes, value);
  } else if constexpr (std::same_as<T, migration_progress>) {
    value = decode_progress(result.bytes);
  } else if constexpr (!std::is_void_v<T>) {
    auto page = decode_page(result.bytes);
    for (auto& [key, state] : page.entries) {
      value.entries.push_back({std::move(key), {}});
      decode(state, value.entries.back().second);
    }
    value.next = std::move(page.next);
  }
  return value;
} catch (const std::runtime_error& error) {
  return call_error{errc::outcome_unknown,
                    std::string{"the reply cannot be read: "} + error.what()};
}

} // namespace troupe::entities
