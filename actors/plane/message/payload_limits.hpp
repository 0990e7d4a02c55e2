#pragma once

#include <cstddef>

#include <troupe/actors/payload/payload.hpp>
#include <troupe/cluster/entity/format/limits.hpp>
#include <troupe/cluster/map/error.hpp>
#include <troupe/cluster/map/settings.hpp>

namespace troupe {

/// The `scratch_bytes` for encoded payloads.
struct payload_bytes;

/// Reserved in each frame, also for the longer header of a returned message.
inline constexpr std::size_t frame_header_bytes = 4096;

/// Only the frames to and from entities may exceed the setting. Their batches
/// have limits of their own, and must be delivered under any setting.
inline std::size_t link_frame_bytes_max(const cluster_settings& settings) {
  return std::max(settings.frame_bytes_max, entities::frame_bytes_min);
}

inline errc code_for(const payload_error& error) {
  return error.kind == payload_error_kind::too_large ? errc::message_too_large
                                                     : errc::unknown_type;
}

} // namespace troupe
