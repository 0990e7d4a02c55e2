#pragma once

#include <memory>
#include <string>
#include <string_view>

#include <troupe/actors/partition/event_handlers.hpp>
#include <troupe/proto/keep.pb.h>

namespace troupe {
class partition_runtime;
}

namespace troupe::replication {

/// Applies events through the `on_event` handlers, and encodes the events of
/// the current message as a `KeptEvents`.
///
/// Threads: the partition's.
class event_batch {
public:
  using message = google::protobuf::Message;

  explicit event_batch(partition_runtime& self) : self_(self) {}

  event_handlers& handlers() { return handlers_; }
  const event_handlers& handlers() const { return handlers_; }
  /// Throws if the event has no handler. Inside `on_event` it may be null.
  const event_handlers::entry* handler_for(const message& event) const;

  /// An exception leaves the batch unchanged.
  void add(const std::string& key, const message& event);
  void add(const proto::KeptCommand& command);
  bool has_room_for(const proto::KeptCommand& command) const;
  void add(const proto::StreamPlace& place);
  void add_topics(std::string_view saved);
  /// A note is a change of the runtime's own. It is logged like an event, but
  /// an exception after it does not restart the actor.
  void add_note(const proto::KeptEvents& part);
  bool has_notes() const { return notes_ != nullptr; }
  /// Ends the batch: makes the notes a part of `bytes`.
  void append_notes();
  std::string_view bytes() const { return bytes_; }
  /// Notes do not count.
  bool empty() const { return bytes_.empty(); }
  void clear();

  /// Also applies the events that the handler adds.
  void apply(const event_handlers::entry& handler, const std::string& key,
             const message& event);
  void apply_from(std::size_t offset);
  void replay(const proto::KeptEvents& entry) { apply_all(entry, true); }
  /// `persist` for a region that is not durable, with the same order of events.
  void apply_only(const std::string& key, const message& event);

  /// A handler has thrown, so the state may be partly changed.
  bool is_torn() const { return is_torn_; }
  /// An event since the last snapshot has fields of a later program.
  bool has_unknown_fields = false;

private:
  void run(const event_handlers::entry& handler, const std::string& key,
           const message& event);
  void apply_all(const proto::KeptEvents& entry, bool is_replay);
  std::size_t size() const {
    return bytes_.size() + (notes_ ? notes_->size() : 0);
  }
  void check_fields(const message& event);

  bool is_torn_ = false;
  partition_runtime& self_;
  event_handlers handlers_;
  std::string bytes_;
  std::unique_ptr<std::string> notes_;
};

} // namespace troupe::replication
