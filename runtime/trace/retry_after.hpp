#pragma once

#include <chrono>
#include <string>

namespace troupe::tracing {

/// The delay that a `Retry-After` header asks for, at most an hour; zero if it
/// is invalid. A date counts from the response's `Date`, if that is valid, so
/// that the clocks need not agree.
std::chrono::seconds retry_delay(const std::string& retry_after,
                                 const std::string& date,
                                 std::chrono::system_clock::time_point now);

} // namespace troupe::tracing
