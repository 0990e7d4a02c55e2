#include <troupe/actors/plane/addresses/remote_sender.hpp>

#include <troupe/actors/error.hpp>
#include <troupe/actors/plane/addresses/address_book.hpp>
#include <troupe/actors/plane/endpoint/reply_gate.hpp>
#include <troupe/actors/plane/message/handling.hpp>
#include <troupe/actors/plane/slots/slot_driver.hpp>

namespace troupe {

remote_sender::remote_sender(caf::actor_config& cfg, slot_driver& slots,
                             address_book& addresses, node_start origin,
                             std::uint64_t sender)
    : monitorable_actor(cfg),
      addresses_(addresses),
      refusals_(slots.refusals),
      lifetime_(slots.node.lifetime()),
      origin_(origin),
      sender_(sender) {
}

void remote_sender::answer(caf::message_id asked, epoch at,
                           const caf::type_erased_tuple& content,
                           std::string_view region) const {
  addresses_.replies().send_response(*this, asked.request_id().integer_value(),
                                     at, content, region);
}

void remote_sender::enqueue(caf::mailbox_element_ptr what,
                            caf::execution_unit* ctx) {
  // An exit signal does not end it, because all actors here share it.
  if (auto& content = what->content(); content.match_elements<caf::exit_msg>())
    return unlink_from(content.get_as<caf::exit_msg>(0).source);
  if (handle_system_message(*what, ctx, false))
    return;
  rundown::use node{*lifetime_};
  if (!node)
    return refuse_after_end(*what);
  if (what->sender && what->mid.is_request())
    what->sender->enqueue(
        nullptr, what->mid.response_id(),
        caf::make_message(make_error(
            errc::outcome_unknown, "a sender on another node can receive "
                                   "messages, but cannot respond to requests")),
        nullptr);
  auto* from = partition_endpoint::find(what->sender);
  if (!from && !what->mid.is_response()) // as by anon_send
    from = handling_now();
  // Answers have passed the gate already.
  auto leaves = from && !what->mid.is_response()
                    ? from->release_time()
                    : partition_endpoint::release::now;
  if (leaves == partition_endpoint::release::later)
    from->buffer(replication::held_word{ctrl(), std::move(what)});
  else if (leaves == partition_endpoint::release::never)
    refuse(*what);
  else
    send(*what, from ? from->epoch() : epoch{});
}

void remote_sender::refuse(const caf::mailbox_element& what) const {
  if (sender_ != 0)
    refusals_.refuse_to_actor(what, errc::not_owner);
}

void remote_sender::send(const caf::mailbox_element& what, epoch at) const {
  if (what.mid.is_response())
    answer(what.mid, at, what.content());
  else if (sender_ != 0)
    addresses_.replies().send_to_actor(*this, at, what);
}

void remote_sender::attach(caf::attachable_ptr what) {
  monitorable_actor::attach(std::move(what));
  if (is_monitored_.exchange(true) || getf(is_cleaned_up_flag))
    return;
  if (rundown::use node{*lifetime_})
    addresses_.monitor(origin_, sender_);
}

// Who remembers it is told, as of any other actor.
void remote_sender::on_destroy() {
  if (!getf(is_cleaned_up_flag))
    cleanup(caf::exit_reason::unreachable, nullptr);
}

} // namespace troupe
