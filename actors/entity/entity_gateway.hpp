#pragma once

#include <memory>
#include <utility>

#include <troupe/actors/caller/ask_service.hpp>
#include <troupe/actors/entity/caf_messages.hpp>
#include <troupe/actors/member/entity_service.hpp>
#include <troupe/actors/plane/data_plane.hpp>
#include <troupe/actors/plane/message/handling.hpp>
#include <troupe/actors/router/outlet.hpp>

namespace troupe::entities {

/// Turns the messages that actors send to an entity region's router into calls,
/// so that they are batched, retried and deduplicated. As an outlet, it holds
/// the messages of a durable partition until their events are committed.
///
/// Threads: any.
class entity_gateway final : public region_gateway {
public:
  entity_gateway(caf::actor_config& cfg, entity_service& service,
                 data_plane& plane, const entity_type& type)
      : region_gateway(cfg), service_(service), plane_(plane), type_(type) {}

  errc send(const caf::message& content, bool sender_retries) override {
    if (!handling_now())
      return start(content, {.sender_retries = sender_retries,
                             .trace = current_trace()});
    enqueue(
        caf::make_mailbox_element(nullptr, caf::make_message_id(), {}, content),
        nullptr);
    return errc::none;
  }

  std::unique_ptr<key_watch> watch(std::string key,
                                   watch_callback callback) override {
    return service_.watch(type_, std::move(key), std::move(callback));
  }

  bool has_subscriptions() const override {
    return !type_.subscriptions.empty();
  }

private:
  void leave(parcel sent) override {
    bool is_typed = sent.what.match_elements<std::string, call>();
    auto request =
        is_typed ? std::move(sent.what.get_mutable_as<call>(1)) : call{};
    request.trace = std::move(sent.trace);
    if (sent.answer.waits())
      request.done = [caller = std::make_shared<asker>(std::move(sent.answer))](
                         const outcome& result) {
        caller->tell(answer_for(result));
      };
    is_typed ? start(std::move(request)) : start(sent.what, std::move(request));
  }

  errc start(const caf::message& content, call&& request) {
    auto* message = content.empty() ? nullptr : request_in(content.content());
    if (!message) {
      drop(not_a_request.code);
      if (request.done)
        request.done(not_a_request);
      return not_a_request.code;
    }
    request.key = content.get_as<std::string>(0);
    request.type = message->GetDescriptor()->full_name();
    request.payload = message->SerializePartialAsString();
    return start(std::move(request));
  }

  errc start(call&& request) {
    auto began = std::exchange(request.began, {});
    if (!request.done) // nobody could repeat it
      request.timeout = timeout_max;
    else if (began != boot_time{0}) // it may have waited for a commit
      request.timeout -=
          std::chrono::floor<std::chrono::milliseconds>(plane_.now() - began);
    return service_.start_external(type_, std::move(request));
  }

  void refuse(asker caller, const failure& why) override {
    drop(why.code);
    outlet::refuse(std::move(caller), why);
  }

  void drop(errc code) {
    plane_.refusals().drop_unaccepted(
        {std::string{type_.name}, 0, {}, code, {}});
  }

  entity_service& service_;
  data_plane& plane_;
  const entity_type& type_;
};

} // namespace troupe::entities
