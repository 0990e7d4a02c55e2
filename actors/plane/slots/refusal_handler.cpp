#include <troupe/actors/plane/slots/refusal_handler.hpp>

#include <troupe/actors/error.hpp>
#include <troupe/actors/payload/type_name.hpp>
#include <troupe/actors/plane/endpoint/voucher.hpp>
#include <troupe/actors/plane/message/to_partition.hpp>
#include <troupe/actors/plane/message/wire_element.hpp>
#include <troupe/actors/plane/slots/slot_env.hpp>

namespace troupe {

[[gnu::cold]] void
refusal_handler::fail_request(const caf::strong_actor_ptr& source,
                              caf::message_id mid, caf::error why, bool acted) {
  if (!source || !mid.is_request())
    return; // one-way messages get no error response
  if (acted && code_of(why) != errc::message_too_large)
    why = after_acting(why);
  node_.ends_waiting(source, mid);
  source->enqueue(caf::make_mailbox_element(nullptr, mid.response_id(), {},
                                            caf::make_message(std::move(why))),
                  nullptr);
}

[[gnu::cold]] errc refusal_handler::refuse(caf::mailbox_element& what,
                                           const region_plane& region,
                                           errc code, std::string detail,
                                           bool acted) {
  bool forwarded = !voucher::take_over(what, acted).empty();
  if (forwarded && code == errc::not_owner)
    code = errc::outcome_unknown; // its handler began
  node_.counters().accepted.add(1);
  dead_letter letter{region.name, 0, {}, code, {}};
  bool is_encoded = exactly<wire_element>(what) != nullptr;
  bool is_empty = !is_encoded && what.content().empty();
  if (is_encoded
      || (!is_empty && what.content().match_element<std::string>(0))) {
    letter.key = key_of(what).substr(0, key_shown_max);
    letter.partition = region.partition_for(key_of(what));
  } else if (!is_empty && what.content().match_element<to_partition>(0)) {
    auto& target = what.content().get_as<to_partition>(0);
    letter.key = target.key.substr(0, key_shown_max);
    letter.partition = target.partition;
  }
  letter.type = type_of(node_.system(), what);
  fail_request(what.sender, what.mid, make_error(code, std::move(detail)),
               acted);
  drop(std::move(letter));
  return code;
}

[[gnu::cold]] errc refusal_handler::refuse_key(caf::mailbox_element& what,
                                               const region_plane& to,
                                               std::size_t bytes) {
  return refuse(what, to, errc::key_too_long,
                "the key has " + std::to_string(bytes) + " bytes, at most "
                    + std::to_string(node_.cfg().settings.key_bytes_max)
                    + " are allowed");
}

// Refuses a message that was accepted but will not be processed.
[[gnu::cold]] void refusal_handler::refuse(slot_env& here, envelope& msg,
                                           errc code) {
  auto where =
      "region '" + here.region.name + "', partition " + std::to_string(here.p);
  auto why = make_error(
      code,
      code == errc::stopping
          ? "this node is stopping, and the owner was unavailable: " + where
      : code == errc::no_quorum
          ? "no majority of the voters is reachable: " + where
      : code == errc::quarantined
          ? where
                + " is suspended, quarantined or awaits a restore; see "
                  "troupectl health"
          : where);
  // Clients retry elsewhere after `stopping`, but a handler has already run.
  bool would_repeat = code == errc::stopping && !msg.path.empty();
  if (msg.element->sender) {
    fail_request(msg.element->sender, msg.element->mid, std::move(why),
                 msg.acted || would_repeat);
  } else if (auto who = here.at.take_request(msg.request)) {
    fail_request(who->source, who->mid, std::move(why),
                 who->acted || would_repeat);
    here.requests.push_back(std::move(*who));
  }
  dropped(here.region.name, here.p, *msg.element, code);
}

void refusal_handler::refuse_to_actor(const caf::mailbox_element& what,
                                      errc why) {
  const auto* from = partition_endpoint::find(what.sender);
  drop_unaccepted({from ? from->region().name : "",
                   from ? from->key().partition : 0,
                   {},
                   why,
                   type_name_of(node_.system(), what.content(), 0)});
}

[[gnu::cold]] void refusal_handler::dropped(const std::string& region,
                                            partition_id p,
                                            const caf::mailbox_element& what,
                                            errc why) {
  drop({region, p, std::string{key_of(what).substr(0, key_shown_max)}, why,
        type_of(node_.system(), what)});
}

// Every dropped message passes through here, so the counters and the dead
// letters always agree.
[[gnu::cold]] void refusal_handler::drop(dead_letter letter) {
  node_.counters().drop(letter.why);
  if (auto* region = regions_.find(letter.region)) {
    region->count_lost(letter.why, 1);
    if (letter.why == errc::overloaded || letter.why == errc::deadlock)
      node_.meter().count_trouble(
          letter.why == errc::deadlock ? key_trouble::kind::deadlocked
                                       : key_trouble::kind::overloaded,
          {region_id{region->id}, letter.partition}, letter.key);
  }
  node_.listener().lost_message(std::move(letter));
}

void refusal_handler::drop_unaccepted(dead_letter letter) {
  node_.counters().accepted.add(1);
  drop(std::move(letter));
}

// Drops an unprocessed message whose origin has stopped and cannot resend it.
void refusal_handler::drop_orphan(const std::string& region, partition_id p,
                                  const caf::mailbox_element& what) {
  node_.counters().accepted.add(1);
  dropped(region, p, what, errc::stopping);
}

} // namespace troupe
