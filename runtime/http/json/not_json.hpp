#pragma once

#include <troupe/runtime/http/api_error.hpp>

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

// What people send in place of JSON, told as what it is.
namespace troupe::http {

/// Without the byte-order marks that editors and shells put in front of UTF-8.
std::string_view without_mark(std::string_view body);

/// A body in another encoding than UTF-8, if its first bytes are proof of that.
std::optional<api_error> other_encoding(std::string_view body);

/// Why a text is not JSON: `end` is how far a parser read, `words` what it
/// says.
api_error not_json(std::string_view body, std::size_t end,
                   const std::string& words);

} // namespace troupe::http
