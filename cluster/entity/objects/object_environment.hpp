#pragma once

#include <functional>
#include <memory>
#include <string>

#include <troupe/cluster/entity/format/object.hpp>
#include <troupe/cluster/entity/store/record_source.hpp>

namespace troupe::entities {

/// The services that a host of objects needs from its node.
class object_environment {
public:
  /// Runs `work` on another thread, as part of the current `user_code`. Then
  /// runs `done`, if there is one, in a later step of this owner. Work waits
  /// only behind work for about as many `bytes`.
  virtual void run_aside(std::size_t bytes, std::function<void()> work,
                         std::function<void()> done) = 0;
  /// Runs `done` in a later step, once this one is committed.
  virtual void after_commit(std::function<void()> done) {
    run_aside(
        0, [] {}, std::move(done));
  }
  /// For work on another thread. Null unless the region is durable.
  virtual std::unique_ptr<record_source> open_records() = 0;
  /// The current `user_code` must not run, because it has crashed before.
  virtual bool is_blocked() = 0;
  /// A monotonic clock that also advances within a step.
  virtual std::chrono::nanoseconds read_clock() = 0;

  /// Set in simulations. It gets an object, and a function that builds the
  /// object again from its records.
  std::function<void(const std::string& key, const object& live,
                     const std::function<std::unique_ptr<object>()>& replay)>
      check_replay;
  /// One object counts as no more than this, so that it cannot displace all
  /// others.
  std::size_t counted_bytes_max = SIZE_MAX;

protected:
  ~object_environment() = default;
};

} // namespace troupe::entities
