#pragma once

#include <cstdint>
#include <mutex>
#include <optional>
#include <vector>

#include <caf/actor.hpp>
#include <caf/allowed_unsafe_message_type.hpp>

#include <troupe/cluster/map/cluster_view.hpp>
#include <troupe/proto/map.pb.h>

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::cluster_view)

namespace troupe {

/// The actors that receive a node's events, as `(event)` or `(view, event)`.
///
/// Each gets the events in order, or one event of the kind `gap` in place of
/// several. None slows the sender.
///
/// Threads: any.
class event_receivers {
public:
  using optional_view = std::optional<cluster_view>;

  /// A receiver with this many unhandled messages misses further events.
  static constexpr int backlog_max = 4096;

  /// With a view, it first gets that with an empty event. Has no effect for a
  /// known actor, or after `end`.
  void add(const caf::actor& who, const optional_view& view = {});
  void send(const proto::Event& event, const optional_view& view = {});
  /// The node itself has missed this many events, up to this number.
  void skip(std::uint64_t count, std::uint64_t last_seq,
            const optional_view& view = {});

  /// The destructors of actors may run in these two.
  void drop_ended();
  /// Must precede the end of the actor system, because the receivers' mailboxes
  /// refer to actors of this class.
  void end();

private:
  class sender;

  std::mutex mutex_;
  std::vector<caf::strong_actor_ptr> senders_; // one for each receiver
  bool has_ended_ = false;
};

} // namespace troupe
