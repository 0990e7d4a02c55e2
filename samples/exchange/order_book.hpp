// A limit order book. It knows nothing of troupe.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "exchange.pb.h"

namespace exchange {

class order_book {
public:
  /// A part of a resting order that has traded, or has been withdrawn.
  struct removal {
    Order order; // with the quantity of that part
    bool has_traded;
  };
  using removals = std::vector<removal>;

  /// Trades at the prices of the resting orders, and keeps what is left.
  removals apply(const Order& order);
  removals apply(const Cancel& cancel);
  removals apply(const Expire& expire);

  SavedBook save() const;
  void load(const SavedBook& saved);
  std::size_t memory() const { return 320 * ids_.size(); }

  const Order* find(const std::string& id) const;
  std::optional<std::int64_t> next_expiry_ms() const;
  /// The number of events so far.
  std::uint64_t sequence() const { return sequence_; }
  /// Adds the quantity at one price, or at all.
  void describe(bool buys, std::uint32_t price, Depth& to) const;
  Depth depth() const;

private:
  /// The best order of a side comes first: by price, and then by arrival.
  using rank = std::pair<std::int64_t, std::uint64_t>;
  using place = std::map<rank, Order>::iterator;
  struct side {
    std::map<rank, Order> orders;
    std::map<std::uint32_t, std::uint64_t> quantities; // by price
  };

  void add(Order order);
  removal remove(place at, std::uint32_t quantity, bool has_traded);
  removal withdraw(const std::string& id);

  side sides_[2]; // asks and bids
  std::map<std::string, place> ids_;
  std::set<std::pair<std::int64_t, std::string>> expiries_;
  std::uint64_t arrivals_ = 0;
  std::uint64_t sequence_ = 0;
  std::uint64_t placed_ = 0;
};

} // namespace exchange
