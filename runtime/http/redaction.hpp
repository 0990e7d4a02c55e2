#pragma once

#include <troupe/runtime/http/access.hpp>
#include <troupe/runtime/http/api_types.hpp>

/// Keys and the errors of users' code, which can quote a key or a state, are
/// shown only to callers with the role `data` for their region.
namespace troupe::http {

inline constexpr auto hidden_text =
    "(hidden without the role data; see the node's log)";

void redact(const caller& who, std::string_view region, std::string& text);
void redact(const caller& who, problem& one);
void redact(const caller& who, event_row& event);
/// For a caller that lacks the role.
api_error redacted(api_error error);

} // namespace troupe::http
