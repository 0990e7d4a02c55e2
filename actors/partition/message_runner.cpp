#include <troupe/actors/partition/message_runner.hpp>

#include <memory>
#include <optional>
#include <typeinfo>
#include <utility>

#include <caf/detail/scope_guard.hpp>
#include <caf/detail/sync_request_bouncer.hpp>
#include <caf/system_messages.hpp>

#include <troupe/actors/partition/handler_watch.hpp>
#include <troupe/actors/partition/registrations.hpp>
#include <troupe/actors/payload/protobuf_inspect.hpp>
#include <troupe/actors/payload/protobuf_types.hpp>
#include <troupe/actors/payload/single_protobuf.hpp>
#include <troupe/actors/payload/type_name.hpp>
#include <troupe/actors/plane/addresses/remote_sender.hpp>
#include <troupe/actors/plane/endpoint/ask_sink.hpp>
#include <troupe/actors/plane/endpoint/voucher.hpp>
#include <troupe/actors/plane/message/trace_scope.hpp>
#include <troupe/actors/plane/message/wire_element.hpp>
#include <troupe/cluster/in_place.hpp>
#include <troupe/cluster/text.hpp>
#include <troupe/cluster/trace/span.hpp>

namespace troupe {

namespace {

std::string describe_message(caf::actor_system& system,
                             const caf::mailbox_element& x) {
  auto& content = x.content();
  if (x.mid.is_response())
    return "the response to a request";
  if (content.size() < 2 || !content.match_element<std::string>(0))
    return type_name_of(system, content, 0);
  return type_name_of(system, content, 1) + " for '"
         + for_people(content.get_as<std::string>(0), 100) + "'";
}

// Runs in a signal handler, so it builds no strings.
void describe_call(caf::mailbox_element& x, bool is_routed, user_call& call) {
  call.activity = x.mid.is_response() ? "the response handler" : "the handler";
  call.is_blockable = is_routed;
  if (auto* extra = extra_of(x); extra && extra->place) {
    call.stream = extra->place->stream;
    call.number = extra->place->number;
  }
  if (auto* wire = is_routed ? exactly<wire_element>(x) : nullptr)
    if (auto typed = single_protobuf::in(wire->payload())) {
      call.key = wire->key();
      call.type = typed->type;
      return;
    }
  auto& content = x.content();
  std::size_t index = 0;
  if (content.size() > 1 && content.match_element<std::string>(0))
    call.key = content.get_as<std::string>(index++);
  if (content.empty())
    return;
  if (auto [number, type] = content.type(index); number != 0)
    call.type = caf::numbered_type_names[number - 1];
  else if (auto* message = as_protobuf(content, index))
    call.type = message->GetDescriptor()->full_name();
  else
    call.type = type->name();
}

// The response to a direct request also waits for its events. [INV-KEEP-1]
// CAF's streams use the stages as their pipeline.
bool needs_voucher(const partition_runtime& self,
                   const caf::mailbox_element& x) {
  return self.journal() && x.mid.is_request() && x.sender
         && x.sender.get() != self.address()
         && (x.stages.empty() || voucher::in(x)) && !voucher::any_in(x, self)
         && !x.content().match_elements<caf::open_stream_msg>();
}

caf::error error_for(feed_offsets::verdict verdict, const stream_place& place) {
  auto name = "message " + std::to_string(place.number) + " of stream '"
              + place.stream + "'";
  switch (verdict) {
  case feed_offsets::verdict::state_lost:
    return make_error(errc::needs_replay, "the processing progress of stream '"
                                              + place.stream + "' is lost");
  case feed_offsets::verdict::open:
    return make_error(errc::overloaded, name + " is still being processed");
  case feed_offsets::verdict::throttled:
    return make_error(errc::overloaded,
                      "an outlet has too many pending messages");
  case feed_offsets::verdict::early:
    return make_error(errc::overloaded, name + " arrived out of order");
  default:
    return make_error(errc::conflict, name.append(of_an_old_series));
  }
}

/// The routed messages of the mailbox that this thread is running.
struct mailbox_run {
  boot_time began{0};
  int messages = 0;

