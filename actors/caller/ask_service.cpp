#include <troupe/actors/caller/ask_service.hpp>

#include <algorithm>
#include <optional>
#include <stdexcept>
#include <utility>

#include <caf/scheduled_actor.hpp>

#include <troupe/actors/error.hpp>
#include <troupe/actors/plane/message/handling.hpp>
#include <troupe/actors/plane/message/request_scope.hpp>
#include <troupe/actors/plane/message/trace_scope.hpp>
#include <troupe/actors/router/actor_request.hpp>
#include <troupe/actors/router/outlet.hpp>
#include <troupe/actors/router/router.hpp>
#include <troupe/actors/scheduling/home_context.hpp>
#include <troupe/cluster/call/ask_all.hpp>
#include <troupe/cluster/in_place.hpp>

namespace troupe {

using calls::receiver;

ask_service::ask_service(data_plane& plane)
    : plane_(plane), open_(plane, complete_with) {
  plane.streams().set_tickets(open_);
}

// The asks of a handler are part of the request that it works for.
void ask_service::inherit(calls::call& request) {
  auto* scope = request_scope::current();
  if (!scope || !request.actor || !request.done)
    return;
  auto& handled = scope->request;
  if (handled.limit && !std::exchange(request.has_own_timeout, true))
    request.timeout = std::min<std::chrono::milliseconds>(
        handled.limit.left(plane_.now()), calls::timeout_max);
  if (request.chain) // a part of an `ask_all`
    return;
  if (auto* task = calls::running_handler; task && request.is_awaited)
    request.chain = handling_now()->chain_for(*task, handled.chain);
  else if (!task && handled.replies_later)
    request.chain = handled.chain.passed_on();
}

static partition_id target_of(const region_plane& region,
                              const calls::call& request) {
  return request.partition ? *request.partition
                           : region.partition_for(request.key);
}

// Nothing is counted while few asks are open.
shared_limit::user ask_service::share_of(const region_plane& region,
                                         const calls::call& request) const {
  if (open_.size() < open_asks_max / 8)
    return {};
  return shared_limit::user::of(region.name, target_of(region, request),
                                request.key);
}

failure ask_service::check(const calls::call& request,
                           const region_plane* region) {
  if (!plane_.is_attached())
    return {errc::wrong_state, "this node is not started", {}};
  if (plane_.is_stopped())
    return {errc::stopping, "this node is stopping", {}};
  if (!region || region->deleted)
    return {errc::unknown_region,
            "no node hosts a region '" + std::string{request.region} + "'",
            {}};
  if (request.to == receiver::entity && !region->gateway)
    return {errc::unknown_region,
            "this node neither hosts nor proxies the entity type '"
                + region->name + "': add proxy<E>() to its program",
            {}};
  if (request.to != receiver::entity && region->layout().base > 0)
    return {errc::unknown_type,
            "region '" + region->name + "' has entities: use call, not ask",
            {}};
  if (auto open = open_.size();
      open >= open_asks_max / 8 && request.done && !request.actor
      && !open_.shares().admits(share_of(*region, request),
                                open_asks_max - std::min(open, open_asks_max)))
    return {errc::overloaded, "too many asks of this node are open", {}};
  return calls::check_timeout(request);
}

errc ask_service::refuse(calls::call&& request, const failure& why) {
  if (!request.done)
    plane_.refusals().drop_unaccepted({std::string{request.region}, 0,
                                       request.key.substr(0, key_shown_max),
                                       why.code, std::string{request.type}});
  else if (request.actor)
    refuse_in_actor(std::move(request), why);
  else
    open_.fail(std::move(request.done), why);
  return why.code;
}

errc ask_service::start(calls::call&& request) {
  if (request.done && !request.actor && handling_now())
    throw std::logic_error{
        "a handler must not ask through the node, because the callback would "
        "run outside its actor: use the actor's own ask(), or ask(self, ...)"};
  auto* region = plane_.find(request.region);
  inherit(request);
  if (auto why = check(request, region)) [[unlikely]]
    return refuse(std::move(request), why);
  std::optional<trace_scope> traced;
  auto trace = std::exchange(request.trace, {});
  if (trace)
    traced.emplace(trace);
  switch (request.to) {
  case receiver::entity:
    return call_entity(*region, std::move(request));
  case receiver::all_partitions:
    return ask_all(*region, std::move(request));
  default:
    return send(*region, request);
  }
}

void ask_service::start_and_wait(calls::call&& request) {
  if (request.actor)
    throw std::logic_error{
        "get() would block an actor: use then() or co_await"};
  if (waiter_)
    return waiter_->start_and_wait(std::move(request));
  wait_for_call(*this, std::move(request));
}

TROUPE_IN_PLACE errc ask_service::send_with_ticket(region_plane& region,
                                                   partition_id partition,
                                                   calls::call& request,
                                                   typed_message&& message) {
  auto add = [&](const sent_on& stream) -> std::uint64_t {
    message.id = open_.add(message.limit.deadline, std::move(request.done),
                           share_of(region, request), stream);
    return open_.is_stopped() ? 0 : message.id.request_id().integer_value();
  };
  const remote_streams::ticket_issuer issue = add;
  bool is_sent = plane_.sender().try_send(region, partition, message, &issue);
  if (message.id.is_request())
    open_.watch(message.limit.deadline);
  else
    add({});
  if (is_sent)
    return errc::none;
  message.sender = open_.address();
  if (!open_.is_stopped())
    return plane_.sender().accept_at(region, partition, std::move(message),
                                     open_.loop().context());
  open_.fail(message.id, {errc::stopping, "this node is stopping", {}});
  return errc::stopping;
}

// The plane answers a request that it refuses.
errc ask_service::send(region_plane& region, calls::call& request) {
  auto partition = target_of(region, request);
  if (partition < region.slots.size())
    region.slots[partition].prefetch_stream();
  typed_message message{request.key, request.type, request.payload};
  if (request.done) {
    auto now = plane_.now();
    message.limit = {now, now + request.timeout};
    message.chain = std::move(request.chain);
  }
  if (request.done && !request.actor) [[likely]]
    return send_with_ticket(region, partition, request, std::move(message));
  caf::execution_unit* context = nullptr;
  if (request.actor) {
    message.sender = actor_of(request).ctrl();
    context = home_context(*region.router->ctrl(), actor_of(request).context());
    partition_key at{};
    if (handling_now())
      at = {region_id{region.id}, partition};
    if (request.done)
      message.id = await_response(request, request.timeout, {}, at);
  }
  auto& sender = plane_.sender();
  return sender.try_send(region, partition, message)
             ? errc::none
             : sender.accept_at(region, partition, std::move(message), context);
}

// The gateway holds the call until its sender's events are committed. Its own
// timeout gives the more precise error, so the actor waits a little longer.
errc ask_service::call_entity(region_plane& region, calls::call&& request) {
  partition_key at{region_id{region.id}, region.partition_for(request.key)};
  auto id = request.done ? await_response(
                request, request.timeout + std::chrono::seconds{1}, at)
                         : caf::make_message_id();
  caf::strong_actor_ptr sender = actor_of(request).ctrl();
  request.actor = nullptr;
  request.began = plane_.now();
  auto key = request.key;
  region.gateway.load()->enqueue(
      caf::make_mailbox_element(std::move(sender), id, {}, std::move(key),
                                std::move(request)),
      nullptr);
  return errc::none;
}

errc ask_service::ask_all(region_plane& region, calls::call&& request) {
  request.trace = current_trace();
  calls::ask_all_ports ports{
      [this] { return plane_.now(); },
      [view = plane_.views().current(), name = region.name](partition_id at) {
        return view.owner(name, at).value_or("");
      },
      [this](calls::call&& one) { start(std::move(one)); }};
  std::uint32_t partitions = region.partitions;
  if (request.actor) {
    // The actor may outlive this service, and the router knows when.
    ports.start = [handle = region.router](calls::call&& one) {
      caf::actor_cast<router*>(handle)->start(std::move(one));
    };
    ports.now = plane_.cfg().now;
    calls::ask_all(std::move(request), partitions, std::move(ports));
    return errc::none;
  }
  auto load = std::min(partitions, 2 * calls::ask_all_window);
  shared_limit::user user{hash_of(region.name)};
  auto used = ask_all_load_.fetch_add(load) + load;
  if (used > ask_all_load_max
      || !ask_all_shares_.admits(user, ask_all_load_max - used + load)) {
    ask_all_load_ -= load;
    return refuse(
        std::move(request),
        {errc::overloaded, "too many ask_all of this node are open", {}});
  }
  ask_all_shares_.add(user, load);
  request.done = [this, load, user,
                  done = std::move(request.done)](auto& result) {
    ask_all_load_ -= load;
    ask_all_shares_.remove(user, load);
    done(result);
  };
  open_.loop().post(
      [request = std::move(request), partitions, ports]() mutable {
        calls::ask_all(std::move(request), partitions, std::move(ports));
      });
  return errc::none;
}

} // namespace troupe
