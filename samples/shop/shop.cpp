#include "shop.hpp"

namespace shop {

troupe::task<Customer> customer::on(troupe::context cx, Register m) {
  Open open;
  open.set_email(m.email());
  Claim claim;
  claim.set_customer(cx.key());
  auto both = co_await troupe::atomically(cx.call<customer>(cx.key(), open),
                                          cx.call<email>(m.email(), claim));
  co_return std::get<0>(*both); // passes a rejection on
}

troupe::task<OrderList> customer::on(troupe::read_context cx, ListOrders m) {
  auto newest = order::by_customer.where(cx.key()).descending().limit(10);
  auto page = co_await cx.find<order>(newest, m.cursor());
  OrderList list;
  for (auto& [key, state] : page->entries)
    list.add_orders(key);
  list.set_next(page->next);
  co_return list;
}

troupe::task<Order> order::on(troupe::context cx, Checkout m) {
  if (m.items_size() > 50 || std::ranges::any_of(m.items(), [](auto& x) {
        return x.count() > 1000;
      }))
    co_return troupe::reject{"an order has at most 50 items of 1,000 pieces"};
  Charge charge; // the shop honours the prices that it reads now
  std::vector<troupe::pending_call<void>> reservations;
  for (auto& item : m.items()) {
    auto price = co_await cx.call<product>(item.product(), Get{});
    charge.set_cents(charge.cents()
                     + std::int64_t{price->cents()} * item.count());
    Reserve reserve;
    reserve.set_count(item.count());
    Release put_back;
    put_back.set_count(item.count());
    // With an undo, the buyers of a popular product do not wait for each other.
    reservations.push_back(
        cx.call<stock>(item.product(), reserve).undo(put_back));
  }
  if (charge.cents() == 0 || charge.cents() > UINT32_MAX)
    co_return troupe::reject{"the order is empty or too expensive"};
  Place place;
  place.mutable_order()->set_customer(m.customer());
  place.mutable_order()->set_cents(charge.cents());
  *place.mutable_order()->mutable_items() = m.items();
  auto all = co_await troupe::atomically(
      cx.call<order>(cx.key(), place), cx.call<customer>(m.customer(), charge),
      std::move(reservations));
  co_return std::get<0>(*all);
}

// As a job it runs to its end, and each call takes effect once.
troupe::task<Refunded> order::on(troupe::context cx, Refund) {
  auto placed = co_await cx.call<order>(cx.key(), Get{});
  for (Restock restock; auto& item : placed->items()) {
    restock.set_count(item.count());
    (co_await cx.call<stock>(item.product(), restock)).value();
  }
  Deposit deposit;
  deposit.set_cents(placed->cents());
  (co_await cx.call<customer>(placed->customer(), deposit)).value();
  co_return Refunded{};
}

// This provider is make-believe. A real one gets `attempt.id` as its
// idempotency key.
Payment pay(const troupe::attempt&, const Pay& request) {
  Payment payment;
  payment.set_accepted(request.cents() <= 100'000);
  return payment;
}

} // namespace shop
