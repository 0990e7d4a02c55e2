#pragma once

#include <atomic>
#include <cstdint>
#include <limits>
#include <map>
#include <mutex>
#include <optional>
#include <utility>

#include <boost/container/vector.hpp>
#include <caf/actor_control_block.hpp>
#include <caf/message_id.hpp>

#include <troupe/actors/plane/message/node_path.hpp>
#include <troupe/actors/scheduling/small_mutex.hpp>
#include <troupe/cluster/ids.hpp>
#include <troupe/cluster/prefetch.hpp>

namespace troupe {

/// What a partition owes others: answers to the requests that it began, and to
/// other nodes' routers how many of their messages it is done with.
///
/// Threads: any, as answers may come from other actors; what begins and what is
///          done is written by the partition's own.
class ledger {
public:
  /// Of 16 bytes, as there may be a million ledgers.
  template <class T>
  using list = boost::container::vector<
      T, void,
      boost::container::vector_options_t<
          boost::container::stored_size<std::uint32_t>>>;

  struct request {
    caf::strong_actor_ptr source;
    caf::message_id mid;
    // Nodes that it passed; none: its handler has not returned.
    node_path path;
    std::uint32_t began = 0; // in seconds, of any clock
  };
  /// Messages of another node's router that were done here, until now.
  struct tally {
    node_start router;
    std::uint64_t messages = 0;
    std::uint64_t bytes = 0;
  };

  void begin(const caf::strong_actor_ptr& source, caf::message_id mid,
             std::uint32_t now = 0);

  /// The handler of the last one has returned. If there was no answer, one may
  /// come yet, or somebody else be asked: `path` says which nodes it passed.
  template <class F>
  void returned(const caf::actor_control_block* source, caf::message_id mid,
                F path) {
    if (open() == 0)
      return;
    std::lock_guard guard{mutex_};
    if (!requests_.empty() && requests_.back().source.get() == source
        && requests_.back().mid == mid)
      requests_.back().path = path();
  }

  struct ended {
    bool found = false; // else it was answered already
    bool last = false;  // none is open any more, and that is waited for
    node_path path;
    caf::strong_actor_ptr source{}; // who asked
  };
  ended end(const caf::actor_control_block* source, caf::message_id mid);

  /// It is not answered yet.
  bool has(const caf::actor_control_block* source, caf::message_id mid);
  /// More than `count` open ones have begun in that second or later.
  bool has_more_since(std::uint32_t second, std::size_t count);

  /// A message will begin soon. Only the partition's thread reallocates.
  void warm() const { prefetch(tallies_.data()); }

  std::uint32_t open() const { return open_.load(std::memory_order_acquire); }
  /// From now on `end` says which one was the last, or not any more.
  void wait_for_last(bool waits = true);
  /// All that are open, or those that began before that second.
  list<request>
  take_open(std::uint32_t before = std::numeric_limits<std::uint32_t>::max());

  /// The tally, and whether it is the first one since they were taken.
  struct counted {
    tally sum;
    bool first = false;
  };
  counted done(const node_start& router, std::uint64_t bytes);
  list<tally> take_tallies();

private:
  // Requests that were too many to be searched.
  struct backlog {
    using name = std::pair<std::uint64_t, const caf::actor_control_block*>;
    struct entry {
      std::uint64_t turn = 0;
      request what;
    };
    std::multimap<name, entry> all;
    std::uint64_t turns = 0;
  };

  void put_aside();
  std::optional<request> take_earlier(const backlog::name& name);
  void count();

  list<request> requests_; // the latest, in their order
  rare<backlog> earlier_;
  list<tally> tallies_;
  std::atomic<std::uint32_t> open_{0};
  small_mutex mutex_; // guards all but `open_`
  bool awaited_ = false;
};

} // namespace troupe
