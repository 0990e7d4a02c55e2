#include <troupe/actors/entity/job_call.hpp>

#include <troupe/cluster/text.hpp>
#include <troupe/proto/entity.pb.h>
#include <troupe/proto/job.pb.h>

namespace troupe::entities {

static void fail_job(const proto::Job& job, const outcome& why,
                     const job_completion& done) {
  JobFailed failed;
  failed.set_region(job.region());
  failed.set_key(job.key());
  failed.set_type(job.type());
  failed.set_request(job.request());
  failed.set_reason(for_people(why.bytes));
  failed.set_outcome_unknown(why.code != errc::rejected);
  done({errc::none, "troupe.JobFailed", failed.SerializeAsString()});
}

void call_job(entity_service& node, const outgoing& entry,
              const std::string& id, wall_time now,
              const job_completion& done) {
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
    return done({errc::unknown_type,
                 {},
                 "this program neither hosts nor proxies an entity '"
                     + job.region() + "' that accepts " + job.type()});
  auto finish = [job, to, done](const outcome& result) {
    if (result.code == errc::rejected || result.code == errc::conflict)
      return fail_job(job, result, done);
    // An event of the job's own region must not quote another region's data.
    if (result.code == errc::handler_failed)
      return done(
          {result.code, {}, "see the errors of region '" + job.region() + "'"});
    done({result.code, to->reply_type, result.bytes});
  };
  node.start({.kind = item_kind::internal_call,
              .region = type->name,
              .key = job.key(),
              .type = to->request_type,
              .payload = job.request(),
              .procedure = to->procedure,
              .idempotency_key = 'j' + id,
              .timeout = timeout_max,
              .done = std::move(finish),
              .is_read_only = to->read_only,
              .trace = entry.trace});
}

} // namespace troupe::entities
