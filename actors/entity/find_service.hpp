#pragma once

#include <deque>
#include <string>

#include <troupe/actors/caller/open_requests.hpp>
#include <troupe/cluster/entity/format/records.hpp>
#include <troupe/proto/view.pb.h>

namespace troupe::entities {

/// Answers queries for all partitions that this node has of a region. Only a
/// few run at a time, so that they leave room for calls in the mailboxes.
///
/// Threads: any. Completions run on the event loop of `requests`.
class find_service {
public:
  find_service(open_requests& requests, const data_plane& plane)
      : requests_(requests), plane_(plane) {}

  /// `region` has static storage.
  void gather(std::string_view region, std::string_view request,
              completion done);

private:
  struct waiting_query {
    proto::IndexQuery query;
    completion done;
    boot_time deadline;
  };

  struct region_queries {
    std::size_t running = 0;
    std::deque<waiting_query> waiting;
  };

  void start_next(std::string_view region);

  open_requests& requests_;
  const data_plane& plane_;
  std::map<std::string_view, region_queries> regions_; // used on the loop
};

} // namespace troupe::entities
