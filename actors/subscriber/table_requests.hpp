#pragma once

#include <optional>
#include <string>

#include <troupe/actors/caller/open_requests.hpp>
#include <troupe/cluster/topic/hub_session.hpp>
#include <troupe/cluster/topic/outsider.hpp>

/// Requests to the topic tables of partitions.
///
/// Threads: the event loop of `requests`, on which the completions run too.
namespace troupe::topics {

void send_to_table(open_requests& requests, hub_request&& request,
                   calls::completion done);
/// Sums the subscribers of all partitions, or of one key.
void count_in_tables(open_requests& requests, const region_plane& region,
                     const std::optional<std::string>& key,
                     count_callback done);

} // namespace troupe::topics
