#pragma once

#include <optional>
#include <string>

#include <troupe/actors/caller/open_requests.hpp>
#include <troupe/cluster/topic/hub_session.hpp>
#include <troupe/cluster/topic/outsider.hpp>

namespace troupe::topics {

/// Sends requests to the topic tables of partitions, without retries.
///
/// Threads: its event loop, on which the completions run too.
class table_requester {
public:
  explicit table_requester(data_plane& plane);

  void send(hub_request&& request, calls::completion done);
  /// Sums the subscribers of all partitions, or of one key.
  void count(const region_plane& region, const std::optional<std::string>& key,
             count_callback done);
  void stop() { open_.stop(); }
  event_loop& loop() { return open_.loop(); }

private:
  struct census;

  void send(const partition_name& to, caf::mailbox_element_ptr message,
            overload mode, boot_time timeout, calls::completion done);
  void count_next(const std::shared_ptr<census>& state);

  data_plane& plane_;
  open_requests open_;
};

} // namespace troupe::topics
