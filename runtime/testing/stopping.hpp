#pragma once

#include <cstdint>

#include <troupe/runtime/node.hpp>
#include <troupe/runtime/node/last_work.hpp>
#include <troupe/runtime/testing/process.hpp>

namespace troupe::testing {

/// What the thread of `node::stop` does, in steps: so several nodes can be at
/// it.
class stopping {
public:
  stopping(process& who, node::stop_kind how, boot_time now);

  /// After each step of the cluster. False: the process is to end.
  bool goes_on(boot_time now);
  bool drains() const { return how_ == node::stop_kind::drain; }

private:
  enum class stage : std::uint8_t { works, serves, relays, goes, says_goodbye };

  boot_time deadline() const;
  bool waits(boot_time now);
  void begin_next(boot_time now);

  process& who_;
  node::stop_kind how_;
  last_work work_;
  stage stage_ = stage::works;
  boot_time until_{0};
};

} // namespace troupe::testing
