#include <troupe/actors/plane/message/frame_records.hpp>

#include <algorithm>
#include <deque>
#include <random>
#include <span>
#include <string>
#include <vector>

#include <test/catch.hpp>
#include <troupe/actors/payload/single_protobuf.hpp>
#include <troupe/actors/plane/message/node_path.hpp>

using namespace troupe;

namespace {

struct random_records {
  std::uint64_t number() { return random() >> (random() % 64); }
  std::uint32_t small_number() { return static_cast<std::uint32_t>(number()); }
  std::string_view text(std::size_t bytes_max) {
    return texts.emplace_back(random() % (bytes_max + 1),
                              static_cast<char>(random() % 128));
  }

  void add(message_record& x) {
    x = {small_number(), small_number(), number(),       number(),
         number(),       number(),       small_number(), small_number(),
         text(20),       text(300),      text(7),        text(40)};
    frame.append(head_of(x)).append(x.key).append(x.payload);
    frame.append(x.path).append(x.chain);
  }
  void add(answer_record& x) {
    x = {number(), number(), number(), number(), text(300)};
    frame.append(head_of(x)).append(x.payload);
  }

  std::mt19937_64 random{7};
  std::deque<std::string> texts;
  std::string frame;
};

template <class Record>
void check_each_length() {
  random_records source;
  std::vector<Record> written(20);
  std::vector<std::size_t> ends{0};
  for (auto& one : written) {
    source.add(one);
    ends.push_back(source.frame.size());
  }
  for (std::size_t bytes = 0; bytes <= source.frame.size(); ++bytes) {
    std::vector<Record> read;
    auto rest = std::string_view{source.frame}.substr(0, bytes);
    bool is_valid = true;
    for (Record one; !rest.empty() && (is_valid = take_record(rest, one));)
      read.push_back(one);
    auto whole = std::ranges::upper_bound(ends, bytes) - ends.begin() - 1;
    REQUIRE(is_valid == (ends[whole] == bytes));
    REQUIRE(std::ranges::equal(read, std::span{written}.first(whole)));
  }
}

} // namespace

TEST_CASE("records: a frame yields its whole records, and no part of one",
          "[unit][plane]") {
  check_each_length<message_record>();
  check_each_length<answer_record>();
}

TEST_CASE("records: a path must be short", "[unit][plane]") {
  auto [path, is_valid] =
      GENERATE(std::pair{"\1\2\3\4\5\6\x7f", true}, std::pair{"\x80", false},
               std::pair{"\1\2\3\4\5\6\7\1", false});
  message_record record{.path = path};
  auto frame = std::string{head_of(record)} + path;
  std::string_view rest = frame;
  CHECK(take_record(rest, record) == is_valid);
}

TEST_CASE("node_path: it keeps any IDs, and packs a few small ones",
          "[unit][plane]") {
  std::mt19937_64 random{7};
  for (int round = 0; round < 1000; ++round) {
    std::vector<std::uint64_t> ids(random() % 10);
    node_path path;
    for (auto& id : ids)
      path.push_back(id = random() % 20 == 0 ? random() : random() % 130);
    REQUIRE(path.size() == ids.size());
    for (std::size_t i = 0; i < ids.size(); ++i)
      REQUIRE(path[i] == ids[i]);
    auto is_small = [](auto id) { return id < 128; };
    REQUIRE(path.is_short()
            == (ids.size() < 8 && std::ranges::all_of(ids, is_small)));
  }
}

TEST_CASE("single_protobuf: it reads a prefix with exactly its bytes",
          "[unit][plane]") {
  std::string bytes(GENERATE(0, 127, 128, 70'000), 'x');
  auto payload =
      std::string{protobuf_prefix{"a.B", bytes.size()}.view()} + bytes;
  auto read = single_protobuf::in(payload);
  REQUIRE(read);
  CHECK((read->type == "a.B" && read->bytes == bytes));
  CHECK_FALSE(single_protobuf::in(payload + 'x'));
  CHECK_FALSE(single_protobuf::in(payload.substr(0, payload.size() - 1)));
  CHECK_FALSE(
      single_protobuf::in(protobuf_prefix{std::string(600, 'a'), 0}.view()));
}
