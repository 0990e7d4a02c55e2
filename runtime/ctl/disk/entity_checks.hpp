#pragma once

#include <troupe/runtime/ctl/backup/saved_cut.hpp>
#include <troupe/runtime/log/event_log.hpp>

/// Offline checks that entity data is complete.
namespace troupe::ctl {

inline constexpr auto incomplete_copy_hint =
    "an earlier release has copied it from a damaged store; see \"Check for "
    "incomplete copies\" in the upgrade guide";

/// Reads all of the cut. Returns a sentence for each partition that lacks
/// records.
std::vector<std::string> audit_backup(const saved_cut& files);

/// Reads the whole entity store of a data directory, and returns the number of
/// its partitions. Throws `failure`.
std::size_t verify_store(const disk::event_log& log,
                         const std::string& directory);

} // namespace troupe::ctl
