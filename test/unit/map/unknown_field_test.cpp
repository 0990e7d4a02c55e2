#include <test/catch.hpp>

#include <google/protobuf/struct.pb.h>

#include <troupe/cluster/map/unknown_field.hpp>

TEST_CASE("an unknown field is found in the values of a map", "[unit][map]") {
  google::protobuf::Struct all;
  (*all.mutable_fields())["a"].set_bool_value(true);
  CHECK(troupe::unknown_field(all).empty());
  auto& value = all.mutable_fields()->at("a");
  REQUIRE(value.ParseFromString("\x78\x01")); // number 15
  CHECK(troupe::unknown_field(all) == "a field of google.protobuf.Value");
}
