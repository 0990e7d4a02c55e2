// Traders with their funds, and one order book for each symbol.
#pragma once

#include <troupe/entity.hpp>

#include "order_book.hpp"

namespace exchange {

struct trader : troupe::entity<trader, Funds> {
  static constexpr auto name = "trader";
  using api = troupe::messages<Funds, Place, Get>;
  using internal = troupe::messages<Reserve>;

  Funds on(const Get&) const { return state(); }
  void on(const Funds& m);
  troupe::reply<void> on(const Reserve& m);
  static troupe::task<Receipt> on(troupe::context cx, Place m);
};

struct book : troupe::publishing_entity<book, order_book> {
  static constexpr auto name = "book";
  using api = troupe::messages<Cancel, Get>;
  using internal = troupe::messages<Order, Expire>;
  using subscriptions = troupe::messages<Follow>;
  using publishes = troupe::messages<Depth>;

  Depth on(const Get&) const { return state().depth(); }
  Depth on(const Follow&) const { return state().depth(); }
  troupe::reply<Receipt> on(const Order& m);
  troupe::reply<void> on(const Cancel& m);
  void on(const Expire&);

private:
  void settle(const order_book::removals& removed, Depth delta = {});
};

} // namespace exchange
