#include <troupe/actors/entity/old_jobs.hpp>

#include <troupe/cluster/entity/caller/procedure.hpp>
#include <troupe/cluster/entity/format/deferral.hpp>
#include <troupe/cluster/entity/format/job_messages.hpp>
#include <troupe/proto/entity.pb.h>

namespace troupe::entities {

static void fail_job(const proto::Job& job, const outcome& why,
                     const completion& done) {
  done({errc::none, job_failed_type, job_failure(job, why)});
}

void attempt_old_job(entity_service& node, const outgoing& entry,
                     const std::string& id, wall_time now,
                     std::function<bool(const call&)> permit,
                     const completion& done) {
  proto::Job job;
  std::ignore = job.ParseFromString(entry.payload);
  if (now - wall_time{std::chrono::milliseconds{job.made_at_ms()}}
      > job_lifetime)
    return fail_job(
        job, {errc::expired, {}, "the job has not finished within 23 hours"},
        done);
  auto* type = node.find_type(job.region());
  auto* to = type ? type->find_method(job.type()) : nullptr;
  if (!to)
    return done({errc::unknown_type, {}, unknown_job_text(job)});
  auto finish = [job, to, done](const outcome& result) {
    if (result.code == errc::rejected || result.code == errc::conflict
        || (result.code == errc::outcome_unknown
            && result.bytes == reply_is_erased))
      return fail_job(job, result, done);
    // An event of the job's own region must not quote another region's data.
    if (result.code == errc::handler_failed)
      return done(
          {result.code, {}, "see the errors of region '" + job.region() + "'"});
    done({result.code, to->reply_type, result.bytes});
  };
  call request{.kind = item_kind::internal_call,
               .region = type->name,
               .key = job.key(),
               .type = to->request_type,
               .payload = job.request(),
               .procedure = to->procedure,
               .idempotency_key = 'j' + id,
               .timeout = timeout_max,
               .done = std::move(finish),
               .is_read_only = to->read_only,
               .trace = entry.trace};
  if (!permit(request))
    return done(is_not_permitted);
  request.permit = std::move(permit);
  node.start(std::move(request));
}

} // namespace troupe::entities
