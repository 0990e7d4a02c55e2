#pragma once

#include <troupe/runtime/health/conditions.hpp>
#include <troupe/runtime/management/status_source.hpp>

namespace troupe::health {

/// Whether this node is a member, and reaches a majority of the voters.
problems check_quorum(status_source& view);

/// Everything that the map shows about nodes, partitions and replicas.
problems check_cluster(status_source& view);

/// Why a partition is suspended or quarantined, or blocks a message.
problem explain_stopped(const std::string& region, const partition_row& row);

/// The remedy for a lost quorum. `directory` is the disk to recover from.
std::string quorum_hint(const names& unreachable,
                        std::string_view directory = "DIR");

/// Why the partition has no owner, if that needs an operator.
std::optional<problem> explain_unavailable(status_source& view,
                                           const std::string& region,
                                           partition_id partition,
                                           bool is_durable);

/// For a node whose cluster has been recovered from its disk.
void check_recovery(status_source& view, std::size_t expected_nodes,
                    problems& found);

} // namespace troupe::health
