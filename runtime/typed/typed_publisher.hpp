#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <caf/message_handler.hpp>

#include <troupe/actors/partition/partition.hpp>
#include <troupe/proto/topic.pb.h>

/// The untyped side of a `typed_partition` that publishes.
namespace troupe::detail {

void publish(partition& self, std::string_view key,
             const google::protobuf::Message& message, const Address* to);
void each_subscriber(
    const partition& self, std::string_view key, std::string_view type,
    const std::function<void(const Address&, std::string_view request)>& visit);
std::size_t subscriber_count(const partition& self, std::string_view key);
std::vector<std::string> subscribed_keys(const partition& self);

/// Makes the partition a publisher. `on_change` gets the joins and leaves of
/// the subscribers with these types of requests.
void start_publisher(
    partition& self, const std::vector<std::string_view>& types,
    std::function<void(const proto::PresenceChange&)> on_change);
/// Takes the requests of hubs, except for joins.
caf::message_handler session_handler(partition& self);

/// The response to a join whose handler must not run.
std::optional<caf::message> refuse_join(partition& self,
                                        const proto::TopicJoin& join,
                                        const std::string& key);
/// Adds the subscriber unless its handler's `response` is an error. Returns the
/// response for the hub.
caf::message finish_join(partition& self, const proto::TopicJoin& join,
                         const std::string& key,
                         const google::protobuf::Message& request,
                         caf::message response);

} // namespace troupe::detail
