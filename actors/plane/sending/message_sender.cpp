#include <troupe/actors/plane/sending/message_sender.hpp>

#include <troupe/actors/error.hpp>
#include <troupe/actors/payload/protobuf_types.hpp>
#include <troupe/actors/payload/single_protobuf.hpp>
#include <troupe/actors/plane/addresses/remote_sender.hpp>
#include <troupe/actors/plane/addresses/travel_check.hpp>
#include <troupe/actors/plane/endpoint/ask_sink.hpp>
#include <troupe/actors/plane/endpoint/voucher.hpp>
#include <troupe/actors/plane/message/handling.hpp>
#include <troupe/actors/plane/message/request_scope.hpp>
#include <troupe/actors/plane/message/to_partition.hpp>
#include <troupe/actors/plane/message/trace_scope.hpp>
#include <troupe/actors/plane/message/wire_element.hpp>
#include <troupe/actors/plane/slots/slot_env.hpp>
#include <troupe/cluster/call/call.hpp>
#include <troupe/cluster/in_place.hpp>

namespace troupe {

// A delegated request is timed by its first router, and an entity call by its
// dispatcher.
static void time_request(plane_node& node, region_plane& to,
                         const caf::mailbox_element& message) {
  if (message.mid.is_request() && to.meter->request.is_due()) [[unlikely]]
    if (!to.gateway && message.stages.empty() && message.sender
        && !remote_sender::of(message.sender) && node.is_attached())
      node.stopwatches().start(stopwatch_id(*message.sender, message.mid),
                               to.meter->request);
}

// Only an untyped region accepts what could not reach another node.
static failure check_travel(travel_check& travel, const region_plane& to,
                            const caf::mailbox_element& message) {
  if (to.api.load(std::memory_order_relaxed)
      || ((exactly<wire_element>(message) || travel.checks_all)
          && !to.has_entities()))
    return travel.of_message(message);
  return {};
}

static message_extra& own_extra(caf::mailbox_element_ptr& message) {
  if (!extra_of(*message))
    message =
        caf::mailbox_element_ptr{new extended_element{std::move(message), {}}};
  return *extra_of(*message);
}

// A handler that delegates a request, or makes one of CAF's own, may be awaited
// by the receiver. A task can await only typed asks.
static bool continues_chain(const request_context& request,
                            const caf::mailbox_element& message) {
  return !calls::running_handler && message.mid.is_request()
         && !exactly<wire_element>(message)
         && (request.replies_later
             || (message.sender
                 && message.sender->get()->getf(
                     caf::abstract_actor::is_blocking_flag)));
}

errc message_sender::accept(region_plane& to, caf::mailbox_element_ptr&& what,
                            caf::execution_unit* ctx, overload keeps) {
  // A response that is forwarded to a router has its key in the payload.
  // A node need not have the declaration of a singleton to send to it.
  bool lacks_key =
      what->content().size() == 1
      && (to.is_singleton()
          || (to.partitions == 1 && as_protobuf(what->content(), 0)));
  if (lacks_key || exactly<wire_element>(*what)) {
    auto text = what->move_content_to_message();
    if (lacks_key)
      text = caf::make_message(std::string{}) + text;
    what = caf::make_mailbox_element(std::move(what->sender), what->mid,
                                     std::move(what->stages), std::move(text));
  }
  if (!node_.is_attached())
    return slots_.refusals.refuse(*what, to, errc::wrong_state,
                                  "this node is not started");
  auto& content = what->content();
  auto partitions = to.partitions.load(std::memory_order_acquire);
  if (content.size() < 2)
    return slots_.refusals.refuse(
        *what, to, errc::malformed_message,
        "a message to region '" + to.name
            + "' must be (key, payload...), with a std::string or a "
              "to_partition first");
  if (content.match_element<std::string>(0))
    return accept(to, content.get_as<std::string>(0), std::move(what), ctx,
                  keeps);
  if (!content.match_element<to_partition>(0))
    return slots_.refusals.refuse(
        *what, to, errc::malformed_message,
        "a message to region '" + to.name
            + "' must have a std::string or a to_partition first");
  auto [p, key] = content.get_as<to_partition>(0);
  if (key.size() > node_.cfg().settings.key_bytes_max)
    return slots_.refusals.refuse_key(*what, to, key.size());
  if (p >= partitions)
    return slots_.refusals.refuse(*what, to, errc::partition_out_of_range,
                                  "region '" + to.name + "' has "
                                      + std::to_string(partitions)
                                      + " partitions, counted from 0");
  // The actor receives (key, payload...).
  auto seen = caf::make_message(std::move(key))
              + what->move_content_to_message().drop(1);
  auto element =
      caf::make_mailbox_element(std::move(what->sender), what->mid,
                                std::move(what->stages), std::move(seen));
  return accept_at(to, p, std::move(element), ctx, {}, keeps);
}

errc message_sender::accept(region_plane& to, std::string_view key,
                            caf::mailbox_element_ptr&& what,
                            caf::execution_unit* ctx, overload keeps) {
  if (key.size() > node_.cfg().settings.key_bytes_max)
    return slots_.refusals.refuse_key(*what, to, key.size());
  auto p = to.partition_for(key);
  return accept_at(to, p, std::move(what), ctx, {}, keeps);
}

errc message_sender::accept(region_plane& to, stream_place from,
                            caf::mailbox_element_ptr&& what) {
  auto key = key_of(*what);
  if (key.size() > node_.cfg().settings.key_bytes_max)
    return slots_.refusals.refuse_key(*what, to, key.size());
  auto p = to.partition_for(key);
  return accept_at(to, p, std::move(from), std::move(what));
}

errc message_sender::accept_at(region_plane& to, partition_id p,
                               stream_place from,
                               caf::mailbox_element_ptr&& what) {
  if (auto why = to.api ? check_travel(travel_, to, *what) : failure{})
    return slots_.refusals.refuse(*what, to, why.code, why.detail);
  time_request(node_, to, *what);
  return accept_locked(to, p, std::move(what), nullptr, overload::is_told,
                       nullptr, std::move(from));
}

errc message_sender::accept_at(region_plane& to, partition_id p,
                               caf::mailbox_element_ptr&& what,
                               caf::execution_unit* ctx, time_limit limit,
                               overload keeps) {
  to.slots[p].prefetch();
  if (auto why = check_travel(travel_, to, *what))
    return slots_.refusals.refuse(*what, to, why.code, why.detail);
  if (keeps != overload::is_ignored) // a poll waits for publications
    time_request(node_, to, *what);
  if (limit || limit.began != boot_time{0})
    own_extra(what).limit = limit;
  auto* by = handling_now();
  if (auto* scope = by ? request_scope::current() : nullptr;
      scope && scope->request.chain && continues_chain(scope->request, *what))
    own_extra(what).chain = scope->request.chain.passed_on();
  if (auto* extra = extra_of(*what);
      extra && extra->chain && extra->chain.depth() > ask_chain::depth_max)
    return slots_.refusals.refuse(*what, to, errc::hop_limit,
                                  "the chain of asks is more than "
                                      + std::to_string(ask_chain::depth_max)
                                      + " handlers deep");
  caf::strong_actor_ptr earlier; // the partition that delegated the message
  if (!by && has_durable_.load(std::memory_order_relaxed)) {
    if (auto* owed = voucher::in(*what))
      earlier = voucher::issuer(*owed);
    by = partition_endpoint::find(earlier ? earlier : what->sender);
  }
  auto leaves = by ? by->release_time() : partition_endpoint::release::now;
  if (leaves == partition_endpoint::release::never)
    return slots_.refusals.refuse(*what, to, errc::not_owner,
                                  "the sending partition's lease has expired");
  if (leaves == partition_endpoint::release::later) {
    if (const auto* why = by->deadlock_of(*what))
      return slots_.refusals.refuse(*what, to, errc::wrong_state, why);
    bool acted = false;
    auto path = voucher::take_over(*what, acted);
    by->buffer(replication::held_message{this, &to, p, acted, std::move(what),
                                         std::move(path), current_trace()});
    return errc::none;
  }
  bool plain = what->stages.empty() && !exactly<extended_element>(*what)
               && !trace_scope::innermost()
               && !(what->sender && remote_sender::of(what->sender));
  if (plain && enter(to, to.slots[p], what, ctx))
    return errc::none;
  return accept_locked(to, p, std::move(what), ctx, keeps);
}

// It takes only messages that no check of `accept_at` would refuse or delay.
TROUPE_IN_PLACE bool
message_sender::try_send(region_plane& to, partition_id p, typed_message& what,
                         const remote_streams::ticket_issuer* issue) {
  auto* by = handling_now();
  if (!by && what.sender && has_durable_.load(std::memory_order_relaxed))
    by = partition_endpoint::find(what.sender);
  auto only = to.only.load(std::memory_order_relaxed);
  if (p >= to.partitions.load(std::memory_order_acquire)
      || (only != region_plane::any_partition && only != p)
      || what.key.size() > node_.cfg().settings.key_bytes_max
      || !travel_.fits(what.key.size() + sizeof(protobuf_prefix<>)
                       + what.bytes.size())
      || trace_scope::innermost()
      || (what.chain && what.chain.depth() > ask_chain::depth_max)
      || (by && by->release_time() != partition_endpoint::release::now))
      [[unlikely]]
    return false;
  return streams_.try_send(to, p, what, issue);
}

errc message_sender::accept_at(region_plane& to, partition_id p,
                               typed_message&& what, caf::execution_unit* ctx) {
  auto element = wire_element::make(
      node_.system(), what.key,
      protobuf_prefix{what.type, what.bytes.size()}.view(), what.bytes);
  element->sender = std::move(what.sender);
  element->mid = what.id;
  auto& extra = static_cast<wire_element&>(*element).extra;
  extra.limit = what.limit;
  extra.chain = std::move(what.chain);
  if (what.key.size() > node_.cfg().settings.key_bytes_max)
    return slots_.refusals.refuse_key(*element, to, what.key.size());
  if (p >= to.partitions)
    return slots_.refusals.refuse(*element, to, errc::partition_out_of_range,
                                  "the region has fewer partitions by now");
  return accept_at(to, p, std::move(element), ctx);
}

void message_sender::release(replication::held_message& message,
                             bool has_lease) {
  if (has_lease)
    accept_locked(*message.to, message.partition, std::move(message.what),
                  nullptr, overload::is_told, &message);
  else
    slots_.refusals.refuse(*message.what, *message.to, errc::not_owner,
                           "the sending partition's lease has expired",
                           message.acted);
}

// The local fast path: enqueues without the lock if the slot's door is open.
TROUPE_IN_PLACE bool message_sender::enter(const region_plane& to, slot& at,
                                           caf::mailbox_element_ptr& what,
                                           caf::execution_unit* ctx) {
  if (!at.door.is_open())
    return false;
  bool has_other = false;
  auto* wire = exactly<wire_element>(*what);
  auto payload = wire ? wire->size() : large_payload(*what, &has_other);
  if (has_other)
    travel_.warn_of_types(to.name, what->content());
  auto count = at.door.enter();
  if (!count)
    return false;
  partition_endpoint::prefetch(at.actor.get());
  if (!slots_.flow.admits_local(at, *count, payload)) {
    at.door.turn_back();
    return false;
  }
  partition_endpoint::of(at.actor).deliver_local(std::move(what), payload, ctx);
  at.door.leave();
  node_.counters().accepted.add(1);
  node_.counters().delivered.add(1);
  return true;
}

errc message_sender::accept_locked(region_plane& to, partition_id p,
                                   caf::mailbox_element_ptr&& what,
                                   caf::execution_unit* ctx, overload keeps,
                                   replication::held_message* held,
                                   rare<stream_place> place) {
  if (!node_.is_attached())
    return slots_.refusals.refuse(*what, to, errc::wrong_state,
                                  "this node is not started");
  auto& at = to.slots[p];
  envelope msg;
  if (auto* extra = extra_of(*what)) {
    msg.limit = extra->limit;
    msg.chain = std::move(extra->chain);
    if (auto* extended = exactly<extended_element>(*what))
      what = extended->take();
  }
  msg.acted = held && held->acted;
  msg.path =
      held ? std::move(held->path) : voucher::take_over(*what, msg.acted);
  if (auto only = to.only.load(std::memory_order_relaxed);
      only != region_plane::any_partition && only != p)
    return slots_.refusals.refuse(
        *what, to, errc::no_owner,
        "partition " + std::to_string(p)
            + " belongs to another process: this process runs partition "
            + std::to_string(only) + " only",
        msg.acted);
  if (msg.path.size() > node_.cfg().settings.hop_limit)
    return slots_.refusals.refuse(*what, to, errc::hop_limit,
                                  "the message has passed through "
                                      + std::to_string(msg.path.size())
                                      + " nodes already",
                                  msg.acted);
  if (held && msg.limit && node_.now() >= msg.limit.deadline)
    return slots_.refusals.refuse(*what, to, errc::expired,
                                  std::string{why_too_late(errc::expired)},
                                  msg.acted);
  msg.origin = node_.cfg().self;
  msg.bytes = element_bytes;
  if (auto* wire = exactly<wire_element>(*what))
    msg.bytes += wire->size();
  msg.element = std::move(what);
  msg.place = std::move(place);
  msg.trace = held ? std::move(held->trace) : current_trace();
  bool stopped = false, crowded = false;
  auto refused = errc::none;
  {
    slot_access a{slots_, to, p, at, ctx};
    a.here.keeps_refused = keeps != overload::is_told;
    a.here.needs_no_room = keeps == overload::is_ignored;
    stopped = node_.is_stopped();
    a.here.message_key = key_of(*msg.element);
    a.here.may_be_callback = msg.chain && msg.chain.passes(a.here.key());
    crowded = slots_.flow.update_crowded(at) && !a.here.needs_no_room
              && !(slots_.flow.fits_reserve(at) && a.here.has_reserve());
    if (!stopped && !crowded) {
      auto& e = a.here;
      // A stopping local actor may return the message, which is then held.
      bool parks = at.core.out().known().owner == node_.cfg().self
                   && at.core.in().current() != intake<envelope>::state::open;
      if (parks)
        msg.deadline = slots_.hold_deadline(msg);
      at.core.accept(std::move(msg), e);
      refused = e.refused;
      if (refused != errc::overloaded || !e.keeps_refused)
        node_.counters().accepted.add(1);
      if (parks)
        slots_.note_held(to, p, e);
    }
  }
  // NOLINTBEGIN(bugprone-use-after-move): a refused message was not moved.
  if (stopped)
    return slots_.refusals.refuse(*msg.element, to, errc::stopping,
                                  "this node is stopping",
                                  msg.acted || !msg.path.empty());
  if (crowded && keeps == overload::is_kept)
    return errc::overloaded;
  if (crowded)
    return slots_.refusals.refuse(
        *msg.element, to, errc::overloaded,
        "region '" + to.name + "', partition " + std::to_string(p)
            + " has a larger backlog than mailbox_messages_max, "
              "mailbox_bytes_max or mailbox_node_bytes_max allow",
        msg.acted);
  return refused;
  // NOLINTEND(bugprone-use-after-move)
}

// -- held messages ------------------------------------------------------------

void message_sender::refuse_held(
    errc why,
    const std::function<bool(const region_plane&, const route&)>& where) {
  slots_.each_slot([&](slot& at, slot_env& e) {
    auto is_of_sink = [&](const envelope& x) {
      auto* open = at.find_request(x.request); // set for a returned request
      auto& sender = open ? open->source : x.element->sender;
      return x.limit && sender && exactly<ask_sink>(*sender->get());
    };
    if (at.core.out().held() > 0 && where(e.region, at.core.out().known()))
      at.core.drop_held_if(is_of_sink, why, e);
  });
}

std::vector<caf::message_id> message_sender::held_in_pauses(
    const caf::actor_control_block* asker,
    const std::function<bool(const route&)>& filter) {
  std::vector<caf::message_id> out;
  slots_.each_active([&](slot& at, slot_env&) {
    if (auto& to = at.core.out().known();
        to.stage != stage::pausing || !filter(to))
      return;
    at.core.out().each_held([&](const envelope& x) {
      auto* open = at.find_request(x.request); // set for a returned request
      auto mid = open ? open->mid : x.element->mid;
      if ((open ? open->source : x.element->sender).get() == asker
          && mid.is_request())
        out.push_back(mid);
    });
  });
  return out;
}

} // namespace troupe
