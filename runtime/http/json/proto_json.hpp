#pragma once

#include <troupe/actors/json/json_form.hpp>
#include <troupe/runtime/http/api_error.hpp>
#include <troupe/runtime/http/json/json_shape.hpp>

#include <string>
#include <string_view>

namespace troupe::http {

/// A message in protobuf's JSON form becomes its bytes. The type is looked up
/// by its full name among those linked into the process.
///
/// Errors: `unknown_type`; `wrong_message` with protobuf's own complaint.
result<std::string>
proto_from_json(const std::string& type, std::string_view json,
                repeated_names names = repeated_names::last_wins);

/// The same errors for a message in protobuf's binary form.
std::optional<api_error> check_protobuf(const std::string& type,
                                        std::string_view bytes);

/// The type is known, and the bytes are no message of it.
bool is_unreadable(const std::string& type, std::string_view bytes);

/// The reverse of `proto_from_json`. Fields at their defaults are written too,
/// unless they have presence and are unset. The remark is a sentence.
json_form proto_to_json(const std::string& type, std::string_view bytes);

/// One pass for the most common messages. The text may be anything. If it
/// fails, `check_json` and `proto_from_json` decide.
std::optional<std::string> proto_from_simple_json(const std::string& type,
                                                  std::string_view text);

} // namespace troupe::http
