#pragma once

#include <string>

#include <google/protobuf/message.h>

namespace troupe {

/// Names a field of a later schema in the message, or in one that it holds,
/// also as an extension or in an `Any`. Empty: there is none. Reserved numbers
/// are of an earlier schema, and do not count.
std::string unknown_field(const google::protobuf::Message& x);

} // namespace troupe
