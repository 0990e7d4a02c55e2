#pragma once

#include <troupe/runtime/http/api/api_backend.hpp>
#include <troupe/runtime/http/json/message_schema.hpp>

namespace troupe::http {

/// An OpenAPI 3.0 document with all routes, and one typed route for each
/// message of the entity regions that the caller may use.
json openapi_document(api_backend& backend, const caller& who);

} // namespace troupe::http
