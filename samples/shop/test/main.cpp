// Tests the shop on three simulated nodes, in virtual time.

#include <iostream>

#include <troupe/testing.hpp>

#include "../shop.hpp"

using namespace std::chrono_literals;
using namespace shop;

static void expect(bool condition, const char* claim) {
  if (!condition)
    throw std::runtime_error{claim};
}

static void open_shop(troupe::testing::cluster& cluster) {
  cluster.host<customer>({.partitions = 2});
  cluster.host<email>({.partitions = 2});
  cluster.host<product>({.partitions = 2});
  cluster.host<stock>({.partitions = 2});
  cluster.host<order>({.partitions = 2});
  cluster.settle();
  Register registration;
  registration.set_email("alice@example.com");
  cluster.call<customer>("alice", registration).get().value();
  expect(!cluster.call<customer>("bob", registration).get(),
         "an address has one customer");
  Deposit deposit;
  deposit.set_cents(1'000'000);
  cluster.call<customer>("alice", deposit).get().value();
  Product price;
  price.set_cents(30'000);
  Restock delivery;
  delivery.set_count(5);
  for (auto* name : {"desk", "lamp"}) {
    cluster.call<product>(name, price).get().value();
    cluster.call<stock>(name, delivery).get().value();
  }
}

static Checkout desk_with_lamps(unsigned lamps) {
  Checkout checkout;
  checkout.set_customer("alice");
  for (auto [name, count] : {std::pair{"desk", 1u}, {"lamp", lamps}}) {
    auto& item = *checkout.add_items();
    item.set_product(name);
    item.set_count(count);
  }
  return checkout;
}

static void sell_through_a_crash(std::uint64_t seed) {
  std::map<std::string, Status> reports;
  troupe::testing::cluster cluster{3, seed};
  cluster.mirror<order>("reports",
                        [&](const troupe::mirror_batch<Order>& batch) {
                          for (auto& [key, state] : batch.rows)
                            reports[key] = state.value().status();
                        });
  open_shop(cluster);
  // The provider declines this one, so a job refunds it.
  cluster.call<order>("large", desk_with_lamps(3)).get().value();
  for (auto* key : {"a", "b", "c"})
    cluster.via(0).call<order>(key, desk_with_lamps(2)).then([](auto) {});
  cluster.run_for(seed * 2ms);
  cluster.crash(0);
  cluster.run_until_idle();
  for (auto* key : {"d", "e"})
    cluster.call<order>(key, desk_with_lamps(2)).get().ignore();
  cluster.run_until_idle();

  auto paid = cluster.find<order>(order::by_status.where(PAID)).get();
  expect(paid->entries.size() == 2, "five lamps suffice for two orders");
  expect(cluster.call<stock>("desk", Get{}).get()->count() == 3,
         "no desk stays reserved");
  expect(cluster.call<customer>("alice", Get{}).get()->cents() == 820'000,
         "two orders are charged");
  expect(cluster.find<order>(order::by_status.where(UNPAID))
             .get()
             ->entries.empty(),
         "no order stays unpaid");
  expect(cluster.call<customer>("alice", ListOrders{}).get()->orders(2)
             == "large",
         "the oldest order comes last");
  expect(reports.size() == 3 && reports["large"] == CANCELLED,
         "the mirror is up to date");
}

int main() try {
  troupe::testing::for_each_seed(1, 10, sell_through_a_crash);
  std::cout << "passed\n";
} catch (const std::exception& error) {
  std::cerr << "failed: " << error.what() << '\n';
  return 1;
}
