#include <troupe/actors/partition/registrations.hpp>

#include <utility>

#include <troupe/actors/partition/partition_runtime.hpp>

namespace troupe {

void registrations::when_loaded(std::function<void()> change) {
  if (self_.life.has_loaded())
    change();
  else
    early_.push_back(std::move(change));
}

void registrations::save(std::string& to) const {
  timers.save(to);
  records.save(to);
}

// -- the actor's life ---------------------------------------------------------

void registrations::loaded() {
  for (auto& change : std::exchange(early_, {}))
    change();
}

void registrations::resume() {
  timers.resume();
  monitors.resume();
  subscriptions.resume();
  outputs.resume();
  wake(); // for what has become due during a stop that is rolled back
}

void registrations::hand_over() {
  records.catch_up();
  periods.hand_over();
  subscriptions.hand_over();
}

void registrations::end() {
  early_.clear();
  timers.end();
  periods.end();
  subscriptions.end();
  monitors.end();
  outputs.end();
  reminders.end();
}

// -- deliveries ---------------------------------------------------------------

void registrations::wake() {
  if (self_.life.state() == life_state::running
      && !std::exchange(is_posted_, true))
    self_.mailbox.post({partition_control::kind::due});
}

// Timers and publications alternate, and let the mailbox run in between.
bool registrations::run_due() {
  constexpr std::chrono::milliseconds slice{5};
  constexpr int rounds_max = 64;
  auto began = self_.plane().now();
  bool has_more = true;
  auto now = began;
  for (int round = 0; has_more && round < rounds_max && now - began < slice;
       ++round, now = self_.plane().now()) {
    auto verdict = self_.life.admit(message_class::timer, now);
    if (self_.life.state() != life_state::running || self_.mailbox.has_quit())
      break;
    if (verdict != admission::run || self_.mailbox.is_awaiting())
      return false;
    has_more = round % 2 == 0
                   ? timers.fire_next() || subscriptions.deliver_next()
                   : subscriptions.deliver_next() || timers.fire_next();
  }
  is_posted_ = false;
  if (has_more && !self_.mailbox.has_quit())
    wake();
  return true;
}

// A handler that has thrown has not committed its changes of registrations.
void registrations::after_message() {
  timers.after_message();
  if (self_.life->is_ending() || self_.mailbox.has_quit()
      || self_.is_rolled_back())
    return;
  records.catch_up();
  if (auto* journal = self_.journal(); journal && journal->events.has_notes()) {
    handling_scope scope{&self_};
    self_.commit();
  }
  subscriptions.after_message();
}

} // namespace troupe
