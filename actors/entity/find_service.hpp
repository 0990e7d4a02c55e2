#pragma once

#include <deque>
#include <string>

#include <troupe/actors/caller/partition_requester.hpp>
#include <troupe/cluster/entity/format/records.hpp>

namespace troupe::entities {

/// Answers queries for all partitions that this node has of a region. Only a
/// few run at a time, so that they leave room for calls in the mailboxes.
///
/// Threads: any. Completions run on the requester's event loop.
class find_service {
public:
  explicit find_service(partition_requester& requester)
      : requester_(requester) {}

  /// `region` has static storage.
  void gather(std::string_view region, std::string query, completion done);

private:
  struct region_queries {
    std::size_t running = 0;
    std::deque<std::pair<std::string, completion>> waiting;
  };

  void start_next(std::string_view region);

  partition_requester& requester_;
  std::map<std::string_view, region_queries> regions_; // used on the loop
};

} // namespace troupe::entities
