#pragma once

#include <troupe/runtime/http/api/route.hpp>

/// Keys and the errors of users' code, which can quote a key or a state, are
/// shown only to callers with the role `data` for their region.
namespace troupe::http {

void redact(const caller& who, std::string_view region, std::string& text);
void redact(const caller& who, problem& one);
void redact(const caller& who, event_row& event);
/// For a caller that lacks the role.
api_error redacted(api_error error);

/// Redacts the errors that `done` receives, if the caller needs that.
template <class T>
callback<T> redacting(const api_call& call, callback<T> done) {
  if (call.who.may(role::data, call.args[0]))
    return done;
  return [done = std::move(done)](result<T> x) {
    done(x ? std::move(x) : result<T>{redacted(x.error())});
  };
}

} // namespace troupe::http
