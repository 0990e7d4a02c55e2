#pragma once

#include <map>
#include <string>
#include <string_view>
#include <utility>

#include <troupe/troupe.hpp>

#include "orders.pb.h"

/// The state of a partition: what each customer has ordered.
struct customers {
  std::map<std::string, orders::Account> accounts;

  void apply(const std::string& name, const orders::Placed& order);
  std::string save() const;
  void load(std::string_view saved);
};

using orders_api =
    troupe::messages<void(orders::Placed), orders::Account(orders::Get)>;

struct customer_region {
  static constexpr auto name = "customer";
  using api = orders_api;
};

struct book_region {
  static constexpr auto name = "book";
  using api = orders_api;
};

/// Serves either region. It knows nothing of NATS: an order may come from any
/// actor, and is forwarded to `next` if there is one.
template <class Region>
class order_counter : public troupe::durable_partition<Region, customers> {
public:
  order_counter(caf::actor_config& cfg, troupe::partition_context context,
                caf::actor next = {})
      : troupe::durable_partition<Region, customers>(cfg, std::move(context)),
        next_(std::move(next)) {}

  /// The empty reply acknowledges the order.
  void on(const std::string& name, const orders::Placed& order) {
    this->persist(name, order);
    if (next_)
      this->send(next_, name, order);
  }

  orders::Account on(const std::string& name, const orders::Get&) const {
    auto& all = this->state.accounts;
    auto found = all.find(name);
    return found == all.end() ? orders::Account{} : found->second;
  }

private:
  caf::actor next_;
};
