#pragma once

#include <troupe/cluster/replication/gap.hpp>
#include <troupe/runtime/store/partition_image.hpp>

namespace troupe::storage {

/// Reads about so many bytes of a gap, and sets or clears its `rest`. Uses the
/// `image` if the follower needs a snapshot. No file stays pinned between two
/// reads. Throws `storage_error`.
std::vector<std::string>
read_gap(const disk::event_log& log, replication::gap& missing,
         std::size_t bytes, const std::function<partition_image()>& image);

} // namespace troupe::storage
