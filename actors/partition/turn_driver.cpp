#include <troupe/actors/partition/turn_driver.hpp>

#include <algorithm>
#include <chrono>
#include <exception>
#include <utility>

#include <troupe/actors/partition/message_runner.hpp>
#include <troupe/actors/payload/protobuf_inspect.hpp>
#include <troupe/actors/plane/addresses/remote_sender.hpp>
#include <troupe/actors/plane/message/session_request.hpp>
#include <troupe/actors/router/actor_request.hpp>

namespace troupe {

namespace {

constexpr std::chrono::milliseconds turn_slice{5};
constexpr std::chrono::milliseconds survey_period{100};
constexpr std::chrono::milliseconds stop_poll_period{10};
constexpr std::chrono::seconds driver_idle_max{10};
/// Added to a waiting handler's message, for its coroutine and open asks.
constexpr std::size_t waiting_handler_bytes = 1024;

// These answer for the partition, and not for a key.
bool bypasses_turns(const caf::mailbox_element& x, std::string_view type) {
  return x.mid.is_urgent_message() && key_of(x).empty()
             ? x.content().match_element<topic_atom>(1)
             : type == proto::Ping::descriptor()->full_name()
                   || type == proto::DeadlockProbe::descriptor()->full_name();
}

bool has_key_and_payload(const caf::mailbox_element& x) {
  return !x.mid.is_response() && x.content().size() > 1
         && x.content().match_element<std::string>(0);
}

} // namespace

struct turn_driver::queued_element : turn_request::content {
  caf::mailbox_element_ptr element;
  const handler_traits* traits = nullptr;

