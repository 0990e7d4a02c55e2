#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <string_view>

#include <troupe/actors/entity/event_loop.hpp>
#include <troupe/actors/plane/data_plane.hpp>
#include <troupe/cluster/entity/call.hpp>

namespace troupe::entities {

/// Sends single requests to the hosts of entities, without retries: the batches
/// of clients, queries and polls.
///
/// Threads: any. Completions run on the event loop.
class partition_requester {
public:
  partition_requester(caf::actor_system& system, data_plane& plane);

  /// `done` runs once, and may be empty. `version` is one of those in
  /// batch.hpp.
  void request(std::string_view region, partition_id partition,
               std::uint8_t version, std::string bytes, completion done);
  void stop();
  event_loop& loop() { return loop_; }

private:
  struct open_request {
    boot_time deadline;
    completion done;
  };

  void on_reply(std::uint64_t id, caf::type_erased_tuple& reply);
  void finish(std::uint64_t id, const outcome& result);
  void expire(boot_time now);

  data_plane& plane_;
  std::mutex mutex_;                           // guards all but `loop_`
  std::map<std::uint64_t, open_request> open_; // the deadlines ascend too
  std::uint64_t last_id_ = 0;
  bool has_timer_ = false;
  bool stopped_ = false;
  event_loop loop_;
};

} // namespace troupe::entities
