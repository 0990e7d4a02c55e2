// The data lane, inwards: what other nodes send here.
#include <algorithm>

#include <troupe/actors/error.hpp>
#include <troupe/actors/payload/type_name.hpp>
#include <troupe/actors/plane/ask_sink.hpp>
#include <troupe/actors/plane/data_frames.hpp>
#include <troupe/actors/plane/data_plane.hpp>
#include <troupe/actors/plane/data_plane_env.hpp>
#include <troupe/actors/plane/remote_sender.hpp>
#include <troupe/actors/plane/wire_element.hpp>

namespace troupe {

void data_plane::receive(node_id from, incarnation started, frame_kind kind,
                         std::string_view frame, caf::execution_unit* ctx) {
  switch (kind) {
  case frame_kind::message:
    on_message(from, started, frame, ctx);
    break;
  case frame_kind::answer:
    on_answer(from, frame, ctx);
    break;
  case frame_kind::give_back:
    on_give_back(from, frame);
    break;
  case frame_kind::fence:
    on_fences(from, started, frame);
    break;
  case frame_kind::fenced:
    on_fences_answered(frame);
    break;
  case frame_kind::processed:
    on_processed(from, frame);
    break;
  default:
    ++malformed_;
  }
}

void data_plane::on_message(node_id from, incarnation started,
                            std::string_view frame, caf::execution_unit* ctx) {
  auto what = read_message(sys_, frame, config_.now);
  if (!what) {
    ++malformed_;
    return;
  }
  auto& msg = what->msg;
  msg.origin = from;
  msg.origin_started = started;
  if (room_.load(std::memory_order_relaxed) != any_room) {
    std::lock_guard guard{mutex_};
    crowding_[{from, started}] = true;
  }
  region_plane* region = nullptr;
  auto* at = find_slot(what->key, &region);
  if (!at) {
    // A region that this node's map does not have yet: back it goes.
    proto::GiveBack out;
    write_give_back(out, what->key, what->epoch, msg, {}, config_.now);
    send(from, frame_kind::give_back, link::frame_class::reserved,
         order_of(what->key), out,
         exactly<wire_element>(*msg.element)->payload());
    return;
  }
  at->prefetch();
  std::lock_guard guard{at->mutex};
  env e{*this, *region, what->key.partition, *at, ctx};
  if (auto* actor = e.actor())
    actor->warm_to_deliver();
  at->core.arrive(std::move(msg), what->epoch, e);
}

void data_plane::on_give_back(node_id from, std::string_view frame) {
  auto back = read_give_back(sys_, frame, config_.now);
  region_plane* region = nullptr;
  if (!back || !find_slot(back->what.key, &region)) {
    ++malformed_;
    return;
  }
  if (back->asked_by == config_.started)
    came_back(from, std::move(back->what), back->known);
  else
    drop_orphan(region->name, back->what.key.partition,
                *back->what.msg.element);
}

// A message of this node that `from` did not take.
void data_plane::came_back(node_id from, message_frame what,
                           const std::optional<route>& known) {
  counters_.returned.add(1);
  auto& msg = what.msg;
  msg.origin = config_.self;
  with_slot(what.key, [&](slot& at, env& e) {
    wait_for_owner(e.region, what.key.partition, at, from, msg);
    at.core.returned(std::move(msg), what.epoch,
                     known.value_or(at.core.out().known()), e);
    note_held(e.region, what.key.partition, e);
  });
}

void data_plane::on_fences(node_id from, incarnation started,
                           std::string_view frame) {
  auto fences = read_fences(frame);
  if (!fences) {
    ++malformed_;
    return;
  }
  for (auto& row : fences->rows()) {
    partition_key key{region_id{row.region()}, row.partition()};
    fence f{from, epoch{row.epoch()}, started};
    if (find_slot(key))
      with_slot(key, [&](slot& at, env& e) { at.core.arrive(f, e); });
    else
      send_fence(from, frame_kind::fenced, key, f);
  }
}

void data_plane::on_fences_answered(std::string_view frame) {
  auto fences = read_fences(frame);
  if (!fences) {
    ++malformed_;
    return;
  }
  if (incarnation{fences->asked_by()} != config_.started)
    return;
  for (auto& row : fences->rows())
    with_slot({region_id{row.region()}, row.partition()},
              [&](slot& at, env& e) {
                at.core.fence_answered(epoch{row.epoch()}, e);
              });
}

void data_plane::on_processed(node_id from, std::string_view frame) {
  auto report = read_processed(frame);
  if (!report) {
    ++malformed_;
    return;
  }
  if (incarnation{report->asked_by()} != config_.started)
    return;
  if (report->has_room())
    learn_room(from, report->room());
  for (auto& row : report->rows())
    with_slot({region_id{row.region()}, row.partition()},
              [&](slot& at, env& e) {
                at.core.processed(from, epoch{row.epoch()}, row.messages(), e);
              });
}

void data_plane::on_answer(node_id from, std::string_view frame,
                           caf::execution_unit* ctx) {
  answer_frame answer;
  if (!read_answer(frame, answer)) {
    ++malformed_;
    return;
  }
  auto& header = answer.header;
  if (incarnation{header.asked_by} != config_.started)
    return;
  if (header.request == 0) {
    auto source = senders_->find(header.sender);
    if (!source)
      return;
    // What cannot be read shows as an error, which would end that actor.
    auto word = wire_element::make(sys_, std::nullopt, answer.payload);
    if (static_cast<wire_element&>(*word).read())
      return drop_word(
          {{}, 0, {}, errc::unknown_type, type_name_of(answer.payload)});
    return source->enqueue(std::move(word), ctx);
  }
  auto seq = sequence_of(header.request);
  auto* found = find_slot_numbered(
      static_cast<std::uint32_t>(header.request >> sequence_bits));
  if (!found) {
    ++malformed_;
    return;
  }
  open_request waiting;
  {
    auto& at = *found;
    std::lock_guard guard{at.mutex};
    auto* open = at.requests.find(seq);
    if (!open || open->owner != from)
      return; // late: the stream was given up
    waiting = at.requests.take(seq);
  }
  if (waiting.acted)
    if (auto why = after_acting(
            wire_element::make(sys_, std::nullopt, answer.payload)->content()))
      return tell(waiting.source, waiting.mid, std::move(why));
  // A partition here handed on what another node asked: so goes the answer.
  if (auto* asker = remote_sender::of(waiting.source);
      asker && !waiting.stages) {
    send_answer(*asker, waiting.mid.request_id().integer_value(), {},
                answer.payload);
    return;
  }
  auto element = wire_element::make(sys_, std::nullopt, answer.payload);
  auto& asker = *waiting.source->get();
  if (auto* sink = exactly<ask_sink>(asker))
    return sink->finish({element->move_content_to_message(),
                         epoch{header.epoch},
                         {config_.self.value, from.value}});
  if (!waiting.stages) {
    ends_waiting(waiting.source, waiting.mid);
    element->mid = waiting.mid.response_id();
    asker.enqueue(std::move(element), ctx);
    return;
  }
  auto next = std::move(waiting.stages->back());
  waiting.stages->pop_back();
  element->sender = std::move(waiting.source);
  element->mid = waiting.mid;
  element->stages = std::move(*waiting.stages);
  next->enqueue(std::move(element), ctx);
}

// -- the end of a session -----------------------------------------------------

// After a goodbye all is known: what the node took it has processed or given
// back, and what it had not taken is here. After any other end nothing is.
void data_plane::session_ended(const link::session_end& end) {
  bool in_order = end.reason == link::end_reason::goodbye;
  auto upto = end.incarnation ? end.incarnation : incarnation{~0ull};
  for (auto& frame : end.untaken)
    if (static_cast<frame_kind>(frame.kind) == frame_kind::message)
      if (auto what = read_message(sys_, frame.payload, config_.now))
        came_back(end.peer, std::move(*what), std::nullopt);
  end_streams(end.peer, upto, log_index{~0ull}, in_order);
  if (end.reason != link::end_reason::peer_forgot
      && end.reason != link::end_reason::stopped)
    senders_->end_stand_ins(end.peer, upto);
  std::lock_guard guard{mutex_};
  between_sessions_.insert(end.peer);
}

void data_plane::connected(node_id peer, incarnation started) {
  if (std::lock_guard guard{mutex_}; between_sessions_.erase(peer) == 0)
    return;
  each_slot([&](slot& here, env& e) { here.core.resume(peer, started, e); });
}

void data_plane::owner_lost(node_id node, incarnation upto, log_index at) {
  end_streams(node, upto, at, false);
}

void data_plane::end_streams(node_id node, incarnation upto, log_index at,
                             bool in_order) {
  learn_room(node, any_room); // if it lives it says so again
  each_slot([&](slot& here, env& e) {
    if (here.core.out().streams_to(node, upto, at)) {
      if (in_order)
        here.core.owner_left(e);
      else
        here.core.give_up(upto, at, e);
    }
    fail_requests(e, [&](const open_request& one) {
      return one.owner == node && one.owner_started <= upto
             && one.epoch.value <= at.value;
    });
  });
}

} // namespace troupe
