#pragma once

#include <cstddef>
#include <memory>
#include <utility>

#include <caf/fwd.hpp>
#include <caf/message_id.hpp>

#include <troupe/cluster/call/ask_chain.hpp>
#include <troupe/cluster/call/time_limit.hpp>

namespace troupe {

class message_runner;
struct open_command;

/// The message that a partition's handler works for. The completions of its
/// typed asks continue with a copy.
struct request_context {
  time_limit limit{};
  ask_chain chain{};
  const caf::actor_control_block* caller = nullptr; // only compared
  caf::message_id id{};
  /// The handler can reply after it has returned.
  bool replies_later = true;
  /// A typed handler has ended with an error.
  bool has_failed = false;
  /// That error is a rejection.
  bool is_rejected = false;
  /// A routed message or a timer of a key has led to this work.
  bool is_caused = false;
  /// The firing of a timer that it works for; 0: none.
  std::uint64_t timer = 0;
  /// Null unless `once` covers the message.
  std::shared_ptr<open_command> command{};
};

/// What a routed message takes of its router's limits.
struct message_credit {
  node_start router{}; // none: this node's
  std::size_t payload_bytes = 0;
};

/// Spans one message of a partition on this thread.
class request_scope {
public:
  request_scope() : outer_(std::exchange(innermost_, this)) {}
  ~request_scope() { innermost_ = outer_; }
  request_scope(const request_scope&) = delete;
  request_scope& operator=(const request_scope&) = delete;

  /// Null outside handlers.
  static request_scope* current() { return innermost_; }

  request_context request;
  /// Null unless it is due when the handler returns. One that waits takes it.
  const message_credit* credit = nullptr;
  /// Set while the message has neither stages nor an entry in the ledger. A
  /// promise needs both; see `message_runner::track`.
  message_runner* untracked = nullptr;

private:
  static inline thread_local constinit request_scope* innermost_ = nullptr;
  request_scope* outer_;
};

} // namespace troupe
