#include <troupe/actors/partition/responder.hpp>

#include <exception>
#include <utility>

#include <troupe/actors/partition/partition_runtime.hpp>
#include <troupe/actors/payload/payload.hpp>
#include <troupe/actors/payload/single_protobuf.hpp>
#include <troupe/actors/plane/addresses/remote_sender.hpp>
#include <troupe/actors/plane/endpoint/voucher.hpp>
#include <troupe/actors/plane/message/reply_batch.hpp>
#include <troupe/actors/plane/message/scratch_bytes.hpp>
#include <troupe/actors/plane/message/wire_element.hpp>
#include <troupe/actors/scheduling/home_context.hpp>
#include <troupe/actors/scheduling/run_queue.hpp>
#include <troupe/cluster/in_place.hpp>

namespace troupe {

TROUPE_IN_PLACE ledger::ended responder::close(caller_id caller,
                                               caf::message_id request) {
  auto ended = open.end(caller, request);
  if (ended.last)
    self_.mailbox.post({partition_control::kind::work_done});
  return ended;
}

ledger::ended responder::close_unanswered(caller_id caller,
                                          caf::message_id request,
                                          bool has_failed) {
  if (auto* commands = self_.commands())
    commands->lost_reply(caller, request, has_failed);
  return close(caller, request);
}

// -- responses ----------------------------------------------------------------

caf::error responder::check_travel(const caf::type_erased_tuple& response) {
  auto& plane = self_.plane();
  if (!self_.region().api
      && (!plane.travel().checks_all
          || plane.find(self_.region().name)->has_entities()))
    return {};
  return plane.travel().of_response(response);
}

// The element still has the request's sender and id. The result of a one-way
// message goes only to a further stage.
void responder::respond(caf::mailbox_element_ptr response, bool has_acted,
                        bool is_direct, caf::execution_unit* context) {
  auto id = response->mid;
  auto* caller = response->sender.get();
  auto error = is_direct ? caf::error{} : check_travel(response->content());
  if (!error && (has_acted || (self_.journal() && handling_now() != &self_)))
    error = after_acting(response->content());
  if (error)
    response = caf::make_mailbox_element(std::move(response->sender), id,
                                         std::move(response->stages),
                                         std::move(error));
  if (auto* feeds = self_.feeds()) { // before the feed can send again
    auto& content = response->content();
    feeds->answered(caller, id,
                    content.size() == 1
                        && content.match_element<caf::error>(0));
  }
  if (auto* commands = is_direct ? nullptr : self_.commands())
    commands->replied(caller, id, response->content());
  bool buffers = self_.buffers_output(); // read first: a kill ends buffering
  bool is_duplicate = !is_direct && id.is_request() && !close(caller, id).found;
  bool has_lease = self_.life.may_send();
  bool is_wanted = id.is_request() ? caller || !response->stages.empty()
                                   : has_lease && !response->stages.empty();
  if (is_duplicate || !is_wanted)
    return keep_spare(response->stages);
  if (has_lease && buffers)
    return self_.buffer(replication::held_answer{std::move(response)});
  send(std::move(response), has_lease, context);
}

// At most its own two stages wait for the response. They stay in place, for the
// next message.
TROUPE_IN_PLACE bool
responder::needs_no_promise(const caf::mailbox_element& request) const {
  return request_scope::current()->untracked
         || (request.stages.size() == 2 && !request.mid.is_answered()
             && !self_.place()
             && (request.sender || !request.mid.is_request()));
}

// False: the request has been answered already.
TROUPE_IN_PLACE bool responder::close_returned(caf::mailbox_element& request) {
  if (std::exchange(request_scope::current()->untracked, nullptr))
    return true;
  voucher::close(request.stages.front());
  auto id = request.mid;
  request.mid.mark_as_answered();
  return close(request.sender.get(), id).found;
}

bool responder::try_return(caf::mailbox_element& request,
                           caf::message& result) {
  auto id = mailbox_adapter::unmarked(request.mid);
  if (!needs_no_promise(request))
    return false;
  if (!id.is_request())
    return true;
  if (auto error = check_travel(result))
    result = caf::make_message(std::move(error));
  if (auto* commands = self_.commands())
    commands->replied(request.sender.get(), id, result);
  if (!close_returned(request))
    return true;
  if (remote_sender::of(request.sender))
    if (scratch_bytes<replication::held_bytes> encoded; !encode_payload(
            self_.actor().home_system(), result, 0, encoded.bytes)) {
      release(request.sender, id, encoded.bytes);
      return true;
    }
  auto response = caf::make_mailbox_element(std::move(request.sender), id, {},
                                            std::move(result));
  bool has_lease = self_.life.may_send();
  if (has_lease && self_.buffers_output())
    self_.buffer(replication::held_answer{std::move(response)});
  else
    send(std::move(response), has_lease, self_.actor().context());
  return true;
}

TROUPE_IN_PLACE bool
responder::try_return(caf::mailbox_element& request, std::string_view type,
                      const google::protobuf::Message& result) {
  constexpr auto bytes_max = travel_check::shallow_bytes;
  auto id = mailbox_adapter::unmarked(request.mid);
  if (!needs_no_promise(request))
    return false;
  if (!id.is_request())
    return true;
  if (self_.commands()
      || !(remote_sender::of(request.sender)
           || reply_batch::is_ticket(id.request_id().integer_value())))
    return false;
  auto bytes = result.ByteSizeLong();
  if (bytes >= bytes_max || !self_.plane().travel().fits(bytes_max))
    return false;
  protobuf_prefix<bytes_max> payload{type, bytes};
  (void)result.SerializeWithCachedSizesToArray(payload.end());
  if (close_returned(request))
    release(request.sender, id, payload.view(bytes));
  return true;
}

TROUPE_IN_PLACE void responder::release(const caf::strong_actor_ptr& caller,
                                        caf::message_id request,
                                        std::string_view payload) {
  bool has_lease = self_.life.may_send();
  if (has_lease && self_.buffers_output())
    self_.buffer(replication::held_bytes{caller, request, payload});
  else
    send(caller, request, payload, has_lease);
}

// The caller is on another node, or else it is an event loop.
TROUPE_IN_PLACE void responder::send(const caf::strong_actor_ptr& caller,
                                     caf::message_id request,
                                     std::string_view payload, bool has_lease) {
  if (!has_lease) [[unlikely]]
    return send(caf::make_mailbox_element(caller, request, {}, caf::message{}),
                false, nullptr);
  auto& plane = self_.plane();
  if (auto* remote = remote_sender::of(caller)) [[likely]] {
    plane.counters().answered.add(1);
    plane.addresses().replies().send_response(
        *remote, request.request_id().integer_value(), self_.epoch(), payload,
        self_.region().name);
    return;
  }
  auto response = wire_element::make(plane.system(), std::nullopt, payload);
  response->sender = caller;
  response->mid = request;
  send(std::move(response), true,
       handling_now() == &self_ ? self_.actor().context() : nullptr);
}

void responder::send(caf::mailbox_element_ptr response, bool has_lease,
                     caf::execution_unit* context) {
  auto id = response->mid;
  if (has_lease)
    self_.plane().counters().answered.add(1);
  else
    response = caf::make_mailbox_element(
        std::move(response->sender), id, std::move(response->stages),
        make_error(errc::outcome_unknown,
                   "the owner was lost before the response could be sent"));
  auto& stages = response->stages;
  if (!stages.empty()) {
    auto next = std::move(stages.back());
    stages.pop_back();
    auto content = response->move_content_to_message();
    return next->enqueue(caf::make_mailbox_element(std::move(response->sender),
                                                   id, std::move(stages),
                                                   std::move(content)),
                         home_context(*next, context));
  }
  if (auto* remote = remote_sender::of(response->sender)) {
    remote->answer(id, self_.epoch(), response->content(), self_.region().name);
    return keep_spare(stages);
  }
  run_queue::handled(1);
  auto caller = std::exchange(response->sender, self_.address());
  self_.plane().ends_waiting(caller, id);
  response->mid = id.response_id();
  caller->enqueue(std::move(response), home_context(*caller, context));
}

node_path responder::forwarded(const caf::strong_actor_ptr& caller,
                               caf::message_id request) {
  node_path path;
  if (request.is_request())
    path = close_unanswered(caller.get(), request, false).path;
  if (path.empty() && handling_now() == &self_)
    path = path_of(remote_sender::origin_of(caller).node,
                   *self_.actor().current_mailbox_element());
  return path;
}

node_path responder::path_of(node_id origin,
                             caf::mailbox_element& message) const {
  node_path path;
  if (auto* extra = extra_of(message))
    path = extra->path;
  if (path.empty() && origin)
    path.push_back(origin.value);
  auto here = self_.plane().cfg().self.value;
  if (path.empty() || path.back() != here)
    path.push_back(here);
  return path;
}

// -- failures -----------------------------------------------------------------

void responder::fail(const ledger::list<ledger::request>& requests,
                     const caf::error& error) {
  for (auto& one : requests)
    if (one.source) {
      self_.plane().ends_waiting(one.source, one.mid);
      one.source->enqueue(self_.address(), one.mid.response_id(),
                          caf::make_message(error), nullptr);
    }
}

// The error's text may reveal uncommitted events.
void responder::fail_after_commit(const ledger::request& request,
                                  const caf::error& error) {
  if (request.source && self_.buffers_output() && !self_.is_rolled_back())
    self_.buffer(replication::held_answer{
        caf::make_mailbox_element(request.source, request.mid, {}, error)});
  else
    fail({request}, error);
}

// The events of a handler that has returned remain, so the outcome is unknown.
// A feed gets the real error, because it would otherwise retry without limit.
caf::error responder::after_handler(const ledger::request& request,
                                    const caf::error& error) const {
  auto* feeds = self_.feeds();
  if (!self_.journal()
      || (feeds && feeds->is_open(request.source.get(), request.mid)))
    return error;
  return make_error(errc::outcome_unknown, self_.describe(error));
}

void responder::mark_broken(caller_id caller, caf::message_id request) {
  if (auto ended = close_unanswered(caller, request, true); ended.found)
    broken_.own().push_back({std::move(ended.source), request, {}});
}

ledger::list<ledger::request> responder::take_broken() {
  return std::move(std::exchange(broken_, {}).own());
}

void responder::fail_broken(const caf::error& error, caller_id caller,
                            caf::message_id request) {
  if (!self_.life.may_send())
    return fail(take_broken(), make_error(errc::outcome_unknown));
  // A refusal would tell an earlier caller that its request had no effect.
  bool is_refusal = code_of(error) != errc::handler_failed;
  for (auto& one : take_broken()) {
    bool is_earlier = one.source.get() != caller || one.mid != request;
    fail_after_commit(one, is_earlier && is_refusal ? after_handler(one, error)
                                                    : error);
  }
}

void responder::fail_all(const caf::error& error) {
  for (auto& one : open.take_open())
    fail({one}, after_handler(one, error));
  for (auto& one : take_broken())
    fail_after_commit(one, error);
}

// Usually no error is sent: a dead delegate has already rejected the request,
// or the handler intends no response. An ending actor uses `fail_all`.
void responder::promise_dropped(caller_id caller, caf::message_id request) {
  bool is_in_handler = handling_now() == &self_;
  if ((is_in_handler && self_.is_rolled_back()) || self_.mailbox.has_quit())
    return;
  if (is_in_handler && std::uncaught_exceptions() > 0)
    return mark_broken(caller, request);
  ledger::request dropped{
      close_unanswered(caller, request, false).source, request, {}};
  if (!dropped.source)
    return;
  if (is_in_handler) {
    if (self_.life->is_stopping() && self_.life.is_cut_off())
      return fail({dropped},
                  make_error(errc::moved, "the partition has to move"));
    auto* x = self_.actor().current_mailbox_element();
    if (x && x->mid.is_response()
        && x->content().match_elements<caf::error>()) {
      bool is_certain =
          self_.life.may_send()
          && !is_indeterminate(x->content().get_as<caf::error>(0));
      auto error =
          make_error(is_certain ? errc::handler_failed : errc::outcome_unknown,
                     "a request made by the handler failed");
      return fail({dropped}, after_handler(dropped, error));
    }
  }
  // Another node's router has no timeout, and would keep the request forever.
  if (auto& clock = self_.actor().clock(); remote_sender::of(dropped.source))
    clock.schedule_message(
        clock.now() + std::chrono::minutes{1}, std::move(dropped.source),
        caf::make_mailbox_element(
            nullptr, request.response_id(), {},
            make_error(errc::outcome_unknown,
                       "the response promise was dropped without a response")));
}

} // namespace troupe
