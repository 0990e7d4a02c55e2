#include <troupe/actors/partition/lifecycle_driver.hpp>

#include <algorithm>
#include <chrono>
#include <stdexcept>
#include <utility>

#include <troupe/actors/partition/partition_runtime.hpp>
#include <troupe/actors/partition/publisher.hpp>
#include <troupe/actors/partition/registrations.hpp>
#include <troupe/actors/partition/state_rules.hpp>
#include <troupe/actors/plane/slots/slot_env.hpp>
#include <troupe/cluster/in_place.hpp>

namespace troupe {

namespace {

constexpr std::chrono::seconds hook_retry_delay{1};
constexpr std::chrono::milliseconds blocked_poll_period{100};
constexpr std::chrono::milliseconds orphaned_promise_grace{500};

caf::error moved_first() {
  return make_error(errc::moved, "the partition moved before it responded");
}

} // namespace

// -- requests from other threads ----------------------------------------------

void lifecycle_driver::request_start() {
  self_.mailbox.post({kind::start});
}

// A stop has `stop_deadline` plus `move_step`. The last half step is reserved
// for the transfer of the state.
void lifecycle_driver::request_stop() {
  auto& plane = self_.plane();
  cutoff_ = plane.now()
            + std::max<boot_time>(self_.region().stop_deadline,
                                  plane.cfg().settings.move_step / 2);
  self_.mailbox.post({kind::stop});
}

void lifecycle_driver::request_save() {
  cutoff_ = self_.plane().now();
  self_.mailbox.post({kind::save});
}

void lifecycle_driver::request_preparation(log_index version, bool is_restart,
                                           std::shared_ptr<void> group) {
  auto shared = std::make_shared<std::shared_ptr<void>>(std::move(group));
  self_.mailbox.post({kind::upkeep, [=, this] {
                        self_.own_turns().stop.begin(version, is_restart,
                                                     std::move(*shared));
                      }});
}

void lifecycle_driver::cancel_preparation() {
  self_.mailbox.post(
      {kind::upkeep, [this] { self_.own_turns().stop.cancel(); }});
}

void lifecycle_driver::kill() {
  is_killed_ = true;
  if (auto* journal = self_.journal()) // buffered output may block a handler
    journal->output.lease_changed();
  self_.mailbox.post({kind::kill});
}

void lifecycle_driver::abandon() {
  is_killed_ = true;
  self_.journal()->output.abandon();
}

bool lifecycle_driver::request_rollback(epoch next) {
  if (is_killed_ || !is_undecided_.exchange(false))
    return false;
  self_.take_tallies(); // routers no longer count the old epoch
  self_.set_epoch(next);
  self_.mailbox.post({kind::roll_back});
  return true;
}

void lifecycle_driver::take_over(epoch at) {
  self_.set_epoch(at);
  self_.mailbox.post({kind::standby_task, [this] {
                        if (self_.journal()->has_loaded_replica())
                          machine_.take_over();
                        else // it would start empty
                          leave_standby(true);
                      }});
  request_start();
}

void lifecycle_driver::stand_down() {
  self_.mailbox.post({kind::standby_task, [this] { leave_standby(false); }});
}

// -- the lease ----------------------------------------------------------------

bool lifecycle_driver::lease_holds(boot_time now) const {
  auto& plane = self_.plane();
  return now + plane.cfg().settings.handler_budget < plane.clock().lease_end();
}

// Congestion pauses the actor too, and is checked again with each lease.
TROUPE_IN_PLACE bool lifecycle_driver::may_run(boot_time now) const {
  if (self_.journal() && self_.journal()->is_congested())
    return false;
  return self_.region().keep_running || lease_holds(now);
}

TROUPE_IN_PLACE bool lifecycle_driver::may_send() const {
  auto& plane = self_.plane();
  return !is_killed_
         && (self_.region().keep_running
             || plane.now() < plane.clock().lease_end());
}

[[gnu::cold]] void lifecycle_driver::wait_for_lease() {
  if (std::exchange(is_stalled_, true))
    return;
  self_.plane().clock().notify_of_lease(self_.address());
  auto now = self_.plane().now();
  if (lease_holds(now) && may_run(now)) // it was extended meanwhile
    self_.lease_extended();
}

// -- admission ----------------------------------------------------------------

TROUPE_IN_PLACE admission lifecycle_driver::admit(message_class kind,
                                                  boot_time now) {
  if (is_killed_)
    check_kill();
  auto verdict = machine_.admit(kind, !is_stalled_ && may_run(now));
  if (verdict == admission::await_lease)
    wait_for_lease();
  return verdict == admission::run && has_cutoff() ? apply_stop_limits(kind)
                                                   : verdict;
}

[[gnu::cold]] admission
lifecycle_driver::apply_stop_limits(message_class kind) {
  auto defer_if = [](bool x) { return x ? admission::defer : admission::run; };
  if (kind == message_class::routed)
    return defer_if(is_cut_off());
  if (kind == message_class::response)
    return defer_if(only_commit_remains() && machine_.waits.is_overdue());
  if ((kind != message_class::direct && kind != message_class::timer)
      || !machine_.is_stopping() || machine_.has_stop_failed())
    return admission::run;
  if (self_.journal() || !work().is_out_of_time)
    return defer_if(only_commit_remains());
  if (is_first(once::mail_warning))
    self_.report_failure("its stop", "timed out before processing the messages "
                                     "sent directly to the actor");
  return admission::defer;
}

bool lifecycle_driver::is_first(once action) {
  auto bit = 1u << static_cast<unsigned>(action);
  return (std::exchange(done_once_, done_once_ | bit) & bit) == 0;
}

bool lifecycle_driver::control(const partition_control& message,
                               caf::mailbox_element& x) {
  check_kill();
  if (message.timer_epoch && message.timer_epoch != self_.epoch())
    return true;
  auto* turns = self_.turns();
  if (message.what == kind::turns)
    return !turns || turns->run_ready();
  if (message.what == kind::due)
    return self_.registered()->run_due();
  auto now = self_.plane().now();
  // Even a partition that keeps running without a lease needs one to start.
  if (message.what == kind::start && !machine_.is_ending() && !lease_holds(now))
    wait_for_lease();
  auto verdict = !message.needs_lease() ? admission::run
                 : message.what == kind::callback
                     ? admit(message_class::callback, now)
                     : admit(message_class::hook, now);
  if (verdict == admission::await_lease && message.what == kind::stop)
    report_outlet_wait(); // repeats with each lease
  if (verdict != admission::run)
    return verdict == admission::ignore;
  if (message.what == kind::fence
      && (self_.mailbox.has_earlier() || self_.mailbox.has_set_aside()
          || (turns && turns->has_queued())))
    return false;
  perform(message, x);
  return true;
}

void lifecycle_driver::perform(const partition_control& message,
                               caf::mailbox_element& x) {
  auto& mailbox = self_.mailbox;
  switch (message.what) {
  case kind::start:
    return start();
  case kind::retry_start:
    return retry_start();
  case kind::stop:
    return machine_.is_first_start() ? stop_unstarted() : drain();
  case kind::stop_deadline:
    return on_stop_deadline();
  case kind::retry_stop:
    if (!is_undecided_.exchange(false) || !machine_.has_stop_failed())
      return;
    machine_.retry_stop();
    schedule_blocked_poll();
    return check_stop();
  case kind::roll_back:
    return roll_back();
  case kind::snapshot:
    if (machine_.is_serving())
      self_.journal()->replace_log();
    return;
  case kind::keys:
    if (message.task)
      message.task();
    return self_.own_hooks().update_keys();
  case kind::fence:
    if (machine_.is_ending())
      mailbox.give_back(x);
    else
      self_.plane().receiver().answer_fence(self_.key(), message.asked);
    return;
  case kind::callback:
    return self_.hooks()->run_callback(message.task);
  case kind::turn_tick:
    if (self_.turns() && !self_.turns()->tick(message.due))
      self_.end_turns();
    return;
  case kind::turns:
  case kind::due:
    return; // `control` has run them
  case kind::save:
    return save_at_once();
  case kind::upkeep:
    return message.task();
  case kind::kill:
    return; // `check_kill` has run
  case kind::lease_extended:
    is_stalled_ = false;
    return check_stop();
  case kind::work_done:
    return check_stop();
  case kind::round_ended:
    machine_.waits.round_ended(mailbox.is_awaiting() && mailbox.has_earlier());
    return check_stop();
  case kind::poll_lent:
    if (machine_.is_stopping()
        && machine_.waits.lent_polled(self_.lent, !is_stalled_))
      mailbox.post_after(stop_waits::lent_poll_period, kind::poll_lent);
    return check_stop();
  case kind::poll_blocked:
    return drop_blocked_requests();
  case kind::standby_task:
    return run_standby_task(message.task);
  case kind::end:
    if (mailbox.has_earlier())
      return return_mail();
    report_end({});
    return self_.actor().quit();
  }
}

// -- starting -----------------------------------------------------------------

void lifecycle_driver::start() {
  if (state() != life_state::loading)
    return;
  handling_scope scope{&self_};
  auto* journal = self_.journal();
  if (journal && !journal->start(self_.own_hooks().state))
    return leave_standby(true);
  if (journal && self_.topics())
    self_.topics()->table().load(journal->topics());
  if (!journal && self_.hooks())
    self_.hooks()->load_handed_state();
  is_first(once::load);
  if (auto* registered = self_.registered())
    registered->loaded();
  if (auto* hooks = self_.hooks())
    hooks->run_start();
  check_actor();
  if (journal) // after a crash, that table would be outdated [INV-TOPIC-2]
    journal->set_topics({});
  self_.commit();
  machine_.start_hook_returned();
  check_start();
  if (!journal || journal->end_start())
    self_.report(partition_report::kind::started);
}

void lifecycle_driver::check_actor() {
  auto* hooks = self_.hooks();
  auto why = why_actor_is_refused(
      self_.region(),
      {.saves = hooks && hooks->save,
       .loads = hooks && hooks->load,
       .has_events = self_.journal() ? !self_.events().handlers().empty()
                                     : hooks && hooks->has_volatile_events()});
  if (!why.empty()) {
    is_first(once::refusal);
    throw std::logic_error{why};
  }
  // Only in a region of release 0.3, whose upgrade a refusal would end.
  if (auto& state = self_.region().state;
      hooks && hooks->save && state.lacks_directory && !state.is_disposable)
    self_.report_failure("on_save",
                         "this node deletes its data directory, so it cannot "
                         "keep the state in a shutdown: add `.durability = "
                         "troupe::durability::none` to the region's options");
}

// Until the awaited responses are there, the loaded state is still the newest.
void lifecycle_driver::check_start() {
  if (self_.mailbox.is_awaiting() || !machine_.nothing_is_awaited())
    return;
  if (auto* hooks = self_.hooks()) {
    hooks->state = {};
    hooks->update_keys();
  }
  if (auto* registered = self_.registered())
    registered->resume();
}

void lifecycle_driver::response_failed() {
  if (machine_.is_in_start())
    start_failed();
}

void lifecycle_driver::start_failed() {
  if (machine_.is_in_start())
    self_.mailbox.forget_awaited();
  if (machine_.start_failed())
    self_.mailbox.post_after(hook_retry_delay, kind::retry_start);
}

// The state may exist only here, so an exception does not end the actor.
void lifecycle_driver::retry_start() {
  if (state() != life_state::start_pending
      && state() != life_state::restart_pending)
    return;
  handling_scope scope{&self_};
  try {
    self_.own_hooks().run_start();
    self_.commit();
  } catch (...) {
    if (self_.roll_back())
      throw;
    self_.hook_failed("on_start");
    return start_failed();
  }
  machine_.start_hook_returned();
  check_start();
}

void lifecycle_driver::run_standby_task(const std::function<void()>& task) {
  if (!machine_.is_loading())
    return;
  handling_scope scope{&self_};
  try {
    task();
  } catch (const replication::entries_missing&) {
    leave_standby(true, "it lacks entries");
  } catch (...) {
    self_.report_failure("a standby", error_of(std::current_exception()));
    leave_standby(true, "it has thrown");
  }
}

// No router has sent to a standby, so there is no mail to return.
void lifecycle_driver::leave_standby(bool is_behind, const char* failure) {
  machine_.end();
  is_gone_ = true;
  if (is_behind)
    self_.plane().partitions().report({partition_report::kind::behind,
                                       self_.key(),
                                       self_.epoch(),
                                       {},
                                       failure,
                                       self_.actor().id()});
  self_.actor().quit();
}

// -- stopping -----------------------------------------------------------------

bool lifecycle_driver::is_past_cutoff() const {
  return self_.plane().now() >= cutoff_.load();
}

boot_time lifecycle_driver::time_to_end() const {
  auto& plane = self_.plane();
  return cutoff_.load() - plane.now() + plane.cfg().settings.move_step / 2;
}

outstanding_work lifecycle_driver::work() const {
  auto& mailbox = self_.mailbox;
  return {.is_durable = self_.region().durable,
          .has_requests =
              self_.responses.open.open() > 0 || mailbox.expects_response(),
          .has_mail = !mailbox.empty() || mailbox.has_earlier(),
          .lent = self_.lent,
          .waits_for_lent =
              state() == life_state::draining
              && !self_.plane().stops().hurries(self_.plane().now()),
          .is_cut_off = is_cut_off(),
          .is_out_of_time = time_to_end() <= boot_time{0}};
}

bool lifecycle_driver::only_commit_remains() const {
  return machine_.is_stopping() && !machine_.has_stop_failed()
         && machine_.waits.only_commit_remains(work());
}

void lifecycle_driver::stop_unstarted() {
  self_.mailbox.forget_awaited();
  if (!self_.is_committed() && machine_.waits.take_round()) {
    machine_.start_failed(); // no message runs while its output is released
    return self_.actor().when_kept(
        [this] { self_.mailbox.post({kind::stop}); });
  }
  machine_.saved();
  return_mail();
}

void lifecycle_driver::drain() {
  if (!machine_.is_serving())
    return;
  auto& mailbox = self_.mailbox;
  if (!mailbox.empty() && !is_cut_off() && machine_.waits.take_round())
    return mailbox.post({kind::stop});
  auto* turns = self_.turns();
  if (turns)
    turns->stop.close();
  if (turns && turns->has_ready() && !is_cut_off() && !mailbox.is_awaiting())
    return mailbox.post({kind::stop});
  machine_.drain();
  if (auto* hooks = self_.hooks())
    hooks->run_pause();
  // A request that is already older than the deadline may never get a response.
  auto deadline = self_.region().stop_deadline;
  auto patience = static_cast<std::uint32_t>(
      std::chrono::ceil<std::chrono::seconds>(deadline).count());
  auto& open = self_.responses.open;
  if (auto now = self_.plane().clock().second();
      now > patience && !mailbox.expects_response())
    self_.responses.fail(open.take_open(now - patience), moved_first());
  open.wait_for_last();
  advance_stop();
  if (!machine_.is_stopping())
    return;
  if (turns && turns->stop.is_overdue())
    deadline = {};
  mailbox.post_after(std::clamp(time_to_end(), boot_time{0}, deadline),
                     kind::stop_deadline);
  schedule_blocked_poll();
}

void lifecycle_driver::advance_stop() {
  using step = stop_waits::step;
  if (self_.mailbox.has_quit()) { // it saves only if `before_stop` has run
    if (state() == life_state::before_stop && !self_.journal())
      on_stop_deadline();
    return;
  }
  if (machine_.has_stop_failed())
    return;
  switch (machine_.waits.next(work(), self_.is_committed(),
                              may_run(self_.plane().now()))) {
  case step::wait:
    return;
  case step::poll_lent:
    return self_.mailbox.post_after(stop_waits::lent_poll_period,
                                    kind::poll_lent);
  case step::cut_off_and_round:
    cutoff_ = self_.plane().now();
    [[fallthrough]];
  case step::run_round:
    return self_.mailbox.post({kind::round_ended});
  case step::await_lease:
    return wait_for_lease();
  case step::proceed:
    return finish();
  }
}

void lifecycle_driver::on_stop_deadline() {
  if (!machine_.is_stopping())
    return;
  self_.responses.fail(self_.responses.open.take_open(), moved_first());
  machine_.waits.deadline_passed();
  if (!machine_.has_stop_failed() && self_.is_committed())
    finish();
}

void lifecycle_driver::schedule_blocked_poll() {
  if (machine_.is_stopping() && !machine_.has_stop_failed())
    self_.mailbox.post_after(blocked_poll_period, kind::poll_blocked);
}

// Routers hold requests to pausing partitions until these have moved, so two
// such partitions could wait for each other. A durable actor must tolerate lost
// responses anyway, and the requests of `before_stop` would delay every drain.
// A typed ask fails, which its caller has to expect in any case.
// Other requests are dropped only if they wait for this node's own restart.
void lifecycle_driver::drop_blocked_requests() {
  bool is_in_hook = state() == life_state::before_stop;
  if (!machine_.is_stopping())
    return;
  auto& plane = self_.plane();
  if (self_.mailbox.expects_response()) {
    handling_scope scope{&self_}; // promises end with their response handlers
    auto restarts_here = [&](const route& to) {
      return to.awaits_restart && to.owner == plane.cfg().self;
    };
    auto is_blocking = [&](const route& to) {
      return self_.journal() || is_in_hook || restarts_here(to);
    };
    if (!plane.sender().held_in_pauses(self_.address(), restarts_here).empty())
      is_first(once::blocked_by_restart);
    fail_blocked_asks();
    for (auto request :
         plane.sender().held_in_pauses(self_.address(), is_blocking)) {
      if (self_.mailbox.is_typed_request(request))
        continue;
      cutoff_ = plane.now(); // further messages would make such requests too
      plane.ends_waiting(self_.address(), request);
      if (is_in_hook)
        report_unanswered();
      self_.mailbox.forget_request(request);
    }
  }
  // The remaining promises were probably kept for the dropped responses.
  if (has_done(once::blocked_by_restart) && !self_.mailbox.expects_response()
      && plane.now() - cutoff_.load() >= orphaned_promise_grace)
    self_.responses.fail(self_.responses.open.take_open(), moved_first());
  if (is_in_hook && plane.stops().hurries(plane.now()))
    machine_.waits.deadline_passed();
  advance_stop();
  report_outlet_wait();
  schedule_blocked_poll();
}

// Calls to entities wait in their dispatcher's batches, not under our address.
void lifecycle_driver::fail_blocked_asks() {
  auto& plane = self_.plane();
  auto blocked = plane.sender().held_in_pauses(
      self_.address(), [](const route&) { return true; });
  for (auto& call : self_.mailbox.entity_calls())
    plane.slots().with_slot(call.second, [&](slot& at, slot_env&) {
      if (at.core.out().known().stage == stage::pausing)
        blocked.push_back(call.first);
    });
  for (auto request : blocked) {
    if (!self_.mailbox.is_typed_request(request))
      continue;
    cutoff_ = plane.now(); // further messages would make such asks too
    plane.refusals().fail_request(
        self_.address(), request,
        make_error(errc::outcome_unknown,
                   "the asking and the asked partition are both moving; the "
                   "ask may run after the move"));
  }
}

void lifecycle_driver::report_outlet_wait() {
  if (self_.journal() && self_.journal()->waits_for_outlet())
    self_.report(partition_report::kind::waits);
}

void lifecycle_driver::report_unanswered() {
  self_.report_failure("before_stop", "the partition is stopping before the "
                                      "response to its request has arrived");
}

// This actor may have the last copy of data that the disks have lost. A
// snapshot that has not begun when the next owner starts is never written.
bool lifecycle_driver::waits_for_snapshot() {
  auto* journal = self_.journal();
  if (!journal || !self_.own_hooks().save || !journal->is_lost())
    return false;
  if (is_first(once::last_snapshot))
    journal->replace_log();
  return time_to_end() > boot_time{0} || !self_.is_committed();
}

// Returns false while the hook awaits responses.
bool lifecycle_driver::finish_before_stop() {
  auto& mailbox = self_.mailbox;
  if (state() == life_state::draining) {
    machine_.call_before_stop();
    if (auto lent = self_.lent.load(); lent > 0)
      self_.report_failure(
          "its stop",
          "gave up waiting for " + std::to_string(lent)
              + " one-way messages held by a promise or another actor");
    auto last_request = mailbox.last_request();
    if (self_.hooks() && self_.hooks()->stop) {
      auto running_hook = user_hook("before_stop");
      self_.hooks()->stop();
    }
    if (self_.journal())
      self_.journal()->write_last_entries();
    if (mailbox.last_request() == last_request)
      return true;
  }
  if (self_.plane().stops().hurries(self_.plane().now()))
    machine_.waits.deadline_passed();
  if (!mailbox.expects_response())
    return true;
  if (machine_.waits.is_overdue())
    report_unanswered();
  return machine_.waits.is_overdue();
}

void lifecycle_driver::save() {
  if (auto* commands = self_.commands())
    commands->record_ended();
  auto* journal = self_.journal();
  auto* registered = self_.registered();
  // A durable actor comes here again until its last entry is committed.
  if (registered && (!journal || is_first(once::hand_over)))
    registered->hand_over();
  if (journal && (self_.topics() || registered))
    journal->hand_over(self_.topics() ? self_.topics()->save() : "");
  else if (!journal
           && (self_.hooks() || self_.feeds() || self_.topics()
               || self_.commands() || registered))
    self_.own_hooks().save_handed_state();
}

// The other hooks may use external stores, so they need the lease.
void lifecycle_driver::save_at_once() {
  if (!machine_.is_serving() && !machine_.is_stopping())
    return;
  machine_.save_at_once();
  self_.responses.fail(self_.responses.open.take_open(), moved_first());
  self_.mailbox.forget_awaited();
  try {
    handling_scope scope{&self_};
    save();
  } catch (...) {
    self_.hook_failed("on_save");
    machine_.stop_failed();
    return self_.report(partition_report::kind::unsaved);
  }
  machine_.saved();
  return_mail();
}

void lifecycle_driver::finish() {
  if (state() == life_state::draining && waits_for_snapshot())
    return;
  if (auto* turns = self_.turns(); turns && state() == life_state::draining)
    turns->run_remaining_work();
  handling_scope scope{&self_};
  try {
    if (state() != life_state::saving) {
      if (!finish_before_stop())
        return;
      machine_.save();
    }
    save();
  } catch (...) {
    if (self_.roll_back())
      throw;
    // The actor keeps its state until a retry succeeds or the move is given up.
    self_.hook_failed(state() == life_state::saving ? "on_save"
                                                    : "before_stop");
    machine_.stop_failed();
    is_undecided_ = true;
    self_.mailbox.post_after(hook_retry_delay, kind::retry_stop);
    return self_.report(partition_report::kind::unsaved);
  }
  if (!self_.is_committed())
    return;
  if (auto* turns = self_.turns())
    turns->stop.report_ended();
  machine_.saved();
  return_mail();
}

void lifecycle_driver::roll_back() {
  if (!machine_.has_stop_failed())
    return;
  // If the actor kept its mail and were then lost, parked messages would
  // overtake that mail. [INV-INTAKE-4]
  if (auto* turns = self_.turns()) {
    turns->return_mail();
    turns->stop.cancel();
  }
  self_.mailbox.give_back_skipped();
  self_.local_payload = 0;
  self_.plane().receiver().stopped(self_.key(), self_.epoch(),
                                   self_.mailbox.take_returned());
  machine_.roll_back();
  cutoff_ = boot_time::max();
  done_once_ = 0;
  self_.responses.open.wait_for_last(false);
  if (self_.journal())
    self_.journal()->begin_epoch();
  self_.own_hooks().resend_keys(); // `before_stop` may have ended their work
  retry_start();
  self_.report(partition_report::kind::started);
}

// -- ending -------------------------------------------------------------------

[[gnu::noinline]] void lifecycle_driver::check_kill() {
  if (!is_killed_ || machine_.is_ending())
    return;
  is_gone_ = true;
  self_.plane().receiver().close(self_.key(), self_.epoch());
  self_.responses.fail(
      self_.responses.open.take_open(),
      make_error(errc::outcome_unknown, "the node lost the partition"));
  if (self_.journal())
    self_.journal()->output.abandon();
  machine_.kill();
  return_mail();
}

void lifecycle_driver::return_mail() {
  if (auto* turns = self_.turns())
    turns->return_mail();
  self_.mailbox.restore_set_aside();
  self_.mailbox.post({kind::end});
}

std::string lifecycle_driver::close_after_quit(const caf::error& reason) {
  auto text = reason ? self_.describe(reason)
              : machine_.is_loading()
                  ? "it has no handlers, or quit before its start"
                  : "it quit by itself";
  is_gone_ = true;
  self_.plane().receiver().close(self_.key(), self_.epoch());
  self_.mailbox.close(reason);
  self_.responses.fail_all(make_error(errc::handler_failed, text));
  return text;
}

// An end that the runtime has not asked for is a failure.
void lifecycle_driver::report_end(const std::string& reason) {
  auto& plane = self_.plane();
  partition_report report{partition_report::kind::stopped, self_.key(),
                          self_.epoch()};
  bool has_failed = !machine_.is_ending();
  if (state() == life_state::returning)
    report.state =
        self_.hooks() ? std::move(self_.hooks()->state) : partition_state{};
  machine_.end();
  is_gone_ = true;
  plane.receiver().stopped(report.key, report.epoch,
                           self_.mailbox.take_returned());
  if (has_done(once::refusal)) {
    report.what = partition_report::kind::refused;
    report.why = reason;
  } else if (has_failed) {
    plane.listener().handler_failed({self_.region().name, report.key.partition,
                                     report.epoch, "the partition", reason,
                                     true});
    report.what = partition_report::kind::failed;
    report.why = reason;
    report.actor = self_.actor().id();
  }
  plane.partitions().report(std::move(report));
}

} // namespace troupe
