#include <troupe/cluster/entity/execution/executor.hpp>

#include <troupe/cluster/assert.hpp>
#include <troupe/cluster/entity/format/control.hpp>
#include <troupe/cluster/entity/format/timer_firing.hpp>
#include <troupe/cluster/text.hpp>

namespace troupe::entities {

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

turn& executor::begin(std::string_view key) {
  context_.budget.check_size();
  current_.earliest_firing = current_.now = context_.now.wall;
  current_.time_left = context_.time_left;
  current_.release = context_.release;
  current_.begin(key);
  firing_.clear();
  return current_;
}

void executor::commit() {
  TROUPE_ASSERT(!data_.holds().has(current_.key),
                "[INV-TX-3] a held entity is used");
  current_.commit(firing_.empty() ? ++context_.last_timer_seed
                                  : seed_after(firing_));
  if (!firing_.empty())
    name_external_entries(type_.name, firing_, current_.sends());
  if (!current_.sends().empty())
    outbox_.send(current_.key, current_.sends());
}

void executor::trim() {
  for (auto* buffer : {&current_.new_state, &current_.reply})
    if (buffer->capacity() > 4096)
      std::string{}.swap(*buffer);
}

std::optional<load_sample> executor::measure(std::string_view key,
                                             std::string_view type) const {
  auto* probe = environment_.probe;
  if (!probe || !probe->sampler.is_due()) [[likely]]
    return std::nullopt;
  return std::optional<load_sample>{std::in_place, probe->sampler,
                                    probe->sink,   probe->partition,
                                    key,           probe->durations_of(type)};
}

inline errc executor::run(const method& to, std::string_view payload,
                          std::string_view trace) {
  auto& runs = data_.counts().runs;
  auto declared = std::ranges::find(type_.methods, &to,
                                    [](const method& one) { return &one; });
  runs.resize(type_.methods.size() + 1); // the last counts imports
  ++runs[declared - type_.methods.begin()];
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

// Discarding it would cost the load of a large object. The key pays later.
bool executor::keeps(const backpressure::excess& output,
                     std::string_view type) {
  if (!current_.is_costly_to_discard())
    return false;
  limiter_.charge(current_.key, type, output);
  return true;
}

// Whether the output of a call may be committed.
inline outcome executor::judge(const batch_item& item, errc code,
                               std::string_view debtor) {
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
  if (!current_.sends().empty())
    if (auto excess = limiter_.check(item.key, current_.sends(), true);
        excess.count > 0 && !keeps(excess, debtor))
      return refuse(errc::overloaded,
                    limiter_.of_backlog(excess.backlog).cause);
  return {};
}

outcome executor::call(const batch_item& item, const method* to) {
  if (!to)
    return refuse(errc::unknown_type, explain_unaccepted(type_, item.type));
  if (auto* debt = limiter_.debt_of(item.key, item.type))
    return refuse(errc::overloaded, limiter_.of_backlog(debt->backlog).cause);
  auto measured = measure(item.key, item.type);
  begin(item.key);
  current_.refuse_growth();
  if (auto result = judge(item, run(*to, item.payload, item.trace), item.type);
      result.code != errc::none)
    return result;
  commit();
  return {errc::none, to->reply_type, current_.reply};
}

outcome executor::run_step(const batch_item& step, std::string& replies) {
  if (auto* debt = limiter_.debt_of(step.key, prepare_type))
    return refuse(errc::overloaded, limiter_.of_backlog(debt->backlog).cause);
  begin(step.key);
  current_.refuse_growth();
  auto rest = step.payload;
  auto code = errc::none;
  step_call next;
  while (code == errc::none && next.read(rest)) {
    auto measured = measure(step.key, next.type);
    current_.carry_on();
    auto* to = handler_for(item_kind::internal_call, next.type);
    if (next.type == erase_type)
      current_.erase();
    else if (to)
      code = run(*to, next.payload, step.trace);
    else
      return refuse(errc::unknown_type, explain_unaccepted(type_, next.type));
    step_reply{next.position, to ? to->reply_type : "", current_.reply}.write(
        replies);
    if (replies.size() > value_bytes_max)
      return refuse(errc::message_too_large,
                    "the replies of the transaction have more than 1 MiB");
  }
  return judge({.key = step.key, .type = next.type}, code, prepare_type);
}

void executor::commit_saved(std::string_view key, std::string_view output) {
  begin(key);
  current_.load(output);
  commit();
}

void executor::erase(std::string_view key) {
  begin(key);
  current_.erase();
  commit();
}

// -- messages and timers ------------------------------------------------------

bool executor::run_one_way(const batch_item& message) {
  auto measured = measure(current_.key, message.type);
  auto* to = handler_for(item_kind::message, message.type);
  if (!to && message.type.starts_with(presence_prefix)) // after a rollback
    return true;
  context_.budget.begin_handler();
  bool succeeded = to && run(*to, message.payload, message.trace) == errc::none;
  context_.budget.end_handler(current_.key, message.flow);
  if (!to)
    current_.reply = explain_unaccepted(type_, message.type);
  if (!succeeded)
    environment_.handler_failed(current_.key, message.type, current_.reply);
  return succeeded;
}

auto executor::run_message(const batch_item& message, std::size_t inbox_bytes)
    -> verdict {
  if (auto* debt = limiter_.debt_of(current_.key, message.type))
    return {verdict::must_wait, limiter_.throttle(*debt)};
  if (!run_one_way(message))
    return {verdict::failed, current_.reply};
  auto excess = limiter_.check(current_.key, current_.sends(), false);
  if (excess.count == 0)
    return {};
  limiter_.set_feeder(current_.key, message.type, excess.backlog);
  auto throttled = limiter_.throttle(excess, inbox_bytes);
  if (throttled.empty() || keeps(excess, message.type))
    return {};
  return {verdict::must_wait, throttled};
}

auto executor::run_timer(const timer& fired) -> verdict {
  if (auto* debt = limiter_.debt_of(current_.key, fired.type))
    return {verdict::must_wait, debt->backlog};
  current_.earliest_firing +=
      std::chrono::milliseconds{1}; // a loop leaves the step
  if (!run_one_way({.type = fired.type,
                    .payload = fired.payload,
                    .trace = fired.trace.packed()}))
    return {verdict::failed, current_.reply};
  auto excess = limiter_.check(current_.key, current_.sends(), true);
  if (excess.count == 0 || keeps(excess, fired.type))
    return {};
  return {verdict::must_wait, excess.backlog};
}

} // namespace troupe::entities
