#include <troupe/actors/router/actor_request.hpp>

#include <utility>

#include <caf/behavior.hpp>
#include <caf/detail/behavior_impl.hpp>
#include <caf/scheduled_actor.hpp>

#include <troupe/actors/error.hpp>
#include <troupe/actors/payload/protobuf_types.hpp>
#include <troupe/actors/plane/data_plane.hpp>
#include <troupe/actors/plane/endpoint/partition_endpoint.hpp>
#include <troupe/actors/plane/message/handling.hpp>
#include <troupe/actors/plane/message/request_scope.hpp>
#include <troupe/actors/plane/message/trace_scope.hpp>
#include <troupe/actors/scheduling/run_queue.hpp>
#include <troupe/cluster/text.hpp>

namespace troupe {

namespace {

using calls::running_handler;

/// A response handler that accepts any response.
class typed_response_handler final : public caf::detail::behavior_impl {
public:
  typed_response_handler(calls::completion done,
                         std::optional<partition_key> called)
      : entity_at(called),
        done_(std::move(done)),
        owner_(running_handler ? running_handler->shared_from_this()
                               : nullptr) {
    begin_ = end_ = nullptr;
    if (auto* scope = request_scope::current())
      request_ = scope->request;
  }

  using behavior_impl::invoke;
  caf::match_case::result invoke(caf::detail::invoke_result_visitor& visitor,
                                 caf::type_erased_tuple& response) override {
    // An exception must destroy the promises that these two hold.
    auto owner = std::move(owner_);
    auto done = std::move(done_);
    trace_scope traced{trace_};
    if (asked_at.region && response.match_elements<caf::error>()
        && response.get_as<caf::error>(0) == caf::sec::request_timeout)
      if (auto* asker = handling_now())
        asker->plane().meter().count_trouble(key_trouble::kind::times_out,
                                             asked_at, asked_key);
    if (auto* scope = request_scope::current())
      scope->request = resume_request(owner.get());
    else // a partition counts its messages itself
      run_queue::handled(1);
    suspended_handler::scope resumed{owner.get()};
    if (owner)
      owner->before_resume();
    complete_with(response, done);
    if (owner)
      owner->after_resume();
    caf::message none;
    visitor(none);
    return caf::match_case::match;
  }

  turn_id turn() const { return owner_ ? owner_->turn : turn_id{}; }

  const std::optional<partition_key> entity_at;
  partition_key asked_at{}; // only if a partition asks another
  std::string asked_key;

private:
  // Work that outlives its request has neither its deadline nor its chain.
  request_context resume_request(const suspended_handler* owner) {
    if ((request_.limit || request_.chain)
        && !(owner
                 ? owner->is_waiting
                 : handling_now()->owes_reply(request_.caller, request_.id))) {
      request_.limit = {};
      request_.chain = {};
    }
    return std::move(request_);
  }

  request_context request_;
  calls::completion done_;
  std::shared_ptr<suspended_handler> owner_;
  trace_context trace_ = current_trace();
};

[[gnu::cold]] void complete_with_error(const caf::error& error,
                                       const calls::completion& done) {
  if (auto code = code_of(error); code != errc::none)
    return done({code, {}, text_of(error)});
  if (error == caf::sec::request_timeout)
    return done({errc::outcome_unknown, {}, "no reply before the timeout"});
  done({is_indeterminate(error) ? errc::outcome_unknown : errc::handler_failed,
        {},
        for_people(in_words([&] { return to_string(error); }))});
}

} // namespace

suspended_handler::scope::scope(suspended_handler* running)
    : outer_(std::exchange(running_handler, running)) {
}

suspended_handler::scope::~scope() {
  running_handler = outer_;
}

caf::message_id await_response(calls::call& request,
                               std::chrono::milliseconds timeout,
                               std::optional<partition_key> entity_at,
                               partition_key asked_at) {
  auto& self = actor_of(request);
  auto* typed = new typed_response_handler{std::exchange(request.done, nullptr),
                                           entity_at};
  caf::behavior handler{caf::behavior::impl_ptr{typed, false}};
  if (asked_at.region) {
    typed->asked_at = asked_at;
    typed->asked_key = request.key;
  }
  auto id = self.new_request_id(caf::message_priority::normal);
  if (auto* endpoint = partition_endpoint::find(self.ctrl()))
    id = endpoint->add_ask(std::move(handler));
  else
    self.add_multiplexed_response_handler(id.response_id(), std::move(handler));
  if (timeout.count() > 0)
    self.request_response_timeout(caf::duration{timeout}, id);
  return id;
}

std::optional<partition_key>
called_entity(const caf::behavior& response_handler) {
  return static_cast<const typed_response_handler&>(
             *response_handler.as_behavior_impl())
      .entity_at;
}

turn_id waiting_turn(const caf::behavior& response_handler) {
  return static_cast<const typed_response_handler&>(
             *response_handler.as_behavior_impl())
      .turn();
}

void refuse_in_actor(calls::call&& request, const failure& why) {
  auto id = await_response(request, std::chrono::milliseconds{0});
  actor_of(request).enqueue(
      caf::make_mailbox_element(nullptr, id.response_id(), {}, make_error(why)),
      nullptr);
}

void complete_with(caf::type_erased_tuple& response,
                   const calls::completion& done) {
  if (response.empty())
    return done({});
  bool is_shared = response.shared();
  if (!is_shared)
    response.get_mutable(0); // a slice of a message copies what it shares
  if (auto* reply = as_protobuf(response, 0)) [[likely]] {
    std::string_view type = reply->GetDescriptor()->full_name();
    if (is_shared)
      return done({errc::none, type, reply->SerializePartialAsString()});
    return done({.type = type,
                 .parsed = const_cast<google::protobuf::Message*>(reply)});
  }
  if (response.match_elements<caf::error>())
    return complete_with_error(response.get_as<caf::error>(0), done);
  done({errc::outcome_unknown, {}, "the reply is not a protobuf message"});
}

} // namespace troupe
