#pragma once

#include <troupe/runtime/ctl/backup/backup_chain.hpp>

namespace troupe::ctl {

/// Sorts the files of a folder into chains. Two followers that have continued
/// the same cut make two chains, which share the files up to it.
std::vector<backup_chain> chains_in(const store_ptr& store,
                                    const std::vector<stored_file>& files);

} // namespace troupe::ctl
