#pragma once

#include <concepts>
#include <string>
#include <string_view>

#include <google/protobuf/message.h>

namespace troupe {

/// What `on_save` returns for a state that is a protobuf message: its usual
/// bytes, if `unpack_state` will read them. Else it throws: for more than
/// 2 GiB, or messages inside of messages more than 1,000 deep.
std::string pack_state(const google::protobuf::Message& state);

/// For `on_load`. It reads all that messages and events may have brought into
/// a state, which protobuf's own parser does not: strings that are not UTF-8,
/// more than 100 levels, a `required` field that is missing. Throws if the
/// bytes are no such message.
void unpack_state(std::string_view bytes, google::protobuf::Message& to);

template <std::derived_from<google::protobuf::Message> State>
State unpack_state(std::string_view bytes) {
  State out;
  troupe::unpack_state(bytes, out);
  return out;
}

} // namespace troupe
