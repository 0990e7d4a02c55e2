#pragma once

#include <optional>

#include <troupe/proto/map.pb.h>
#include <troupe/runtime/log/identity_file.hpp>

/// `<data directory>/regions`: a `region_list`, for a recovery without the log
/// of the map. No node needs it to start.
///
/// magic "troupeRG" | 16 bytes cluster of the log of events | MapSnapshot
/// | u32 crc32c of all before
namespace troupe::disk {

result<void> store_regions(const directory_lock& lock, const identity& who,
                           const proto::MapSnapshot& list);

/// Returns nothing if the file is missing, damaged or from another cluster.
std::optional<proto::MapSnapshot> load_regions(const directory_lock& lock,
                                               const identity& who);

} // namespace troupe::disk
