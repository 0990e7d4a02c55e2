#include <troupe/actors/plane/addresses/remote_replies.hpp>

#include <troupe/actors/error.hpp>
#include <troupe/actors/payload/type_name.hpp>
#include <troupe/actors/plane/addresses/address_book.hpp>
#include <troupe/actors/plane/addresses/remote_sender.hpp>
#include <troupe/actors/plane/message/frame_records.hpp>
#include <troupe/actors/plane/message/payload_limits.hpp>
#include <troupe/actors/plane/message/scratch_bytes.hpp>
#include <troupe/actors/plane/message/wire_element.hpp>
#include <troupe/actors/plane/slots/slot_driver.hpp>
#include <troupe/actors/scheduling/home_context.hpp>

namespace troupe {

remote_replies::remote_replies(slot_driver& slots, address_book& addresses)
    : node_(slots.node), slots_(slots), addresses_(addresses) {
}

// Encodes the error that replaces an unsendable response. The request itself
// has been processed.
static std::string refusal(caf::actor_system& sys, errc code,
                           const std::string& text) {
  std::string out;
  encode_payload(sys, caf::make_message(make_error(code, text)), 0, out);
  return out;
}

static proto::Answer header_of(const answer_record& record) {
  proto::Answer out;
  out.set_request(record.request);
  out.set_sender(record.sender);
  out.set_epoch(record.epoch);
  out.set_asked_by(record.asked_by);
  return out;
}

void remote_replies::send_response(const remote_sender& to,
                                   std::uint64_t request, epoch at,
                                   const caf::type_erased_tuple& content,
                                   std::string_view region) {
  scratch_bytes<payload_bytes> room;
  if (auto error = encode_payload(node_.system(), content, 0, room.bytes,
                                  addresses_.handles()))
    room.bytes = refusal(node_.system(), errc::outcome_unknown,
                         "the response cannot be serialised: " + error->text);
  send_response(to, request, at, room.bytes, region);
}

bool remote_replies::send_response(const remote_sender& to,
                                   std::uint64_t request, epoch at,
                                   std::string_view payload,
                                   std::string_view region) {
  auto [node, started] = to.origin();
  auto order = order_of_answers(to.sender() != 0 ? to.sender() : request);
  auto deliver = [&](link::frame_class how, std::string_view bytes) {
    answer_record record{request, to.sender(), at.value, started.value, bytes};
    if (node_.level() < map_level_records) [[unlikely]]
      return node_.send(node, frame_kind::answer, how, order, header_of(record),
                        bytes);
    auto head = head_of(record);
    std::string_view parts[] = {head, bytes};
    return node_.send(node, frame_kind::answers, how, order, parts);
  };
  // A response no larger than an error may use the space reserved for errors.
  constexpr std::size_t small = 256;
  bool fits = request != 0 && payload.size() <= small;
  auto is_too_large = [&] {
    constexpr std::size_t head_bytes_max = 48;
    if (head_bytes_max + payload.size() <= node_.cfg().settings.frame_bytes_max)
      return false;
    auto* from = slots_.regions.find(region);
    return !from || !from->has_entities();
  };
  auto sent = is_too_large() ? link::send_result::too_large
                             : deliver(fits ? link::frame_class::reserved
                                            : link::frame_class::answer,
                                       payload);
  if (request != 0 && sent == link::send_result::too_large)
    deliver(link::frame_class::reserved,
            refusal(node_.system(), errc::outcome_unknown,
                    "the response exceeds the maximum frame size"));
  else if (request != 0 && sent == link::send_result::overloaded)
    deliver(link::frame_class::reserved,
            refusal(node_.system(), errc::outcome_unknown,
                    "the link's send buffer had no space for the response"));
  return sent != link::send_result::overloaded;
}

// Sends no error on failure: an unsolicited error would terminate the receiver.
void remote_replies::send_to_actor(const remote_sender& to, epoch at,
                                   const caf::mailbox_element& what) {
  scratch_bytes<payload_bytes> room;
  auto error = encode_payload(node_.system(), what.content(), 0, room.bytes,
                              addresses_.handles());
  auto [node, started] = to.origin();
  bool is_local = node == node_.cfg().self;
  auto why = errc::none;
  if (error)
    why = code_for(*error);
  else if (room.bytes.size() + frame_header_bytes
           > node_.cfg().settings.frame_bytes_max)
    why = errc::message_too_large;
  else if (!node || (is_local && started != node_.cfg().started))
    why = errc::unknown_node;
  else if (is_local)
    deliver_to_actor(to.sender(), room.bytes, nullptr);
  else if (!slots_.flow.may_wait_for(node, room.bytes.size())
           || !send_response(to, 0, at, room.bytes))
    why = errc::overloaded;
  if (why != errc::none)
    slots_.refusals.refuse_to_actor(what, why);
}

// An undecodable payload would arrive as an error and terminate the actor.
void remote_replies::deliver_to_actor(std::uint64_t actor,
                                      std::string_view payload,
                                      caf::execution_unit* ctx) {
  auto to = addresses_.senders().find(actor);
  if (!to)
    return;
  auto word = wire_element::make(node_.system(), std::nullopt, payload);
  if (static_cast<wire_element&>(*word).read())
    return slots_.refusals.drop_unaccepted(
        {{}, 0, {}, errc::unknown_type, type_name_of(payload)});
  to->enqueue(std::move(word), home_context(*to, ctx));
}

} // namespace troupe
