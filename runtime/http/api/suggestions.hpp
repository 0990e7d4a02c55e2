#pragma once

#include <string>
#include <string_view>

#include <troupe/runtime/http/api/client_backend.hpp>

/// Hints for mistyped names. An empty result means that there is none.
namespace troupe::http {

std::string suggest_type(client_backend& node, const std::string& region,
                         const std::string& written);

/// For the first field or enum value in the JSON that the type does not have.
std::string suggest_field(const std::string& type, std::string_view json_text);

} // namespace troupe::http
