#include <troupe/actors/plane/receiving/message_receiver.hpp>

#include <array>
#include <utility>

#include <troupe/actors/plane/addresses/address_book.hpp>
#include <troupe/actors/plane/addresses/remote_sender.hpp>
#include <troupe/actors/plane/message/data_frames.hpp>
#include <troupe/actors/plane/message/session_request.hpp>
#include <troupe/actors/plane/message/wire_element.hpp>
#include <troupe/actors/plane/node/peer_clocks.hpp>
#include <troupe/actors/plane/slots/slot_env.hpp>
#include <troupe/cluster/assert.hpp>
#include <troupe/cluster/in_place.hpp>

namespace troupe {

void message_receiver::started(partition_key key, epoch at,
                               caf::strong_actor_ptr actor) {
  slots_.with_slot(key, [&](slot& s, slot_env&) {
    auto& owner = partition_endpoint::of(actor);
    if (owner.is_gone())
      return; // the actor has terminated, and reports that itself
    s.last_actor.store(actor.get(), std::memory_order_relaxed);
    s.actor = std::move(actor);
    s.put_offset =
        owner.local_done - static_cast<std::uint32_t>(s.door.entered());
    s.is_crowded = false;
    s.core.open(at);
  });
}

void message_receiver::close(partition_key key, epoch at) {
  slots_.with_slot(key, [&](slot& s, slot_env& e) {
    if (s.core.in().at() == at)
      s.core.close(e);
  });
}

void message_receiver::stopped(partition_key key, epoch at,
                               fifo<intake<envelope>::parcel> left) {
  slots_.with_slot(key, [&](slot& s, slot_env& e) {
    // After a rollback, the actor gets its next epoch before the intake does.
    if (s.core.in().at() == at || (e.actor() && e.actor()->epoch() == at)) {
      s.core.stopped(std::move(left), e);
      s.actor = nullptr;
    }
    slots_.note_held(e.region, key.partition, e);
  });
}

// A hub's request passes other messages.
static caf::message_id id_of(const caf::mailbox_element& message,
                             std::uint64_t request) {
  auto id = caf::make_message_id(request);
  return request != 0 && is_session_request(message) ? id.with_high_priority()
                                                     : id;
}

/// What the records of one frame have in common.
struct message_receiver::frame_state {
  node_start from;
  boot_time now;
  std::optional<boot_time> clock_offset;
  caf::execution_unit* ctx;
  caf::strong_actor_ptr sender{}; // of the previous record
  std::uint64_t sender_number = 0;
};

// An open intake decides nothing, so the message needs no envelope.
TROUPE_IN_PLACE bool message_receiver::try_deliver(slot& at,
                                                   const message_record& record,
                                                   frame_state& frame) {
  if (!record.path.empty() || !has_valid_request(record))
    return false;
  auto element = wire_element::make(node_.system(), record.key, record.payload);
  auto& extra = static_cast<wire_element&>(*element).extra;
  extra.limit = limit_in(record, frame.now, frame.clock_offset);
  if (!record.chain.empty()) {
    auto chain = ask_chain::unpack(record.chain);
    if (!chain)
      return false;
    extra.chain = std::move(*chain);
  }
  if (!frame.sender || frame.sender_number != record.sender) {
    frame.sender = addresses_.stand_in(frame.from, record.sender);
    frame.sender_number = record.sender;
  }
  element->sender = frame.sender;
  element->mid = id_of(*element, record.request);
  std::lock_guard guard{at.mutex};
  if (!at.core.in().admits(epoch{record.epoch}))
    return false;
  node_.counters().delivered.add(1);
  partition_endpoint::of(at.actor).deliver_remote(std::move(element),
                                                  frame.ctx);
  return true;
}

// A record's slot is prefetched some records ahead of its delivery, and then
// its actor.
void message_receiver::on_messages(node_start from, std::string_view frame,
                                   caf::execution_unit* ctx) {
  constexpr std::size_t ahead = 4;
  std::array<std::pair<message_record, slot*>, 2 * ahead> ring;
  auto clock = clocks_.clock_for(from.node);
  frame_state state{from, node_.now(), clock.offset, ctx};
  slots_.flow.received_from(from);
  for (std::size_t read = 0, used = 0; used < read || !frame.empty();) {
    if (!frame.empty() && read < used + ring.size()) {
      auto& [record, at] = ring[read % ring.size()];
      if (!take_record(frame, record)) {
        node_.count_malformed();
        frame = {};
        continue;
      }
      at = slots_.regions.find_slot(
          {region_id{record.region}, record.partition});
      if (at)
        at->prefetch_intake();
      ++read;
      continue;
    }
    if (auto* later = ring[(used + ahead) % ring.size()].second)
      later->prefetch_actor();
    auto& [record, at] = ring[used++ % ring.size()];
    if (!at || !try_deliver(*at, record, state)) [[unlikely]]
      arrive(from, read_message(node_.system(), record, clock), ctx);
  }
}

void message_receiver::on_message(node_start from, std::string_view frame,
                                  caf::execution_unit* ctx) {
  slots_.flow.received_from(from);
  arrive(from,
         read_message(node_.system(), frame, clocks_.clock_for(from.node)),
         ctx);
}

void message_receiver::arrive(node_start from,
                              std::optional<message_frame> what,
                              caf::execution_unit* ctx) {
  if (!what)
    return node_.count_malformed();
  auto& msg = what->msg;
  msg.origin = from.node;
  msg.origin_started = from.started;
  region_plane* region = nullptr;
  auto* at = slots_.regions.find_slot(what->key, &region);
  if (!at) {
    // This node's map does not have the region yet, so return the message.
    give_back(from.node, what->key, what->epoch, {}, msg);
    return;
  }
  std::lock_guard guard{at->mutex};
  slot_env e{slots_, *region, what->key.partition, *at, ctx};
  at->core.arrive(std::move(msg), what->epoch, e);
}

void message_receiver::on_fences(node_id from, incarnation started,
                                 std::string_view frame) {
  auto fences = read_fences(frame);
  if (!fences) {
    node_.count_malformed();
    return;
  }
  for (auto& row : fences->rows()) {
    partition_key key{region_id{row.region()}, row.partition()};
    fence f{from, epoch{row.epoch()}, started};
    if (slots_.regions.find_slot(key))
      slots_.with_slot(key,
                       [&](slot& at, slot_env& e) { at.core.arrive(f, e); });
    else
      slots_.send_fence(from, frame_kind::fenced, key, f);
  }
}

// Restores the caller in the mailbox element. Returns false if the caller has
// already received an error.
TROUPE_IN_PLACE bool
message_receiver::restore_caller(envelope& msg, const region_plane& region,
                                 partition_id p, slot& at) {
  auto& element = *msg.element;
  if (msg.origin != node_.cfg().self) {
    element.sender =
        addresses_.stand_in({msg.origin, msg.origin_started}, msg.sender);
    element.mid = id_of(element, msg.request);
  } else if (msg.request != 0 || msg.sender != 0) { // returned by another node
    auto who =
        msg.request != 0
            ? at.take_request(msg.request)
            : open_request{.source = addresses_.senders().find(msg.sender)};
    if (!who) {
      slots_.refusals.dropped(region.name, p, *msg.element, errc::expired);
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
  node_.counters().delivered.add(1);
  if (msg.origin == here.self())
    at.put_offset.store(at.put_offset + 1, std::memory_order_relaxed);
  here.actor()->deliver(std::move(msg), here.ctx);
}

envelope message_receiver::take_back(caf::mailbox_element& x,
                                     caf::message_id mid) {
  node_.counters().unbegun.add(1);
  node_.counters().mailbox_payload.add(0 - counted_payload(x));
  envelope out;
  out.origin = node_.cfg().self;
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
  out.deadline = slots_.hold_deadline(out);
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
  write_give_back(out, key, at, msg, known, clocks_.clock_for(origin));
  return node_.send(origin, frame_kind::give_back, link::frame_class::reserved,
                    order_of(key), out,
                    exactly<wire_element>(*msg.element)->payload())
         == link::send_result::accepted;
}

void message_receiver::answer_fence(partition_key key, const fence& f) {
  slots_.with_slot(key, [&](slot& at, slot_env& e) {
    if (f.origin == e.self())
      at.core.fence_answered(f.epoch, e);
    else
      e.answer(f.origin, f);
  });
}

} // namespace troupe
