#include <troupe/actors/router/outlet.hpp>

#include <functional>
#include <memory>
#include <utility>

#include <caf/actor_cast.hpp>

#include <troupe/actors/error.hpp>
#include <troupe/actors/plane/endpoint/partition_endpoint.hpp>
#include <troupe/actors/plane/endpoint/voucher.hpp>
#include <troupe/actors/plane/message/handling.hpp>

namespace troupe {

namespace {

/// Waits for the disk. If that never has what this rests on, whoever asked is
/// told.
struct held_parcel {
  explicit held_parcel(outlet::parcel x) : what(std::move(x)) {}
  held_parcel(const held_parcel&) = delete;
  held_parcel& operator=(const held_parcel&) = delete;
  ~held_parcel() {
    if (what.answer.waits())
      what.answer.refuse(
          make_error(errc::not_owner, "the sending partition has stopped"));
  }

  outlet::parcel what;
};

} // namespace

void outlet::refuse(asker who, const failure& why) {
  who.refuse(make_error(why));
}

void outlet::enqueue(caf::mailbox_element_ptr what, caf::execution_unit* ctx) {
  auto& content = what->content();
  if (content.size() < 2 || !content.match_element<std::string>(0)) {
    if (!handle_system_message(*what, ctx, false))
      refuse(asker{*what}, {errc::malformed_message,
                            "a message to an outlet must be (key, payload), "
                            "with a std::string first",
                            {}});
    return;
  }
  if (const auto* by = handling_now();
      by && !(by->handles_feed_message() && joins_feeds()))
    if (const auto* why = by->deadlock_of(*what))
      return asker{*what}.refuse(make_error(errc::wrong_state, why));
  if (auto* by = handling_now(); by && !stable_name.empty()
                                 && !by->handles_feed_message()
                                 && what->mid.is_async() && what->stages.empty()
                                 && by->keep_output(stable_name, content))
    return;
  auto* owed = voucher::in(*what);
  auto sender = owed ? voucher::issuer(*owed) : what->sender;
  if (owed)
    voucher::end_plain(*owed);
  asker answer{*what};
  auto held = std::make_shared<held_parcel>(
      parcel{what->move_content_to_message(), {}, {}, std::move(answer)});
  auto* by = handling_now();
  if (by && joins_feeds()) {
    held->what.cause = by->next_output_id();
    held->what.awaited = by->delay_commit();
  } else if (!by) {
    by = partition_endpoint::find(
        sender); // by a timer, or by way of another actor
  }
  if (!by)
    return leave(std::move(held->what));
  auto send = [self = caf::strong_actor_ptr{ctrl()}, this, by,
               held](bool may_leave) {
    if (!held->what.awaited && is_crowded())
      held->what.brake = by->pause_feeds();
    if (may_leave)
      return leave(std::move(held->what));
    refuse(std::move(held->what.answer),
           {errc::not_owner, "the sending partition has no lease", {}});
  };
  if (held->what.awaited) // it would be the same from the next owner
    by->send_before_commit([send = std::move(send)] { send(true); });
  else if (auto leaves = by->release_time();
           leaves == partition_endpoint::release::later)
    by->buffer(replication::held_letter{std::move(send)});
  else
    send(leaves == partition_endpoint::release::now);
}

} // namespace troupe
