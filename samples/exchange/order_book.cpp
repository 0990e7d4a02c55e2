#include "order_book.hpp"

#include <algorithm>

namespace exchange {

auto order_book::apply(const Order& order) -> removals {
  ++sequence_;
  ++placed_;
  removals trades;
  auto left = order.quantity();
  auto& others = sides_[!order.buys()].orders;
  while (left > 0 && !others.empty()) {
    auto& best = others.begin()->second;
    if (order.buys() ? best.price() > order.price()
                     : best.price() < order.price())
      break;
    auto quantity = std::min(left, best.quantity());
    left -= quantity;
    trades.push_back(remove(others.begin(), quantity, true));
  }
  if (left > 0) {
    auto rest = order;
    rest.set_quantity(left);
    add(std::move(rest));
  }
  return trades;
}

auto order_book::apply(const Cancel& cancel) -> removals {
  ++sequence_;
  return {withdraw(cancel.id())};
}

// A limited number at a time, because each becomes a message.
auto order_book::apply(const Expire& expire) -> removals {
  ++sequence_;
  removals expired;
  while (expired.size() < 1000 && !expiries_.empty()
         && expiries_.begin()->first <= expire.until_ms())
    expired.push_back(withdraw(expiries_.begin()->second));
  return expired;
}

void order_book::add(Order order) {
  auto& own = sides_[order.buys()];
  std::int64_t price = order.price();
  own.quantities[order.price()] += order.quantity();
  if (order.good_till_ms() != 0)
    expiries_.emplace(order.good_till_ms(), order.id());
  rank order_rank{order.buys() ? -price : price, ++arrivals_};
  auto at =
      own.orders.emplace_hint(own.orders.end(), order_rank, std::move(order));
  ids_.emplace(at->second.id(), at);
}

auto order_book::remove(place at, std::uint32_t quantity, bool has_traded)
    -> removal {
  auto& order = at->second;
  auto& own = sides_[order.buys()];
  removal part{order, has_traded};
  part.order.set_quantity(quantity);
  if ((own.quantities[order.price()] -= quantity) == 0)
    own.quantities.erase(order.price());
  order.set_quantity(order.quantity() - quantity);
  if (order.quantity() == 0) {
    expiries_.erase({order.good_till_ms(), order.id()});
    ids_.erase(order.id());
    own.orders.erase(at);
  }
  return part;
}

auto order_book::withdraw(const std::string& id) -> removal {
  auto at = ids_.at(id);
  return remove(at, at->second.quantity(), false);
}

SavedBook order_book::save() const {
  SavedBook saved;
  saved.set_sequence(sequence_);
  saved.set_placed(placed_);
  for (auto& one : sides_)
    for (auto& [order_rank, order] : one.orders)
      *saved.add_resting() = order;
  return saved;
}

void order_book::load(const SavedBook& saved) {
  sequence_ = saved.sequence();
  placed_ = saved.placed();
  for (auto& order : saved.resting())
    add(order);
}

const Order* order_book::find(const std::string& id) const {
  auto found = ids_.find(id);
  return found == ids_.end() ? nullptr : &found->second->second;
}

std::optional<std::int64_t> order_book::next_expiry_ms() const {
  if (expiries_.empty())
    return std::nullopt;
  return expiries_.begin()->first;
}

void order_book::describe(bool buys, std::uint32_t price, Depth& to) const {
  auto& all = sides_[buys].quantities;
  auto found = all.find(price);
  (*(buys ? to.mutable_bids() : to.mutable_asks()))[price] =
      found == all.end() ? 0 : found->second;
}

Depth order_book::depth() const {
  Depth all;
  all.set_sequence(sequence_);
  all.set_placed(placed_);
  for (bool buys : {false, true})
    for (auto& [price, quantity] : sides_[buys].quantities)
      describe(buys, price, all);
  return all;
}

} // namespace exchange
