#include <troupe/runtime/ctl/output/show_job.hpp>

#include <troupe/cluster/text.hpp>
#include <troupe/runtime/ctl/output/table.hpp>

namespace troupe::ctl {

namespace {

std::string call_text(const json& call) {
  auto key = text_of(call, "key");
  return text_of(call, "type") + " to " + text_of(call, "region")
         + (key.empty() ? "" : " '" + key + "'");
}

std::string message_text(const json& of, const char* name) {
  auto message = of.value(name, json{});
  return (message.is_null() ? "" : ' ' + message.dump())
         + (of.contains("detail") ? " (" + text_of(of, "detail") + ')' : "");
}

std::string result_text(const json& call) {
  if (call.contains("rejection"))
    return ": rejected: " + text_of(call, "rejection");
  return (call.contains("reply_type") ? ": " + text_of(call, "reply_type") : "")
         + message_text(call, "reply");
}

} // namespace

std::string show_job(const json& job) {
  std::string out;
  auto add = [&](const std::string& line) { out += printable(line) + '\n'; };
  add("job " + text_of(job, "id") + ": " + call_text(job)
      + message_text(job, "message"));
  if (!job.contains("progress"))
    return out;
  auto& progress = job["progress"];
  auto finished = rows_of(progress, "finished");
  if (auto earlier = number_of(progress, "finished_count") - finished.size())
    add("  finished: " + std::to_string(earlier) + " earlier call(s)");
  for (auto& call : finished)
    add("  finished: " + call_text(call) + result_text(call));
  for (auto& call : rows_of(progress, "open"))
    add("  open: " + call_text(call));
  add("  started by '" + text_of(progress, "started_by") + "', idle for "
      + seconds_of(std::chrono::milliseconds(number_of(progress, "idle_ms")))
      + ", waits for " + text_of(progress, "waits_for"));
  if (progress.contains("error"))
    add("  last error: " + text_of(progress, "error"));
  return out;
}

} // namespace troupe::ctl
