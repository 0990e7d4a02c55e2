#include <troupe/cluster/client/client_core.hpp>

#include <algorithm>
#include <tuple>
#include <utility>

#include <troupe/cluster/entity/format/control.hpp>
#include <troupe/cluster/protocol/batch_codec.hpp>

namespace troupe::clients {

client_core::client_core(const config& settings, ports& out)
    : out_(out),
      links_(settings.client_id, settings.seeds, settings.may_dial, out),
      regions_(links_, out),
      dispatcher_({}, regions_),
      singles_(links_, regions_, out),
      watches_(links_, regions_, out) {
}

// -- calls --------------------------------------------------------------------

void client_core::add_call(time now, entities::call&& request, time made_at) {
  auto deadline = made_at + request.timeout;
  route(now, {std::move(request), deadline});
}

void client_core::route(time now, timed_call&& call) {
  using kind = single_calls::kind;
  auto& request = call.request;
  auto& region = regions_.find(request.region);
  request.region = region.name;
  region.used_at = now;
  if (!region.is_known())
    return regions_.hold(std::move(call));
  if (request.type == protocol::scan_type || request.type == entities::find_type
      || request.type == protocol::schema_type)
    return singles_.add(now, std::move(call), kind::read);
  if (!region.has_entities())
    return singles_.add(now, std::move(call), kind::actor);
  if (request.to != calls::receiver::entity)
    return out_.finished(
        request, request.bytes(),
        {errc::unknown_type, {}, "the region has entities: use call, not ask"});
  if (region.procedures.contains(request.type))
    return singles_.add(now, std::move(call), kind::procedure);
  request.timeout =
      std::chrono::ceil<std::chrono::milliseconds>(call.deadline - now);
  if (auto why = dispatcher_.add_call(moment_of(now), request))
    out_.finished(request, request.bytes(), {why.code, {}, why.detail});
}

void client_core::finish(entities::finished_calls calls) {
  for (auto& [item, result] : calls) {
    out_.finished(item->request, item->bytes, result);
    item.reset();
  }
}

// -- sending ------------------------------------------------------------------

void client_core::flush(time now) {
  auto batches = dispatcher_.take_batches(moment_of(now));
  std::sort(batches.begin(), batches.end(), [](auto& x, auto& y) {
    return std::tie(x.region, x.partition) < std::tie(y.region, y.partition);
  });
  for (auto& batch : batches)
    send_batch(now, batch);
  singles_.flush(now);
  watches_.flush(now);
  regions_.flush(now);
  links_.flush(now);
}

void client_core::send_batch(time now,
                             const entities::dispatcher::batch& batch) {
  auto& region = regions_.find(batch.region);
  region.used_at = now;
  auto link = links_.choose(now, region, region.owner_of(batch.partition));
  if (link == 0)
    return dispatcher_.failed(moment_of(now), batch.id, errc::no_owner,
                              links_.last_error());
  auto& to = *links_
                  .add_request(
                      link, {open_request::kind::batch, region.name, batch.id})
                  .mutable_batch();
  to.set_partition(batch.partition);
  to.set_takes_deferred(true);
  protocol::from_dispatcher_batch(batch.bytes, to);
}

// -- receiving ----------------------------------------------------------------

void client_core::received(time now, link_id link, std::string_view bytes) {
  google::protobuf::Arena arena;
  auto& frame = *v1::NodeFrame::default_instance().New(&arena);
  if (bytes.size() > protocol::node_frame_bytes_max
      || !frame.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
    return closed(now, link, {errc::no_owner, "its frame is malformed", {}});
  lost_requests lost;
  if (links_.received(now, link, frame, lost))
    for (auto& response : frame.responses())
      if (auto request = links_.take_request(link, response))
        handle(now, *request, response,
               links_.is_seed(link) ? std::optional{frame.map_version()}
                                    : std::nullopt);
  if (frame.has_stale())
    watches_.received(link, frame.stale());
  fail(now, lost);
}

void client_core::handle(time now, const open_request& request,
                         const v1::Response& response,
                         std::optional<std::uint64_t> seed_version) {
  using kind = open_request::kind;
  if (request.is == kind::batch && response.has_results()) {
    auto reply = protocol::to_dispatcher_reply(response.results());
    auto calls = dispatcher_.answered(moment_of(now), request.subject, reply);
    std::erase_if(calls, [&](entities::finished_call& one) {
      bool is_deferred = one.result.type == entities::deferred_type;
      if (is_deferred)
        singles_.add(now, {std::move(one.item->request), one.item->deadline},
                     single_calls::kind::deferred,
                     std::string{one.result.bytes});
      return is_deferred;
    });
    finish(std::move(calls));
  } else if (request.is == kind::single && response.has_result()) {
    singles_.answered(now, request.subject,
                      protocol::outcome_of(response.result()));
  } else if (request.is == kind::watch && response.has_state()) {
    watches_.received(request.subject, response.state());
  } else if (request.is == kind::watch && response.has_items()) {
    watches_.received(request.subject, response.items());
  } else if (request.is == kind::describe && response.has_region()) {
    auto held = regions_.described(now, request.region, response.region());
    finish(dispatcher_.tick(moment_of(now))); // regroups after a split
    for (auto& call : held)
      route(now, std::move(call));
  } else {
    fail(now, request,
         {protocol::code_of(response.error()), response.error().text(), {}},
         seed_version);
  }
}

static bool is_from_partition(errc code) {
  return code == errc::rejected || code == errc::handler_failed
         || code == errc::message_too_large;
}

void client_core::fail(time now, const open_request& request,
                       const failure& why,
                       std::optional<std::uint64_t> seed_version) {
  switch (request.is) {
  case open_request::kind::batch:
    regions_.doubt(request.region);
    return dispatcher_.failed(moment_of(now), request.subject, why.code,
                              why.detail);
  case open_request::kind::single:
    return singles_.answered(now, request.subject, {why.code, {}, why.detail});
  case open_request::kind::watch:
    // Another node than a seed may not host the region at all.
    return watches_.failed(now, request.subject,
                           seed_version || is_from_partition(why.code)
                               ? why
                               : failure{errc::outcome_unknown, {}, {}});
  case open_request::kind::describe:
    if (regions_.refused(now, request.region, why, seed_version)) {
      entities::finished_calls calls;
      dispatcher_.discard(request.region, calls);
      finish(std::move(calls));
    }
  }
}

void client_core::fail(time now, const lost_requests& lost) {
  for (auto& one : lost)
    fail(now, one.request, {one.code, one.text, {}});
  // Under another name, a call would not be recognized as a repetition.
  if (links_.take_caller_change())
    fail_calls({errc::unauthenticated, "the caller's name has changed", {}});
  if (auto why = links_.take_refusal())
    fail_all(why);
}

void client_core::closed(time now, link_id link, const failure& why) {
  lost_requests lost;
  links_.drop(now, link, why, lost);
  fail(now, lost);
}

void client_core::tick(time now) {
  lost_requests lost;
  links_.tick(now, lost);
  fail(now, lost);
  regions_.tick(now);
  finish(dispatcher_.tick(moment_of(now)));
  singles_.tick(now);
}

void client_core::fail_all(const failure& why) {
  regions_.fail_all(why);
  fail_calls(why);
  watches_.fail_all(why);
}

void client_core::fail_calls(const failure& why) {
  finish(dispatcher_.stop(why.code, why.detail));
  singles_.fail_all(why);
}

} // namespace troupe::clients
