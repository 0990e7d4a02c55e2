#include <troupe/cluster/client/single_calls.hpp>

#include <algorithm>
#include <vector>

#include <troupe/cluster/protocol/batch_codec.hpp>

namespace troupe::clients {

single_calls::single_calls(link_table& links, region_directory& regions,
                           ports& out)
    : links_(links), regions_(regions), out_(out) {
}

void single_calls::add(time now, timed_call&& call, kind is,
                       std::string ticket) {
  auto& region = regions_.find(call.request.region);
  lane_key key{&region, region.layout.partition_for(call.request.key)};
  auto& in = lanes_.try_emplace(key, key).first->second;
  if (in.calls++ == 0) // `flush` has not erased it yet
    in = {.key = key, .unsent = std::move(in.unsent), .calls = 1};
  queue(in, ++last_id_);
  next_deadline_ = std::min(next_deadline_, call.deadline);
  calls_.try_emplace(calls_.end(), last_id_, std::move(call),
                     links_.node_time(now), is, &in, std::move(ticket),
                     is == kind::deferred);
}

// A lane that has no link for long must not collect the ids of ended calls.
void single_calls::queue(lane& in, std::uint64_t id) {
  if (in.unsent.empty())
    waiting_.push_back(&in);
  else if (in.unsent.size() > 2 * in.calls)
    std::erase_if(in.unsent, [&](auto old) { return !calls_.contains(old); });
  in.unsent.push_back(id);
}

void single_calls::flush(time now) {
  std::erase_if(waiting_, [&](lane* in) {
    if (in->calls > 0)
      return try_send(now, *in);
    lanes_.erase(lane_key{in->key});
    return true;
  });
}

bool single_calls::try_send(time now, lane& in) {
  if (now < in.paused_until)
    return false;
  auto [region, partition] = in.key;
  region->used_at = now;
  if (in.open == 0)
    in.link = links_.choose(now, *region, region->owner_of(partition));
  if (!links_.is_usable(in.link))
    return false;
  std::ranges::sort(in.unsent); // repeated calls go first
  for (auto id : in.unsent)
    if (auto found = calls_.find(id); found != calls_.end())
      send(now, id, found->second);
  in.unsent.clear();
  return true;
}

void single_calls::send(time now, std::uint64_t id, single& one) {
  one.is_open = true;
  ++one.in->open;
  auto& [request, deadline] = one.call;
  auto& invoke = *links_
                      .add_request(one.in->link, {open_request::kind::single,
                                                  one.in->key.first->name, id,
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
  auto& in = *one.in;
  bool is_unknown = result.code == errc::outcome_unknown;
  if (protocol::is_transient(result.code)
      || (is_unknown && one.is != kind::actor)) {
    one.may_have_run = one.may_have_run || is_unknown;
    --in.open;
    one.is_open = false;
    queue(in, id);
    in.error = result.bytes;
    if (now >= in.paused_until)
      in.paused_until = now + retry_pause(++in.failures);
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
  auto& in = *one.in;
  in.open -= one.is_open ? 1 : 0;
  if (--in.calls == 0 && in.unsent.empty()) // otherwise `flush` erases it
    lanes_.erase(lane_key{in.key});
  out_.finished(one.call.request, one.call.request.bytes(), result);
}

void single_calls::give_up(std::uint64_t id, errc code, std::string text) {
  auto& one = calls_.at(id);
  if (one.is != kind::read && (one.is_open || one.may_have_run)) {
    code = errc::outcome_unknown;
    text += "; the call may have taken effect";
  }
  finish(id, {code, {}, text});
}

// The oldest come first. Also finds the next deadline of the others.
std::vector<std::uint64_t> single_calls::due_until(time limit) {
  std::vector<std::uint64_t> due;
  next_deadline_ = time::max();
  for (auto& [id, one] : calls_)
    if (one.call.deadline <= limit)
      due.push_back(id);
    else
      next_deadline_ = std::min(next_deadline_, one.call.deadline);
  return due;
}

void single_calls::tick(time now) {
  if (now < next_deadline_)
    return;
  for (auto id : due_until(now)) {
    auto& in = *calls_.at(id).in;
    auto& cause = in.link == 0 ? links_.last_error() : in.error;
    give_up(id, errc::expired,
            "no reply before the timeout"
                + (cause.empty() ? "" : " (" + cause + ')'));
  }
}

void single_calls::fail_all(const failure& why) {
  while (!calls_.empty())
    for (auto id : due_until(time::max()))
      give_up(id, why.code, why.detail);
}

} // namespace troupe::clients
