// The stored forms of keys and states, and the checks of the settings.
#include <limits>
#include <random>
#include <set>

#include <test/catch.hpp>
#include <troupe/cluster/text.hpp>
#include <troupe/postgres.hpp>
#include <troupe/runtime/postgres/row_text.hpp>

#include "rows.pb.h"

using namespace troupe::postgres;
using namespace std::string_literals;
using troupe::test::has_text;

TEST_CASE("postgres: a text is stored as it is, or else in hexadecimal",
          "[unit][postgres]") {
  for (const auto* same : {"", "café", "'\"\\", "\\xyz", "\\x1"})
    CHECK(stored_text(same) == same);
  CHECK(stored_text("caf\xe9") == "\\x636166e9");
  CHECK(stored_text("a\0b"s) == "\\x610062");
  CHECK(stored_text("\\x00") == "\\x5c783030");
  CHECK(stored_text("\xed\xa0\x80") == "\\xeda080"); // a surrogate
}

TEST_CASE("postgres: different keys have different, storable forms",
          "[unit][postgres]") {
  auto letters = "\\x05c\xc3\xa9\0"s;
  std::minstd_rand random{1}; // NOLINT(cert-msc32-c,cert-msc51-cpp)
  std::set<std::string> keys, forms;
  for (int i = 0; i < 20'000; ++i) {
    std::string key;
    for (auto left = random() % 7; left > 0; --left)
      key += letters[random() % letters.size()];
    auto form = stored_text(key);
    REQUIRE((troupe::is_valid_utf8(form) && form.find('\0') == form.npos));
    keys.insert({key, form});
    forms.insert({form, stored_text(form)});
  }
  CHECK(forms.size() == keys.size());
}

TEST_CASE("postgres: the JSON of a state loses no value", "[unit][postgres]") {
  rows::Row state;
  state.set_count(std::numeric_limits<std::uint64_t>::max());
  state.set_share(std::numeric_limits<double>::quiet_NaN());
  state.set_data("\0"s);
  (*state.mutable_children())["\0"s].add_words("\xff");
  CHECK(stored_json(state)
        == R"({"count":"18446744073709551615","share":"NaN","data":"AA==",)"
           R"("children":{"\\x00":{"words":["\\xff"]}}})");
}

TEST_CASE("postgres: a wrong connection string is refused without its password",
          "[unit][postgres]") {
  std::string text = GENERATE(
      "postgresql://u:sec%ret@/db", "postgresql://u:sec/ret@/db",
      "postgresql://u:sec@ret@/db", "password=sec ret", "password='secret",
      "port=secret", "sslmode=secret", "user= password=secret",
      "host=db;Password=secret", "dbname=postgresql://u:secret@/db", "secret");
  INFO(text);
  CHECK_THROWS_WITH(table_mirror(text, "copy"), has_text("connection string")
                                                    && !has_text("sec")
                                                    && !has_text("ret"));
}

TEST_CASE("postgres: a name that the server would change is refused",
          "[unit][postgres]") {
  CHECK_NOTHROW(table_mirror("", std::string(63, 'a')));
  for (auto& name : {""s, std::string(64, 'a'), "a\0"s, "\xff"s})
    CHECK_THROWS_WITH(table_mirror("", name), has_text("1 to 63 bytes"));
}
