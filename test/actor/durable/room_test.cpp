// Keepers whose disks are full.
#include "keepers.hpp"
#include "one_partition.hpp"

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;
using testing::cluster;

namespace {

/// One partition on three disks.
struct small_bank {
  explicit small_bank(std::size_t nodes, std::uint32_t copies_min = 2)
      : c{nodes},
        bank{c.spawn_region("bank", account,
                            {.partitions = 1,
                             .durability = durability::replicated,
                             .copies_min = copies_min})} {
    c.settle();
    c.run_for(3s);
    owner = bank.owner(0).value_or(nodes);
    others = bank.keepers(0);
    std::erase(others, owner);
    REQUIRE(others.size() == 2);
  }
  void fill(std::size_t node) {
    c.fill_disk(node);
    c.run_for(2s);
  }
  testing::answer pay() const {
    return bank.request(owner, std::string{"alice"}, add(1));
  }

  cluster c;
  testing::region bank;
  std::size_t owner = 0;
  std::vector<std::size_t> others;
};

} // namespace

TEST_CASE(
    "room: a full keeper is dropped with the next event, until it has room",
    "[actor][durable][keepers]") {
  small_bank x{3};
  if (GENERATE(false, true)) { // a host that has left is none
    auto fourth = x.c.add_node({.weight = 0});
    x.c.settle();
    x.c.stop(fourth);
  }
  x.fill(x.others[0]);
  CHECK(all_have_three(x.bank));
  REQUIRE(x.pay().ok());
  x.c.run_for(2s);
  auto is_back = [&] { return keeps_any(x.bank, x.others[0]); };
  REQUIRE_FALSE(is_back());
  CHECK_THROWS_AS(x.c.run_until(is_back, 40s), testing::timed_out);
  REQUIRE(x.pay().ok());
  SECTION("it has") {
    x.c.fill_disk(x.others[0], false);
    x.c.run_until(is_back, 10s);
  }
  SECTION("or nothing would be answered without it") {
    x.c.crash(x.others[1]);
    x.c.run_for(5s);
    CHECK(is_back());
    CHECK(x.pay().code() != errc::handler_failed);
    CHECK(ask(x.bank, x.owner, "alice") >= 2);
  }
}

TEST_CASE("room: events are refused while a keeper that is needed is full",
          "[actor][durable][keepers]") {
  small_bank x{3};
  REQUIRE(x.pay().ok());
  x.c.run_for(2s);
  x.fill(x.others[0]);
  x.fill(x.others[1]);
  auto refused = x.pay();
  CHECK(refused.code() == errc::overloaded);
  CHECK(refused.error().find("a node that keeps") != std::string::npos);
  CHECK(ask(x.bank, x.owner, "alice") == 1);
  CHECK(all_have_three(x.bank));
  SECTION("until it has room") {
    x.c.fill_disk(x.others[0], false);
  }
  SECTION("until one disk is enough") {
    x.bank.set_copies_min(1);
  }
  SECTION("until another has taken its place") {
    x.c.add_node();
    x.c.run_for(1s);
  }
  x.c.run_for(7s);
  REQUIRE(x.pay().ok());
  CHECK(ask(x.bank, x.owner, "alice") == 2);
}

TEST_CASE("room: a greater copies_min counts for partitions that run",
          "[actor][durable][keepers]") {
  small_bank x{3};
  x.bank.set_copies_min(3);
  x.fill(x.others[0]);
  CHECK(x.pay().code() == errc::overloaded);
}

TEST_CASE("room: hosts with room take the place of full keepers",
          "[actor][durable][keepers]") {
  small_bank x{5};
  x.c.fill_disk(x.others[0]);
  x.fill(x.others[1]);
  x.c.run_for(3s);
  REQUIRE(x.pay().ok());
  x.c.run_for(3s);
  CHECK(all_have_three(x.bank));
  CHECK_FALSE(keeps_any(x.bank, x.others[0]));
  CHECK_FALSE(keeps_any(x.bank, x.others[1]));
}

TEST_CASE("room: a keeper that stops does not wait for a full host",
          "[actor][durable][keepers]") {
  small_bank x{4};
  const std::size_t fourth = 6 - x.owner - x.others[0] - x.others[1];
  x.fill(fourth);
  auto began = x.c.now();
  x.c.stop(x.others[0]);
  CHECK(x.c.now() - began < 5s);
  CHECK_FALSE(keeps_any(x.bank, fourth));
}

TEST_CASE("room: what a full disk does not take is kept when it has room",
          "[actor][durable][keepers]") {
  small_bank x{3, 3};
  x.c.fill_disk(x.others[0]); // and the owner does not know yet
  auto large = add(1);
  large.set_blob(std::string(9U << 20, 'x'));
  auto paid = x.bank.request(x.owner, std::string{"alice"}, large);
  x.c.run_for(3s);
  CHECK_FALSE(paid.ready());
  x.c.fill_disk(x.others[0], false);
  CHECK(paid.ok());
}

TEST_CASE("room: a disk that has lost its copies for want of room does not get "
          "them back at once",
          "[actor][durable][keepers]") {
  small_bank x{4};
  const std::size_t fourth = 6 - x.owner - x.others[0] - x.others[1];
  x.fill(x.others[0]);
  REQUIRE(x.pay().ok());
  x.c.run_for(3s);
  REQUIRE(keeps_any(x.bank, fourth));
  x.c.fill_disk(x.others[0], false);
  x.fill(fourth);
  REQUIRE(x.pay().ok());
  x.c.run_for(40s);
  CHECK(x.bank.keepers(0).size() == 2);
  x.fill(x.others[1]); // but when events would be refused
  x.c.run_for(5s);
  CHECK(x.pay().ok());
}

TEST_CASE("room: a disk that was full gets the second copy at once",
          "[actor][durable][keepers]") {
  small_bank x{4, 1};
  const std::array rest{x.others[0], x.others[1],
                        6 - x.owner - x.others[0] - x.others[1]};
  for (auto node : rest)
    x.fill(node);
  for (int i = 0; i < 3; ++i) {
    REQUIRE(x.pay().ok());
    x.c.run_for(3s);
  }
  REQUIRE(x.bank.keepers(0).size() == 1);
  for (auto node : rest)
    x.c.fill_disk(node, false);
  x.c.run_for(40s);
  CHECK(x.bank.keepers(0).size() == 2);
}

TEST_CASE("room: a full host takes over from the only other one",
          "[actor][durable][keepers]") {
  cluster c{3, {.nodes = {{}, {}, {.weight = 0}}}};
  auto options = only_one();
  options.copies_min = 1;
  auto bank = c.spawn_region("bank", account, options);
  c.settle();
  c.run_for(3s);
  auto owner = bank.owner(0).value_or(0);
  c.fill_disk(1 - owner);
  c.run_for(2s);
  bank.ask<Total>(owner, "alice", add(1));
  c.run_for(3s);
  REQUIRE(bank.keepers(0).size() == 1);
  c.stop(owner);
  CHECK(ask(bank, 2, "alice") == 1);
}

TEST_CASE(
    "room: a drained keeper stays if only a full host could take its place",
    "[actor][durable][keepers]") {
  small_bank x{4, 3};
  const std::size_t fourth = 6 - x.owner - x.others[0] - x.others[1];
  x.fill(fourth);
  x.c.drain(x.others[0]);
  x.c.run_for(5s);
  CHECK(x.pay().ok());
}
