#include <troupe/actors/plane/message_receiver.hpp>

#include <troupe/actors/error.hpp>
#include <troupe/actors/payload/type_name.hpp>
#include <troupe/actors/plane/data_frames.hpp>
#include <troupe/actors/plane/payload_limits.hpp>
#include <troupe/actors/plane/remote_sender.hpp>
#include <troupe/actors/plane/scratch_bytes.hpp>
#include <troupe/actors/plane/session_request.hpp>
#include <troupe/actors/plane/slot_env.hpp>
#include <troupe/actors/plane/wire_element.hpp>
#include <troupe/actors/scheduling/home_context.hpp>
#include <troupe/cluster/assert.hpp>
#include <troupe/cluster/in_place.hpp>

namespace troupe {

void message_receiver::started(partition_key key, epoch at,
                               caf::strong_actor_ptr actor) {
  plane_.with_slot(key, [&](slot& s, slot_env&) {
    auto& owner = partition_endpoint::of(actor);
    if (owner.is_gone())
      return; // the actor has terminated, and reports that itself
    s.actor = std::move(actor);
    s.put_offset =
        owner.local_done - static_cast<std::uint32_t>(s.door.entered());
    s.is_crowded = false;
    s.core.open(at);
  });
}

void message_receiver::close(partition_key key, epoch at) {
  plane_.with_slot(key, [&](slot& s, slot_env& e) {
    if (s.core.in().at() == at)
      s.core.close(e);
  });
}

void message_receiver::stopped(partition_key key, epoch at,
                               fifo<intake<envelope>::parcel> left) {
  plane_.with_slot(key, [&](slot& s, slot_env& e) {
    // After a rollback, the actor gets its next epoch before the intake does.
    if (s.core.in().at() == at || (e.actor() && e.actor()->epoch() == at)) {
      s.core.stopped(std::move(left), e);
      s.actor = nullptr;
    }
    plane_.sender().note_held(e.region, key.partition, e);
  });
}

void message_receiver::on_message(node_id from, incarnation started,
                                  std::string_view frame,
                                  caf::execution_unit* ctx) {
  auto what = read_message(plane_.system(), frame, plane_.clock_for(from));
  if (!what) {
    plane_.count_malformed();
    return;
  }
  auto& msg = what->msg;
  msg.origin = from;
  msg.origin_started = started;
  plane_.flow().received_from({from, started});
  region_plane* region = nullptr;
  auto* at = plane_.regions().find_slot(what->key, &region);
  if (!at) {
    // This node's map does not have the region yet, so return the message.
    give_back(from, what->key, what->epoch, {}, msg);
    return;
  }
  at->prefetch();
  std::lock_guard guard{at->mutex};
  slot_env e{plane_, *region, what->key.partition, *at, ctx};
  if (at->actor)
    partition_endpoint::prefetch(at->actor);
  at->core.arrive(std::move(msg), what->epoch, e);
}

void message_receiver::on_fences(node_id from, incarnation started,
                                 std::string_view frame) {
  auto fences = read_fences(frame);
  if (!fences) {
    plane_.count_malformed();
    return;
  }
  for (auto& row : fences->rows()) {
    partition_key key{region_id{row.region()}, row.partition()};
    fence f{from, epoch{row.epoch()}, started};
    if (plane_.regions().find_slot(key))
      plane_.with_slot(key,
                       [&](slot& at, slot_env& e) { at.core.arrive(f, e); });
    else
      plane_.send_fence(from, frame_kind::fenced, key, f);
  }
}

// Restores the caller in the mailbox element. Returns false if the caller has
// already received an error.
TROUPE_IN_PLACE bool
message_receiver::restore_caller(envelope& msg, const region_plane& region,
                                 partition_id p, slot& at) {
  auto& element = *msg.element;
  if (msg.origin != plane_.cfg().self) {
    element.sender = plane_.senders().stand_in(
        plane_.system(), plane_, {msg.origin, msg.origin_started}, msg.sender);
    if (msg.request != 0)
      element.mid = is_session_request(element)
                        ? caf::make_message_id(msg.request).with_high_priority()
                        : caf::make_message_id(msg.request);
  } else if (msg.request != 0 || msg.sender != 0) { // returned by another node
    auto who = plane_.streams().take_caller(msg, at);
    if (!who) {
      plane_.refusals().dropped(region.name, p, *msg.element, errc::expired);
      return false;
    }
    element.sender = std::move(who->source);
    if (msg.request != 0)
      element.mid = who->mid;
    if (who->stages)
      element.stages = std::move(*who->stages);
    msg.acted = who->acted;
    msg.request = msg.sender = 0;
  }
  return true;
}

TROUPE_IN_PLACE void message_receiver::deliver(slot_env& here, envelope&& msg) {
  auto& at = here.at;
  TROUPE_ASSERT(at.actor, "an open intake without an actor: partition {}",
                here.p);
  if (!restore_caller(msg, here.region, here.p, at))
    return;
  plane_.counters().delivered.add(1);
  if (msg.origin == here.self())
    at.put_offset.store(at.put_offset + 1, std::memory_order_relaxed);
  here.actor()->deliver(std::move(msg), here.ctx);
}

envelope message_receiver::take_back(caf::mailbox_element& x,
                                     caf::message_id mid) {
  plane_.counters().unbegun.add(1);
  plane_.counters().mailbox_payload.add(0 - counted_payload(x));
  envelope out;
  out.origin = plane_.cfg().self;
  out.bytes = element_bytes;
  bool handed_on = false;
  if (auto* extra = extra_of(x)) {
    out.path = std::move(extra->path);
    out.limit = extra->limit;
    out.chain = std::move(extra->chain);
    handed_on = extra->handed_on;
    out.acted = extra->acted;
    out.place = std::move(extra->place);
    out.trace = std::move(extra->trace);
  }
  out.deadline = plane_.sender().hold_deadline(out);
  auto sender = std::move(x.sender);
  auto stages = std::move(x.stages);
  if (auto* wire = exactly<wire_element>(x)) {
    out.element = wire->copy();
    out.bytes += wire->size();
  } else if (auto* extended = exactly<extended_element>(x)) {
    out.element = extended->take();
  } else {
    out.element = caf::make_mailbox_element(nullptr, mid, {},
                                            x.move_content_to_message());
  }
  auto* from = sender ? remote_sender::of(sender) : nullptr;
  if (from && !handed_on) {
    out.origin = from->origin().node;
    out.origin_started = from->origin().started;
    out.sender = from->sender();
    out.request = mid.is_request() ? mid.request_id().integer_value() : 0;
    out.element->mid = caf::make_message_id();
  } else {
    out.element->sender = std::move(sender);
    out.element->mid = mid;
    out.element->stages = std::move(stages);
  }
  return out;
}

bool message_receiver::give_back(node_id origin, partition_key key, epoch at,
                                 const route& known, const envelope& msg) {
  proto::GiveBack out;
  write_give_back(out, key, at, msg, known, plane_.clock_for(origin));
  return plane_.send(origin, frame_kind::give_back, link::frame_class::reserved,
                     order_of(key), out,
                     exactly<wire_element>(*msg.element)->payload())
         == link::send_result::accepted;
}

void message_receiver::answer_fence(partition_key key, const fence& f) {
  plane_.with_slot(key, [&](slot& at, slot_env& e) {
    if (f.origin == e.self())
      at.core.fence_answered(f.epoch, e);
    else
      e.answer(f.origin, f);
  });
}

// -- output to other nodes ----------------------------------------------------

// Encodes the error that replaces an unsendable response. The request itself
// has been processed.
static std::string refusal(caf::actor_system& sys, errc code,
                           const std::string& text) {
  std::string out;
  encode_payload(sys, caf::make_message(make_error(code, text)), 0, out);
  return out;
}

void message_receiver::send_response(const remote_sender& to,
                                     std::uint64_t request, epoch at,
                                     const caf::type_erased_tuple& content,
                                     std::string_view region) {
  scratch_bytes<payload_bytes> room;
  if (auto error = encode_payload(plane_.system(), content, 0, room.bytes,
                                  plane_.addresses().handles()))
    room.bytes = refusal(plane_.system(), errc::outcome_unknown,
                         "the response cannot be serialised: " + error->text);
  send_response(to, request, at, room.bytes, region);
}

bool message_receiver::send_response(const remote_sender& to,
                                     std::uint64_t request, epoch at,
                                     std::string_view payload,
                                     std::string_view region) {
  written_head head{
      answer_head{request, to.sender(), at.value, to.origin().started.value}};
  auto order = order_of_answers(to.sender() != 0 ? to.sender() : request);
  auto deliver = [&](link::frame_class how, std::string_view bytes) {
    std::string_view parts[] = {head.bytes(), bytes};
    return plane_.send(to.origin().node, frame_kind::answer, how, order, parts);
  };
  // A response no larger than an error may use the space reserved for errors.
  constexpr std::size_t small = 256;
  bool fits = request != 0 && payload.size() <= small;
  auto is_too_large = [&] {
    if (head.bytes().size() + payload.size()
        <= plane_.cfg().settings.frame_bytes_max)
      return false;
    auto* from = plane_.find(region);
    return !from || !from->has_entities();
  };
  auto sent = is_too_large() ? link::send_result::too_large
                             : deliver(fits ? link::frame_class::reserved
                                            : link::frame_class::answer,
                                       payload);
  if (request != 0 && sent == link::send_result::too_large)
    deliver(link::frame_class::reserved,
            refusal(plane_.system(), errc::outcome_unknown,
                    "the response exceeds the maximum frame size"));
  else if (request != 0 && sent == link::send_result::overloaded)
    deliver(link::frame_class::reserved,
            refusal(plane_.system(), errc::outcome_unknown,
                    "the link's send buffer had no space for the response"));
  return sent != link::send_result::overloaded;
}

// Sends no error on failure: an unsolicited error would terminate the receiver.
void message_receiver::send_to_actor(const remote_sender& to, epoch at,
                                     const caf::mailbox_element& what) {
  scratch_bytes<payload_bytes> room;
  auto error = encode_payload(plane_.system(), what.content(), 0, room.bytes,
                              plane_.addresses().handles());
  auto [node, started] = to.origin();
  bool is_local = node == plane_.cfg().self;
  auto why = errc::none;
  if (error)
    why = code_for(*error);
  else if (room.bytes.size() + frame_header_bytes
           > plane_.cfg().settings.frame_bytes_max)
    why = errc::message_too_large;
  else if (!node || (is_local && started != plane_.cfg().started))
    why = errc::unknown_node;
  else if (is_local)
    deliver_to_actor(to.sender(), room.bytes, nullptr);
  else if (!plane_.flow().may_wait_for(node, room.bytes.size())
           || !send_response(to, 0, at, room.bytes))
    why = errc::overloaded;
  if (why != errc::none)
    plane_.refusals().refuse_to_actor(what, why);
}

// An undecodable payload would arrive as an error and terminate the actor.
void message_receiver::deliver_to_actor(std::uint64_t actor,
                                        std::string_view payload,
                                        caf::execution_unit* ctx) {
  auto to = plane_.senders().find(actor);
  if (!to)
    return;
  auto word = wire_element::make(plane_.system(), std::nullopt, payload);
  if (static_cast<wire_element&>(*word).read())
    return plane_.refusals().drop_unaccepted(
        {{}, 0, {}, errc::unknown_type, type_name_of(payload)});
  to->enqueue(std::move(word), home_context(*to, ctx));
}

} // namespace troupe
