#pragma once

#include <troupe/runtime/config/result.hpp>
#include <troupe/runtime/http/access/access.hpp>

#include <string>
#include <string_view>

// The file of `http.access`:
//
//     [[caller]]
//     name = "ci"
//     roles = ["send"]
//     regions = ["counter"]
//     token_sha256 = "9f86d081..."
//     expires = 2027-06-30
namespace troupe::http {

/// What a text of that form says; `path` is for messages. Refuses what nobody
/// can mean: no callers at all, roles that there are not, a caller whom nobody
/// could know. `certificates`: names in them are known, too.
///
/// Errors: file, line, and what to write. No value is quoted that may be a
///         token.
config::result<access_rules>
parse_access(std::string_view text, const std::string& path, bool certificates);

/// An entry for a token that was made now, as the file takes it.
std::string to_toml(const access_entry& x);

} // namespace troupe::http
