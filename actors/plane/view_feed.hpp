#pragma once

#include <mutex>
#include <optional>
#include <span>
#include <vector>

#include <caf/actor.hpp>
#include <caf/allowed_unsafe_message_type.hpp>

#include <troupe/cluster/map/cluster_view.hpp>
#include <troupe/proto/map.pb.h>

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::cluster_view)

namespace troupe {

/// Has a node's newest `cluster_view`, and sends `(view, event)` to observers.
///
/// An observer gets the current view first. It then gets each later event in
/// order, or one event of the kind `gap` in place of several. It never slows
/// the publisher.
///
/// Threads: any.
class view_feed {
public:
  /// An observer with this many unhandled messages misses further events.
  static constexpr int backlog_max = 4096;

  /// `events` lead from the last view to this one.
  void publish(const cluster_view& view, std::span<const proto::Event> events);
  /// The same for a view from a snapshot, whose events are incomplete.
  void skip_to(const cluster_view& view);

  cluster_view current() const;
  /// Has no effect for an actor that observes already, or after `end`.
  void add_observer(const caf::actor& who);
  /// Releases the observers, whose mailboxes refer to this feed's actors.
  void end();

private:
  class observer;

  template <class F>
  void update(const cluster_view& view, F send);

  mutable std::mutex mutex_;
  std::optional<cluster_view> view_; // once the node has joined
  std::vector<caf::strong_actor_ptr> observers_;
  bool has_ended_ = false;
};

} // namespace troupe
