#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include <caf/actor_control_block.hpp>
#include <caf/message.hpp>

#include <troupe/cluster/trace/trace_context.hpp>
#include <troupe/nats/feed_source.hpp>

namespace troupe::nats {

/// A message of core NATS.
struct heard_message {
  std::string key;
  std::string payload; // as it travels between nodes
  std::string reply;   // the subject of the answer; empty: nobody waits
  trace_context trace{};
};

/// One subscription: it ends with the partition that has it, which is sent an
/// atom when there are messages.
///
/// In:      `look` and `end`, called by a worker; messages, on a thread of the
///          subscription, which waits when too many are not taken.
/// Threads: any.
class queue_line : public std::enable_shared_from_this<queue_line> {
public:
  queue_line(std::shared_ptr<const feed_source> what, caf::weak_actor_ptr to)
      : what_(std::move(what)), to_(std::move(to)) {}

  /// Subscribes, if there is a server and it has not yet.
  void look();
  /// The server does not allow that, as far as `look` knows.
  bool is_denied() const { return denied_; }
  /// Hears nothing until the next `look`.
  void pause();
  void end();
  /// Nothing more is wanted.
  void silence();

  std::vector<heard_message> take();
  /// What became of a message that somebody waits for.
  void answer(const std::string& to, const caf::message& what) const;

private:
  void on_message(natsMsg* what);

  std::shared_ptr<const feed_source> what_;
  caf::weak_actor_ptr to_;
  natsSubscription* subscription_ = nullptr; // the worker's
  natsConnection* line_ = nullptr;           // that it is of
  std::chrono::steady_clock::time_point subscribed_;
  bool denied_ = false;
  std::mutex mutex_; // guards what follows
  std::condition_variable taken_;
  std::vector<heard_message> heard_;
  bool silent_ = false;
};

} // namespace troupe::nats
