#pragma once

#include <cstddef>
#include <cstdint>
#include <mutex>
#include <string>
#include <string_view>

#include <troupe/actors/caller/event_loop.hpp>
#include <troupe/actors/plane/data_plane.hpp>
#include <troupe/cluster/call/call.hpp>
#include <troupe/cluster/call/ticket_table.hpp>
#include <troupe/cluster/entity/format/request_kind.hpp>

namespace troupe {

/// Reads a response that is a `std::string` or an error.
void complete_with_bytes(caf::type_erased_tuple& response,
                         const calls::completion& done);

/// The tickets of the requests that no actor has made: typed asks, and troupe's
/// own requests to partitions. None is retried. Each completion runs once: with
/// its response, at its timeout, or when this stops. Its exception is reported,
/// and affects no other request.
///
/// Threads: any. Completions run on the event loop.
class open_requests final : public sent_tickets {
public:
  using response_reader = void(caf::type_erased_tuple& response,
                               const calls::completion& done);

  explicit open_requests(data_plane& plane,
                         response_reader* read = complete_with_bytes);

  /// Sends `message` with a new ticket. `to` may be null, and `done` empty.
  void send(region_plane* to, partition_id partition,
            caf::mailbox_element_ptr message, overload mode, boot_time timeout,
            calls::completion done, time_limit limit = {});
  /// The same for a batch, query or poll of entities: `("", kind, bytes)`.
  void request(std::string_view region, partition_id partition,
               entities::request_kind kind, std::string bytes,
               calls::completion done);

  /// `done` may be empty. The request counts as one of `user` in `shares`. With
  /// a stream, the caller holds a slot's lock, and calls `watch` after that.
  caf::message_id add(boot_time deadline, calls::completion&& done,
                      shared_limit::user user = {}, const sent_on& stream = {});
  /// Makes sure that the deadline is checked. Setting a timer may block.
  void watch(boot_time deadline) {
    if (deadline < next_check_.load(std::memory_order_relaxed))
      check_at(std::unique_lock{mutex_}, deadline);
  }
  /// After `add`, true means that the request must be passed to `fail`.
  bool is_stopped() const { return is_stopped_; }
  bool forget_stream(std::uint64_t ticket) override;
  std::vector<std::uint64_t>
  forget_streams(const std::function<bool(const sent_on&)>& which) override;
  const shared_limit& shares() const { return shares_; }
  /// For a request that was not sent.
  void fail(caf::message_id id, failure why);
  /// The same for one that was not added.
  void fail(calls::completion done, failure why);

  std::size_t size() const { return size_.load(std::memory_order_relaxed); }
  void stop();
  event_loop& loop() { return loop_; }
  data_plane& plane() const { return plane_; }

private:
  struct entry {
    boot_time deadline{0};
    calls::completion done{};
    shared_limit::user user{};
    sent_on stream{};
  };

  template <class F>
  void contain(F callback);
  calls::completion take(std::uint64_t id);
  void complete(std::uint64_t id, std::string_view payload);
  void check_at(std::unique_lock<small_mutex> guard, boot_time due);
  void expire(boot_time now, const char* why);

  data_plane& plane_;
  response_reader* read_;
  std::atomic<std::size_t> size_{0};
  shared_limit shares_;
  std::atomic<bool> is_stopped_{false};
  std::atomic<boot_time> next_check_{boot_time::max()}; // of the deadlines
  small_mutex mutex_; // guards `open_`, and changes of the two above
  ticket_table<entry> open_;
  event_loop loop_; // last, so that no completion outlives the table
};

} // namespace troupe
