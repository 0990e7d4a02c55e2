#pragma once

#include <troupe/cluster/entity/execution/host_context.hpp>

/// Keeps the `MirrorGuard` of a partition's mirrors.
///
/// Invariants: [INV-VIEW-12..13] in ../README.md.
namespace troupe::entities {

/// For a mirror that has just been added.
void begin_guard(host_context& context, view& mirror);
/// Marks the mirrors as stale if the region has gone back since their last
/// look, and decides which destinations they may take over.
void notice_losses(host_context& context);
/// Sends one stored state again, so that it becomes the checkpoint.
void renew_checkpoint(host_context& context, view& mirror);
/// A reload sends all rows, so earlier losses no longer matter.
void reset_guard(view& mirror, bool takes_over);
/// The start of a batch's payload.
std::string header_for(const host_context& context, const view& mirror,
                       std::uint64_t version);

} // namespace troupe::entities
