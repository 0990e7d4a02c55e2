#include <random>
#include <regex>

#include <test/catch.hpp>
#include <troupe/cluster/trace/trace_context.hpp>
#include <troupe/runtime/options/collector_url.hpp>

using troupe::trace_context;

static const std::string trace_id = "0123456789abcdef0123456789abcdef";
static const std::string both_ids = trace_id + "-fedcba9876543210";
static const std::string sampled = "00-" + both_ids + "-01";

TEST_CASE("trace context: a child differs only in its span id",
          "[unit][trace]") {
  auto child = trace_context{sampled, "a=1,b=2"}.child(0x1f);
  CHECK(child.traceparent() == "00-" + trace_id + "-000000000000001f-01");
  CHECK(child.tracestate() == "a=1,b=2");
  CHECK(child.is_sampled());
  CHECK(trace_context::unpack(child.packed()).packed() == child.packed());
  CHECK(trace_context::new_trace(0, 0, 0).is_sampled());
  CHECK_FALSE(trace_context{}.child(1));
}

TEST_CASE("trace context: only the lowest flag means sampled",
          "[unit][trace]") {
  CHECK(trace_context{"00-" + both_ids + "-0b"}.is_sampled());
  CHECK_FALSE(trace_context{"00-" + both_ids + "-1a"}.is_sampled());
}

TEST_CASE("trace context: unknown flags and a malformed state are dropped",
          "[unit][trace]") {
  CHECK(trace_context{"00-" + both_ids + "-ff"}.traceparent().ends_with("-03"));
  CHECK(trace_context{sampled, "a=1 ,, b@c=2"}.tracestate() == "a=1 ,, b@c=2");
  for (const auto* state : {"a", "a=", "=1", "A=1", "a=1,b=2=3"})
    CHECK(trace_context{sampled, state}.packed() == sampled);
}

TEST_CASE("trace context: it passes through eight timers", "[unit][trace]") {
  trace_context context{sampled, "a=1,troupe=6,b=2"};
  CHECK(context.for_timer().tracestate() == "troupe=7,a=1,b=2");
  CHECK(context.for_timer().for_timer().traceparent() == sampled);
  CHECK_FALSE(context.for_timer().for_timer().for_timer());
  CHECK(trace_context{sampled}.for_timer().tracestate() == "troupe=1");
  CHECK(trace_context{sampled, "mytroupe=8"}.for_timer());
  CHECK_FALSE(trace_context{}.for_timer());
}

TEST_CASE("trace context: a long state loses whole entries", "[unit][trace]") {
  auto entry = "a=" + std::string(510, 'x');
  CHECK(trace_context{sampled, entry + ",b=2"}.tracestate() == entry);
  CHECK(trace_context{sampled, "b=2," + entry}.tracestate() == "b=2");
  CHECK(trace_context{sampled, entry + 'x'}.packed() == sampled);
  CHECK(trace_context{sampled, "a=1\r\nHost: b"}.packed() == sampled);
}

TEST_CASE(
    "trace context: mutated headers are valid exactly if the grammar says so",
    "[unit][trace]") {
  const std::string fields =
      "-(?!0{32})[0-9a-f]{32}-(?!0{16})[0-9a-f]{16}-[0-9a-f]{2}";
  const std::regex grammar{"00" + fields + "|(?!00|ff)[0-9a-f]{2}" + fields
                           + "(-.*)?"};
  const std::string alphabet = "0001fFg- ,\xff";
  const std::array seeds{sampled, "f0-" + both_ids + "-01-more",
                         "00-" + std::string(31, '0') + "1-"
                             + std::string(15, '0') + "1-00"};
  std::mt19937 random{1};
  int valid = 0;
  for (int i = 0; i < 20'000; ++i) {
    auto text = seeds[random() % seeds.size()];
    for (auto edits = 1 + random() % 2; edits > 0; --edits) {
      auto at = random() % (text.size() + 1);
      auto removed = random() % 2;
      auto added = random() % 2;
      text.replace(at, removed, added, alphabet[random() % alphabet.size()]);
    }
    INFO(text);
    trace_context context{text};
    REQUIRE(bool{context} == std::regex_match(text, grammar));
    auto flags = context ? std::stoi(text.substr(53, 2), nullptr, 16) & 3 : 0;
    REQUIRE(context.packed()
            == (context
                    ? "00" + text.substr(2, 51) + '0' + std::to_string(flags)
                    : ""));
    valid += bool{context};
  }
  CHECK(valid > 1000);
}

TEST_CASE("collector URL: ports and paths have defaults", "[unit][trace]") {
  using troupe::tracing::read_collector_url;
  auto parts = [](std::string_view text) {
    auto url = read_collector_url(text);
    return url ? url->address.host + ' ' + std::to_string(url->address.port)
                     + ' ' + url->target
               : "";
  };
  CHECK(parts("http://localhost:4318/") == "localhost 4318 /v1/traces");
  CHECK(parts("https://[::1]") == "::1 443 /v1/traces");
  CHECK(parts("http://localhost/a?b=c") == "localhost 80 /a?b=c");
  for (auto* text :
       {"localhost:4318", "http://", "http://a:0", "http://a:65536",
        "http://a:b@c", "http://a/b c", "http://a/\r\n"})
    CHECK(parts(text).empty());
}
