// Checks in a simulated cluster that a crash would not change the state.
#include <iostream>

#include <troupe/testing.hpp>

#include "../customers.hpp"

int main() try {
  troupe::testing::cluster cluster{3};
  auto shop =
      cluster.spawn_region<order_counter<customer_region>>({.partitions = 2});
  troupe::testing::stream stream{cluster, "ORDERS", shop};
  orders::Placed order;
  for (std::uint64_t count : {1, 2, 4}) {
    order.set_count(count);
    stream.publish("alice", order);
  }
  stream.finish();
  cluster.ask<customer_region>("bob", orders::Get{}).get().value();
  shop.verify_replay();
} catch (const std::exception& error) {
  std::cerr << error.what() << '\n';
  return 1;
}
