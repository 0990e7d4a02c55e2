#include <test/catch.hpp>

#include <google/protobuf/struct.pb.h>

#include <test/protos/legacy.pb.h>
#include <troupe/cluster/map/unknown_field.hpp>

TEST_CASE("an unknown field is found in the values of a map", "[unit][map]") {
  google::protobuf::Struct all;
  (*all.mutable_fields())["a"].set_bool_value(true);
  CHECK(troupe::unknown_field(all).empty());
  auto& value = all.mutable_fields()->at("a");
  REQUIRE(value.ParseFromString("\x78\x01")); // number 15
  CHECK(troupe::unknown_field(all) == "a field of google.protobuf.Value");
}

TEST_CASE("an unknown field is found in an extension, and in an Any",
          "[unit][map]") {
  const bool is_later = GENERATE(false, true);
  troupe::test::Total inner;
  REQUIRE(inner.ParseFromString(is_later ? "\x78\x01" : "\x08\x01"));
  troupe::test::Legacy outer;
  if (GENERATE(false, true))
    outer.mutable_any()->PackFrom(inner);
  else
    *outer.MutableExtension(troupe::test::fee) = inner;
  CHECK(troupe::unknown_field(outer)
        == (is_later ? "a field of troupe.test.Total" : ""));
}

TEST_CASE("an Any of a type that is not there has no unknown field",
          "[unit][map]") {
  google::protobuf::Any any;
  any.set_type_url(GENERATE("", "a/b.C", "/troupe.test.Add.TagsEntry"));
  any.set_value("\x78\x01");
  CHECK(troupe::unknown_field(any).empty());
}
