#pragma once

#include <functional>
#include <span>

#include <troupe/cluster/call/stream_handle.hpp>
#include <troupe/proto/topic.pb.h>

namespace troupe::topics {

/// Takes one portion for a subscriber that is no actor. It must not block, and
/// runs on any thread, also inside `resume`. An item of the kind END is the
/// last.
using item_callback =
    std::function<void(std::span<const proto::TopicItem* const>)>;

using count_callback = std::function<void(const proto::TopicCount&)>;

} // namespace troupe::topics
