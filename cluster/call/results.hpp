#pragma once

#include <string>
#include <string_view>

#include <troupe/cluster/call/call.hpp>
#include <troupe/proto/client.pb.h>

/// Outcomes in the form that clients get.
namespace troupe::calls {

void write_error(errc code, std::string_view text, v1::Error& to);
/// Never `errc::none`.
errc code_of(const v1::Error& error);

void write_result(const outcome& result, v1::Result& to);
/// The views point into `result`.
outcome outcome_of(const v1::Result& result);

/// A copy of the reply's bytes, or of the error's text.
std::string bytes_of(const outcome& result);

} // namespace troupe::calls
