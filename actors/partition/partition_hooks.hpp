#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include <troupe/actors/partition/event_batch.hpp>
#include <troupe/actors/plane/endpoint/key_list.hpp>
#include <troupe/cluster/handoff/partition_state.hpp>

namespace troupe {

/// The functions that a program has registered with a partition, and the checks
/// around their calls.
///
/// Threads: the partition's.
class partition_hooks {
public:
  explicit partition_hooks(partition_runtime& self) : self_(self) {}
  void clear();

  std::function<void(epoch)> start;
  std::function<void()> pause;
  std::function<void()> stop;
  std::function<std::string()> save;
  std::function<void(std::string_view)> load;
  /// The previous owner's state until the start ends, and later the saved one.
  partition_state state;
  bool traps_exits = false;

  /// The message that `save` encodes, if that is known.
  const google::protobuf::Message* state_type = nullptr;

  void run_start();
  bool is_in_start() const { return is_in_start_; }

  void run_pause();
  void run_load(std::string_view saved);
  std::string run_save();
  /// In a region that is not durable, `state` includes the feed positions, the
  /// topic table, the records of `once` and the registrations.
  void load_handed_state();
  void save_handed_state();
  replication::event_batch& volatile_events();
  bool has_volatile_events() const {
    return events_ && !events_->handlers().empty();
  }

  void set_keys(std::function<void(const key_changes&)> hook);
  void update_keys();
  void resend_keys();

  void call_after_commit(std::function<void()> callback);
  void run_callback(const std::function<void()>& callback);
  bool has_callbacks() const { return callbacks_ > 0; }

private:
  struct key_listener {
    std::function<void(const key_changes&)> hook;
    std::shared_ptr<const key_weights> known;
    bool needs_all = true;
    bool has_retry_timer = false;
  };

  bool is_in_start_ = false;
  bool is_in_callback_ = false;
  std::uint32_t callbacks_ = 0; // that have not run yet
  partition_runtime& self_;
  std::unique_ptr<key_listener> keys_;
  std::unique_ptr<replication::event_batch> events_;
};

} // namespace troupe
