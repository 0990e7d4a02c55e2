#include <troupe/actors/plane/message/message_head.hpp>

#include <algorithm>
#include <cstring>
#include <random>
#include <string>

#include <troupe/proto/message.pb.h>

#include <test/catch.hpp>

using troupe::message_head;
using troupe::proto::Message;

namespace {

/// The header, if the size in front of it is right.
template <class Head>
std::string written(const Head& x, std::string_view key = {}) {
  auto out = std::string{troupe::written_head{x}.bytes()}.append(key);
  std::uint32_t size = 0;
  std::memcpy(&size, out.data(), sizeof size);
  REQUIRE(size == out.size() - sizeof size);
  return out.substr(sizeof size);
}

std::string written(const message_head& x) {
  return written(x, x.key);
}

/// What protobuf reads from the same bytes, if they are a Message at all.
bool agrees(const message_head& x, const std::string& bytes) {
  Message known;
  if (!known.ParseFromString(bytes)
      || !std::ranges::equal(
          known.path(), x.path, {}, {},
          [](char id) { return static_cast<std::uint64_t>(id); })
      || known.has_place())
    return false;
  auto y = message_head::of(known);
  return x.region == y.region && x.partition == y.partition
         && x.epoch == y.epoch && x.request == y.request && x.sender == y.sender
         && x.deadline_ms == y.deadline_ms && x.key == y.key;
}

} // namespace

TEST_CASE("message_head: the same bytes as protobuf's", "[unit][plane]") {
  std::mt19937_64 random{7};
  auto any = [&] { return random() >> (random() % 65 % 64); };
  for (int i = 0; i < 5000; ++i) {
    Message x;
    x.set_region(random() % 3 == 0 ? 0 : static_cast<std::uint32_t>(any()));
    x.set_partition(static_cast<std::uint32_t>(any()));
    x.set_epoch(any());
    x.set_request(random() % 2 == 0 ? 0 : any());
    x.set_sender(any());
    x.set_deadline_ms(random() % 2 == 0 ? 0
                                        : static_cast<std::uint32_t>(any()));
    x.set_key(std::string(random() % 200, static_cast<char>(random())));
    troupe::node_path path;
    for (auto n = random() % 2 * (random() % 10); n > 0; --n) {
      auto id = random() % 20 == 0 ? any() : random() % 130;
      x.add_path(id);
      path.push_back(id);
    }
    REQUIRE(static_cast<int>(path.size()) == x.path_size());
    for (std::size_t n = 0; auto id : x.path())
      REQUIRE(path[n++] == id);
    auto bytes = x.SerializeAsString();
    message_head back;
    REQUIRE(back.read(bytes) == path.is_short());
    if (!path.is_short())
      continue;
    auto head = message_head::of(x);
    head.path = path.packed();
    REQUIRE(written(head) == bytes);
    REQUIRE(agrees(back, bytes));
  }
}

TEST_CASE(
    "message_head: what it cannot hold, and what is odd, is protobuf's to "
    "read",
    "[unit][plane]") {
  Message x;
  x.set_partition(5);
  x.set_key("k");
  message_head head;
  SECTION("path") {
    x.add_path(127);
    CHECK(head.read(x.SerializeAsString()));
    x.add_path(128);
    CHECK_FALSE(head.read(x.SerializeAsString()));
  }
  SECTION("place") {
    x.mutable_place()->set_number(3);
    CHECK_FALSE(head.read(x.SerializeAsString()));
  }
  SECTION("any change of the bytes") {
    std::mt19937 random{11};
    x.set_epoch(1'000'000);
    x.set_request(77);
    x.add_path(3);
    auto good = x.SerializeAsString();
    int read = 0;
    for (int i = 0; i < 100'000; ++i) {
      auto bytes = good;
      for (auto n = 1 + random() % 3; n > 0; --n)
        bytes[random() % bytes.size()] = static_cast<char>(random());
      bytes.resize(random() % 8 == 0 ? random() % bytes.size() : bytes.size());
      if (message_head one; one.read(bytes)) {
        REQUIRE(agrees(one, bytes));
        ++read;
      }
    }
    CHECK(read > 1000);
  }
}

TEST_CASE("answer_head: the same bytes as protobuf's, however they are changed",
          "[unit][plane]") {
  using troupe::answer_head;
  std::mt19937_64 random{13};
  auto any = [&] { return random() % 4 ? random() >> (random() % 64) : 0; };
  int read = 0;
  for (int i = 0; i < 50'000; ++i) {
    troupe::proto::Answer x;
    x.set_request(any());
    x.set_sender(any());
    x.set_epoch(any());
    x.set_asked_by(any());
    auto bytes = written(answer_head::of(x));
    REQUIRE(bytes == x.SerializeAsString());
    answer_head y;
    REQUIRE(y.read(bytes));
    if (!bytes.empty())
      bytes[random() % bytes.size()] = static_cast<char>(random());
    if (!y.read(bytes))
      continue;
    ++read;
    REQUIRE(x.ParseFromString(bytes));
    REQUIRE((x.request() == y.request && x.sender() == y.sender
             && x.epoch() == y.epoch && x.asked_by() == y.asked_by));
  }
  CHECK(read > 10'000);
}
