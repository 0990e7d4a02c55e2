// Protobuf messages that its own parser refuses.
#include "fixture.hpp"

#include <google/protobuf/struct.pb.h>

#include <test/protos/legacy.pb.h>
#include <troupe/actors/protobuf/protobuf_parse.hpp>

using namespace payload_test;
using troupe::test::Add;
using troupe::test::Tree;

namespace {

const std::string latin = "Jos\xe9";

} // namespace

TEST_CASE("strings of a protobuf message hold any bytes", "[unit][payload]") {
  fixture f;
  auto x = add(7);
  x.set_counter(latin);
  x.set_blob(std::string("\0\xff", 2));
  (*x.mutable_tags())[latin] = 1;
  (*x.mutable_tags())["b"] = -2;
  auto back = f.decode(f.encode(x));
  REQUIRE(back.match_elements<Add>());
  auto& y = back.get_as<Add>(0);
  CHECK(y.counter() == latin);
  CHECK(y.by_how_much() == 7);
  CHECK(y.blob() == x.blob());
  CHECK(y.tags().size() == 2);
  CHECK(y.tags().at(latin) == 1);
  CHECK(y.tags().at("b") == -2);
}

TEST_CASE("strings of messages inside of others do too", "[unit][payload]") {
  fixture f;
  Tree root;
  root.set_text("top");
  root.add_children()->add_children()->set_text(latin);
  root.add_children()->set_text("right");
  auto back = f.decode(f.encode(root));
  auto& tree = back.get_as<Tree>(0);
  CHECK(tree.text() == "top");
  REQUIRE(tree.children_size() == 2);
  CHECK(tree.children(0).children(0).text() == latin);
  CHECK(tree.children(1).text() == "right");

  google::protobuf::Struct fields; // maps, and one of several
  (*fields.mutable_fields())[latin].set_string_value(latin);
  (*fields.mutable_fields())["n"].set_number_value(1.5);
  (*fields.mutable_fields())["l"]
      .mutable_list_value()
      ->add_values()
      ->set_bool_value(true);
  back = f.decode(f.encode(fields));
  auto& all = back.get_as<google::protobuf::Struct>(0).fields();
  REQUIRE(all.size() == 3);
  CHECK(all.at(latin).string_value() == latin);
  CHECK(all.at("n").number_value() == 1.5);
  CHECK(all.at("l").list_value().values(0).bool_value());
}

TEST_CASE("and those inside of a group", "[unit][payload]") {
  troupe::test::Legacy x;
  x.mutable_item()->set_count(3);
  x.mutable_item()->mutable_tree()->set_text(latin);
  x.add_texts("behind");
  auto bytes = x.SerializeAsString();
  troupe::test::Legacy y;
  REQUIRE(troupe::parse_protobuf(bytes, y));
  CHECK(y.item().tree().text() == latin);
  CHECK(y.SerializeAsString() == bytes);
  CHECK_FALSE(troupe::parse_protobuf(bytes.substr(0, bytes.find('\x14')), y));
}

TEST_CASE("60 lists in each other are read", "[unit][payload]") {
  fixture f;
  google::protobuf::Value deep;
  auto* at = &deep;
  for (int i = 0; i < 60; ++i)
    at = at->mutable_list_value()->add_values();
  at->set_number_value(1);
  auto back = f.decode(f.encode(deep));
  CHECK(back.get_as<google::protobuf::Value>(0).SerializeAsString()
        == deep.SerializeAsString());
}

TEST_CASE("what is cut off is no message, whatever its strings hold",
          "[unit][payload]") {
  auto x = add(7);
  x.set_counter(latin);
  auto bytes = x.SerializeAsString();
  Add y;
  CHECK(troupe::parse_protobuf(bytes, y));
  for (std::size_t n = 1; n < bytes.size(); ++n) {
    auto cut = std::string_view{bytes}.substr(0, n);
    if (troupe::parse_protobuf(cut, y))
      CHECK(y.SerializeAsString() == cut); // between two fields
  }
  CHECK(!troupe::parse_protobuf("\x0a\x7f" + latin, y));
}
