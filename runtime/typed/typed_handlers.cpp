#include <troupe/runtime/typed/typed_handlers.hpp>

#include <exception>

#include <troupe/actors/partition/partition_runtime.hpp>
#include <troupe/actors/partition/registrations.hpp>
#include <troupe/cluster/text.hpp>

namespace troupe::detail {

std::unique_ptr<stream_progress> suspend_stream_message(partition& self) {
  auto& runtime = partition_runtime::of(self);
  if (!runtime.place())
    return nullptr;
  return std::make_unique<stream_progress>(
      stream_progress{*runtime.place(), runtime.feeds()->outputs});
}

void resume_stream_message(partition& self, const stream_progress& progress) {
  auto& feeds = *partition_runtime::of(self).feeds();
  feeds.resumed = progress.place;
  feeds.current = &feeds.resumed;
  feeds.outputs = progress.outputs;
}

void begin_wait(partition& self, suspended_handler& handler,
                std::string_view key, std::string_view type) {
  partition_runtime::of(self).own_turns().begin_wait(handler, key, type);
  handler.is_waiting = true;
  if (auto& command = request_scope::current()->request.command)
    command->is_in_task = true;
  if (auto timer = request_scope::current()->request.timer)
    partition_runtime::of(self).registered()->timers.handler_waits(timer);
  else if (auto* registered = partition_runtime::of(self).registered())
    handler.subscription = registered->subscriptions.delivering();
}

void end_wait(partition& self, suspended_handler& handler,
              const request_context& request, bool has_failed) {
  auto& runtime = partition_runtime::of(self);
  auto& command = request.command;
  handler.is_waiting = false;
  if (auto* turns = runtime.turns()) // none: the actor has ended
    turns->end_wait(handler.turn, !has_failed);
  if (!command && request.timer == 0 && handler.subscription.empty())
    return;
  if (runtime.mailbox.has_quit())
    return;
  if (command) {
    command->is_in_task = false;
    runtime.commands()->handler_ended(command, has_failed);
  }
  using outcome = timer_driver::outcome;
  auto* scope = request_scope::current();
  bool is_rejected = scope && scope->request.is_rejected;
  auto how = std::uncaught_exceptions() > 0 ? outcome::exception
             : has_failed && !is_rejected   ? outcome::error
                                            : outcome::success;
  if (request.timer != 0)
    runtime.registered()->timers.handler_ended(request.timer, how);
  else if (!handler.subscription.empty() && how != outcome::success)
    runtime.registered()->subscriptions.handler_failed(handler.subscription);
}

// These come from mistakes in a program. All others pass, or say nothing about
// the handler's earlier changes.
static bool is_mistake(errc code) {
  switch (code) {
  case errc::malformed_message:
  case errc::unknown_region:
  case errc::unknown_type:
  case errc::key_too_long:
  case errc::message_too_large:
  case errc::handler_failed:
  case errc::invalid_setting:
  case errc::conflict:
    return true;
  default:
    return false;
  }
}

// The caller's right to see an exception's text holds for this region only.
static caf::error passed_on(const call_error& error) {
  if (error.code() == errc::rejected)
    return make_error(errc::rejected, error.what());
  constexpr std::string_view prefix =
      "the handler has begun, and a request that it made failed with ";
  std::string cause = error.code() == errc::handler_failed
                          ? "see the log of its owner"
                          : error.what();
  // In a long chain, repetitions would push out the first cause.
  if (!cause.starts_with(prefix))
    cause = std::string{prefix} + std::string{to_string(error.code())} + ": "
            + for_people(cause);
  return make_error(is_mistake(error.code()) ? errc::handler_failed
                                             : errc::outcome_unknown,
                    std::move(cause));
}

recipient current_recipient(partition& self) {
  if (self.place())
    return recipient::stream;
  return self.current_mailbox_element()->mid.is_request() ? recipient::caller
                                                          : recipient::nobody;
}

// A rejection is final, so a stream must divert it or go on with its next
// message.
caf::message response_for(partition& self, const handled_message& message,
                          const call_error& error) {
  auto& runtime = partition_runtime::of(self);
  auto& request = request_scope::current()->request;
  request.has_failed = true;
  request.is_rejected = error.code() == errc::rejected;
  if (request.is_rejected && message.to != recipient::caller
      && !(self.place() && self.place()->diverts)) {
    runtime.plane().refusals().drop_unaccepted(
        {self.region(), self.number(),
         std::string{message.key.substr(0, key_shown_max)}, errc::rejected,
         std::string{message.type}});
    return {};
  }
  auto out = passed_on(error);
  if (code_of(out) == errc::handler_failed || message.to == recipient::nobody)
    runtime.report_failure(std::string{message.type} + " for '"
                               + for_people(message.key, 100) + "'",
                           out);
  return caf::make_message(std::move(out));
}

} // namespace troupe::detail
