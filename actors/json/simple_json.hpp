#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <google/protobuf/message.h>

/// Protobuf's JSON mapping for the most common messages, about ten times faster
/// than the converter of protobuf 3.21. It covers integers, booleans, enums,
/// plain ASCII strings, and messages and lists of these.
///
/// The functions fail for anything else, including all invalid input.
/// The caller then uses protobuf's converter, which defines the result.
namespace troupe {

/// After a failure, `to` is in no particular state.
bool read_simple_json(std::string_view text, google::protobuf::Message& to);

struct simple_envelope {
  std::string_view type, message;
};

/// Splits `{"type":"...","message":...}`. The text is valid only if
/// `read_simple_json` then accepts the message.
std::optional<simple_envelope> read_simple_envelope(std::string_view text);

enum class json_defaults { written, omitted };

/// Appends the message.
bool write_simple_json(const google::protobuf::Message& message,
                       std::string& to,
                       json_defaults defaults = json_defaults::written);

/// The text needs no escapes in JSON.
bool is_plain_text(std::string_view text);

} // namespace troupe
