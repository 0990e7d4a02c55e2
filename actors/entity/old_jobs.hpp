#pragma once

#include <functional>
#include <string>

#include <troupe/actors/member/entity_service.hpp>
#include <troupe/cluster/entity/format/records.hpp>

namespace troupe::entities {

/// Makes one attempt at a job that began below map level 16, and so has no
/// journal. The job's id is the idempotency key, so each attempt continues
/// where the last one stopped. It ends at the first call that `permit` refuses.
///
/// `done` gets the result, whose type has static storage, or the error of an
/// attempt that must be repeated.
void attempt_old_job(entity_service& node, const outgoing& entry,
                     const std::string& id, wall_time now,
                     std::function<bool(const call&)> permit,
                     const completion& done);

} // namespace troupe::entities
