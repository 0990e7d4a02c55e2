#pragma once

#include <functional>
#include <string>

#include <troupe/actors/member/entity_service.hpp>
#include <troupe/cluster/entity/format/records.hpp>

namespace troupe::entities {

/// Gets the message for the job's entity, or the error of an attempt that must
/// be repeated. The type has static storage.
using job_completion = completion;

/// Makes one attempt at an effect of `job_type`. The job's id is the
/// idempotency key, so each attempt continues where the last one stopped.
void call_job(entity_service& node, const outgoing& entry,
              const std::string& id, wall_time now, const job_completion& done);

} // namespace troupe::entities
