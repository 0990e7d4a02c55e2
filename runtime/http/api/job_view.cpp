#include <troupe/runtime/http/api/job_view.hpp>

#include <troupe/cluster/entity/format/transaction_plan.hpp>
#include <troupe/runtime/http/json/proto_json.hpp>

namespace troupe::http {

namespace {

constexpr auto too_large = "it is too large to be shown here";

void show_message(const std::string& type, const std::string& bytes,
                  json_text<>& message, std::string& detail) {
  auto [text, remark] = proto_to_json(type, bytes);
  message.text = text ? to_text(json::parse(*text)) : "";
  detail = remark;
}

job_call job_call_of(const caller& who, const proto::JobProgress::Call& call) {
  job_call out{call.region(), call.key(), call.type(), call.reply_type()};
  redact(who, call.region(), out.key);
  // Any region may have rejected a transaction, so that needs the role for all.
  if (call.is_rejected())
    redact(who, entities::starts_transaction(call.type()) ? "" : call.region(),
           out.rejection.emplace(call.reply()));
  if (call.is_cut())
    out.detail = too_large;
  else if (!call.reply_type().empty() && who.may(role::data, call.region()))
    show_message(call.reply_type(), call.reply(), out.reply, out.detail);
  return out;
}

} // namespace

job_view job_view_of(const caller& who,
                     const proto::EntityDetails::Item& item) {
  proto::Job job;
  std::ignore = job.ParseFromString(item.payload());
  job_view out{item.name(), job.region(), job.key(), job.type()};
  auto& progress = item.progress();
  if (progress.is_cut())
    out.detail = too_large;
  else
    show_message(job.type(), job.request(), out.message, out.detail);
  if (!item.has_progress())
    return out;
  auto& shown = out.progress.emplace(
      job_progress{progress.entity(), progress.idle_ms(), progress.waits_for(),
                   progress.error(), progress.finished_count()});
  redact(who, progress.error_region(), shown.error);
  for (auto& call : progress.finished())
    shown.finished.push_back(job_call_of(who, call));
  for (auto& call : progress.open())
    shown.open.push_back(job_call_of(who, call));
  return out;
}

} // namespace troupe::http
