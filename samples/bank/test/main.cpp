// Checks in a simulated cluster that a crash would not change the state.
#include <iostream>
#include <stdexcept>
#include <string>

#include <troupe/testing.hpp>

#include "../accounts.hpp"

using namespace std::string_literals;

int main() try {
  troupe::testing::cluster cluster{3};
  auto region = cluster.spawn_region<bank_actor>({.partitions = 2});
  cluster.settle();
  bank::Deposit deposit;
  deposit.set_id("first");
  deposit.set_cents(100);
  cluster.ask<bank_region>("alice", deposit).get().value();
  bank::Transfer transfer;
  transfer.set_to("bob");
  transfer.set_cents(60);
  for (const auto* id : {"accepted", "accepted", "declined"}) {
    transfer.set_id(id);
    auto reply = cluster.via(1).ask<bank_region>("alice", transfer).get();
    if ((reply.code() == troupe::errc::rejected ? "declined"s : "accepted"s)
        != id)
      throw std::runtime_error{"the transfer was not "s + id};
    region.verify_replay<bank::State>();
  }
} catch (const std::exception& error) {
  std::cerr << error.what() << '\n';
  return 1;
}
