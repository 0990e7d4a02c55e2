#include <troupe/actors/plane/node/plane_node.hpp>

#include <troupe/actors/plane/message/data_frames.hpp>
#include <troupe/actors/plane/message/scratch_bytes.hpp>
#include <troupe/actors/scheduling/actor_timers.hpp>
#include <troupe/cluster/in_place.hpp>

namespace troupe {

plane_node::plane_node(caf::actor_system& sys, plane_listener& listener)
    : timers_(actor_timers::of(sys)), sys_(sys), listener_(listener) {
  config_.now = [] { return boot_time{0}; };
}

link::send_result plane_node::send(node_id to, frame_kind kind,
                                   link::frame_class how,
                                   link::frame_order order,
                                   const google::protobuf::MessageLite& header,
                                   std::string_view payload) {
  scratch_bytes<struct frame_head> head;
  append_frame_head(head.bytes, header);
  std::string_view parts[] = {head.bytes, payload};
  return send(to, kind, how, order, parts);
}

TROUPE_IN_PLACE link::send_result
plane_node::send(node_id to, frame_kind kind, link::frame_class how,
                 link::frame_order order, link::outgoing_frame::parts bytes) {
  link::outgoing_frame frame{how, static_cast<std::uint8_t>(kind), order,
                             bytes};
  frame.joins = has_records(kind);
  return links().send(to, frame);
}

void plane_node::ends_waiting(const caf::strong_actor_ptr& who,
                              caf::message_id request) {
  stopwatches_.stop(stopwatch_id(*who, request));
  if (timers_ && who->home_system == &sys_) // ids are unique only per system
    timers_->answered(who, request);
}

} // namespace troupe
