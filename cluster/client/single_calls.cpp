#include <troupe/cluster/client/single_calls.hpp>

#include <algorithm>
#include <vector>

#include <troupe/cluster/protocol/batch_codec.hpp>

namespace troupe::clients {

single_calls::single_calls(link_table& links, region_directory& regions,
                           ports& out)
    : links_(links), regions_(regions), out_(out) {
}

void single_calls::add(time now, timed_call call, kind is, std::string ticket) {
  auto id = ++last_id_;
  auto& region = regions_.find(call.request.region);
  lane_key key{region.name, region.layout.partition_for(call.request.key)};
  lanes_[key].unsent.insert(id);
  waiting_.insert(key);
  next_deadline_ = std::min(next_deadline_, call.deadline);
  calls_.emplace_hint(calls_.end(), id,
                      single{std::move(call), links_.node_time(now), is, key,
                             is == kind::deferred, std::move(ticket)});
}

void single_calls::flush(time now) {
  std::erase_if(waiting_, [&](const lane_key& key) {
    auto found = lanes_.find(key);
    if (found == lanes_.end() || found->second.unsent.empty())
      return true;
    auto& one = found->second;
    if (now < one.paused_until)
      return false;
    auto& region = regions_.find(key.first);
    region.used_at = now;
    if (one.open == 0)
      one.link = links_.choose(now, region, region.owner_of(key.second));
    if (!links_.is_usable(one.link))
      return false;
    one.open += one.unsent.size();
    for (auto id : std::exchange(one.unsent, {}))
      send(now, one.link, id);
    return true;
  });
}

void single_calls::send(time now, link_id link, std::uint64_t id) {
  auto& one = calls_.at(id);
  auto& [request, deadline] = one.call;
  auto& invoke =
      *links_
           .add_request(link, {open_request::kind::single, one.lane.first, id,
                               one.is != kind::actor})
           .mutable_invoke();
  auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - now);
  invoke.set_timeout_ms(
      static_cast<std::uint32_t>(std::max<std::int64_t>(left.count(), 1)));
  auto& call = *invoke.mutable_call();
  if (one.is == kind::procedure && request.idempotency_key.empty()) {
    call.set_number(id);
    invoke.set_made_at_ms(one.made_at.time_since_epoch().count());
  }
  call.set_key(request.key);
  if (one.is == kind::deferred) {
    call.set_type(std::string{entities::deferred_type});
    return call.set_payload(one.ticket);
  }
  call.set_type(std::string{request.type});
  call.set_payload(request.payload);
  protocol::set_trace(request.trace, call);
  call.set_idempotency_key(
      std::string{entities::idempotency_text(request.idempotency_key)});
}

void single_calls::answered(time now, std::uint64_t id,
                            const entities::outcome& result) {
  auto found = calls_.find(id);
  if (found == calls_.end())
    return;
  auto& one = found->second;
  auto& in = lanes_.at(one.lane);
  bool is_unknown = result.code == errc::outcome_unknown;
  if (protocol::is_transient(result.code)
      || (is_unknown && one.is != kind::actor)) {
    one.may_have_run = one.may_have_run || is_unknown;
    --in.open;
    in.unsent.insert(id);
    in.error = result.bytes;
    if (now >= in.paused_until)
      in.paused_until = now + retry_pause(++in.failures);
    waiting_.insert(one.lane);
    return;
  }
  in.failures = 0;
  if (v1::Result nested; one.is == kind::deferred && result.code == errc::none)
    return finish(id, nested.ParseFromString(std::string{result.bytes})
                          ? protocol::outcome_of(nested)
                          : entities::outcome{errc::outcome_unknown,
                                              {},
                                              "the result is malformed"});
  if (one.may_have_run && one.is != kind::read && result.code != errc::none
      && result.code != errc::rejected)
    return finish(id, {errc::outcome_unknown, {}, result.bytes});
  finish(id, result);
}

void single_calls::finish(std::uint64_t id, const entities::outcome& result) {
  auto taken = calls_.extract(id);
  auto& one = taken.mapped();
  auto in = lanes_.find(one.lane);
  if (in->second.unsent.erase(id) == 0)
    --in->second.open;
  if (in->second.open == 0 && in->second.unsent.empty())
    lanes_.erase(in);
  out_.finished(one.call.request, one.call.request.bytes(), result);
}

void single_calls::give_up(std::uint64_t id, errc code, std::string text) {
  auto& one = calls_.at(id);
  bool is_open = !lanes_.at(one.lane).unsent.contains(id);
  if (one.is != kind::read && (is_open || one.may_have_run)) {
    code = errc::outcome_unknown;
    text += "; the call may have taken effect";
  }
  finish(id, {code, {}, text});
}

void single_calls::tick(time now) {
  if (now < next_deadline_)
    return;
  next_deadline_ = time::max();
  for (auto next = calls_.begin(); next != calls_.end();) {
    auto& [id, one] = *next++;
    if (now < one.call.deadline) {
      next_deadline_ = std::min(next_deadline_, one.call.deadline);
      continue;
    }
    auto& in = lanes_.at(one.lane);
    auto& cause = in.link == 0 ? links_.last_error() : in.error;
    give_up(id, errc::expired,
            "no reply before the timeout"
                + (cause.empty() ? "" : " (" + cause + ')'));
  }
}

void single_calls::fail_all(const failure& why) {
  while (!calls_.empty())
    give_up(calls_.begin()->first, why.code, why.detail);
}

} // namespace troupe::clients
