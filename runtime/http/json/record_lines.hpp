#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <troupe/proto/entity.pb.h>
#include <troupe/runtime/http/api_error.hpp>

/// The JSON Lines form of exported entities. A field whose bytes have no exact
/// JSON form is written in hexadecimal, and its name gets the suffix `_hex`.
namespace troupe::http {

/// The key of a map's entry; a number is written in decimal.
std::string key_text(const proto::EntityRecord::Entry& entry);

/// Ends with a line break.
std::string line_of(const proto::EntityRecord& record);

result<proto::EntityRecord> parse_record(std::string_view line,
                                         const std::string& state_type);

/// What a line is about.
struct record_subject {
  std::string key;
  std::string part{}; // differs for the state, each entry and each timer
  std::optional<std::int64_t> due_ms{}; // of a timer
  std::optional<bool> continues{};      // of a piece: its object has more
};

/// Needs no message types. None if the line is malformed.
std::optional<record_subject> subject_of(std::string_view line);

} // namespace troupe::http
