#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include <troupe/cluster/client/region_directory.hpp>

namespace troupe::clients {

/// The calls that do not travel in batches, and so have no cursor.
///
/// Invariants: [INV-CLIENT-3..4] in README.md.
/// Threads:    none of its own.
class single_calls {
public:
  /// The treatment of a call after an attempt with an unknown outcome.
  enum class kind {
    read,      // it is repeated
    procedure, // it is repeated with the same number or idempotency key
    actor,     // it ends
    deferred,  // it has left its batch with a ticket, and waits again
  };

  single_calls(link_table& links, region_directory& regions, ports& out);

  void add(time now, timed_call&& call, kind is, std::string ticket = {});
  void flush(time now);
  /// An id of a call that has ended is ignored.
  void answered(time now, std::uint64_t id, const entities::outcome& result);
  void tick(time now);
  void fail_all(const failure& why);

private:
  using lane_key = std::pair<region_view*, partition_id>;

  /// The calls to one partition. They change their link only while none is
  /// open, and so keep their order.
  struct lane {
    lane_key key{};
    std::vector<std::uint64_t> unsent{}; // some of them may have ended
    std::size_t calls = 0;
    std::size_t open = 0;
    link_id link = 0;
    unsigned failures = 0;
    time paused_until{};
    std::string error{};
  };
  struct single {
    timed_call call;
    wall_time made_at;
    kind is;
    lane* in;
    std::string ticket;
    bool may_have_run; // an earlier attempt
    bool is_open = false;
  };

  void queue(lane& in, std::uint64_t id);
  bool try_send(time now, lane& in);
  void send(time now, std::uint64_t id, single& one);
  void finish(std::uint64_t id, const entities::outcome& result);
  void give_up(std::uint64_t id, errc code, std::string text);
  std::vector<std::uint64_t> due_until(time limit);

  link_table& links_;
  region_directory& regions_;
  ports& out_;
  std::map<std::uint64_t, single> calls_;
  std::map<lane_key, lane> lanes_;
  std::vector<lane*> waiting_; // those whose `unsent` is not empty
  std::uint64_t last_id_ = 0;
  time next_deadline_ = time::max(); // no call expires earlier
};

} // namespace troupe::clients
