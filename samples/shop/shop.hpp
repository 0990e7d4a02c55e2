// A shop with indexes, transactions and a job. main.cpp adds a mirror.
#pragma once

#include <troupe/entity.hpp>

#include "shop.pb.h"

namespace shop {

struct email : troupe::entity<email, Claim> {
  static constexpr auto name = "email";
  using internal = troupe::messages<Claim>;

  troupe::reply<void> on(const Claim& m) {
    if (!state().customer().empty())
      return troupe::reject{"this e-mail address is taken"};
    edit() = m;
    return {};
  }
};

struct customer : troupe::entity<customer, Customer> {
  static constexpr auto name = "customer";
  using api = troupe::messages<Register, Deposit, ListOrders, Get>;
  using internal = troupe::messages<Open, Charge>;

  static troupe::task<Customer> on(troupe::context cx, Register m);
  static troupe::task<OrderList> on(troupe::read_context cx, ListOrders m);
  Customer on(const Get&) const { return state(); }
  void on(const Deposit& m) { edit().set_cents(state().cents() + m.cents()); }

  troupe::reply<Customer> on(const Open& m) {
    if (key().empty() || m.email().empty() || !state().email().empty())
      return troupe::reject{"give a free name and an e-mail address"};
    edit().set_email(m.email());
    return state();
  }
  troupe::reply<void> on(const Charge& m) {
    if (state().cents() < m.cents())
      return troupe::reject{"the wallet has too little money"};
    edit().set_cents(state().cents() - m.cents());
    return {};
  }
};

struct product : troupe::entity<product, Product> {
  static constexpr auto name = "product";
  using api = troupe::messages<Product, Get>;

  void on(const Product& m) { edit() = m; }
  troupe::reply<Product> on(const Get&) const {
    if (state().cents() == 0)
      return troupe::reject{key() + " is not for sale"};
    return state();
  }
};

struct stock : troupe::entity<stock, Stock> {
  static constexpr auto name = "stock";
  using api = troupe::messages<Restock, Get>;
  using internal = troupe::messages<Reserve, Release>;

  Stock on(const Get&) const { return state(); }
  void on(const Restock& m) { edit().set_count(state().count() + m.count()); }
  void on(const Release& m) { edit().set_count(state().count() + m.count()); }
  troupe::reply<void> on(const Reserve& m) {
    if (state().count() < m.count())
      return troupe::reject{key() + " is out of stock"};
    edit().set_count(state().count() - m.count());
    return {};
  }
};

/// Has the payment provider pay the seller.
Payment pay(const troupe::attempt& attempt, const Pay& request);

struct order : troupe::entity<order, Order> {
  static constexpr auto name = "order";
  static constexpr troupe::index_of<std::string, std::int64_t> by_customer{
      "by_customer", {"customer", "placed_ms"}};
  static constexpr troupe::index_of<Status> by_status{"by_status", {"status"}};
  using indexes = troupe::index_list<by_customer, by_status>;
  using api = troupe::messages<Checkout, Get>;
  using internal =
      troupe::messages<Place, Payment, Refund, Refunded, troupe::JobFailed>;
  using effects = troupe::functions<pay>;

  static troupe::task<Order> on(troupe::context cx, Checkout m);
  static troupe::task<Refunded> on(troupe::context cx, Refund);
  Order on(const Get&) const { return state(); }

  troupe::reply<Order> on(const Place& m) {
    if (state().status() != NONE)
      return troupe::reject{"this order exists already"};
    edit() = m.order();
    edit().set_status(UNPAID);
    edit().set_placed_ms(now().time_since_epoch().count());
    Pay request;
    request.set_cents(state().cents());
    perform(request);
    return state();
  }
  void on(const Payment& m) {
    if (m.accepted())
      edit().set_status(PAID);
    else
      perform<order>(key(), Refund{});
  }
  void on(const Refunded&) { edit().set_status(CANCELLED); }
  void on(const troupe::JobFailed& m) { edit().set_problem(m.reason()); }
};

} // namespace shop
