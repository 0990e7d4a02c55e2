#pragma once

#include <troupe/actors/member/shutdown_sequence.hpp>
#include <troupe/runtime/node/node_parts.hpp>

namespace troupe {

/// Takes a node out of its cluster, and reports what it leaves behind.
///
/// Threads: the one that stops the node; `left_behind` on any.
class graceful_shutdown final : private shutdown_sequence::ports {
public:
  explicit graceful_shutdown(node_parts& node) : node_(node) {}

  bool leave(node::stop_kind how);
  void say_goodbye();
  void stop_core();
  /// Runs a step of the stop on another thread, and leaves that behind after
  /// `stop_deadline`, or `least` if that is longer. Returns false then.
  bool await(const char* what, std::function<void()> step,
             boot_time least = std::chrono::seconds{10});
  bool await_disk(const char* what, std::function<void()> step) {
    return await(what, std::move(step), std::chrono::seconds{30});
  }
  /// Waits for the functions of effects and mirrors, and for reads ahead.
  void await_functions();
  /// A thread has missed its deadline and may still use the node, whose parts
  /// must therefore never be destroyed.
  bool has_hung_threads() const;
  /// The same for any node that this process has had.
  static bool process_has_hung_threads();
  bool await_actors();
  failure left_behind() const;

private:
  bool is_alone() override;
  void begin_repair_wait() override;
  bool has_damage() override {
    return !node_.health.damage.unrepaired().empty();
  }
  void stop_serving_clients() override;

  boot_time deadline(boot_time least) const;
  void abandon(const std::string& what);
  void warn_of_broken_quorum() const;
  void tell_of_saved(const departing& end) const;
  void tell_of_unsaved(const departing& end) const;

  node_parts& node_;
  std::vector<std::string> hung_; // guarded by the node's mutex
};

} // namespace troupe
