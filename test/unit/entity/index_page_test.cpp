#include <troupe/cluster/entity/format/index_page.hpp>

#include <test/catch.hpp>
#include <test/mutated.hpp>

namespace {

using troupe::entities::index_page;

// Nodes of version 0.2 use the generated class.
troupe::proto::IndexPage generated_page() {
  troupe::proto::IndexPage page;
  for (const auto* entry : {"a", "b"})
    page.add_entries(entry);
  page.add_states(std::string(200, 's'));
  page.add_states("");
  page.set_next("c");
  page.set_obstacle("none");
  return page;
}

} // namespace

TEST_CASE("index pages: the view and the generated class read each other",
          "[unit][entity]") {
  auto bytes = generated_page().SerializeAsString();
  auto later = generated_page();
  auto* added = later.GetReflection()->MutableUnknownFields(&later);
  added->AddVarint(5, 1000);
  added->AddFixed32(6, 1);
  added->AddFixed64(7, 1);
  added->AddLengthDelimited(100, "text");
  auto sent = GENERATE(false, true) ? later.SerializeAsString() : bytes;
  index_page view;
  REQUIRE(view.read(sent));
  CHECK(view.has_states());
  troupe::proto::IndexPage again;
  REQUIRE(again.ParseFromString(view.serialized()));
  CHECK(again.SerializeAsString() == bytes);
}

TEST_CASE("index pages: each state needs an entry", "[unit][entity]") {
  auto page = generated_page();
  page.mutable_states()->RemoveLast();
  auto bytes = page.SerializeAsString();
  index_page view;
  REQUIRE(view.read(bytes));
  CHECK_FALSE(view.has_states());
  page.clear_entries();
  CHECK_FALSE(index_page{}.read(page.SerializeAsString()));
}

TEST_CASE("index pages: a damaged one is refused or read consistently",
          "[unit][entity]") {
  troupe::raft::random_engine random{1};
  auto intact = generated_page().SerializeAsString();
  for (int i = 0; i < 2000; ++i) {
    auto bytes = troupe::test::mutated(intact, random);
    index_page view, again;
    if (!view.read(bytes))
      continue;
    auto written = view.serialized();
    REQUIRE(again.read(written));
    REQUIRE(again.serialized() == written);
  }
}
