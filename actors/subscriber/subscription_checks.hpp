#pragma once

#include <string_view>

#include <troupe/actors/plane/data_plane.hpp>
#include <troupe/cluster/topic/subscription.hpp>

/// What every hub of a node must check.
namespace troupe::topics {

failure above_limit(errc code, const char* what, std::size_t bytes,
                    std::size_t limit);
/// Why the region's subscriptions must end.
failure check_region(const region_plane& region);
/// Why a hub that has `count` subscriptions refuses this one.
failure check_subscription(const data_plane& plane, const region_plane& region,
                           std::string_view key, const subscription& one,
                           std::size_t count);
/// As `hub_environment::layout_of`.
key_layout usable_layout(const data_plane& plane, const region_plane& region);

} // namespace troupe::topics
