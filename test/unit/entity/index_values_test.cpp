#include <cmath>
#include <random>

#include <test/catch.hpp>
#include <test/entity_catalog.hpp>
#include <troupe/cluster/entity/format/index_values.hpp>
#include <troupe/cluster/entity/format/view_definitions.hpp>

namespace probe {

template <class... Ts>
static troupe::entities::entity_type type_with(troupe::index_of<Ts...> index) {
  return {"article", "probe.Article", {}, {}, {index.type()}};
}

// The stored form of each value follows the last one, and equals its query's.
template <class T>
static void check_ascending(std::string_view field,
                            const std::vector<T>& values, auto set) {
  auto type = type_with<T>({"index", {field}});
  auto definition = define_indexes(type).at(0);
  std::string last;
  for (const T& value : values) {
    Article state = article_of("other", 1);
    std::invoke(set, state, value);
    auto entry = troupe::entities::view_id_of(definition);
    troupe::entities::append_values(entry, definition,
                                    state.SerializeAsString());
    troupe::v1::Find request;
    request.set_index("index");
    request.add_equal(troupe::entities::value_text<T>(value));
    INFO(field << " = " << request.equal(0));
    CHECK(query_for(type, request).from() == entry);
    CHECK(std::exchange(last, troupe::entities::prefix_end(entry)) <= entry);
  }
}

TEST_CASE("indexes: entries sort as their values do", "[unit][entity]") {
  using namespace std::string_literals;
  check_ascending<std::int64_t>(
      "rank", {INT64_MIN, -257, -256, -2, -1, 0, 1, 255, 256, INT64_MAX},
      &Article::set_rank);
  check_ascending<std::uint64_t>("stamp", {0, 1, UINT64_MAX},
                                 &Article::set_stamp);
  check_ascending<int>("depth", {INT32_MIN, -1, 0, INT32_MAX},
                       &Article::set_depth);
  check_ascending<int>("width", {INT32_MIN, -1, 0, 300}, &Article::set_width);
  check_ascending<double>(
      "price",
      {-HUGE_VAL, -1.5, -0.1, -0.0, 1e-300, 0.1, HUGE_VAL, std::nan("")},
      &Article::set_price);
  check_ascending<float>("weight", {-2, 0, 0.1f}, &Article::set_weight);
  check_ascending<bool>("sold", {false, true}, &Article::set_sold);
  check_ascending<Article::Colour>("colour",
                                   {Article::DARK, Article::NONE, Article::RED},
                                   &Article::set_colour);
  check_ascending<std::string>(
      "box.label",
      {"", "\0"s, "\0\0"s, "a", "a\0"s, "a\1", std::string(256, 'b'),
       std::string(900, 'b'), "\xff"},
      [](Article& to, auto& text) { to.mutable_box()->set_label(text); });
}

TEST_CASE("indexes: random bytes are read as protobuf reads them",
          "[unit][entity]") {
  auto definition =
      define_indexes(type_with<std::int64_t, std::string, int, bool>(
                         {"index", {"rank", "box.label", "width", "sold"}}))
          .at(0);
  constexpr std::string_view alphabet{
      "\0\1\2\x10\x12\x13\x14\x32\x55\x58\x80\xff", 12};
  std::minstd_rand random{1};
  int valid = 0;
  for (int i = 0; i < 30'000; ++i) {
    std::string bytes(random() % 12, 0), direct, parsed;
    for (auto& byte : bytes)
      byte = alphabet[random() % alphabet.size()];
    troupe::entities::append_values(direct, definition, bytes);
    if (Article state; state.ParseFromString(bytes)) {
      state.DiscardUnknownFields();
      troupe::entities::append_values(parsed, definition,
                                      state.SerializeAsString());
      REQUIRE(direct == parsed);
      valid += !bytes.empty();
    }
  }
  CHECK(valid > 300);
}

TEST_CASE("indexes: a wrong declaration names its mistake", "[unit][entity]") {
  CHECK_THROWS(define_indexes(type_with<int>({"narrow", {"rank"}})));
  for (auto [field, text] : {std::pair{"ownr", "no field 'ownr'; it has owner"},
                             {"rank", "has the type sint64"},
                             {"tags", "is a repeated field"},
                             {"box", "is a message"},
                             {"owner.x", "is no message"},
                             {"", "one field name for each"}})
    CHECK_THROWS_WITH(
        define_indexes(type_with<std::string>({"index", {field}})),
        troupe::test::has_text(text));
}

} // namespace probe
