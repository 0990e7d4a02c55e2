#pragma once

#include <cstdint>
#include <string>

#include <troupe/cluster/map/error.hpp>
#include <troupe/proto/address.pb.h>

/// What troupe tells subscribers and publishers about their subscriptions.
namespace troupe {

/// To a subscriber: publications may be missing here. A new welcome follows.
struct gap {
  std::string region;
};

/// To a subscriber: its subscription or watch is refused, or has ended without
/// its wish. Nothing follows.
struct unsubscribed {
  std::string region;
  errc code = errc::none;
  std::string why;
};

/// A subscriber of a key, which has subscribed with a request of the type `M`.
template <class M>
struct subscriber {
  Address address;
  M request;
};

/// To a publisher: it has a new subscriber.
template <class M>
struct joined : subscriber<M> {};

enum class leave_reason : std::uint8_t {
  unsubscribed = 1,
  exited = 2,
  /// Its node is down, silent or too slow. If it lives, it joins again.
  lost = 3,
};

/// To a publisher: a subscriber is gone.
template <class M>
struct left : subscriber<M> {
  leave_reason reason = leave_reason::unsubscribed;
};

} // namespace troupe
