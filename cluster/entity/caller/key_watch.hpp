#pragma once

#include <functional>
#include <memory>
#include <string>

#include <troupe/cluster/call/stream_handle.hpp>
#include <troupe/cluster/map/error.hpp>

namespace troupe::entities {

/// A committed state of an entity, or the error that has ended a watch.
struct watched_state {
  errc code = errc::none;
  bool stored = false;
  std::string bytes{}; // the state, or the text of the error
};

using watched_state_ptr = std::shared_ptr<const watched_state>;
using watch_callback = std::function<void(watched_state_ptr)>;

/// Delivers the current state, and one later state after each `resume`.
class key_watch : public calls::stream_handle {
public:
  /// The entity's partition does not answer, so changes may be missing.
  virtual bool is_stale() = 0;
};

} // namespace troupe::entities
