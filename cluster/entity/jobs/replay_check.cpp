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
          true};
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
         || is_accepted()
         || origin_of(node_, request).payload == origin.payload;
}

auto replay_check::missing(const call_name& call, bool is_acceptable) const
    -> difference {
  auto other = run_.next_unsent();
  return {std::string{differs} + text_of(call)
              + (other ? ", while the procedure makes another call: "
                             + text_of(name_of_call(run_.call_of(*other)))
                       : ", while the procedure makes no such call"),
          is_acceptable};
}

auto replay_check::sent(call_id id, const call_name& call,
                        call_origin origin) const -> result {
  if (!run_.has_asked(id))
    return missing(call, false);
  if (!has_same_payload(run_.call_of(id), origin))
    return other_payload(call);
  return std::nullopt;
}

auto replay_check::awaited() const -> result {
  if (is_accepted())
    return std::nullopt;
  for (auto& [id, call, origin] : jobs_.begun_requests(job_))
    if (auto found = sent(id, call, origin))
      return difference{std::move(found->text), true};
  return next_call();
}

// Another executable may drop or correct a call that has failed, because all
// earlier payloads were compared.
auto replay_check::next_call() const -> result {
  auto& call = job_.next_call;
  auto origin = job_.next_origin;
  bool is_unchecked = origin.executable == 0;
  if (call.type.empty()
      || (!is_unchecked && origin.payload == 0
          && origin.executable != node_.executable()))
    return std::nullopt;
  bool is_asked = false;
  if (run_.has_asked([&](const entities::call& request) {
        bool is_same = name_of_call(request) == call;
        is_asked = is_asked || is_same;
        return is_same && has_same_payload(request, origin);
      }))
    return std::nullopt;
  if (is_asked)
    return other_payload(call);
  // Version 0.3 also names a call that it wants to probe, which may have ended.
  if (is_unchecked && has_finished(call))
    return std::nullopt;
  return missing(call, true);
}

bool replay_check::has_finished(const call_name& call) const {
  for (auto index = job_.finished; index-- > 0;)
    if (jobs_.finished_call(job_, index).to == call)
      return true;
  return false;
}

} // namespace troupe::entities
