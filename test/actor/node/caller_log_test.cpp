#include <test/catch.hpp>

#include <troupe/runtime/node/backend/caller_log.hpp>

using namespace troupe;
using namespace std::chrono_literals;

namespace {

http::judgement refusal_for(const std::string& address,
                            http::api_errc code = http::api_errc::forbidden) {
  return {"", address, "GET /", http::api_error{code, "why"}};
}

} // namespace

TEST_CASE("caller log: a refusal is told once a minute by caller and kind, a "
          "command each time",
          "[actor][node]") {
  caller_log log;
  auto says = [&](const http::judgement& what, boot_time now) {
    auto line = log.add(what, now);
    return line ? line->text : "";
  };
  CHECK(says(refusal_for("10.0.0.1"), 100s)
        == "HTTP refuses 10.0.0.1 GET /: why");
  CHECK(says(refusal_for("10.0.0.1"), 159s) == "");
  CHECK(says(refusal_for("10.0.0.1", http::api_errc::unauthenticated), 159s)
        != "");
  CHECK(says(refusal_for("10.0.0.2"), 159s) != "");
  CHECK(says(refusal_for("10.0.0.1"), 160s) != "");
  http::judgement command{"al\xffice", "10.0.0.1", "POST /v1/rebalance", {}};
  for (int i = 0; i < 3; ++i)
    CHECK(says(command, 160s)
          == "al\ufffdice at 10.0.0.1 asks for POST /v1/rebalance");
}

TEST_CASE(
    "caller log: a crowd of strangers has so many lines, and the next one "
    "counts the others",
    "[actor][node]") {
  caller_log log;
  std::size_t lines = 0;
  for (int i = 0; i < 1000; ++i)
    lines +=
        log.add(refusal_for("10.0.0." + std::to_string(i)), 100s).has_value();
  CHECK(lines == caller_log::refusals_max);
  auto next = log.add(refusal_for("10.1.0.1"), 160s);
  REQUIRE(next);
  CHECK(next->text.ends_with("; and 980 others since the last line"));
  CHECK_FALSE(log.add(refusal_for("10.1.0.2"), 161s)->text.ends_with("line"));
}
