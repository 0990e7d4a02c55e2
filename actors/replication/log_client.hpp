#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include <caf/actor_control_block.hpp>

namespace troupe::replication {

/// A partition actor as replication sees it. All functions may run on any
/// thread.
class log_client {
public:
  /// Belongs to the `entry_buffer`: its serial, and the position in it.
  std::pair<std::uint64_t, std::size_t> open_batch;

  virtual void prefetch_for_commit() const = 0;
  /// Actors that receive output are scheduled on `context`.
  virtual void committed(std::uint64_t index, caf::execution_unit* context) = 0;
  /// The log is unreadable, so a new snapshot must replace it.
  virtual void request_snapshot() = 0;

  // For a standby.
  virtual void load_replica() = 0;
  virtual void follow(std::string records) = 0;
  /// The bytes that `follow` has queued.
  virtual std::size_t backlog() const = 0;
  virtual void stop_following() = 0;

protected:
  ~log_client() = default;
};

/// The actor keeps the client alive.
struct log_client_ptr {
  caf::strong_actor_ptr actor;
  log_client* client = nullptr;

  explicit operator bool() const { return client != nullptr; }
  log_client* operator->() const { return client; }
};

} // namespace troupe::replication
