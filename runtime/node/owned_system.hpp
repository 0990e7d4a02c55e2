#pragma once

#include <functional>
#include <memory>

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>

namespace troupe {

/// The actor system of a node whose program has none.
///
/// CAF's destructor waits for the end of every thread that has ever spawned an
/// actor or used a `scoped_actor`. This one waits only for CAF's own threads.
class owned_system {
public:
  explicit owned_system(
      const std::function<void(caf::actor_system_config&)>& configure);
  ~owned_system();
  owned_system(const owned_system&) = delete;
  owned_system& operator=(const owned_system&) = delete;

  caf::actor_system& get() const;
  /// The calling thread no longer delays the release of the system's memory.
  void release_thread() const;

private:
  struct parts;

  std::shared_ptr<parts> parts_;
};

} // namespace troupe
