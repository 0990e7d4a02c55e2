#include <troupe/actors/plane/sending/remote_streams.hpp>

#include <troupe/actors/error.hpp>
#include <troupe/actors/payload/type_name.hpp>
#include <troupe/actors/plane/addresses/address_book.hpp>
#include <troupe/actors/plane/addresses/remote_sender.hpp>
#include <troupe/actors/plane/endpoint/ask_sink.hpp>
#include <troupe/actors/plane/message/data_frames.hpp>
#include <troupe/actors/plane/message/payload_limits.hpp>
#include <troupe/actors/plane/message/scratch_bytes.hpp>
#include <troupe/actors/plane/message/wire_element.hpp>
#include <troupe/actors/plane/node/peer_clocks.hpp>
#include <troupe/actors/plane/slots/slot_env.hpp>
#include <troupe/actors/scheduling/home_context.hpp>
#include <troupe/cluster/in_place.hpp>

namespace troupe {

// Returns the payload, encoding it into `room` if necessary. If it cannot be
// sent, refuses the message and returns nothing.
TROUPE_IN_PLACE std::optional<std::string_view>
remote_streams::payload_of(slot_env& here, envelope& msg, std::string& room) {
  if (auto* wire = exactly<wire_element>(*msg.element))
    return wire->payload();
  auto& element = *msg.element;
  auto error = encode_payload(node_.system(), element.content(), 1, room,
                              addresses_.handles());
  if (!error
      && room.size() + key_of(element).size() + frame_header_bytes
             > node_.cfg().settings.frame_bytes_max
      && !here.region.has_entities())
    error = payload_error{payload_error_kind::too_large,
                          std::to_string(room.size()) + " bytes"};
  if (!error)
    return room;
  auto code = code_for(*error);
  slots_.refusals.fail_request(element.sender, element.mid,
                               make_error(code, error->text));
  here.refused = code;
  slots_.refusals.dropped(here.region.name, here.p, element, code);
  here.messages.push_back(std::move(msg.element));
  return std::nullopt;
}

std::optional<envelope> remote_streams::send_message(slot_env& here,
                                                     node_id owner, epoch e,
                                                     envelope&& msg) {
  auto& region = here.region;
  auto& at = here.at;
  auto p = here.p;
  if (msg.element->mid.is_request())
    at.requests.warm();
  scratch_bytes<payload_bytes> room;
  auto payload = payload_of(here, msg, room.bytes);
  if (!payload) {
    msg.bytes = 0;
    return std::nullopt;
  }
  auto& element = *msg.element;
  bool fresh = element.sender != nullptr;
  auto* asks = fresh ? exactly<ask_sink>(*element.sender->get()) : nullptr;
  // It was held beyond its deadline, as in a process that has stood still.
  if (msg.limit && msg.deadline != boot_time{0}
      && node_.now() >= msg.limit.deadline) {
    here.drop(std::move(msg), errc::expired);
    msg.bytes = 0; // NOLINT(bugprone-use-after-move): only its size is reset
    return std::nullopt;
  }
  // Drop a cancelled request. A delegated one has begun, and does not expire.
  if (asks && msg.limit && !asks->begin()) {
    slots_.refusals.dropped(region.name, p, element, errc::expired);
    here.messages.push_back(std::move(msg.element));
    msg.bytes = 0;
    return std::nullopt;
  }
  if (fresh) {
    if (element.mid.is_request()) {
      open_request open{element.sender,          element.mid, {},       owner,
                        at.core.out().started(), e,           msg.acted};
      if (!element.stages.empty())
        open.stages = std::move(element.stages);
      auto seq = at.requests.add(std::move(open));
      msg.request =
          (std::uint64_t{region.slots.number_of(p)} << sequence_bits) | seq;
    }
    if (!asks) // an ask_sink receives only the response
      msg.sender =
          addresses_.senders().remember(node_.system(), element.sender);
  } else if (msg.request != 0) {
    auto* open = at.find_request(msg.request);
    if (!open) { // answered already, with an error
      slots_.refusals.dropped(region.name, p, *msg.element, errc::expired);
      msg.bytes = 0;
      return std::nullopt;
    }
    open->owner = owner;
    open->owner_started = at.core.out().started();
    open->epoch = e;
  }
  if (!msg.path.empty() && msg.path.back() != node_.cfg().self.value)
    msg.path.push_back(node_.cfg().self.value);
  auto key = here.key();
  auto send_as = [&](link::frame_class how) {
    if (!msg.path.is_short() || msg.place || msg.trace || msg.chain) {
      proto::Message header;
      write_message(header, key, e, msg, clocks_.clock_for(owner));
      return node_.send(owner, frame_kind::message, how, order_of(key), header,
                        *payload);
    }
    auto head = head_of(key, e, msg, clocks_.clock_for(owner));
    written_head written{head};
    std::string_view parts[] = {written.bytes(), head.key, *payload};
    return node_.send(owner, frame_kind::message, how, order_of(key), parts);
  };
  auto sent = send_as(link::frame_class::data);
  // Messages held during a move are released in a burst, and are not retried.
  if (sent == link::send_result::overloaded && msg.deadline != boot_time{0})
    sent = send_as(link::frame_class::reserved);
  if (sent == link::send_result::accepted) {
    node_.counters().sent.add(1);
    msg.bytes = element_bytes + key_of(element).size() + payload->size();
    here.messages.push_back(std::move(msg.element));
    return std::nullopt;
  }
  if (sent == link::send_result::unknown_peer) {
    auto copy = wire_element::make(node_.system(), key_of(element), *payload);
    here.messages.push_back(std::exchange(msg.element, std::move(copy)));
    wait_for_owner(region, p, at, owner, msg);
    return std::move(msg);
  }
  if (fresh && msg.request != 0)
    at.requests.take(sequence_of(msg.request));
  // The link refused the message, so notify its sender.
  auto why = sent == link::send_result::too_large    ? errc::message_too_large
             : sent == link::send_result::overloaded ? errc::overloaded
             : sent == link::send_result::stopped    ? errc::stopping
                                                     : errc::no_owner;
  here.drop(std::move(msg), why);
  // NOLINTNEXTLINE(bugprone-use-after-move): this only resets the size.
  msg.bytes = 0;
  return std::nullopt;
}

// Prepares to hold a message that `from` did not accept.
void remote_streams::wait_for_owner(region_plane& region, partition_id p,
                                    slot& at, node_id from, envelope& msg) {
  msg.deadline = slots_.hold_deadline(msg);
  slots_.note_active(region, p);
  if (auto* open = at.find_request(msg.request); open && open->owner == from)
    open->owner = {};
}

void remote_streams::stop() {
  slots_.each_slot([](slot& at, slot_env& e) {
    at.core.stop(e);
    at.requests.take_if(
        [](auto&) { return true; },
        [&](open_request&& one) {
          const auto* why =
              remote_sender::of(one.source)
                  ? "a node that relayed the request stopped before the owner "
                    "responded"
                  : "this node stopped before the owner responded";
          e.fail_request(std::move(one), why);
        });
  });
}

bool remote_streams::relays_responses() {
  bool out = false;
  slots_.each_slot([&](slot& at, slot_env&) {
    out = out || at.requests.any_of([](const open_request& one) {
      auto* asker = remote_sender::of(one.source);
      return one.owner && asker
             && !asker->getf(caf::abstract_actor::is_cleaned_up_flag);
    });
  });
  return out;
}

void remote_streams::on_response(node_id from, std::string_view frame,
                                 caf::execution_unit* ctx) {
  answer_frame answer;
  if (!read_answer(frame, answer)) {
    node_.count_malformed();
    return;
  }
  auto& header = answer.header;
  if (incarnation{header.asked_by} != node_.cfg().started)
    return;
  if (header.request == 0)
    return addresses_.replies().deliver_to_actor(header.sender, answer.payload,
                                                 ctx);
  auto seq = sequence_of(header.request);
  auto* found = slots_.regions.find_slot_numbered(
      static_cast<std::uint32_t>(header.request >> sequence_bits));
  if (!found) {
    node_.count_malformed();
    return;
  }
  open_request waiting;
  {
    auto& at = *found;
    std::lock_guard guard{at.mutex};
    auto* open = at.requests.find(seq);
    if (!open || open->owner != from)
      return; // too late: the stream was abandoned
    waiting = at.requests.take(seq);
  }
  if (waiting.acted)
    if (auto why = after_acting(
            wire_element::make(node_.system(), std::nullopt, answer.payload)
                ->content()))
      return slots_.refusals.fail_request(waiting.source, waiting.mid,
                                          std::move(why));
  // A local partition delegated another node's request: relay the response.
  if (auto* asker = remote_sender::of(waiting.source);
      asker && !waiting.stages) {
    addresses_.replies().send_response(
        *asker, waiting.mid.request_id().integer_value(), {}, answer.payload);
    return;
  }
  auto element =
      wire_element::make(node_.system(), std::nullopt, answer.payload);
  auto& asker = *waiting.source->get();
  if (auto* sink = exactly<ask_sink>(asker)) {
    node_.stopwatches().stop(stopwatch_id(waiting.source, waiting.mid));
    return sink->finish({element->move_content_to_message(),
                         epoch{header.epoch},
                         {node_.cfg().self.value, from.value}});
  }
  if (!waiting.stages) {
    node_.ends_waiting(waiting.source, waiting.mid);
    element->mid = waiting.mid.response_id();
    asker.enqueue(std::move(element), home_context(*waiting.source, ctx));
    return;
  }
  auto next = std::move(waiting.stages->back());
  waiting.stages->pop_back();
  element->sender = std::move(waiting.source);
  element->mid = waiting.mid;
  element->stages = std::move(*waiting.stages);
  next->enqueue(std::move(element), home_context(*next, ctx));
}

void remote_streams::on_give_back(node_id from, std::string_view frame) {
  auto back = read_give_back(node_.system(), frame, clocks_.clock_for(from));
  region_plane* region = nullptr;
  if (!back || !slots_.regions.find_slot(back->what.key, &region)) {
    node_.count_malformed();
    return;
  }
  if (back->asked_by == node_.cfg().started)
    came_back(from, std::move(back->what), back->known);
  else
    slots_.refusals.drop_orphan(region->name, back->what.key.partition,
                                *back->what.msg.element);
}

// Handles a message of this node that `from` did not accept.
void remote_streams::came_back(node_id from, message_frame what,
                               const std::optional<route>& known) {
  node_.counters().returned.add(1);
  auto& msg = what.msg;
  msg.origin = node_.cfg().self;
  slots_.with_slot(what.key, [&](slot& at, slot_env& e) {
    wait_for_owner(e.region, what.key.partition, at, from, msg);
    at.core.returned(std::move(msg), what.epoch,
                     known.value_or(at.core.out().known()), e);
    slots_.note_held(e.region, what.key.partition, e);
  });
}

void remote_streams::on_fences_answered(std::string_view frame) {
  auto fences = read_fences(frame);
  if (!fences) {
    node_.count_malformed();
    return;
  }
  if (incarnation{fences->asked_by()} != node_.cfg().started)
    return;
  for (auto& row : fences->rows())
    slots_.with_slot({region_id{row.region()}, row.partition()},
                     [&](slot& at, slot_env& e) {
                       at.core.fence_answered(epoch{row.epoch()}, e);
                     });
}

void remote_streams::on_processed(node_id from, std::string_view frame) {
  auto report = read_processed(frame);
  if (!report) {
    node_.count_malformed();
    return;
  }
  for (auto& granted : report->reserves())
    slots_.flow.learn_reserve(granted);
  if (incarnation{report->asked_by()} != node_.cfg().started)
    return;
  if (report->has_room())
    slots_.flow.learn_room(from, report->room());
  for (auto& row : report->rows())
    slots_.with_slot({region_id{row.region()}, row.partition()},
                     [&](slot& at, slot_env& e) {
                       at.core.processed(from, epoch{row.epoch()},
                                         row.messages(), e, row.bytes());
                     });
}

// After a goodbye, the peer has processed or returned every message it took,
// and the rest are in `untaken`. After any other end, the outcomes are unknown.
void remote_streams::session_ended(const link::session_end& end) {
  bool in_order = end.reason == link::end_reason::goodbye;
  auto upto = end.incarnation ? end.incarnation : incarnation{~0ull};
  frame_clock own_clock{.now = node_.cfg().now, .offset = boot_time{0}};
  for (auto& frame : end.untaken)
    if (static_cast<frame_kind>(frame.kind) == frame_kind::message)
      if (auto what = read_message(node_.system(), frame.payload, own_clock))
        came_back(end.peer, std::move(*what), std::nullopt);
  end_streams(end.peer, upto, log_index{~0ull}, in_order);
  if (end.reason != link::end_reason::peer_forgot
      && end.reason != link::end_reason::stopped)
    addresses_.senders().end_stand_ins(end.peer, upto);
  std::lock_guard guard{mutex_};
  between_sessions_.insert(end.peer);
}

void remote_streams::connected(node_id peer, incarnation started) {
  addresses_.monitor_again(peer);
  if (std::lock_guard guard{mutex_}; between_sessions_.erase(peer) == 0)
    return;
  slots_.each_slot(
      [&](slot& here, slot_env& e) { here.core.resume(peer, started, e); });
}

void remote_streams::owner_lost(node_id node, incarnation upto, log_index at) {
  end_streams(node, upto, at, false);
  addresses_.senders().end_stand_ins(node, upto);
}

void remote_streams::end_streams(node_id node, incarnation upto, log_index at,
                                 bool in_order) {
  slots_.flow.learn_room(node, any_room); // a live node reports it again
  slots_.each_slot([&](slot& here, slot_env& e) {
    if (here.core.out().streams_to(node, upto, at)) {
      if (in_order)
        here.core.owner_left(e);
      else
        here.core.give_up(upto, at, e);
    }
    e.fail_requests([&](const open_request& one) {
      return one.owner == node && one.owner_started <= upto
             && one.epoch.value <= at.value;
    });
  });
}

} // namespace troupe