  static queued_element& of(const turn_request& request) {
    return static_cast<queued_element&>(*request.message);
  }
};

turn_driver::turn_driver(partition_runtime& self)
    : stop(self, table_),
      self_(self),
      finder_(table_, self.key(), self.region().name),
      reports_(self, table_),
      used_at_(self.plane().now()) {
}

turn_driver::~turn_driver() {
  for (auto& [turn, handler] : waiting_)
    release(handler);
}

// A node of an earlier release would drop the chains of callbacks.
bool turn_driver::holds_turns() const {
  return self_.region().api && self_.plane().level() >= map_level_turns;
}

// With `on_pause`, the program ends its promises when the partition stops.
void turn_driver::describe(turn_request& request,
                           const handler_traits* traits) const {
  using result = handler_traits::result;
  auto returns = traits ? traits->returns : result::value;
  request.can_wait = returns == result::task
                     || (returns == result::promise && stop.awaits_promises());
  request.interleaves = !holds_turns() || (traits && traits->interleaves);
}

// -- messages -----------------------------------------------------------------

bool turn_driver::takes(caf::mailbox_element& x, bool is_routed,
                        boot_time now) {
  used_at_ = now;
  backlog_.message_begins(now, !self_.mailbox.empty());
  bool concerns_all =
      table_.is_stopping() || backlog_.is_slow() || reports_.is_crowded();
  if ((table_.empty() && !concerns_all) || !holds_turns()
      || self_.mailbox.is_awaiting() || !(is_routed || has_key_and_payload(x)))
    return false;
  auto key = key_of(x);
  if (!concerns_all && !table_.knows(key))
    return false;
  auto type = type_of(self_.plane().system(), x);
  auto* traits = self_.mailbox.traits_of(type);
  if (is_routed ? bypasses_turns(x, type) : !traits)
    return false;

  turn_request request{.key = std::string{key}};
  describe(request, traits);
  auto* extra = is_routed ? extra_of(x) : nullptr;
  bool is_request = mailbox_adapter::unmarked(x.mid).is_request();
  if (extra) {
    request.chain = extra->chain;
    request.limit = extra->limit;
  }
  if (is_routed) {
    auto credit = credit_of(x, extra);
    request.router = self_.router_of(credit);
    request.bytes = element_bytes + credit.payload_bytes;
    request.is_local_one_way =
        !is_request
        && (!credit.router || self_.plane().stops().cluster_rests());
  } else {
    request.is_direct = true;
    request.can_wait = false; // so a stop does not hold it
  }
  if (request.chain)
    stop.expect_callback();
  // The messages of a stream have one order for all keys.
  bool is_sorted = backlog_.is_slow() && is_routed && !(extra && extra->place);
  bool waits = is_sorted || !table_.may_start(request);
  if (is_routed && is_request && (waits || request.can_wait)
      && reports_.is_full(request.router) && !table_.is_callback(request)) {
    message_runner{self_, x, now}.refuse(make_error(
        errc::overloaded, "too many handlers and messages wait in partition "
                              + std::to_string(self_.key().partition)));
    return true;
  }
  if (waits) {
    self_.plane().stopwatches().stop(stopwatch_id(x));
    queue(std::move(request), take_element(x), traits);
  }
  return waits;
}

bool turn_driver::takes(std::string_view key, std::function<void()> work,
                        const handler_traits* traits) {
  turn_request request{.key = std::string{key}};
  describe(request, traits);
  if (table_.may_start(request))
    return false;
  queue(std::move(request),
        caf::make_mailbox_element(self_.address(), caf::make_message_id(), {},
                                  partition_tick{std::move(work)}),
        nullptr);
  return true;
}

void turn_driver::queue(turn_request request, caf::mailbox_element_ptr element,
                        const handler_traits* traits) {
  auto content = std::make_unique<queued_element>();
  content->element = std::move(element);
  content->traits = traits;
  request.message = std::move(content);
  table_.add(std::move(request));
}

bool turn_driver::run_ready() {
  auto& mailbox = self_.mailbox;
  auto began = self_.plane().now();
  for (auto now = began; table_.has_ready() && now - began < turn_slice;
       now = self_.plane().now()) {
    auto verdict = self_.life.admit(message_class::routed, now);
    if (verdict == admission::await_lease || mailbox.is_awaiting())
      return false;
    if (verdict != admission::run || mailbox.has_quit())
      break;
    if (auto next = table_.take_next())
      run(std::move(*next), now);
  }
  is_posted_ = false;
  if (!table_.has_ready())
    backlog_.caught_up(self_.plane().now() - began);
  self_.life.check_stop();
  return true;
}

void turn_driver::run(turn_request request, boot_time now) {
  auto& queued = queued_element::of(request);
  auto* outer = self_.actor().current_mailbox_element();
  auto restore = caf::detail::make_scope_guard(
      [&] { self_.actor().current_mailbox_element(outer); });
  auto cost = queued.traits ? task_times_.of(queued.traits->type) : boot_time{};
  if (message_runner{self_, *queued.element, now}.run(cost)
      == caf::invoke_message_result::skipped)
    self_.mailbox.keep_skipped(std::move(queued.element));
  self_.after_message();
}

void turn_driver::refuse(turn_request request, errc code,
                         std::string_view why) {
  auto* outer = self_.actor().current_mailbox_element();
  message_runner{self_, *queued_element::of(request).element,
                 self_.plane().now()}
      .refuse(make_error(code, std::string{why}));
  self_.actor().current_mailbox_element(outer);
}

void turn_driver::return_mail() {
  std::vector<caf::mailbox_element_ptr> all;
  for (auto& request : table_.take_all())
    all.push_back(std::move(queued_element::of(request).element));
  self_.mailbox.put_back(std::move(all));
}

// The handlers before it will never resume.
void turn_driver::run_remaining_work() {
  for (auto& request : table_.take_if([](auto& one) {
         return queued_element::of(one)
             .element->content()
             .template match_elements<partition_tick>();
       }))
    run(std::move(request), self_.plane().now());
}

// -- time ---------------------------------------------------------------------

void turn_driver::after_message() {
  if (self_.life->is_ending() || self_.mailbox.has_quit())
    return;
  for (auto& probe : std::exchange(probes_, {}))
    perform(finder_.on(probe, self_.plane().now()));
  release_responses();
  if (table_.has_ready() && !is_posted_ && !self_.life.is_cut_off()) {
    is_posted_ = true;
    self_.mailbox.post({partition_control::kind::turns});
  }
  stop.update();
  if (!table_.empty() && reports_.has_become_crowded())
    reports_.survey(self_.plane().now());
  auto period = table_.is_stopping() ? boot_time{stop_poll_period}
                : table_.empty()     ? boot_time{driver_idle_max}
                                     : boot_time{survey_period};
  tick_at(std::min(used_at_ + period, table_.next_late()));
}

void turn_driver::tick_at(boot_time due) {
  constexpr std::chrono::milliseconds precision{1};
  if (due > next_tick_ - precision)
    return;
  next_tick_ = due;
  self_.mailbox.post_after(
      std::max<boot_time>(due - self_.plane().now(), precision),
      partition_control{
          .what = partition_control::kind::turn_tick, .task = {}, .due = due});
}

bool turn_driver::tick(boot_time due) {
  if (due != next_tick_ || self_.life->is_ending())
    return true; // an earlier timer has replaced this one
  next_tick_ = boot_time::max();
  auto now = self_.plane().now();
  if (table_.empty() && !table_.is_stopping() && !is_posted_) {
    reports_.survey(now);
    return now - used_at_ < driver_idle_max;
  }
  used_at_ = now;
  stop.tick(now);
  while (auto late = table_.take_late(now))
    refuse(std::move(late->request), late->code, why_too_late(late->code));
  if (now >= next_survey_) {
    next_survey_ = now + survey_period / 2;
    perform(finder_.tick(now));
    reports_.survey(now);
  }
  self_.life.check_stop();
  return true;
}

// A probe that would have to wait is left out, because the next round has one.
void turn_driver::perform(deadlock_finder::effects effects) {
  auto& plane = self_.plane();
  for (auto& [to, probe] : effects.probes)
    if (region_plane* region = nullptr; plane.regions().find_slot(to, &region)
                                        && region->running_epoch(to.partition))
      plane.sender().accept_at(
          *region, to.partition,
          caf::make_mailbox_element(nullptr, caf::make_message_id(), {},
                                    std::string{}, std::move(probe)),
          nullptr, {}, overload::is_ignored);
  for (auto& [request, why] : effects.victims)
    refuse(std::move(request), errc::deadlock, why);
}

// -- handlers -----------------------------------------------------------------

ask_chain turn_driver::chain_for(suspended_handler& handler,
                                 const ask_chain& incoming) {
  auto& plane = self_.plane();
  if (!handler.turn) {
    handler.turn = plane.new_turn();
    handler.begun_at = plane.stops().map_version();
  }
  return incoming.awaited_by({self_.key(), handler.turn},
                             std::min(handler.begun_at, stop.begun_up_to()));
}

void turn_driver::begin_wait(suspended_handler& handler, std::string_view key,
                             std::string_view type) {
  auto& scope = *request_scope::current();
  if (!handler.turn)
    handler.turn = self_.plane().new_turn();
  used_at_ = self_.plane().now();
  turn_request request{.key = std::string{key}, .chain = scope.request.chain};
  describe(request, self_.mailbox.traits_of(type));
  waiting added{type, used_at_, self_.epoch(), {}};
  // The routers of earlier releases have no reserve for other keys.
  if (auto* credit =
          holds_turns() ? std::exchange(scope.credit, nullptr) : nullptr) {
    added.credit = *credit;
    request.router = self_.router_of(*credit);
    request.bytes = element_bytes + credit->payload_bytes;
  }
  self_.plane().counters().mailbox_payload.add(waiting_handler_bytes);
  waiting_.emplace(handler.turn, added);
  table_.begin_wait(handler.turn, request, used_at_);
}

// A callback can outlast the ask that has led to it, as after a timeout.
bool turn_driver::defers(turn_id turn, caf::mailbox_element& response) {
  if (!table_.has_lent_turn(turn))
    return false;
  deferred_[turn].push_back(take_element(response));
  return true;
}

void turn_driver::release_responses() {
  std::erase_if(deferred_, [&](auto& one) {
    auto& [turn, responses] = one;
    if (table_.is_waiting(turn)
        && (table_.has_lent_turn(turn) || table_.has_queued_callbacks(turn)))
      return false;
    for (auto& response : responses)
      self_.actor().enqueue(std::move(response), nullptr);
    return true;
  });
}

// A failure may have waited for a timeout, and says nothing about the next run.
void turn_driver::end_wait(turn_id turn, bool has_succeeded) {
  auto handler = waiting_.extract(turn).mapped();
  if (has_succeeded)
    task_times_.add(handler.type, self_.plane().now() - handler.since);
  if (std::uncaught_exceptions() > 0)
    self_.plane().meter().count_trouble(key_trouble::kind::throws, self_.key(),
                                        table_.key_of(turn));
  release(handler);
  table_.end_wait(turn);
}

void turn_driver::release(const waiting& handler) {
  auto& node_bytes = self_.plane().counters().mailbox_payload;
  node_bytes.add(0 - waiting_handler_bytes);
  if (handler.credit && handler.epoch == self_.epoch())
    self_.return_credit(*handler.credit);
  else if (handler.credit) // routers no longer count the old epoch
    node_bytes.add(0 - handler.credit->payload_bytes);
}

} // namespace troupe
