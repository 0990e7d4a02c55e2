#pragma once

#include <troupe/runtime/http/api_backend.hpp>
#include <troupe/runtime/http/to_json.hpp>

namespace troupe::http {

/// An OpenAPI 3.0 document with all routes, and one typed route for each
/// message of the entity regions that the caller may use.
json openapi_document(api_backend& backend, const caller& who);

/// The bodies of the built-in routes, by names that begin with "troupe.".
json builtin_schemas();

json schema_reference(const std::string& name);

} // namespace troupe::http
