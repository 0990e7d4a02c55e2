#include <troupe/cluster/entity/executor.hpp>

#include <utility>

#include <troupe/cluster/assert.hpp>
#include <troupe/cluster/text.hpp>

namespace troupe::entities {

namespace {

constexpr std::chrono::seconds slowdown_time{1};
// Without a limit, backpressure would circle forever among partitions.
constexpr std::uint8_t pressure_hops_max = 8;

// The time went back and has leapt forward again, to where the timer's own due
// time is at most a period away. Firing now would repeat that period.
bool was_rewound_in_vain(const named_timer& one, wall_time now) {
  auto due = one.value.due;
  return due > now && due - one.value.period <= now
         && now - one.fires_at > std::chrono::minutes{1};
}

} // namespace

std::string explain_unaccepted(const entity_type& type,
                               std::string_view request_type) {
  auto entity = "entity '" + std::string{type.name} + "'";
  auto request = for_people(request_type, 200);
  auto* found = type.find_method(request_type);
  if (found && found->internal)
    return request + " is internal to " + entity
           + ": only entities and procedures may send it";
  if (found)
    return request + " is a procedure of " + entity
           + ": call it from a node that hosts or proxies the entity; feeds, "
             "timers and messages cannot start it";
  std::vector<std::string> accepted;
  for (auto& one : type.methods)
    if (!one.internal)
      accepted.emplace_back(one.request_type);
  return entity + " has no handler for " + request + "; it accepts "
         + list_of(accepted, "no calls");
}

executor::executor(const entity_type& type, store& data,
                   host_environment& environment)
    : type_(type),
      data_(data),
      environment_(environment),
      current_(data, environment, {}) {
}

void executor::start(epoch owner_epoch, key_range own) {
  last_sent_.epoch = owner_epoch.value; // [INV-ENTITY-5]
  if (!data_.outbox().empty())
    last_sent_ = std::max(last_sent_, data_.outbox().rbegin()->first);
  keys_changed(own);
}

void executor::keys_changed(key_range own) {
  own_ = own;
  for (auto& [key, waiting] : data_.inboxes())
    retry_now(key);
}

sequence executor::enqueue(outgoing entry) {
  ++last_sent_.counter;
  entry.number = last_sent_;
  data_.put_outgoing(std::move(entry));
  return last_sent_;
}

void executor::set_time(moment now) {
  current_.now = now.wall;
  steady_ = now.steady;
}

void executor::trim() {
  for (auto* buffer : {&current_.new_state, &current_.reply})
    if (buffer->capacity() > 4096)
      std::string{}.swap(*buffer);
}

std::optional<load_sample> executor::measure(std::string_view key) const {
  auto* probe = environment_.probe;
  if (!probe || !probe->sampler.is_due()) [[likely]]
    return std::nullopt;
  return std::optional<load_sample>{std::in_place, probe->sampler,
                                    probe->sink,   probe->partition,
                                    key,           probe->durations};
}

inline errc executor::run(const method& to, std::string_view payload,
                          std::string_view trace) {
  ++data_.counts().handlers;
  return trace.empty() ? current_.run(to, payload)
                       : run_traced(to, payload, trace);
}

errc executor::run_traced(const method& to, std::string_view payload,
                          std::string_view trace) {
  current_.trace = trace_context::unpack(trace);
  std::optional<tracing::span> span;
  if (tracing::is_recorded(environment_.tracer, current_.trace))
    span.emplace(*environment_.tracer, current_.trace,
                 tracing::operation::handler, type_.name, to.request_type);
  auto code = current_.run(to, payload);
  if (span)
    span->end(code);
  current_.trace = {};
  return code;
}

// -- calls --------------------------------------------------------------------

const method* executor::handler_for(item_kind kind,
                                    std::string_view type) const {
  auto* found = type_.find_method(type);
  return found && found->handler
                 && !(found->internal && kind == item_kind::call)
             ? found
             : nullptr;
}

outcome executor::refuse(errc code, std::string text) {
  current_.reply = std::move(text);
  return {code, {}, current_.reply};
}

outcome executor::call(const batch_item& item, const method* to) {
  if (!to)
    return refuse(errc::unknown_type, explain_unaccepted(type_, item.type));
  auto measured = measure(item.key);
  current_.begin(item.key);
  auto code = run(*to, item.payload, item.trace);
  if (code == errc::handler_failed)
    environment_.handler_failed(item.key, item.type, current_.reply);
  if (data_.bytes() > data_.bytes_max()
      && (!item.idempotency_key.empty()
          || (code == errc::none && current_.grows())))
    return refuse(errc::overloaded,
                  limit_exceeded(errc::overloaded, "the entity's partition",
                                 data_.bytes(), data_.bytes_max())
                      .detail);
  if (code != errc::none)
    return {code, {}, current_.reply};
  if (auto found = find_congestion(); found.to)
    return refuse(errc::overloaded, "too many earlier messages to '"
                                        + found.to->name + "' are waiting");
  current_.commit(last_sent_);
  return {errc::none, to->reply_type, current_.reply};
}

void executor::erase(std::string_view key) {
  current_.begin(key);
  current_.erase();
  current_.commit(last_sent_);
}

// -- messages and timers ------------------------------------------------------

// After a failure the caller must park the message.
bool executor::run_message(std::string_view type, std::string_view payload,
                           std::string_view trace) {
  auto* to = handler_for(item_kind::message, type);
  if (to && run(*to, payload, trace) == errc::none)
    return true;
  if (!to)
    current_.reply = explain_unaccepted(type_, type);
  environment_.handler_failed(current_.key, type, current_.reply);
  retries_.failed(current_.key, steady_, current_.reply);
  return false;
}

// Congestion never refuses a message. [INV-ENTITY-8]
std::uint8_t executor::deliver(std::string_view key, std::string_view type,
                               std::string_view payload,
                               std::string_view trace) {
  if (!data_.inbox_of(key)) {
    auto measured = measure(key);
    current_.begin(key);
    if (run_message(type, payload, trace)) {
      auto pressure = find_congestion().pressure;
      current_.commit(last_sent_);
      return pressure <= pressure_hops_max ? pressure : 0;
    }
  }
  data_.park(key, {std::string{type},
                   std::string{payload},
                   {},
                   trace_context::unpack(trace)});
  return data_.inbox_of(key)->bytes > congestion_bytes ? 1 : 0;
}

void executor::count_timer(wall_time due) {
  ++data_.counts().timers;
  data_.counts().late_timers += due < current_.now - timer_late_after;
}

bool executor::fire_next_timer() {
  auto now = current_.now;
  auto next = data_.timers().first_due(now);
  if (!next)
    return false;
  auto& [key, name, stored, fires_at] = *next;
  if (!own_.has(key)) { // the child has it [INV-SPLIT-1]
    data_.timers().schedule.erase(fires_at, joined_fields(key, name));
    return true;
  }
  if (was_rewound_in_vain(*next, now)) {
    data_.timers().put(key, name, stored, stored.due);
    return true;
  }
  stored.due = stored.due > now ? fires_at : stored.due;
  auto measured = measure(key);
  auto fired = stored;
  bool repeats = fired.period.count() > 0;
  if (repeats) // periods that were missed are skipped
    fired.due += fired.period * ((now - fired.due) / fired.period + 1);
  auto* waiting = data_.inbox_of(key);
  if (!waiting) {
    // The timer is consumed in the handler's transaction. [INV-ENTITY-1]
    current_.begin(key);
    if (repeats)
      current_.set_timer(name, fired.due, fired.period, fired.type,
                         fired.payload);
    else
      current_.cancel_timer(name);
    if (run_message(fired.type, fired.payload, {})) {
      if (find_congestion().to) {
        data_.timers().put(key, name, stored, now + slowdown_time);
      } else {
        count_timer(stored.due);
        current_.commit(last_sent_);
      }
      return true;
    }
  }
  count_timer(stored.due);
  if (!waiting || !waiting->by_timer.contains(name))
    data_.park(key, {fired.type, fired.payload, name});
  if (repeats)
    data_.timers().put(key, name, fired, fired.due);
  else
    data_.timers().erase(key, name);
  return true;
}

bool executor::retry_next_parked() {
  auto* next = retries_.next();
  if (!next || next->first > steady_)
    return false;
  auto key = next->second;
  if (auto* waiting = data_.inbox_of(key)) {
    TROUPE_ASSERT(!waiting->messages.empty(), "an empty inbox is stored");
    auto& [number, message] = *waiting->messages.begin();
    current_.begin(key);
    if (!run_message(message.type, message.payload, message.trace.packed()))
      return true;
    data_.erase_parked(key, number);
    current_.commit(last_sent_);
  }
  retries_.erase(key);
  retry_now(key);
  return true;
}

void executor::retry_now(std::string_view key) {
  if (data_.inbox_of(key))
    retries_.schedule(std::string{key}, steady_);
}

// -- backpressure -------------------------------------------------------------

void executor::slow_down(const destination& to, std::uint8_t pressure) {
  slowdowns_[to] = {steady_ + slowdown_time,
                    std::min(pressure, pressure_hops_max)};
}

auto executor::find_congestion() const -> congestion {
  for (auto& entry : current_.sends()) {
    if (data_.outbox_bytes(entry.to) > congestion_bytes)
      return {1, &entry.to};
    auto found = slowdowns_.find(entry.to);
    if (found != slowdowns_.end() && found->second.until > steady_)
      return {static_cast<std::uint8_t>(found->second.pressure + 1), &entry.to};
  }
  return {};
}

} // namespace troupe::entities
