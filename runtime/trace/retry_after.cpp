#include <troupe/runtime/trace/retry_after.hpp>

#include <algorithm>
#include <clocale>
#include <cstdlib>
#include <ctime>
#include <optional>

namespace troupe::tracing {

// The three forms of RFC 9110, section 5.6.7.
static std::optional<std::time_t> parse_date(const std::string& text) {
  static auto* const english = ::newlocale(LC_TIME_MASK, "C", nullptr);
  for (auto* form :
       {"%a, %d %b %Y %T GMT", "%A, %d-%b-%y %T GMT", "%a %b %e %T %Y"})
    if (std::tm parts{}; ::strptime_l(text.c_str(), form, &parts, english))
      return ::timegm(&parts);
  return std::nullopt;
}

std::chrono::seconds retry_delay(const std::string& retry_after,
                                 const std::string& date,
                                 std::chrono::system_clock::time_point now) {
  auto seconds = std::strtol(retry_after.c_str(), nullptr, 10);
  if (auto until = parse_date(retry_after))
    seconds =
        *until
        - parse_date(date).value_or(std::chrono::system_clock::to_time_t(now));
  return std::chrono::seconds{std::clamp(seconds, 0L, 3600L)};
}

} // namespace troupe::tracing
