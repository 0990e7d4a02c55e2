#pragma once

#include <string>
#include <vector>

#include <troupe/runtime/call/presence.hpp>
#include <troupe/runtime/entity/entity_base.hpp>

namespace troupe {

/// An entity that has subscribers.
///
///     struct auction : troupe::publishing_entity<auction, Lot> {
///       static constexpr auto name = "auction";
///       using api = troupe::messages<Bid>;
///       using subscriptions = troupe::messages<Follow>;
///       using publishes = troupe::messages<Bid>;
///       Lot on(const Follow&) const { return state(); }
///       void on(const Bid& m) {
///         *edit().add_bids() = m;
///         publish(m);
///       }
///     };
///
/// The handler of a subscription returns the welcome, or rejects. The class may
/// also have handlers for `joined<Follow>` and `left<Follow>`.
template <class Self, class State>
class publishing_entity : public entity<Self, State> {
protected:
  /// Sends the message to this entity's subscribers, if the handler commits.
  /// A `const` handler cannot publish, because a retry would run it again.
  template <class M>
  void publish(const M& message) {
    add_publication({}, message);
  }
  /// The same for one of them, in order with the other publications.
  template <class M>
  void publish_to(const Address& to, const M& message) {
    if (auto bytes = to.SerializeAsString(); !bytes.empty())
      add_publication(std::move(bytes), message);
  }

  /// Those who have subscribed with a request of the type `M`.
  template <class M>
  std::vector<subscriber<M>> subscribers() const {
    static_assert(calls::is_listed<M, calls::subscriptions_of<Self>>,
                  "this message type is not in `subscriptions`");
    std::vector<subscriber<M>> all;
    this->turn_->each_subscriber(
        calls::name_of<M>(), [&](auto& address, auto request) {
          all.push_back(calls::make_notice<subscriber, M>(address, request));
        });
    return all;
  }
  /// Of all types, without listing them.
  std::size_t subscriber_count() const {
    return this->turn_->subscriber_count();
  }

private:
  template <class M>
  void add_publication(std::string to, const M& message) {
    calls::check_publishes<Self, M>();
    this->turn_->publish(std::move(to), calls::name_of<M>(),
                         entities::encode(message));
  }
};

} // namespace troupe
