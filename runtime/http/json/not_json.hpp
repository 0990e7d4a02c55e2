#pragma once

#include <troupe/runtime/http/api_error.hpp>

#include <cstddef>
#include <string>
#include <string_view>

// What people send in place of JSON, told as what it is.
namespace troupe::http {

/// Why a text is not JSON: `end` is how far a parser read, `words` what it
/// says.
api_error not_json(std::string_view body, std::size_t end,
                   const std::string& words);

} // namespace troupe::http
