#include <test/catch.hpp>

#include <random>

#include <troupe/runtime/http/json/record_lines.hpp>

TEST_CASE("record lines: a mutated line is refused, or survives a round trip") {
  const std::string state_type = "troupe.proto.ScanEntities";
  const std::string line = GENERATE(
      R"({"key":"é","state":{"limit":5,"withStates":true}})",
      R"({"key_hex":"ff00","state_hex":"7801"})",
      R"({"key":7,"map":"m","entryType":"int","entry":-3,"type":"t","value_hex":""})",
      R"({"key":"","timer":"t","due_ms":"9","period_ms":1,"type":"t","value_hex":"01"})");
  REQUIRE(troupe::http::parse_record(line, state_type));
  std::minstd_rand random{1};
  int accepted = 0;
  for (int i = 0; i < 2000; ++i) {
    auto mutated = line;
    auto byte =
        i % 2 == 0 ? line[random() % line.size()] : static_cast<char>(random());
    mutated.replace(random() % line.size(), random() % 2,
                    random() % 24 / 8 * (1 + i % 11), byte);
    auto record = troupe::http::parse_record(mutated, state_type);
    if (!record)
      continue;
    ++accepted;
    auto exported = troupe::http::line_of(*record);
    auto again = troupe::http::parse_record(exported, state_type);
    CAPTURE(mutated, exported);
    REQUIRE(again);
    REQUIRE(again->key() == record->key());
    REQUIRE(troupe::http::line_of(*again) == exported);
  }
  CHECK(accepted < 1500);
}
