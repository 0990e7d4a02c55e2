#include <test/catch.hpp>

#include <troupe/runtime/trace/retry_after.hpp>

TEST_CASE("otlp: Retry-After has seconds or a date", "[unit][trace]") {
  using namespace std::chrono;
  auto delay = [](const std::string& after, const std::string& date = "") {
    auto now = sys_days{2027y / January / 5} + 12h;
    return troupe::tracing::retry_delay(after, date, now);
  };
  CHECK(delay("120") == 120s);
  CHECK(delay("Tue, 05 Jan 2027 12:02:00 GMT") == 120s);
  CHECK(delay("Tuesday, 05-Jan-27 12:02:00 GMT") == 120s);
  CHECK(delay("Tue Jan  5 12:02:00 2027") == 120s);
  CHECK(delay("Tue, 05 Jan 2027 09:02:00 GMT", "Tue, 05 Jan 2027 09:00:00 GMT")
        == 120s);
  CHECK(delay("99999999999999999999") == 1h);
  CHECK(delay("Fri, 31 Dec 9999 00:00:00 GMT") == 1h);
  CHECK(delay(GENERATE("", "-5", "soon", "Tue, 05 Jan 2027 11:00:00 GMT"))
        == 0s);
}
