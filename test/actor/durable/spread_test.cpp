// Copies that spread over zones, and over nodes by their weights.
#include "keepers.hpp"

#include <set>

using namespace troupe;
using namespace troupe::test;
using namespace std::chrono_literals;
using testing::cluster;

namespace {

/// Three nodes after one another share a zone.
std::size_t zones_of(const testing::region& bank, partition_id p) {
  std::set<std::size_t> seen;
  for (auto node : bank.keepers(p))
    seen.insert(node / 3);
  return seen.size();
}

bool all_span(const testing::region& bank, std::size_t zones) {
  for (partition_id p = 0; p < bank.partitions(); ++p)
    if (zones_of(bank, p) != zones)
      return false;
  return all_have_three(bank);
}

} // namespace

TEST_CASE("durable: keepers spread over zones as those come, and a whole zone "
          "may be lost",
          "[actor][durable][keepers]") {
  cluster c{3, {.nodes = {in_zone(0), in_zone(0), in_zone(0)}}};
  auto bank =
      c.spawn_region("bank", account,
                     {.partitions = 32, .durability = durability::replicated});
  c.settle();
  deposit(bank, 0);
  for (std::size_t zone : {1, 2}) {
    for (int i = 0; i < 3; ++i)
      c.add_node(in_zone(zone));
    c.settle();
    c.run_for(20s);
    REQUIRE(all_span(bank, zone + 1));
    auto before = all_keepers(bank);
    c.run_for(1500ms);
    CHECK(all_keepers(bank) == before);
  }
  for (std::size_t to = 0; to < 9; ++to) // a new owner replaces its neighbour
    if (bank.owner(0) != to) {
      bank.move(0, to);
      c.run_until(
          [&] { return bank.owner(0) == to && bank.keepers(0).size() == 3; },
          1s);
      REQUIRE(all_span(bank, 3));
      c.settle();
    }
  deposit(bank, 0);
  for (std::size_t node : {0, 1, 2})
    c.crash(node);
  c.settle();
  CHECK(all_have(bank, 4, 2));
}

TEST_CASE("durable: keepers spread again each time that a zone is back",
          "[actor][durable][keepers]") {
  cluster c{4, {.nodes = {in_zone(0), in_zone(0), in_zone(0), in_zone(1)}}};
  auto bank = c.spawn_region("bank", account, eight);
  c.settle();
  for (int round = 0; round < 4; ++round) {
    c.drain(3);
    c.run_for(3s);
    REQUIRE(copies_on(bank, 3) == 0);
    c.undrain(3);
    c.run_for(5s);
    REQUIRE(all_span(bank, 2));
  }
}

TEST_CASE("durable: nodes that come take copies off the others, by weight",
          "[actor][durable][keepers]") {
  cluster c{3};
  auto bank =
      c.spawn_region("bank", account,
                     {.partitions = 130, .durability = durability::replicated});
  c.settle();
  deposit(bank, 0);
  for (std::uint32_t weight : {100, 100, 100, 50})
    c.add_node({.weight = weight});
  c.settle();
  c.run_for(15s);
  for (std::size_t node = 0; node < 7; ++node)
    CHECK(std::abs(copies_on(bank, node) * (node < 6 ? 1 : 2) - 60) <= 9);
  CHECK(all_have_three(bank));
  auto before = all_keepers(bank);
  c.run_for(3500ms);
  CHECK(all_keepers(bank) == before);
  c.crash(0);
  c.settle();
  CHECK(all_have(bank, 4, 1));
}

TEST_CASE(
    "durable: no copies go to a disk that is full, only to fill it evenly",
    "[actor][durable][keepers]") {
  cluster c{3};
  auto bank =
      c.spawn_region("bank", account,
                     {.partitions = 40, .durability = durability::replicated});
  c.settle();
  auto late = c.add_node();
  c.fill_disk(late);
  c.run_for(10s);
  CHECK(copies_on(bank, late) == 0);
  c.fill_disk(late, false);
  c.run_for(20s);
  CHECK(copies_on(bank, late) > 25);
}

TEST_CASE(
    "durable: a node with a full disk gets no partitions while others can "
    "take them",
    "[actor][durable][keepers]") {
  cluster c{3};
  auto bank = c.spawn_region(
      "bank", account, {.partitions = 6, .durability = durability::replicated});
  c.settle();
  c.run_for(2s);
  auto owned_by = [&](std::size_t node) {
    int out = 0;
    for (partition_id p = 0; p < 6; ++p)
      out += bank.owner(p) == node && bank.stage(p) == stage::running;
    return out;
  };
  SECTION("by balance") {
    c.crash(0);
    c.settle();
    c.fill_disk(0);
    c.start(0);
    c.settle();
    CHECK(owned_by(1) + owned_by(2) == 6);
  }
  SECTION("of a node that goes") {
    c.fill_disk(0);
    c.run_for(1s);
    if (GENERATE(false, true))
      c.crash(1);
    else
      c.stop(1);
    c.settle();
    CHECK(owned_by(2) == 6);
  }
  SECTION("and it hands over its own") {
    c.fill_disk(0);
    c.run_for(3s);
    CHECK(owned_by(1) + owned_by(2) == 6);
    for (int i = 0; i < 20; ++i) {
      auto paid = bank.request(0, "k" + std::to_string(i), add(1));
      c.run_until([&] { return paid.ready(); });
      CHECK(paid.ok());
    }
  }
  c.fill_disk(0, false);
  c.run_for(20s);
  CHECK(owned_by(0) == (c.running(1) ? 2 : 3));
}

TEST_CASE("durable: keepers spread over zones as far as their wishes allow",
          "[actor][durable][keepers]") {
  auto gpu = in_zone(0);
  gpu.labels["gpu"] = "yes";
  bool comes_later = GENERATE(false, true); // the second that has one
  cluster c{3, {.nodes = {gpu, comes_later ? in_zone(0) : gpu, in_zone(0)}}};
  auto bank = c.spawn_region("bank", account,
                             {.partitions = 1,
                              .durability = durability::replicated,
                              .wants = {{"0", "gpu=yes"}}});
  c.settle();
  deposit(bank, 0);
  c.run_for(2s);
  if (comes_later)
    c.add_node(gpu);
  auto far = c.add_node(in_zone(1));
  c.settle();
  c.run_for(20s);
  CHECK(std::ranges::count(bank.keepers(0), far) == 1);
}

TEST_CASE("durable: a drain leaves no partition in one zone, for no moment",
          "[actor][durable][keepers]") {
  const auto a = in_zone(0);
  const auto b = in_zone(1);
  cluster c{6, {.nodes = {a, a, a, b, b, b}}};
  c.settle();
  c.drain(0);
  c.drain(2);
  auto bank = c.spawn_region(
      "bank", account, {.partitions = 1, .durability = durability::replicated});
  c.run_for(5s);
  if (bank.owner(0) != 1)
    bank.move(0, 1);
  c.undrain(0);
  c.run_for(5s);
  REQUIRE(bank.owner(0) == 1);
  REQUIRE_FALSE(keeps_any(bank, 0));
  std::size_t next = 3; // makes three in its zone
  while (keeps_any(bank, next))
    ++next;
  bank.move(0, next);
  c.drain(1);
  c.run_until([&] { return zones_of(bank, 0) < 2 || !keeps_any(bank, 1); }, 5s);
  CHECK(bank.owner(0) == next);
  CHECK(keeps_any(bank, 0));
  CHECK(all_span(bank, 2));
}
