#pragma once

#include <string>

#include <troupe/runtime/log/raft_store.hpp>

namespace troupe::disk {

/// Initialises an empty store with a snapshot, as if a leader had sent it. The
/// log starts after the snapshot's index.
result<void> install_first_snapshot(raft_store& store,
                                    const raft::snapshot_meta& meta,
                                    const std::string& bytes);

} // namespace troupe::disk
