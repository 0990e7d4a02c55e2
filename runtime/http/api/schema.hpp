#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <google/protobuf/descriptor.h>

#include <troupe/runtime/http/api/client_backend.hpp>
#include <troupe/runtime/management/calls.hpp>

/// The message types of regions, for programs and for people.
namespace troupe::http {

/// Null unless the type is linked into this program.
const google::protobuf::Descriptor* find_descriptor(const std::string& type);
/// The type belongs to troupe's own schemas.
bool is_own_type(std::string_view type);

/// The behaviour of a partition actor cannot be inspected, so its methods are
/// all message types of the program.
failure read_schema(client_backend& node, const std::string& region,
                    v1::Schema& out);
/// Fails for partition actors.
failure read_state_type(client_backend& node, const std::string& region,
                        std::string& out);
/// Fails unless the region declares a subscription with this type of request.
failure check_subscription(client_backend& node, const std::string& region,
                           const std::string& type);

/// Adds the files that define its types, and their imports.
void add_files(v1::Schema& to);

/// The messages and enums that a schema uses, directly or in fields.
struct used_types {
  std::vector<const google::protobuf::Descriptor*> messages;
  std::vector<const google::protobuf::EnumDescriptor*> enums;
};
used_types types_of(const v1::Schema& schema);

management::region_schema view_of(const std::string& region,
                                  const v1::Schema& schema);

} // namespace troupe::http
