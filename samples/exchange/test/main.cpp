// Trades on three simulated nodes while they crash, in virtual time.
#include <iostream>
#include <random>

#include <troupe/testing.hpp>

#include "../exchange.hpp"

using namespace std::chrono_literals;
using namespace exchange;

static void expect(bool condition, const char* claim) {
  if (!condition)
    throw std::runtime_error{claim};
}

// What a subscriber knows from the welcome and the deltas.
struct screen {
  std::uint64_t sequence = 0;
  std::map<std::uint32_t, std::uint64_t> bids, asks;
  bool is_stale = true;
  bool has_skipped = false;

  void show(const Depth& next) {
    if (std::exchange(is_stale, false))
      bids = asks = {};
    else
      has_skipped = has_skipped || next.sequence() != sequence + 1;
    sequence = next.sequence();
    for (auto [side, changes] :
         {std::pair{&bids, &next.bids()}, std::pair{&asks, &next.asks()}})
      for (auto& [price, quantity] : *changes)
        if (((*side)[price] = quantity) == 0)
          side->erase(price);
  }
};

static caf::behavior viewer(const std::shared_ptr<screen>& shown) {
  return {
      [=](const std::string&, const Depth& next) { shown->show(next); },
      [=](const std::string&, const troupe::gap&) { shown->is_stale = true; }};
}

static void trade_through_crashes(std::uint64_t seed) {
  auto shown = std::make_shared<screen>();
  troupe::testing::cluster cluster{3, seed};
  cluster.host<trader>({.partitions = 2});
  cluster.host<book>({.partitions = 2});
  cluster.settle();
  const std::vector<std::string> traders{"ann", "bob", "cy"};
  Funds opening;
  opening.set_cents(2000);
  (*opening.mutable_shares())["ACME"] = 200;
  for (auto& name : traders)
    cluster.call<trader>(name, opening).get().value();
  cluster.via(0).subscribe<book>(cluster.system(0).spawn(viewer, shown), "ACME",
                                 Follow{});

  std::mt19937_64 random{seed};
  std::uint64_t placed = 0;
  for (int i = 0; i < 120; ++i) {
    Place place;
    place.set_symbol("ACME");
    auto& order = *place.mutable_order();
    order.set_id(std::to_string(random() % 200)); // some are refused
    order.set_buys(random() % 2 == 0);
    order.set_price(8 + random() % 5);
    order.set_quantity(1 + random() % 20);
    if (i % 3 == 0)
      order.set_good_till_ms(
          (cluster.wall_clock() + 1h).time_since_epoch().count());
    placed += cluster.via(0).call<trader>(traders[i % 3], place).get() ? 1 : 0;
    if (std::size_t node = 1 + i / 40 % 2; i % 40 == 20) {
      cluster.crash(node);
      cluster.start(node);
    }
  }
  Place late;
  late.set_symbol("IDLE");
  late.mutable_order()->set_buys(true);
  late.mutable_order()->set_price(1);
  late.mutable_order()->set_quantity(1);
  late.mutable_order()->set_good_till_ms(
      (cluster.wall_clock() + 1h).time_since_epoch().count());
  cluster.call<trader>("dee", opening).get().value();
  cluster.call<trader>("dee", late).get().value();
  cluster.advance_clock(2h);
  cluster.run_until_idle();
  cluster.run_for(5s);

  auto depth = cluster.call<book>("ACME", Get{}).get().value();
  std::uint64_t cents = 0, shares = 0;
  for (auto& name : traders) {
    auto funds = cluster.call<trader>(name, Get{}).get().value();
    cents += funds.cents();
    shares += funds.shares().at("ACME");
  }
  for (auto& [price, quantity] : depth.bids())
    cents += price * quantity;
  for (auto& [price, quantity] : depth.asks())
    shares += quantity;
  expect(depth.placed() == placed && placed > 60, "each order counts once");
  expect(cents == 6000 && shares == 600, "no cent or share is lost or made");
  expect(cluster.call<trader>("dee", Get{}).get()->cents() == 2000,
         "an order that expires returns its money");
  screen whole;
  whole.show(depth);
  expect(!shown->has_skipped && shown->bids == whole.bids
             && shown->asks == whole.asks,
         "the deltas lead to the book's depth");
}

int main() try {
  troupe::testing::for_each_seed(1, 4, trade_through_crashes);
  std::cout << "passed\n";
} catch (const std::exception& error) {
  std::cerr << "failed: " << error.what() << '\n';
  return 1;
}
