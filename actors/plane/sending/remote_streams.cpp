#include <troupe/actors/plane/sending/remote_streams.hpp>

#include <algorithm>

#include <troupe/actors/error.hpp>
#include <troupe/actors/payload/single_protobuf.hpp>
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

// The number by which the owner's answer finds the request.
TROUPE_IN_PLACE static std::uint64_t add_request(slot_env& here,
                                                 open_request&& request) {
  return std::uint64_t{here.region.slots.number_of(here.p)} << sequence_bits
         | here.at.requests.add(std::move(request));
}

TROUPE_IN_PLACE link::send_result
remote_streams::send_record(node_id owner, link::frame_class how,
                            const message_record& record,
                            std::string_view prefix) {
  auto head = head_of(record, prefix.size());
  std::string_view parts[] = {head,           record.key,  prefix,
                              record.payload, record.path, record.chain};
  bool is_plain = record.path.empty() && record.chain.empty();
  return node_.send(owner, frame_kind::messages, how,
                    order_of({region_id{record.region}, record.partition}),
                    std::span{parts}.first(is_plain ? 4 : 6));
}

void remote_streams::set_tickets(sent_tickets& table) {
  tickets_ = &table;
  ticket_sender_ =
      addresses_.senders().remember(node_.system(), table.address());
}

