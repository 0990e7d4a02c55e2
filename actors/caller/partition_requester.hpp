#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <troupe/actors/caller/open_requests.hpp>
#include <troupe/cluster/entity/format/request_kind.hpp>

namespace troupe {

/// Reads a response that is a `std::string` or an error.
void complete_with_bytes(caf::type_erased_tuple& reply,
                         const calls::completion& done);

/// Sends troupe's own requests to single partitions, without retries: the
/// batches of clients, queries and polls. They have the form `("", kind,
/// bytes)`, and their replies are bytes too.
///
/// Threads: any. Completions run on the event loop.
class partition_requester {
public:
  explicit partition_requester(data_plane& plane);

  /// `done` runs once, and may be empty.
  void request(std::string_view region, partition_id partition,
               entities::request_kind kind, std::string bytes,
               calls::completion done);
  void stop() { open_.stop(); }
  event_loop& loop() { return open_.loop(); }

private:
  data_plane& plane_;
  open_requests open_;
};

} // namespace troupe
