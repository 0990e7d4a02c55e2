#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include <troupe/cluster/entity/format/entity_type.hpp>
#include <troupe/proto/client.pb.h>

namespace troupe::clients {

/// Of a clock that cannot be set, and that runs while the machine sleeps.
using time = std::chrono::nanoseconds;
using link_id = std::uint64_t;  // a connection; 0: none
using watch_id = std::uint64_t; // chosen by the owner of the core

/// The effects of a `client_core`. None of them may call the core.
class ports {
public:
  /// Opens a connection. The core then hears of its frames and of its end.
  virtual void dial(link_id link, const std::string& address) = 0;
  virtual void send(link_id link, std::string frame) = 0;
  virtual void close(link_id link) = 0;
  /// Once for each call. `bytes` is its `bytes()` when it was added.
  virtual void finished(entities::call& request, std::size_t bytes,
                        const entities::outcome& result) = 0;
  /// Of a subscription. It ends like a watch.
  virtual void published(watch_id, const v1::Item&) {}
  /// An error ends the watch.
  virtual void watched(watch_id watch, bool stored,
                       const entities::outcome& state) = 0;
  /// Its latest state may be out of date, or is current again.
  virtual void stale_changed(watch_id, bool /*is_stale*/) {}

protected:
  ~ports() = default;
};

/// The pause before a request is repeated.
inline time retry_pause(unsigned failures) {
  return entities::backoff(failures, std::chrono::milliseconds{5},
                           std::chrono::milliseconds{500});
}

} // namespace troupe::clients
