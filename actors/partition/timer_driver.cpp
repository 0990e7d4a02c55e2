#include <troupe/actors/partition/timer_driver.hpp>

#include <algorithm>
#include <stdexcept>
#include <utility>

#include <troupe/actors/partition/message_runner.hpp>
#include <troupe/actors/partition/registrations.hpp>
#include <troupe/actors/partition/state_rules.hpp>
#include <troupe/actors/payload/protobuf_types.hpp>
#include <troupe/actors/payload/spare_messages.hpp>
#include <troupe/actors/payload/values.hpp>
#include <troupe/actors/protobuf/protobuf_parse.hpp>
#include <troupe/cluster/text.hpp>

namespace troupe {

namespace {

constexpr std::size_t timer_name_bytes_max = 1024;
constexpr std::size_t timer_message_bytes_max = 1u << 20;
constexpr std::size_t waiting_timer_handlers_max = 1024;
/// So that a jump of the cluster time is noticed.
constexpr std::chrono::milliseconds timer_sleep_max{1000};

void write_timer(const key_timer& from, proto::KeptTimer& to) {
  to.mutable_key()->assign(from.key);
  to.mutable_name()->assign(from.name);
  to.mutable_type()->assign(from.type);
  to.mutable_data()->assign(from.data);
  to.set_due_ms(from.due.time_since_epoch().count());
  to.set_period_ms(from.period.count());
  to.set_failures(from.failures);
}

std::uint64_t current_timer() {
  auto* scope = request_scope::current();
  return scope ? scope->request.timer : 0;
}

} // namespace

timer_driver::timer_driver(partition_runtime& self) : self_(self) {
  table_.emplace();
  if (auto* journal = self.journal())
    table_->on_change = [journal](const key_timer& change) {
      thread_local proto::KeptEvents part;
      part.clear_timers();
      write_timer(change, *part.add_timers());
      journal->add_note(part);
    };
}

key_timers::time timer_driver::now() const {
  auto& plane = self_.plane();
  return key_timers::time{
      std::chrono::milliseconds{plane.clock().time_ms(plane.now())}};
}

// -- changes ------------------------------------------------------------------

void timer_driver::check(const key_timer& next) const {
  if (next.name.empty())
    throw std::invalid_argument{"a timer needs a name"};
  if (next.name.size() > timer_name_bytes_max
      || next.key.size() > self_.plane().cfg().settings.key_bytes_max)
    throw refusal_thrown{errc::key_too_long,
                         "the key or the name of the timer is too long"};
  if (next.data.size() > timer_message_bytes_max)
    throw refusal_thrown{errc::message_too_large,
                         "the message of a timer may have 1 MiB at most"};
  if (self_.plane().level() < map_level_registrations)
    throw refusal_thrown{errc::conflict,
                         "the timers of actors need map level 17: upgrade all "
                         "nodes, then run troupectl upgrade finish"};
  if (auto why = why_state_is_unsafe(self_.region()); !why.empty())
    throw std::logic_error{why};
  if (auto* journal = self_.journal())
    journal->check_space(next.key.size() + next.name.size() + next.data.size());
}

// Otherwise a daily timer that `on_start` sets would never fire beside daily
// deployments.
void timer_driver::set(key_timer next) {
  if (!table_)
    return;
  if (!next.type.empty())
    check(next);
  if (next.period.count() > 0 && self_.life.state() < life_state::running)
    if (auto known = table_->find(next.key, next.name);
        known && known->period == next.period)
      next.due = known->due;
  auto own = current_timer();
  bool was_valid = own != 0 && table_->find(own);
  table_->set(next, now());
  if (was_valid && !table_->find(own))
    replaced_ = own;
  schedule();
}

void timer_driver::load(const proto::KeptTimer& row) {
  using std::chrono::milliseconds;
  if (latest_ == key_timers::time{} || row.period_ms() > 0
      || row.failures() > 0)
    latest_ = now();
  table_->load({row.key(), row.name(), row.type(), row.data(),
                key_timers::time{milliseconds{row.due_ms()}},
                milliseconds{row.period_ms()}, row.failures()},
               latest_);
}

void timer_driver::save(std::string& to) const {
  proto::KeptState part;
  auto& row = *part.add_timers();
  table_->each([&](const key_timer& one) {
    write_timer(one, row);
    (void)part.AppendToString(&to);
  });
}

void timer_driver::resume() {
  busy_since_ = boot_time::max();
  schedule();
}

void timer_driver::end() {
  for (auto& [which, one] : std::exchange(running_, {}))
    report_unfinished(one);
  table_.reset();
  account();
}

// Only a durable region repeats a handler that a stop has ended.
void timer_driver::report_unfinished(const firing& one) {
  if (!self_.journal() && one.waits)
    self_.plane().refusals().drop_unaccepted(
        {self_.region().name, self_.key().partition,
         one.row.key().substr(0, key_shown_max), errc::moved, one.row.type()});
}

void timer_driver::account() {
  constexpr std::chrono::seconds patience{10};
  auto& meter = self_.region().meter;
  auto count = [this](std::size_t which, auto& sum, std::size_t value) {
    if (auto more = value - std::exchange(counted_[which], value))
      sum += more; // modulo 2^64
  };
  count(0, meter.pending_timers, table_ ? table_->size() : 0);
  count(1, meter.failing_timers, table_ ? table_->failing() : 0);
  count(2, meter.partitions_behind_timers,
        table_ && busy_since_ != boot_time::max()
            && self_.plane().now() - busy_since_ > patience);
}

void timer_driver::schedule() {
  if (self_.life.state() != life_state::running)
    return;
  account();
  auto due = table_->next_due();
  if (!due)
    return;
  auto wait = std::clamp(*due - now(), {}, timer_sleep_max);
  if (self_.journal() && !self_.journal()->has_space())
    wait = timer_sleep_max;
  if (wait.count() == 0)
    return self_.registered()->wake();
  auto at = self_.plane().now() + wait;
  if (at + std::chrono::milliseconds{1} > wake_at_)
    return;
  wake_at_ = at;
  self_.mailbox.post_after(wait, [this, at] {
    if (at != wake_at_ || !table_)
      return;
    wake_at_ = boot_time::max();
    if (auto time = now(); time < std::exchange(latest_, time))
      table_->limit_periods(time);
    schedule();
  });
}

// -- firing -------------------------------------------------------------------

bool timer_driver::fire_next() {
  if (!crowded_.empty() && running_.size() < waiting_timer_handlers_max) {
    offer(crowded_.pop_front());
    return true;
  }
  bool has_space = !self_.journal() || self_.journal()->has_space();
  auto next =
      table_->next_due() && has_space ? table_->take_due(now()) : std::nullopt;
  if (next && busy_since_ == boot_time::max())
    busy_since_ = self_.plane().now();
  if (next) {
    offer(*next);
  } else {
    if (crowded_.empty())
      busy_since_ = boot_time::max();
    schedule();
  }
  return next.has_value();
}

void timer_driver::offer(ticket which) {
  auto timer = table_->find(which);
  if (!timer)
    return;
  auto* handler = self_.mailbox.traits_of(timer->type);
  if (!handler || !handler->run)
    return give_up(which, *timer, "this program has no handler for it");
  auto* turns = self_.turns();
  if (!turns
      || !turns->takes(
          timer->key, [=, this] { run(which, *handler); }, handler))
    run(which, *handler);
}

// A later release may be able to run it.
void timer_driver::give_up(ticket which, const key_timer& timer,
                           const std::string& why) {
  self_.report_failure("the timer '" + for_people(timer.name, 100) + "' of '"
                           + for_people(timer.key, 100) + "'",
                       std::string{timer.type} + " stays pending, because "
                           + why);
  table_->fail(which, now());
  table_->release(which);
  schedule();
}

// While it has waited for its turn, the timer may have been cancelled.
void timer_driver::run(ticket which, const handler_traits& handler) {
  auto timer = table_ ? table_->find(which) : std::nullopt;
  if (!timer)
    return;
  if (self_.life.state() != life_state::running) // [INV-TIMER-4]
    return table_->release(which);
  if (handler.returns == handler_traits::result::task
      && running_.size() >= waiting_timer_handlers_max)
    return crowded_.push_back(ticket{which});
  auto parsed = take_message(timer->type);
  if (!parsed || !parse_protobuf(timer->data, *parsed))
    return give_up(which, *timer, "this program cannot read it");
  payload_values values{std::in_place, timer->key};
  values.append(payload_value{std::move(parsed)});
  auto element =
      caf::make_mailbox_element(nullptr, caf::make_message_id(), {},
                                values_to_message(std::move(values)));
  write_timer(*timer, running_[which].row);
  if (!self_.journal())
    table_->consume(which, now());
  const auto& content = std::as_const(*element).content();
  message_runner::run_nested(self_, *element, [&] {
    auto& request = request_scope::current()->request;
    request.timer = which;
    request.is_caused = true;
    try {
      handler.run(self_.actor(), content.get_as<std::string>(0),
                  *as_protobuf(content, 1), false);
    } catch (...) {
      handler_ended(which, outcome::exception);
      throw;
    }
    if (auto found = running_.find(which);
        found != running_.end() && !found->second.waits)
      handler_ended(which, request.has_failed && !request.is_rejected
                               ? outcome::error
                               : outcome::success);
  });
}

void timer_driver::handler_waits(ticket which) {
  if (auto found = running_.find(which); found != running_.end())
    found->second.waits = true;
}

// After an error, the handler's events commit. After an exception they do not.
void timer_driver::handler_ended(ticket which, outcome how) {
  auto ended = running_.extract(which);
  if (ended && how != outcome::success
      && self_.life.state() != life_state::running)
    report_unfinished(ended.mapped());
  if (!ended || self_.life->is_ending())
    return;
  bool has_events = self_.journal() && !self_.journal()->events.empty();
  if (how == outcome::success || (how == outcome::error && has_events)) {
    table_->consume(which, now());
  } else if (!ended.mapped().counts) {
    if (table_->find(which) || replaced_ == which)
      failed_ = std::move(ended.mapped().row);
    table_->fail(which, now());
  }
  table_->release(which);
  if (!crowded_.empty())
    self_.registered()->wake();
  schedule();
}

void timer_driver::before_commit() {
  replaced_ = 0;
  if (running_.empty() || self_.journal()->events.empty())
    return;
  if (auto found = running_.find(current_timer()); found != running_.end()) {
    found->second.counts = true;
    table_->consume(found->first, now()); // [INV-TIMER-2]
  }
}

// Otherwise the timer would end each next actor at once.
void timer_driver::rolled_back() {
  if (!failed_)
    return;
  proto::KeptEvents part;
  auto& row = *part.add_timers() = *std::exchange(failed_, std::nullopt);
  row.set_failures(row.failures() + 1);
  self_.journal()->add_note(part);
}

void timer_driver::after_message() {
  replaced_ = 0;
  failed_.reset();
}

} // namespace troupe
