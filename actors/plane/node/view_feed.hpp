#pragma once

#include <span>

#include <troupe/actors/plane/node/event_receivers.hpp>

namespace troupe {

/// Has a node's newest `cluster_view`, and sends `(view, event)` to observers,
/// beginning with the current view.
///
/// Threads: any.
class view_feed {
public:
  /// `events` lead from the last view to this one.
  void publish(const cluster_view& view, std::span<const proto::Event> events);
  /// The same for a view from a snapshot. Returns how many events are missing.
  std::uint64_t skip_to(const cluster_view& view);

  cluster_view current() const;
  void add_observer(const caf::actor& who);
  void end() { observers_.end(); }

private:
  mutable std::mutex mutex_;
  std::optional<cluster_view> view_; // once the node has joined
  event_receivers observers_;
};

} // namespace troupe
