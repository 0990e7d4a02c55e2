#include <troupe/cluster/entity/jobs/replay_check.hpp>

#include <troupe/cluster/entity/format/transaction_plan.hpp>
#include <troupe/cluster/map/partitioning.hpp>

namespace troupe::entities {

namespace {

constexpr std::string_view differs =
    "its replay differs from its journal, which has ";

std::string canonical_plan(host_environment& node, std::string_view payload) {
  std::string out;
  for (auto& step : transaction_plan::from(payload).steps)
    for (auto list : {step.calls, step.undos}) {
      put_fields(out, step.region, step.key);
      for (step_call one; one.read(list);)
        put_fields(out, one.position, one.type,
                   node.canonical(one.type, one.payload));
    }
  return out;
}

replay_check::difference other_payload(const call_name& call) {
  return {std::string{differs} + text_of(call)
              + ", while this executable sends another payload",
          job_change::payload};
}

} // namespace

call_name name_of_call(const call& request) {
  return {std::string{request.region}, request.key, std::string{request.type}};
}

std::string text_of(const call_name& call) {
  return (starts_transaction(call.type) ? "a transaction" : call.type) + " to '"
         + call.region + "'";
}

call_origin origin_of(host_environment& node, const call& request) {
  auto hash = hash_of(starts_transaction(request.type)
                          ? canonical_plan(node, request.payload)
                          : node.canonical(request.type, request.payload));
  return {node.executable(),
          std::max(static_cast<std::uint32_t>(hash ^ hash >> 32), 1u)};
}

bool replay_check::has_same_payload(const call& request,
                                    call_origin origin) const {
  return origin.executable == 0 || origin.executable == node_.executable()
         || job_.accepted_executable == node_.executable()
         || origin_of(node_, request).payload == origin.payload;
}

auto replay_check::missing(const call_name& call, job_change kind) const
    -> difference {
  auto other = run_.next_unsent();
  return {std::string{differs} + text_of(call)
              + (other ? ", while the procedure makes another call: "
                             + text_of(name_of_call(run_.call_of(*other)))
                       : ", while the procedure makes no such call"),
          kind};
}

auto replay_check::sent(call_id id, const call_name& call,
                        call_origin origin) const -> result {
  if (!run_.has_asked(id))
    return missing(call, job_change::sent_call);
  if (!has_same_payload(run_.call_of(id), origin))
    return other_payload(call);
  return std::nullopt;
}

bool replay_check::has_finished(
    std::predicate<const finished_job_call&> auto test) const {
  for (auto index = job_.finished; index-- > 0;)
    if (test(jobs_.finished_call(job_, index)))
      return true;
  return false;
}

bool replay_check::has_unchecked_calls() const {
  auto is_unchecked = [](auto&& one) { return one.origin.executable == 0; };
  return std::ranges::any_of(jobs_.open_calls(job_), is_unchecked)
         || has_finished(is_unchecked);
}

auto replay_check::awaited() const -> result {
  for (auto& [id, call, origin] : jobs_.begun_requests(job_))
    if (auto found = run_.has_asked(id) ? sent(id, call, origin)
                                        : missing(call, job_change::call))
      return found;
  return next_call();
}

// Another executable may drop or correct a call whose handler has failed, if
// all earlier payloads were compared.
auto replay_check::next_call() const -> result {
  auto& call = job_.next_call;
  auto origin = job_.next_origin;
  bool is_unchecked = origin.executable == 0;
  bool has_failed = !is_unchecked && origin.payload == 0;
  if (call.type.empty()
      || (has_failed && origin.executable != node_.executable()
          && !has_unchecked_calls()))
    return std::nullopt;
  bool is_asked = false;
  if (run_.has_asked([&](const entities::call& request) {
        bool is_same = name_of_call(request) == call;
        is_asked = is_asked || is_same;
        return is_same && (has_failed || has_same_payload(request, origin));
      }))
    return std::nullopt;
  if (is_asked)
    return other_payload(call);
  // Version 0.3 also names a call that it wants to probe, which may have ended.
  if (is_unchecked && has_finished([&](auto&& one) { return one.to == call; }))
    return std::nullopt;
  return missing(call, job_change::call);
}

} // namespace troupe::entities
