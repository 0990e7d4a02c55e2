#pragma once

#include <concepts>
#include <functional>
#include <string>
#include <string_view>
#include <type_traits>
#include <typeinfo>
#include <utility>
#include <vector>

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include <troupe/cluster/call/call.hpp>
#include <troupe/runtime/call/recycled.hpp>
#include <troupe/runtime/call/reply.hpp>

/// Converts outcomes to users' types.
namespace troupe::calls {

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

/// Throws `std::length_error` from 2 GiB on, which protobuf cannot encode.
void encode_into(const google::protobuf::Message& message, std::string& to);
/// Keeps unknown fields. Throws if the bytes are not such a message.
void decode(std::string_view bytes, google::protobuf::Message& to);
bool try_decode(std::string_view bytes, google::protobuf::Message& to);
[[noreturn]] void throw_other_type(std::string_view found,
                                   std::string_view expected);
/// Visits the results of an `ask_all`.
void each_result(const outcome& all,
                 const std::function<void(const outcome&)>& visit);

inline call_error error_in(const outcome& result) {
  return {result.code, std::string{result.bytes},
          result.is_examined ? *result.is_examined : nullptr};
}

template <class T>
reply<T> decode_reply(const outcome& result);

// Each type of reply has a `read_reply`, which throws `std::runtime_error`.

inline void read_reply(const outcome&, std::monostate&) {
}

template <protobuf_message T>
void read_reply(const outcome& result, T& to) {
  if (result.type != name_of<T>())
    throw_other_type(result.type, name_of<T>());
  if (!result.parsed)
    decode(result.bytes, to);
  else if (auto& parsed = *result.parsed; typeid(parsed) == typeid(T))
    to = std::move(static_cast<T&>(parsed));
  else // a DynamicMessage
    decode(parsed.SerializePartialAsString(), to);
}

template <class T>
void read_reply(const outcome& result, std::vector<reply<T>>& to) {
  each_result(result,
              [&](const outcome& one) { to.push_back(decode_reply<T>(one)); });
}

template <class T>
reply<T> decode_reply(const outcome& result) try {
  if (result.code != errc::none)
    return error_in(result);
  typename reply<T>::value_type value;
  read_reply(result, value);
  return value;
} catch (const std::runtime_error& error) {
  return call_error{errc::outcome_unknown,
                    std::string{"the reply cannot be read: "} + error.what()};
}

/// Calls `f(decode_reply(result))`. Unless `f` takes the reply's memory, the
/// next reply reuses it.
template <class T, class F>
void call_with_reply(F& f, const outcome& result) {
  if constexpr (protobuf_message<T>)
    if (result.code == errc::none && !result.parsed
        && result.type == name_of<T>()) [[likely]] {
      recycled<reply<T>> room{result.bytes.size()};
      if (!*room) // a callback has stored an error in it
        *room = reply<T>{};
      if (try_decode(result.bytes, const_cast<T&>(**room)))
        return void(f(std::move(*room)));
    }
  f(decode_reply<T>(result));
}

} // namespace troupe::calls
