#include "exchange.hpp"

namespace exchange {

/// What one side of a trade gives: the buyer its price, the seller the shares.
static Funds given_by(bool buyer, const std::string& symbol,
                      const Order& order) {
  Funds funds;
  if (buyer)
    funds.set_cents(std::uint64_t{order.price()} * order.quantity());
  else
    (*funds.mutable_shares())[symbol] = order.quantity();
  return funds;
}

// -- traders ------------------------------------------------------------------

void trader::on(const Funds& m) {
  edit().set_cents(state().cents() + m.cents());
  for (auto& [symbol, count] : m.shares())
    (*edit().mutable_shares())[symbol] += count;
}

troupe::reply<void> trader::on(const Reserve& m) {
  if (state().cents() < m.funds().cents())
    return troupe::reject{"the trader has too little money"};
  edit().set_cents(state().cents() - m.funds().cents());
  for (auto& [symbol, count] : m.funds().shares()) {
    auto& held = (*edit().mutable_shares())[symbol];
    if (held < count)
      return troupe::reject{"the trader has too few shares"};
    held -= count;
  }
  return {};
}

// The risk check has an undo, so a trader's orders do not wait for each other.
troupe::task<Receipt> trader::on(troupe::context cx, Place m) {
  auto& order = *m.mutable_order();
  order.set_trader(cx.key());
  Reserve reserve;
  *reserve.mutable_funds() = given_by(order.buys(), m.symbol(), order);
  auto both = co_await troupe::atomically(
      cx.call<trader>(cx.key(), reserve).undo(reserve.funds()),
      cx.call<book>(m.symbol(), order));
  co_return std::get<1>(*both);
}

// -- books --------------------------------------------------------------------

troupe::reply<Receipt> book::on(const Order& m) {
  if (m.price() == 0 || m.quantity() == 0 || m.quantity() > 10'000)
    return troupe::reject{"an order has a price, and 1 to 10,000 shares"};
  if (state().find(m.id()))
    return troupe::reject{"an order with this id is in the book"};
  auto trades = persist(m);
  Receipt receipt;
  for (auto& [resting, has_traded] : trades) {
    auto gets = given_by(resting.buys(), key(), resting);
    if (m.buys()) // it has reserved its own price
      gets.set_cents(std::uint64_t{m.price() - resting.price()}
                     * resting.quantity());
    send<trader>(m.trader(), gets);
    receipt.set_filled(receipt.filled() + resting.quantity());
  }
  Depth delta;
  state().describe(m.buys(), m.price(), delta);
  settle(trades, std::move(delta));
  return receipt;
}

troupe::reply<void> book::on(const Cancel& m) {
  if (auto* order = state().find(m.id());
      !order || order->trader() != m.trader())
    return troupe::reject{"the trader has no such order in the book"};
  settle(persist(m));
  return {};
}

// `apply` must not read the clock, so the event carries the time.
void book::on(const Expire&) {
  Expire expire;
  expire.set_until_ms(now().time_since_epoch().count());
  settle(persist(expire));
}

void book::settle(const order_book::removals& removed, Depth delta) {
  for (auto& [order, has_traded] : removed) {
    send<trader>(order.trader(),
                 given_by(order.buys() != has_traded, key(), order));
    state().describe(order.buys(), order.price(), delta);
  }
  delta.set_sequence(state().sequence());
  publish(delta);
  if (auto due = state().next_expiry_ms())
    set_timer("expiry", troupe::wall_time{std::chrono::milliseconds{*due}},
              Expire{});
}

} // namespace exchange
