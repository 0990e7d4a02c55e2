#include <troupe/actors/partition/stop_preparation.hpp>

#include <chrono>
#include <string>
#include <utility>

#include <troupe/actors/partition/partition_runtime.hpp>
#include <troupe/actors/partition/publisher.hpp>
#include <troupe/cluster/text.hpp>

namespace troupe {

void stop_preparation::begin(log_index version, bool is_restart,
                             std::shared_ptr<void> group) {
  stop_ = state{version, self_.plane().now(), is_restart, group, group};
  table_.prepare_stop(begun_up_to(), stop_->since, is_restart);
}

void stop_preparation::cancel() {
  stop_.reset();
  table_.cancel_stop();
}

void stop_preparation::close() {
  if (!stop_ && self_.region().api && self_.plane().level() >= map_level_turns)
    begin(self_.plane().stops().map_version(), self_.plane().stops().restarts(),
          nullptr);
}

bool stop_preparation::awaits_promises() const {
  return !self_.hooks() || !self_.hooks()->pause;
}

bool stop_preparation::is_quiet() const {
  return table_.is_quiet() && !owes_promises();
}

// The second phase ends the polls of subscribers, and the requests that are
// too old or have passed their deadline.
bool stop_preparation::owes_promises() const {
  auto& open = self_.responses.open;
  auto polls = self_.topics() ? self_.topics()->open_polls() : 0;
  if (open.open() <= polls || !awaits_promises())
    return false;
  auto oldest =
      std::max(self_.plane().now() - self_.region().stop_deadline, boot_time{});
  return open.has_more_since(
      static_cast<std::uint32_t>(oldest / std::chrono::seconds{1}), polls);
}

void stop_preparation::expect_callback() {
  if (stop_ && !stop_->is_overdue && !(stop_->hold = stop_->group.lock()))
    table_.seal();
}

void stop_preparation::update() {
  if (stop_ && !stop_->is_overdue)
    stop_->hold = is_quiet() ? nullptr : stop_->group.lock();
}

auto stop_preparation::longest_wait() const
    -> std::optional<turn_table::key_report> {
  std::optional<turn_table::key_report> out;
  table_.each_key([&](auto& one) {
    if (one.waits_since && (!out || one.waits_since < out->waits_since))
      out = one;
  });
  return out;
}

// A move does not give way to a promise, which may never be kept.
void stop_preparation::tick(boot_time now) {
  constexpr std::chrono::seconds shown{30};
  if (!stop_ || stop_->is_overdue)
    return;
  // Only old work lets requests in, or they could prolong the stop themselves.
  stop_->has_old_promises = stop_->has_old_promises && owes_promises();
  bool is_delayed = table_.has_older_handler() || stop_->has_old_promises;
  if (auto& until = self_.plane().stops().restart_is_delayed_until;
      stop_->is_restart) {
    if (is_delayed)
      until = now + std::chrono::milliseconds{50};
    is_delayed = now < until.load();
  }
  if (is_delayed)
    table_.admit_impatient(now);
  if (now - stop_->since < self_.region().stop_deadline)
    return;
  stop_->is_overdue = true;
  table_.seal();
  if (auto worst = longest_wait(); worst && stop_->hold) {
    self_.plane().meter().set_trouble(
        {key_trouble::kind::holds_move, self_.key(), std::string{worst->key},
         worst->queued, now - *worst->waits_since},
        shown);
    self_.plane().partitions().report(
        {.what = partition_report::kind::prepared,
         .key = self_.key(),
         .epoch = self_.epoch(),
         .why = "key '" + for_people(worst->key, 100) + "'",
         .version = stop_->version});
  }
  stop_->hold.reset();
}

void stop_preparation::report_ended() const {
  if (auto worst = longest_wait())
    self_.report_failure(
        "its stop",
        make_error(errc::moved,
                   "it has ended the handlers that were still waiting, such as "
                   "that of key '"
                       + for_people(worst->key, 100) + "'"));
}

} // namespace troupe
