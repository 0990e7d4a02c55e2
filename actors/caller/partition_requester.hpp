#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <troupe/actors/caller/open_requests.hpp>

namespace troupe {

/// Sends troupe's own requests to single partitions, without retries: the
/// batches of clients, queries and polls. They have the form `("", version,
/// bytes)`, and their replies are bytes too.
///
/// Threads: any. Completions run on the event loop.
class partition_requester {
public:
  explicit partition_requester(data_plane& plane);

  /// `done` runs once, and may be empty. `version` is one of those in
  /// cluster/entity/batch.hpp.
  void request(std::string_view region, partition_id partition,
               std::uint8_t version, std::string bytes, calls::completion done);
  void stop() { open_.stop(); }
  event_loop& loop() { return open_.loop(); }

private:
  data_plane& plane_;
  open_requests open_;
};

} // namespace troupe
