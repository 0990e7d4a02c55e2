#pragma once

#include <cstddef>
#include <cstdint>
#include <mutex>

#include <troupe/actors/caller/event_loop.hpp>
#include <troupe/actors/plane/data_plane.hpp>
#include <troupe/cluster/call/call.hpp>
#include <troupe/cluster/call/ticket_table.hpp>

namespace troupe {

/// Awaits the responses to requests that no actor has made. Each completion
/// runs once: with its response, at its timeout, or when this stops. Its
/// exception is reported, and affects no other request.
///
/// Threads: any. Completions run on the event loop.
class open_requests {
public:
  using response_reader = void(caf::type_erased_tuple& response,
                               const calls::completion& done);

  open_requests(data_plane& plane, response_reader* read);

  /// The sender and the id with which to send a request.
  struct ticket {
    caf::strong_actor_ptr sender; // null: it has stopped, so `fail` the request
    caf::message_id id;
  };
  /// `done` may be empty. The request counts as one of `user` in `shares`.
  ticket add(boot_time deadline, calls::completion done,
             shared_limit::user user = {});
  const shared_limit& shares() const { return shares_; }
  /// For a request that was not sent.
  void fail(caf::message_id id, failure why);
  /// The same for one that was not added.
  void fail(calls::completion done, failure why);

  std::size_t size() const { return size_.load(std::memory_order_relaxed); }
  void stop();
  event_loop& loop() { return loop_; }

private:
  struct entry {
    boot_time deadline{0};
    calls::completion done{};
    shared_limit::user user{};
  };

  template <class F>
  void contain(F callback);
  calls::completion take(std::uint64_t id);
  void check_at(std::unique_lock<std::mutex> guard, boot_time due);
  void expire(boot_time now, const char* why);

  data_plane& plane_;
  response_reader* read_;
  std::atomic<std::size_t> size_{0};
  shared_limit shares_;
  std::mutex mutex_; // guards the next three
  ticket_table<entry> open_;
  boot_time next_check_ = boot_time::max(); // of the deadlines
  bool is_stopped_ = false;
  event_loop loop_;
};

} // namespace troupe
