#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include <boost/intrusive/set.hpp>
#include <boost/smart_ptr/intrusive_ptr.hpp>
#include <boost/smart_ptr/intrusive_ref_counter.hpp>

namespace troupe::topics {

class hub_session;
struct topic;

/// One subscriber of one key, on the subscriber's node. The owner of the hub
/// derives from it, and adds the way to the subscriber.
class subscription : public boost::intrusive::set_base_hook<
                         boost::intrusive::optimize_size<true>>,
                     public boost::intrusive_ref_counter<subscription> {
public:
  /// `request_type` has static storage.
  subscription(std::uint64_t subscriber, std::string_view request_type,
               std::string request_bytes)
      : actor(subscriber),
        type(request_type),
        request(std::move(request_bytes)) {}
  virtual ~subscription() = default;

  bool has_ended() const { return topic_ == nullptr; }
  /// It has had its welcome, and no gap since.
  bool is_live() const { return is_live_; }

private:
  friend class hub_session;
  friend class topic_hub;
  friend struct subscription_name;

  bool needs_welcome() const { return !is_live_ || repeats_; }

  bool is_live_ : 1 = false;
  bool has_joined_ : 1 = false;  // the partition may know it
  bool has_failed_ : 1 = false;  // its last join
  bool repeats_ : 1 = false;     // it is live, and awaits another welcome
  std::uint32_t place_ : 28 = 0; // among its topic's members
  topic* topic_ = nullptr;
  std::uint64_t id_ = 0;

public:
  const std::uint64_t actor; // the number in its address
  const std::string_view type;
  const std::string request;
};

using subscription_ptr = boost::intrusive_ptr<subscription>;

/// One key with its subscribers on this node. An actor is there at most once.
struct topic {
  hub_session* session = nullptr;
  std::string_view region{};
  const std::string* key = nullptr;
  std::vector<subscription_ptr> members{};
  std::size_t run = 0; // while an answer is delivered: an index, counted from 1
};

/// The order keeps an actor's subscriptions together.
struct subscription_name {
  using type = std::tuple<std::uint64_t, std::string_view, std::string_view>;
  /// The actor, the key and the region.
  type operator()(const subscription& one) const {
    return {one.actor, *one.topic_->key, one.topic_->region};
  }
};

/// All subscriptions of a node. Their topics own them.
using subscription_index =
    boost::intrusive::set<subscription,
                          boost::intrusive::key_of_value<subscription_name>>;

} // namespace troupe::topics
