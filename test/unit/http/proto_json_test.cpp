// Answers that JSON cannot show as they are.
#include <test/catch.hpp>
#include <test/protos/legacy.pb.h>

#include <troupe/cluster/protobuf_compat.hpp>
#include <troupe/runtime/http/json/proto_json.hpp>

TEST_CASE("json: an answer is shown as it is, or with a remark",
          "[unit][http]") {
  using troupe::test::has_text;
  troupe::test::Legacy x;
  x.set_id(77);
  auto shown = [&](const char* more = "") {
    return troupe::http::proto_to_json(troupe::type_name_of(x),
                                       x.SerializeAsString() + more);
  };
  auto plain = shown();
  CHECK_THAT(plain.text.value_or(""), has_text(R"("id":77)"));
  CHECK(plain.remark.empty());
  SECTION("a group, whose count would become the id") {
    x.mutable_item()->set_count(3);
    CHECK_FALSE(shown().text);
    CHECK_THAT(shown().remark, has_text("Legacy.item is a group"));
  }
  SECTION("Latin-1") {
    x.add_texts("caf\xe9 au lait");
    CHECK_THAT(shown().text.value_or(""), has_text("caf\ufffd au lait"));
    CHECK_THAT(shown().remark, has_text("Legacy.texts"));
  }
  SECTION("an extension") {
    x.MutableExtension(troupe::test::fee)->set_value(7);
    CHECK(shown().text == plain.text);
    CHECK_THAT(shown().remark, has_text("extension troupe.test.fee"));
  }
  SECTION("a field of a later release") {
    CHECK(shown("\x78\x01").text == plain.text);
    CHECK_THAT(shown("\x78\x01").remark, has_text("does not know"));
  }
}
