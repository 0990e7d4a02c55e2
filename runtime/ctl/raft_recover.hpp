#pragma once

#include <string>
#include <vector>

namespace troupe::ctl {

/// raft recover: makes the data directory of one node the start of a cluster
/// that works, after the majority of the voters was lost. What was there before
/// is kept in the directory. It gets the durable partitions of the `others`
/// too.
///
/// Errors: throws `failure`; the directory is then of its cluster as before.
void recover(const std::string& directory,
             const std::vector<std::string>& others);

} // namespace troupe::ctl
