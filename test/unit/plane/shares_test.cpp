// Limits that the keys of a node share.
#include <memory>

#include <test/catch.hpp>

#include <troupe/actors/plane/node/once_table.hpp>

using namespace troupe;
using namespace std::chrono_literals;

TEST_CASE("shared limit: a key takes half, and a group leaves some",
          "[plane]") {
  auto limit = std::make_unique<shared_limit>();
  std::uint64_t free = 1000;
  auto fill = [&](shared_limit::user who) {
    auto before = free;
    for (; limit->admits(who, free); --free)
      limit->add(who, 1);
    return before - free;
  };
  CHECK(fill({1, 100}) == 500);
  for (std::uint64_t key = 2; key < 50; ++key)
    fill({key, 100});
  CHECK(free == 200);
  CHECK(fill({50, 101}) == 100);
  limit->remove({1, 100}, 500);
  CHECK(limit->admits({1, 100}, free + 500));
}

TEST_CASE("once table: a record stays until it expires, and is small",
          "[plane]") {
  auto memory = std::make_unique<once_memory>();
  constexpr int count = 1000;
  auto id_of = [](int i) { return std::string(32, 'u') + std::to_string(i); };
  {
    once_table table{*memory, "region"};
    for (int i = 0; i < count; ++i)
      table.put({"shop.Payment", "user1234", id_of(i)},
                {"shop.Receipt", "12345678"}, i % 2 ? 10s : 20s);
    CHECK(memory->bytes / count <= 104);
    CHECK(table.has_room("user1234", 2 * memory->bytes + 1));
    CHECK_FALSE(table.has_room("user1234", 2 * memory->bytes));
    CHECK(table.has_room("another", memory->bytes + 1));
    CHECK(table.find({"shop.Payment", "user1234", id_of(1)}, 9s)
          == "shop.Receipt12345678");
    CHECK_FALSE(table.find({"shop.Payment", "user123", '4' + id_of(1)}, 9s));
    CHECK_FALSE(table.find({"shop.Refund", "user1234", id_of(1)}, 9s));
    CHECK_FALSE(table.find({"shop.Payment", "user1234", id_of(1)}, 10s));
    table.expire(10s);
    CHECK(table.size() == count / 2);
    CHECK(table.find({"shop.Payment", "user1234", id_of(2)}, 19s));
  }
  CHECK(memory->bytes == 0);
}
