#pragma once

#include <span>
#include <string_view>

#include <troupe/actors/plane/data_plane.hpp>
#include <troupe/actors/subscriber/subscriber.hpp>

namespace troupe::topics {

/// `(key, message)`, or only the message for a singleton. Empty, and a dead
/// letter, if this program cannot read it.
caf::message decode_for_actor(data_plane& plane, const region_plane& region,
                              std::string_view key, std::string_view type,
                              std::string_view bytes);

/// The same for any item of a subscription.
caf::message message_for(data_plane& plane, const region_plane& region,
                         std::string_view key, const proto::TopicItem& item);

/// Decodes each item once, and only in the forms that these subscribers need.
boost::intrusive_ptr<batch>
make_batch(data_plane& plane, const region_plane& region, std::string_view key,
           std::span<const proto::TopicItem* const> items,
           std::span<subscription* const> to, const context_ptr& context);

} // namespace troupe::topics
