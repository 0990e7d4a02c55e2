#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>

#include <caf/scheduled_actor.hpp>

namespace troupe {

/// Messages that were skipped while an actor awaited an answer. CAF offers all
/// of them again behind each message, which is quadratic if each handler awaits
/// something. Here they stay out of the queue while the answer cannot be among
/// them, and come back one at a time.
///
/// Invariants: the order is CAF's. While it `feeds`, that is the queue's cache,
///             the queue (one message), `seen_`, `unseen_`, and nothing may be
///             fetched into the queue. Else it is `seen_`, the cache, the
///             queue.
/// Threads:    the actor's own.
class skipped_mail {
public:
  using queue = caf::scheduled_actor::normal_queue;

  /// Fewer skipped messages are left to CAF.
  static constexpr std::size_t many = 32;

  explicit skipped_mail(queue& of)
      : queue_(of), seen_(of.policy()), unseen_(of.policy()) {}

  bool feeds() const { return feeds_; }

  /// Before each message: the cache has all that is in front of it.
  void offered();
  /// In the queue and its cache.
  std::size_t queued() const {
    return queue_.total_task_size() + queue_.cache().total_task_size();
  }
  /// Behind a handler, before which so many were `queued`: one that asks for
  /// the size of its mailbox fetches all the same.
  void put_back_fetched(std::size_t had);
  /// `can_wait`: it would be skipped under any await but its own.
  void skipped(caf::message_id which, bool can_wait);
  /// A message is done, and the actor awaits this answer now.
  void awaits(caf::message_id answer);
  /// A message is done, and it awaits none; `did`: it did until then.
  void goes_on(bool did);
  /// All is in the queue or its cache again, to be offered anew.
  void give_back();
  /// From now on others fetch into the queue.
  void end();

private:
  static constexpr auto unknown = std::numeric_limits<std::uint64_t>::max();

  void take_all(queue::cache_type& to);
  void gather();
  void feed();

  queue& queue_;
  queue::cache_type seen_;
  queue::cache_type unseen_;
  std::uint64_t last_answer_ = unknown; // no skipped one has a greater number
  std::size_t fed_ = 0;                 // and done, since the last await
  bool feeds_ = false;
  bool ended_ = false;
};

} // namespace troupe
