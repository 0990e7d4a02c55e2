#pragma once

#include <string>
#include <string_view>

#include <google/protobuf/descriptor.h>

namespace troupe::http {

enum class repeated_names { last_wins, are_refused };

/// Finds what protobuf 3.21's lenient parser would change silently: a null or a
/// list inside a list, a null in a map, and a word such as "yes" for a boolean.
/// Returns a sentence, or nothing. Other faults are left to that parser.
std::string find_wrong_shape(const google::protobuf::Descriptor& type,
                             std::string_view json, repeated_names names);

} // namespace troupe::http
