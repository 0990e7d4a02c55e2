#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include <boost/smart_ptr/intrusive_ptr.hpp>
#include <boost/smart_ptr/intrusive_ref_counter.hpp>

namespace troupe::topics {

class hub_session;
struct topic;

/// One subscriber of one key, on the subscriber's node. The owner of the hub
/// derives from it, and adds the way to the subscriber.
class subscription : public boost::intrusive_ref_counter<subscription> {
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

  bool is_live_ = false;
  bool has_joined_ = false; // the partition may know it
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
  const std::string* key = nullptr;
  std::map<std::uint64_t, subscription_ptr> by_actor{};
  std::size_t run = 0; // while an answer is delivered: an index, counted from 1
};

} // namespace troupe::topics