  bool is_slow(boot_time now) {
    if (messages++ == 0)
      began = now;
    return now - began > std::chrono::milliseconds{2}
                             + messages * backlog_meter::slow_handler;
  }
};
thread_local constinit mailbox_run current_run;

} // namespace

TROUPE_IN_PLACE message_credit credit_of(const caf::mailbox_element& x,
                                         const message_extra* extra) {
  return {extra && extra->handed_on ? node_start{}
                                    : remote_sender::origin_of(x.sender),
          extra ? counted_payload(x) : 0};
}

// A stop does not wait for a request that is older than `stop_deadline`. One
// with a short timeout counts as that old at its deadline.
TROUPE_IN_PLACE static std::uint32_t
second_for_stop(partition_runtime& self, const message_extra* extra) {
  auto now = self.plane().clock().second();
  if (!extra || !extra->limit)
    return now;
  auto second = (extra->limit.deadline - self.region().stop_deadline)
                / std::chrono::seconds{1};
  return static_cast<std::uint32_t>(std::clamp<std::int64_t>(second, 0, now));
}

void message_runner::run_begins() {
  current_run = {};
}

// -- admission ----------------------------------------------------------------

TROUPE_IN_PLACE auto message_runner::consume() -> result {
  bool is_routed = mailbox_adapter::is_routed(message_);
  if (auto* control = is_routed ? nullptr : control_in(message_)) {
    self_.actor().current_mailbox_element(&message_); // hooks may use promises
    return self_.life.control(*control, message_) ? result::consumed
                                                  : result::skipped;
  }
  switch (
      self_.life.admit(is_routed ? message_class::routed : classify(), now_)) {
  case admission::run: {
    auto* turns = self_.turns();
    if (!turns && is_routed && self_.region().api && current_run.is_slow(now_))
      turns = &self_.own_turns();
    auto outcome = turns && turns->takes(message_, is_routed, now_)
                       ? result::consumed
                       : run();
    self_.life.check_stop();
    return outcome;
  }
  case admission::await_lease:
  case admission::defer:
    return defer();
  case admission::to_router:
    return self_.mailbox.give_back(message_) ? result::consumed
                                             : result::skipped;
  case admission::reject:
    caf::detail::sync_request_bouncer{
        make_error(errc::moved, "the partition has stopped")}(message_);
    break;
  case admission::ignore:
    break;
  }
  return result::consumed;
}

TROUPE_IN_PLACE auto message_runner::run(boot_time task_time) -> result {
  bool is_routed = mailbox_adapter::is_routed(message_);
  task_time_ = task_time;
  handling_scope handling{&self_};
  request_scope scope;
  scope_ = &scope;
  user_code running{[this, is_routed](user_call& call) {
    describe_call(message_, is_routed, call);
  }};
  auto key = is_routed ? key_of(message_) : std::string_view{};
  handled_key.set(key);
  std::unique_ptr<load_sample> measured;
  if (self_.sampler.is_due()) [[unlikely]]
    measured = std::make_unique<load_sample>(
        self_.sampler, self_.plane().meter(), self_.key(), key,
        self_.region().meter.by_type.of(
            is_routed ? type_of(self_.plane().system(), message_) : ""));
  return is_routed ? run_routed() : run_direct();
}

void message_runner::refuse(const caf::error& why) {
  refusal_ = &why;
  run();
}

bool message_runner::run_nested(partition_runtime& self,
                                caf::mailbox_element_ptr message,
                                bool is_caused) {
  message_runner runner{self, *message, self.plane().now()};
  runner.is_caused_ = is_caused;
  if (runner.run_nested() == result::skipped)
    self.mailbox.keep_skipped(std::move(message));
  return !runner.has_failed_;
}

void message_runner::run_nested(partition_runtime& self,
                                caf::mailbox_element& message,
                                const std::function<void()>& handler) {
  message_runner runner{self, message, self.plane().now()};
  runner.handler_ = &handler;
  runner.run_nested();
}

auto message_runner::run_nested() -> result {
  auto* outer = self_.actor().current_mailbox_element();
  auto restore = caf::detail::make_scope_guard(
      [&] { self_.actor().current_mailbox_element(outer); });
  is_nested_ = true;
  auto outcome = run();
  if (!handling_now()) // otherwise the outer message is a handler's
    self_.after_message();
  return outcome;
}

// With `conflict`, the node aborts a start that lacks events.
static const caf::error* forced_exit_in(const caf::type_erased_tuple& content) {
  if (content.size() != 1 || !content.match_element<caf::exit_msg>(0))
    return nullptr;
  auto& [source, reason] = content.get_as<caf::exit_msg>(0);
  return reason == caf::exit_reason::kill
                 || (!source && code_of(reason) == errc::conflict)
             ? &reason
             : nullptr;
}

message_class message_runner::classify() {
  auto& content = message_.content();
  if (content.size() == 1 && content.match_element<caf::exit_msg>(0)) {
    if (forced_exit_in(content))
      return message_class::exit;
    if (!self_.hooks() || !self_.hooks()->traps_exits)
      return content.get_as<caf::exit_msg>(0).source
                 ? message_class::linked_exit
                 : message_class::exit;
  }
  if (message_.mid.is_response())
    return message_class::response;
  return message_.mid.is_async() && message_.sender.get() == self_.address()
             ? message_class::timer
             : message_class::direct;
}

// A standby may wait for months. Its receive timeout is set again at its start.
auto message_runner::defer() -> result {
  constexpr std::size_t many = 256;
  if (self_.life.state() != life_state::standby)
    return result::skipped;
  auto& content = message_.content();
  if (content.match_elements<caf::timeout_msg>()
      && content.get_as<caf::timeout_msg>(0).type == caf::receive_atom::value)
    return result::dropped;
  if (self_.mailbox.skipped_count() >= many
      && self_.life.is_first(lifecycle_driver::once::standby_warning))
    self_.report_failure("a standby",
                         "it is accumulating messages, which will run when it "
                         "takes over: join groups and subscribe in on_start");
  return result::skipped;
}

// -- messages to the actor's own address --------------------------------------

auto message_runner::run_direct() -> result {
  auto& mailbox = self_.mailbox;
  auto& content = message_.content();
  if (auto* reason = forced_exit_in(content))
    self_.actor().quit(*reason); // bypasses awaits and the exit handler
  id_ = message_.mid;
  bool is_later_step = self_.journal() && !message_.stages.empty();
  bool has_voucher = needs_voucher(self_, message_);
  if (has_voucher) {
    message_.stages.push_back(voucher::issue_direct(self_));
    message_.stages.push_back(self_.plane().gate());
  }
  auto take_back = caf::detail::make_scope_guard([&] {
    if (has_voucher && !message_.stages.empty())
      pop_stages();
    if (auto* feeds = self_.feeds()) // a response may resume a feed's message
      feeds->current = nullptr;
  });
  auto outcome = result::consumed;
  scope_->request.is_caused = is_caused_;
  auto proxy = self_.registered() ? end_registration() : nullptr;
  try {
    if (handler_) {
      self_.actor().current_mailbox_element(&message_);
      (*handler_)();
    } else if (content.match_elements<partition_tick>()
               && !mailbox.is_awaiting() && !mailbox.has_quit()) {
      self_.actor().current_mailbox_element(&message_);
      content.get_as<partition_tick>(0).run();
    } else {
      outcome = mailbox.dispatch(message_);
    }
    has_failed_ = scope_->request.has_failed && !scope_->request.is_rejected;
    self_.commit();
    self_.life.check_start();
  } catch (...) {
    has_failed_ = true;
    // During a start, the loaded state may exist only in this actor.
    if (self_.roll_back())
      throw;
    if (self_.policy_ends_actor() && !self_.life->is_in_start()) {
      if (self_.journal() && self_.journal()->events.has_notes())
        self_.commit(); // or a failed timer would end each next actor at once
      throw;
    }
    respond_to_exception(is_later_step);
    self_.life.response_failed();
  }
  return outcome;
}

// A `down_msg` ends its monitor, and an `unsubscribed` its watch.
caf::strong_actor_ptr message_runner::end_registration() {
  auto& content = message_.content();
  if (is_nested_ || self_.mailbox.is_awaiting())
    return nullptr;
  if (content.match_elements<caf::down_msg>())
    return self_.registered()->monitors.forget(
        content.get_as<caf::down_msg>(0).source);
  if (content.match_elements<std::string, unsubscribed>())
    self_.registered()->subscriptions.watch_ended(
        content.get_as<unsubscribed>(1), content.get_as<std::string>(0));
  return nullptr;
}

// The exception may also have broken the promises of earlier requests.
[[gnu::cold]] void message_runner::respond_to_exception(bool has_acted) {
  auto error = self_.mailbox.handle_exception(std::current_exception());
  self_.report_failure(describe_message(self_.actor().home_system(), message_),
                       error);
  auto& content = message_.content();
  bool has_key = content.size() > 1 && content.match_element<std::string>(0);
  ++self_.region()
        .meter.by_type
        .of(has_key ? type_of(self_.plane().system(), message_) : "")
        .errors;
  if (has_key) // a handler that has waited is counted at its end
    self_.plane().meter().count_trouble(key_trouble::kind::throws, self_.key(),
                                        key_of(message_));
  if (has_acted && retry_after(code_of(error)))
    error = after_acting(error);
  if (id_.is_request()) {
    if (auto promise = self_.mailbox.make_promise(); promise.pending())
      promise.deliver(error);
    else
      self_.responses.mark_broken(caller_, id_);
  }
  self_.responses.fail_broken(error, caller_, id_);
  if (auto& command = scope_->request.command)
    self_.commands()->handler_ended(command, true);
}

// -- routed messages ----------------------------------------------------------

TROUPE_IN_PLACE auto message_runner::run_routed() -> result {
  auto& plane = self_.plane();
  plane.stopwatches().stop(stopwatch_id(message_));
  id_ = message_.mid = mailbox_adapter::unmarked(message_.mid);
  caller_ = message_.sender.get();
  auto* extra = extra_of(message_);
  auto credit = credit_of(message_, extra);
  scope_->credit = &credit;
  scope_->request.caller = caller_;
  scope_->request.id = id_;
  scope_->request.is_caused = true;
  if (extra) {
    scope_->request.limit = extra->limit;
    if (extra->chain) [[unlikely]]
      scope_->request.chain = extra->chain;
  }
  find_encoded_handler(extra);
  if (!try_untracked())
    track();
  self_.actor().current_mailbox_element(&message_);
  auto forget_place = caf::detail::make_scope_guard([&] {
    if (auto* feeds = self_.feeds())
      feeds->current = nullptr;
  });

  auto outcome = result::consumed;
  begins_ = !(extra || refusal_) || !is_refused(extra);
  try {
    if (begins_)
      outcome = extra && extra->limit && extra->limit.is_delayed(now_)
                    ? run_timed(*extra)
                : extra && extra->trace ? run_traced(*extra)
                                        : run_handler(extra);
  } catch (...) {
    track_current();
    if (self_.roll_back(caller_, id_) || self_.policy_ends_actor()) {
      plane.counters().processed.add(1);
      count_done(credit);
      if (id_.is_request())
        self_.responses.mark_broken(caller_, id_);
      throw;
    }
    respond_to_exception(extra && extra->acted);
  }
  if (is_tracked_ && end_tracked(outcome) == result::skipped)
    return result::skipped;
  if (begins_)
    plane.counters().processed.add(1);
  count_done(credit);
  return result::consumed;
}

TROUPE_IN_PLACE void
message_runner::find_encoded_handler(const message_extra* extra) {
  auto* wire = exactly<wire_element>(message_);
  if (!wire || extra->place || !message_.stages.empty() || self_.commands())
    return;
  if (auto typed = single_protobuf::in(wire->payload())) {
    encoded_handler_ = self_.mailbox.encoded_handler(typed->type);
    encoded_ = typed->bytes;
  }
}

// A promise that is taken through a base class of `partition` is not tracked,
// so nobody may be able to get its result. [INV-GATE-1]
TROUPE_IN_PLACE bool message_runner::try_untracked() {
  if (!encoded_handler_)
    return false;
  if (id_.is_request()) {
    if (!caller_ || encoded_handler_->has_empty_reply)
      return false;
    message_.mid.mark_as_answered(); // such a promise is empty
  } else if (caller_) {
    const auto* remote = remote_sender::of(message_.sender);
    if (!remote || remote->sender() != 0)
      return false;
  }
  scope_->untracked = this;
  return true;
}

void message_runner::track_current() {
  if (auto* scope = request_scope::current(); scope && scope->untracked)
    scope->untracked->track();
}

void message_runner::track() {
  auto* extra = extra_of(message_);
  scope_->untracked = nullptr;
  is_tracked_ = true;
  had_stages_ = !message_.stages.empty();
  origin_ = remote_sender::origin_of(message_.sender).node;
  message_.mid = id_;
  if (id_.is_request())
    self_.responses.open.begin(message_.sender, id_,
                               second_for_stop(self_, extra));
  push_stages(extra && extra->acted);
}

auto message_runner::end_tracked(result outcome) -> result {
  auto& open = self_.responses.open;
  if (!id_.is_request() && has_promise())
    ++self_.lent;
  else if (!id_.is_request())
    voucher::set_plain(message_.stages.end()[-2], false);
  // A handler that has made a promise has taken the message, even if it skips.
  if (outcome == result::skipped && !has_promise()) {
    if (id_.is_request())
      open.end(caller_, id_);
    pop_stages();
    message_.mid.mark_as_answered();
    return outcome;
  }
  if (id_.is_request() && !has_promise() && !message_.mid.is_answered())
    respond(make_error(errc::handler_failed, "the handler returned neither a "
                                             "response nor a promise"));
  if (id_.is_request())
    open.returned(caller_, id_,
                  [&] { return self_.responses.path_of(origin_, message_); });
  if (had_stages_ || has_promise())
    keep_spare(message_.stages);
  else
    message_.stages.swap(spare_stages()); // for the next message
  return result::consumed;
}

TROUPE_IN_PLACE void message_runner::run_encoded() {
  if (self_.plane().blocklist().blocks_current()) [[unlikely]]
    return refuse_blocked();
  auto& wire = static_cast<wire_element&>(message_);
  if (!encoded_handler_->run_encoded(self_.actor(), wire.key(), encoded_))
      [[unlikely]] {
    begins_ = false;
    refuse_now(*wire.read());
  }
}

TROUPE_IN_PLACE auto message_runner::run_handler(const message_extra* extra)
    -> result {
  auto outcome = result::consumed;
  auto& request = scope_->request;
  auto* commands = self_.commands();
  if (auto* journal = self_.journal())
    prefetch(journal->events.bytes().data(), 128);
  if (encoded_handler_) [[likely]]
    run_encoded();
  else if (!(extra && extra->place && is_refused_by_position(*extra->place))
           && !answers_itself()
           && (!commands || commands->begin(message_, request)))
    outcome = self_.mailbox.dispatch_routed(message_);
  // The events of a skipped message must not mark it as processed.
  bool is_skipped = outcome == result::skipped && !has_promise();
  if (auto* feeds = is_skipped ? self_.feeds() : nullptr)
    feeds->current = nullptr;
  if (request.command && is_skipped)
    commands->forget(request);
  else if (request.command)
    commands->handler_ended(request.command, request.has_failed);
  self_.commit();
  if (self_.place() && !id_.is_request())
    self_.feeds()->answered(caller_, id_, false);
  return outcome;
}

TROUPE_IN_PLACE bool message_runner::answers_itself() {
  auto& content = message_.content();
  auto* type = content.size() == 2 ? content.type(1).second : nullptr;
  if (type == &typeid(proto::Ping)) [[unlikely]] {
    proto::Pong pong;
    pong.set_node(self_.plane().cfg().self.value);
    pong.set_epoch(self_.epoch().value);
    respond(pong);
  } else if (type == &typeid(proto::DeadlockProbe)) [[unlikely]] {
    if (auto* turns = self_.turns())
      turns->on(content.get_as<proto::DeadlockProbe>(1));
    respond(caf::message{});
  } else if (self_.plane().blocklist().blocks_current()) [[unlikely]] {
    refuse_blocked();
  } else {
    return false;
  }
  return true;
}

// Only the handlers in a long queue are timed.
[[gnu::cold]] auto message_runner::run_timed(const message_extra& extra)
    -> result {
  auto type = type_of(self_.plane().system(), message_);
  auto outcome = extra.trace ? run_traced(extra) : run_handler(&extra);
  self_.own_turns().step_times.add(type, self_.plane().now() - now_);
  return outcome;
}

// An entity records its own span.
[[gnu::cold]] auto message_runner::run_traced(const message_extra& extra)
    -> result {
  auto& plane = self_.plane();
  auto& region = self_.region().name;
  auto context = extra.trace;
  std::optional<tracing::span> span;
  if (tracing::is_recorded(plane.tracer(), context)
      && !plane.find(region)->gateway)
    span.emplace(*plane.tracer(), context, tracing::operation::handler, region,
                 type_of(plane.system(), message_));
  auto code = errc::handler_failed;
  auto end_span = caf::detail::make_scope_guard([&] {
    if (span)
      span->end(code);
  });
  trace_scope scope{context};
  auto outcome = run_handler(&extra);
  code = errc::none;
  return outcome;
}

[[gnu::cold]] void message_runner::refuse_blocked() {
  self_.report_failure(describe_message(self_.actor().home_system(), message_),
                       blocked_message_text);
  respond(make_error(errc::handler_failed, blocked_message_text));
}

TROUPE_IN_PLACE errc message_runner::check_deadline(const time_limit& limit) {
  auto cost = task_time_;
  if (limit.is_delayed(now_) && self_.turns()) [[unlikely]]
    cost = std::max(cost, self_.turns()->step_times.of(
                              type_of(self_.plane().system(), message_)));
  auto code = limit.check_start(now_, cost);
  auto* sink = caller_ ? exactly<ask_sink>(*message_.sender->get()) : nullptr;
  return code == errc::none && sink && !sink->begin() ? errc::expired : code;
}

// Deadlines, cancellation and decoding are checked when the message is due.
TROUPE_IN_PLACE bool message_runner::is_refused(const message_extra* extra) {
  auto* wire = encoded_handler_ ? nullptr : exactly<wire_element>(message_);
  if (refusal_)
    refuse_now(*refusal_);
  else if (auto late = extra->limit ? check_deadline(extra->limit) : errc::none;
           late != errc::none)
    refuse_now(make_error(late, std::string{why_too_late(late)}));
  else if (auto* malformed = wire ? wire->read() : nullptr)
    refuse_now(*malformed);
  else
    return false;
  return true;
}

[[gnu::cold]] void message_runner::refuse_now(const caf::error& why) {
  respond(caf::error{why});
  self_.plane().counters().unbegun.add(1);
  self_.plane().refusals().dropped(self_.region().name, self_.key().partition,
                                   message_, code_of(why));
}

bool message_runner::is_refused_by_position(const stream_place& place) {
  auto& feeds = self_.own_feeds();
  auto verdict = feeds.begin(place, caller_, id_, self_.responses.open);
  if (verdict == feed_offsets::verdict::begin) {
    feeds.current = &place;
    feeds.outputs = 0;
    return false;
  }
  if (verdict == feed_offsets::verdict::done)
    respond(caf::message{});
  else
    respond(error_for(verdict, place));
  return true;
}

// A handler that waits returns its credit when it ends. [INV-TURN-5]
TROUPE_IN_PLACE void message_runner::count_done(const message_credit& credit) {
  self_.region().meter.finished.add(1);
  if (credit.router)
    self_.plane().counters().for_others.add(1);
  if (std::exchange(scope_->credit, nullptr))
    self_.return_credit(credit);
}

// A response passes a voucher and the gate. Most messages leave both stages to
// the next message of the same run.
TROUPE_IN_PLACE void message_runner::push_stages(bool has_acted) {
  auto& stages = message_.stages;
  bool had_stages = !stages.empty();
  if (!had_stages)
    stages.swap(spare_stages());
  if (had_stages || stages.empty()) {
    stages.push_back(voucher::issue(self_));
    stages.push_back(self_.plane().gate());
  }
  if (id_.is_request())
    voucher::open(stages.end()[-2], message_.sender, id_, has_acted);
  else
    voucher::set_plain(stages.end()[-2], true);
}

void message_runner::pop_stages() {
  message_.stages.pop_back();
  voucher::redeem(std::move(message_.stages.back()));
  message_.stages.pop_back();
}

} // namespace troupe
