#pragma once

#include <troupe/cluster/entity/jobs/call_sender.hpp>

namespace troupe::entities {

/// A job, for an operator. It has at most about `bytes_max` of its request, and
/// no more of its replies.
proto::EntityDetails::Item describe_job(host_context& context,
                                        const call_sender& sender,
                                        const job_state& job,
                                        std::size_t bytes_max);

/// For the jobs in a PendingReport.
inline constexpr std::size_t reported_job_bytes = 4096;

} // namespace troupe::entities
