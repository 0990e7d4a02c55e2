#pragma once

#include <functional>
#include <string>

#include <troupe/actors/member/entity_service.hpp>
#include <troupe/cluster/entity/format/records.hpp>

/// The calls that a node makes for jobs. A completion gets the result, or the
/// error of an attempt that must be repeated. Its type has static storage.
namespace troupe::entities {

/// Makes one attempt at a job without a journal. The job's id is the
/// idempotency key, so each attempt continues where the last one stopped. The
/// attempt ends at the first call that `permit` refuses.
void call_job(entity_service& node, const outgoing& entry,
              const std::string& id, wall_time now,
              std::function<bool(const call&)> permit, const completion& done);

/// Makes the query or ask of an entry that a job has `awaited`.
void call_for_job(entity_service& node, const outgoing& entry,
                  const completion& done);

} // namespace troupe::entities
