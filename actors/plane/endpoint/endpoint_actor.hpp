#pragma once

#include <cstddef>

#include <caf/event_based_actor.hpp>

namespace troupe {

/// An actor that contains a `partition_endpoint`. The endpoint is a separate
/// object, so that users' classes neither see nor override its functions. It is
/// stored inline, which saves each message a cache miss.
class endpoint_actor : public caf::event_based_actor {
  friend class partition;
  friend class partition_endpoint;

  explicit endpoint_actor(caf::actor_config& cfg) : event_based_actor(cfg) {}

  alignas(8) mutable std::byte endpoint_storage_[232];
};

} // namespace troupe
