#include <troupe/actors/subscriber/subscription_checks.hpp>

#include <algorithm>
#include <string>

#include <troupe/cluster/topic/limits.hpp>

namespace troupe::topics {

failure above_limit(errc code, const char* what, std::size_t bytes,
                    std::size_t limit) {
  if (bytes <= limit)
    return {};
  return {code,
          std::string{what} + " has " + std::to_string(bytes)
              + " bytes, and the limit is " + std::to_string(limit),
          {}};
}

failure check_region(const region_plane& region) {
  if (region.deleted)
    return {
        errc::unknown_region, "region '" + region.name + "' was deleted", {}};
  return {};
}

failure check_subscription(const data_plane& plane, const region_plane& region,
                           std::string_view key, const subscription& one,
                           std::size_t count) {
  auto why = check_region(region);
  if (!why)
    why = above_limit(
        errc::key_too_long, "the key", key.size(),
        std::min(key_bytes_max, plane.cfg().settings.key_bytes_max));
  if (!why)
    why = above_limit(errc::message_too_large, "the request to subscribe",
                      one.request.size(), request_bytes_max);
  if (!why && count >= node_subscriptions_max)
    why = {errc::overloaded,
           "this node or partition has "
               + std::to_string(node_subscriptions_max)
               + " subscriptions, which is the limit",
           {}};
  return why;
}

key_layout usable_layout(const data_plane& plane, const region_plane& region) {
  bool is_ready = plane.clock().lease_end() != boot_time{0} && region.id != 0;
  return is_ready ? region.layout() : key_layout{0, 0};
}

} // namespace troupe::topics