// Whatever goes wrong here is left to `send_message`, which reports it.
TROUPE_IN_PLACE bool remote_streams::try_send(region_plane& region,
                                              partition_id p,
                                              typed_message& msg,
                                              const ticket_issuer* issue) {
  auto& at = region.slots[p];
  if (at.door.is_open() || node_.level() < map_level_records) [[unlikely]]
    return false;
  protobuf_prefix prefix{msg.type, msg.bytes.size()};
  message_record record{.partition = p,
                        .key = msg.key,
                        .payload = msg.bytes,
                        .chain = msg.chain.packed()};
  set_limit(msg.limit, msg.limit.began, true, record);
  const auto* sender = issue ? tickets_->address().get() : msg.sender.get();
  if (issue)
    record.sender = ticket_sender_;
  else if (sender)
    record.sender = addresses_.senders().remember(node_.system(), msg.sender);
  slot_env here{slots_, region, p, at};
  here.message_key = msg.key;
  std::lock_guard guard{at.mutex};
  return at.core.try_send(here, [&](node_id owner, epoch e) -> std::size_t {
    auto started = at.core.out().started();
    record.region = region.id;
    record.epoch = e.value;
    if (issue && (record.request = (*issue)({&at, owner, started, e})) == 0)
      return 0;
    if (!issue && msg.id.is_request())
      record.request = add_request(
          here, {std::move(msg.sender), msg.id, {}, owner, started, e});
    if (record.request != 0 && region.meter->request.is_due()) [[unlikely]]
      node_.stopwatches().start(
          stopwatch_id(*sender,
                       issue ? caf::make_message_id(record.request) : msg.id),
          region.meter->request);
    if (send_record(owner, link::frame_class::data, record, prefix.view())
        != link::send_result::accepted) [[unlikely]] {
      if (issue)
        tickets_->forget_stream(record.request);
      else if (record.request != 0)
        msg.sender = at.take_request(record.request)->source;
      return 0;
    }
    node_.counters().accepted.add(1);
    node_.counters().sent.add(1);
    return element_bytes + msg.key.size() + prefix.view().size()
           + msg.bytes.size();
  });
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
      msg.request = add_request(here, std::move(open));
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
    if (!msg.path.is_short() || msg.place || msg.trace
        || node_.level() < map_level_records) {
      proto::Message header;
      write_message(header, key, e, msg, clocks_.clock_for(owner));
      return node_.send(owner, frame_kind::message, how, order_of(key), header,
                        *payload);
    }
    auto record = record_of(key, e, msg, clocks_.clock_for(owner));
    record.payload = *payload;
    return send_record(owner, how, record);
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

// The errors follow the replies that are in the mailbox already.
void remote_streams::fail_tickets(
    const char* why, const std::function<bool(const sent_on&)>& which) {
  if (tickets_)
    for (auto ticket : tickets_->forget_streams(which))
      slots_.refusals.fail_request(tickets_->address(),
                                   caf::make_message_id(ticket),
                                   make_error(errc::outcome_unknown, why));
}

void remote_streams::fail_lost_tickets() {
  auto lost = slots_.take_lost();
  if (lost.empty())
    return;
  constexpr auto slot_of = &slot_driver::lost_stream::at;
  std::ranges::sort(lost, {}, slot_of);
  fail_tickets(owner_lost_text, [&](const sent_on& sent) {
    return std::ranges::any_of(
        std::ranges::equal_range(lost, sent.at, {}, slot_of), [&](auto& one) {
          return sent.owner == one.owner && sent.epoch <= one.epoch;
        });
  });
}

void remote_streams::stop() {
  constexpr auto stopped_text = "this node stopped before the owner responded";
  slots_.each_slot([](slot& at, slot_env& e) {
    at.core.stop(e);
    at.requests.take_if(
        [](auto&) { return true; },
        [&](open_request&& one) {
          const auto* why =
              remote_sender::of(one.source)
                  ? "a node that relayed the request stopped before the owner "
                    "responded"
                  : stopped_text;
          e.fail_request(std::move(one), why);
        });
  });
  fail_tickets(stopped_text, [](auto&) { return true; });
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

// None: it is too late, because the stream was abandoned.
std::optional<open_request> remote_streams::take_request(node_id from,
                                                         std::uint64_t number) {
  if (tickets_ && reply_batch::is_ticket(number))
    return open_request{tickets_->address(), caf::make_message_id(number)};
  auto* at = slots_.regions.find_slot_numbered(
      static_cast<std::uint32_t>(number >> sequence_bits));
  if (!at) {
    node_.count_malformed();
    return std::nullopt;
  }
  std::lock_guard guard{at->mutex};
  auto* open = at->find_request(number);
  return open && open->owner == from ? at->take_request(number) : std::nullopt;
}

void remote_streams::take_answer(node_id from, const answer_record& answer,
                                 reply_batch::writer& batch) {
  if (incarnation{answer.asked_by} != node_.cfg().started)
    return;
  if (answer.request == 0) {
    batch.flush();
    return addresses_.replies().deliver_to_actor(answer.sender, answer.payload,
                                                 batch.context);
  }
  auto waiting = take_request(from, answer.request);
  if (!waiting)
    return;
  auto& source = waiting->source;
  if (!waiting->acted && !waiting->stages && !remote_sender::of(source)
      && batch.add(source, waiting->mid, answer.payload))
    return node_.stopwatches().stop(stopwatch_id(*source, waiting->mid));
  batch.flush();
  pass_on(from, answer, std::move(*waiting), batch.context);
}

static void prefetch_slots(region_table& regions, std::string_view answers) {
  for (answer_record one; take_record(answers, one);)
    if (one.request != 0 && !reply_batch::is_ticket(one.request))
      prefetch(regions.find_slot_numbered(
          static_cast<std::uint32_t>(one.request >> sequence_bits)));
}

void remote_streams::on_answers(node_id from, std::string_view frame,
                                caf::execution_unit* ctx) {
  reply_batch::writer batch{frame.size(), ctx};
  bool is_prefetched = false;
  for (answer_record answer; !frame.empty();) {
    const auto* begin = frame.data();
    if (!take_record(frame, answer))
      return node_.count_malformed();
    bool is_ticket = reply_batch::is_ticket(answer.request);
    if (!is_ticket && !std::exchange(is_prefetched, true))
      prefetch_slots(slots_.regions, frame);
    if (tickets_ && is_ticket
        && incarnation{answer.asked_by} == node_.cfg().started
        && batch.add(tickets_->address(), {begin, frame.data()}))
      node_.stopwatches().stop(stopwatch_id(
          *tickets_->address(), caf::make_message_id(answer.request)));
    else
      take_answer(from, answer, batch);
  }
}

void remote_streams::on_answer(node_id from, std::string_view frame,
                               caf::execution_unit* ctx) {
  reply_batch::writer batch{frame.size(), ctx};
  if (auto answer = read_answer(frame))
    take_answer(from, *answer, batch);
  else
    node_.count_malformed();
}

void remote_streams::pass_on(node_id from, const answer_record& answer,
                             open_request waiting, caf::execution_unit* ctx) {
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
    node_.stopwatches().stop(stopwatch_id(*waiting.source, waiting.mid));
    return sink->finish({element->move_content_to_message(),
                         epoch{answer.epoch},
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

// A request that has ended gets a number that names no request.
void remote_streams::move_ticket_to_slot(slot_env& here, envelope& msg,
                                         epoch sent_at) {
  auto ticket = std::exchange(msg.request, reply_batch::mark);
  if (tickets_ && !here.at.core.out().has_given_up(sent_at)
      && tickets_->forget_stream(ticket))
    msg.request =
        add_request(here, {tickets_->address(), caf::make_message_id(ticket)});
}

// Handles a message of this node that `from` did not accept.
void remote_streams::came_back(node_id from, message_frame what,
                               const std::optional<route>& known) {
  node_.counters().returned.add(1);
  auto& msg = what.msg;
  msg.origin = node_.cfg().self;
  slots_.with_slot(what.key, [&](slot& at, slot_env& e) {
    if (reply_batch::is_ticket(msg.request))
      move_ticket_to_slot(e, msg, what.epoch);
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

void remote_streams::take_back(const link::untaken_frame& frame, node_id from) {
  frame_clock own_clock{.now = node_.cfg().now, .offset = boot_time{0}};
  auto take = [&](const auto& message) {
    if (auto what = read_message(node_.system(), message, own_clock))
      came_back(from, std::move(*what), std::nullopt);
  };
  std::string_view rest = frame.payload;
  if (frame_kind{frame.kind} == frame_kind::message)
    take(rest);
  else if (frame_kind{frame.kind} == frame_kind::messages)
    for (message_record record; take_record(rest, record);)
      take(record);
}

// After a goodbye, the peer has processed or returned every message it took,
// and the rest are in `untaken`. After any other end, the outcomes are unknown.
void remote_streams::session_ended(const link::session_end& end) {
  bool in_order = end.reason == link::end_reason::goodbye;
  auto upto = end.incarnation ? end.incarnation : incarnation{~0ull};
  for (auto& frame : end.untaken)
    take_back(frame, end.peer);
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
  auto is_lost = [&](const auto& one) {
    return one.owner == node && one.owner_started <= upto
           && one.epoch.value <= at.value;
  };
  slots_.each_slot([&](slot& here, slot_env& e) {
    if (here.core.out().streams_to(node, upto, at)) {
      if (in_order)
        here.core.owner_left(e);
      else
        here.core.give_up(upto, at, e);
    }
    e.fail_requests(is_lost);
  });
  fail_tickets(owner_lost_text, is_lost);
  fail_lost_tickets();
}

} // namespace troupe
