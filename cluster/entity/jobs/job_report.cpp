#include <troupe/cluster/entity/jobs/job_report.hpp>

#include <troupe/cluster/entity/format/control.hpp>

namespace troupe::entities {

namespace {

constexpr int listed_calls_max = 20;
constexpr std::size_t reply_bytes_max = 16u << 10; // of all listed calls

proto::JobProgress::Call call_view(std::string_view region,
                                   std::string_view key,
                                   std::string_view type) {
  proto::JobProgress::Call out;
  out.mutable_region()->assign(region);
  out.mutable_key()->assign(key);
  out.mutable_type()->assign(type);
  return out;
}

proto::JobProgress::Call call_view(const call_name& call) {
  return call_view(call.region, call.key, call.type);
}

std::string wait_of(host_context& context, const call_sender& sender,
                    const job_state& job) {
  auto& to = job.waits_for;
  if (context.data.pauses().stops(queue_kind::external, job.name.key, job.type)
      || (job.place != 0 && sender.is_paused(to, job.name.key)))
    return "the end of a pause";
  if (job.place != 0 && to.kind == target_kind::effect)
    return "its turn among the " + to.name
           + (is_query_or_ask(to.name) ? "" : " effects");
  if (job.place != 0)
    return "partition " + source_name(to.name, to.partition)
           + (context.environment.state_of(to.name, to.partition)
                      == receiver_state::stopped
                  ? ", which is not running"
                  : ", which has not taken earlier calls yet");
  if (job.has_changed())
    return std::string{"the release in which it began"}
           + (job.awaits_acceptance() ? ", or --accept-changes" : "");
  if (job.retry_at > context.clock && !job.is_given_up)
    return "retry " + std::to_string(job.retries);
  return job.open > 0 || !sender.requests_of(job.name).empty() ? "a reply"
                                                               : "its turn";
}

void add_finished(job_table& jobs, const job_state& job, std::size_t bytes_max,
                  proto::JobProgress& to) {
  auto count = std::min<std::uint64_t>(job.finished, listed_calls_max);
  for (auto i = job.finished - count; i < job.finished; ++i) {
    auto call = jobs.finished_call(job, i);
    auto& added = *to.add_finished() = call_view(call.to);
    added.set_reply_type(call.type);
    added.set_is_rejected(call.code == errc::rejected);
    added.set_is_cut(call.bytes.size() > bytes_max);
    if (!added.is_cut())
      bytes_max -= added.mutable_reply()->assign(call.bytes).size();
  }
}

void add_open(store& data, const call_sender& sender, const job_state& job,
              proto::JobProgress& to) {
  if ((job.place != 0 || job.awaits_acceptance()) && job.open == 0
      && !job.next_call.type.empty())
    *to.add_open() = call_view(job.next_call);
  for (auto& call : data.jobs().open_calls(job))
    if (to.open_size() < listed_calls_max)
      *to.add_open() = call_view(call.to);
  for (auto [id, number] : sender.requests_of(job.name))
    if (auto& call = data.window().entries().at(number)->awaited->request;
        to.open_size() < listed_calls_max)
      *to.add_open() = call_view(call.region, call.key, call.type);
}

} // namespace

proto::EntityDetails::Item describe_job(host_context& context,
                                        const call_sender& sender,
                                        const job_state& job,
                                        std::size_t bytes_max) {
  auto& jobs = context.data.jobs();
  proto::EntityDetails::Item out;
  out.set_name(job.name.id);
  out.mutable_type()->assign(job_type);
  out.set_payload(jobs.request_of(job).payload);
  auto& progress = *out.mutable_progress();
  if (proto::Job request; out.payload().size() > bytes_max
                          && request.ParseFromString(out.payload())) {
    request.clear_request();
    out.set_payload(request.SerializeAsString());
    progress.set_is_cut(true);
  }
  progress.set_entity(job.name.key);
  progress.set_idle_ms(
      std::max(context.now.wall - job.progressed_at, uptime{}).count());
  progress.set_finished_count(job.finished);
  progress.set_waits_for(wait_of(context, sender, job));
  progress.set_error(job.error);
  progress.set_has_changed(job.has_changed());
  progress.set_error_region(job.error_region);
  add_finished(jobs, job, std::min(bytes_max, reply_bytes_max), progress);
  add_open(context.data, sender, job, progress);
  return out;
}

} // namespace troupe::entities
