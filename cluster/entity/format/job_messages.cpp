#include <troupe/cluster/entity/format/job_messages.hpp>

#include <troupe/cluster/text.hpp>
#include <troupe/proto/entity.pb.h>
#include <troupe/proto/job.pb.h>

namespace troupe::entities {

std::string job_failure(const proto::Job& job, const outcome& why) {
  JobFailed failed;
  failed.set_region(job.region());
  failed.set_key(job.key());
  failed.set_type(job.type());
  failed.set_request(job.request());
  failed.set_reason(for_people(why.bytes));
  failed.set_outcome_unknown(why.code != errc::rejected);
  return failed.SerializeAsString();
}

std::string unknown_job_text(const proto::Job& job) {
  return "this program neither hosts nor proxies an entity '" + job.region()
         + "' that accepts " + job.type();
}

} // namespace troupe::entities
