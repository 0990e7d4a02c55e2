#pragma once

#include <troupe/cluster/entity/objects/object_keeper.hpp>

namespace troupe::entities {

/// One handler's changes to the object of its entity. Events apply at once, so
/// without a commit the keeper must build the object again.
class object_changes final : public object_access {
public:
  /// Adds the size of each event to `output_bytes`.
  object_changes(object_keeper& keeper, object_environment& environment,
                 store& data, const std::string& key, std::size_t& output_bytes)
      : keeper_(keeper),
        environment_(environment),
        data_(data),
        key_(key),
        output_bytes_(output_bytes) {}

  /// Discards the previous changes.
  void begin();

  object& get() override;
  void begin_event(std::string_view type, std::string_view event) override;
  void end_event() override { is_applying_ = false; }
  /// The object starts anew.
  void erase();

  /// Follows a handler that has succeeded. Throws if an `apply` has not ended.
  void end_handler();
  /// Discarding these changes would cost the load of a large object.
  bool are_costly() const {
    return used_ && used_->is_ahead && used_->is_large;
  }
  /// An `event_list`, which `load` takes after `begin`.
  const std::string& events() const { return events_.bytes; }
  void load(std::string_view events) { events_.bytes = events; }
  void commit(bool erases);
  /// Instead of that, if a plain state replaces the object.
  void forget() { keeper_.forget(key_); }

  /// The partition is full, so events are refused before they apply.
  bool refuses_events = false;

private:
  void check() const;

  object_keeper& keeper_;
  object_environment& environment_;
  store& data_;
  const std::string& key_;
  std::size_t& output_bytes_;
  object_keeper::entry* used_ = nullptr;
  /// One for each `erase`. The handler may still refer to earlier ones.
  std::vector<std::unique_ptr<object>> replacements_;
  bool is_erased_ = false; // and has no replacement yet
  bool is_applying_ = false;
  event_list events_;
  std::optional<std::chrono::nanoseconds> first_event_at_;
};

} // namespace troupe::entities
