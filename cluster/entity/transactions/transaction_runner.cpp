#include <troupe/cluster/entity/transactions/transaction_runner.hpp>

#include <span>

#include <troupe/cluster/assert.hpp>

namespace troupe::entities {

// Begins the id of a transaction that a job has started.
constexpr std::string_view job_transaction = "job:";

bool is_background(const batch_item& step, const transaction_plan& plan) {
  return is_from_job(step) || plan.id.starts_with(job_transaction);
}

void transaction_runner::send(const transaction_plan::step& to,
                              std::string_view type, std::string payload,
                              std::string_view trace) {
  outbox_.enqueue({.to = destination_of(to),
                   .key = std::string{to.key},
                   .type = std::string{type},
                   .payload = std::move(payload),
                   .trace = trace_context::unpack(trace),
                   .since = context_.now.wall});
}

bool transaction_runner::watches_receivers() const {
  return !data_.holds().keys().empty() || !silent_.empty()
         || (!data_.window().empty() && data_.jobs().count() > 0);
}

void transaction_runner::check_receivers() {
  silent_.clear();
  if (!watches_receivers())
    return;
  for (auto& [number, entry] : data_.window().entries())
    if ((entry->type == prepare_type || entry->type == job_call_type)
        && entry->since <= context_.now.wall - hold_patience)
      silent_.emplace(entry->to, number);
}

bool transaction_runner::is_silent(const destination& to) const {
  auto found = silent_.find(to);
  return found != silent_.end()
         && data_.window().entries().contains(found->second);
}

// An earlier entity that is held here is held by this transaction.
std::size_t
transaction_runner::own_hold_bytes(const transaction_plan& plan) const {
  std::size_t bytes = 0;
  auto& holds = data_.holds().keys();
  for (auto& earlier : std::span{plan.steps}.first(plan.next))
    if (auto found = holds.find(earlier.key);
        found != holds.end() && earlier.region == context_.type.name)
      bytes += found->second.bytes;
  return bytes;
}

// [INV-TX-7]
failure transaction_runner::check_way(const batch_item& step,
                                      const transaction_plan& plan) {
  if (!data_.has(capability::transactions))
    return {errc::invalid_setting,
            "transactions need map level 15: upgrade all nodes, then run "
            "troupectl upgrade finish",
            {}};
  auto& window = data_.window();
  auto limit = data_.limits.hold_bytes;
  auto others = is_background(step, plan) ? limit / 2 : limit;
  bool is_held = plan.next + 1 < plan.steps.size();
  auto own_bytes =
      is_held && data_.holds().bytes() >= others ? own_hold_bytes(plan) : 0;
  bool lacks_room = is_held
                    && (data_.holds().bytes() >= limit
                        || data_.holds().bytes() - own_bytes >= others);
  if (own_bytes >= limit) // no retry can succeed
    return {errc::message_too_large,
            "the output of this transaction exceeds the limit for the holds of "
            "partition "
                + context_.source,
            {}};
  if (lacks_room
      || (plan.next > 0 && window.memory() >= limit
          && window.bytes_for(destination_of(plan.steps[plan.next - 1]))
                 >= limit))
    return {errc::overloaded,
            "partition " + context_.source
                + " has too many unfinished transactions",
            {}};
  for (auto i = plan.next == 0 ? 0 : plan.next + 1; i < plan.steps.size();
       ++i) {
    auto& to = plan.steps[i];
    if (auto why = context_.environment.check_participant(to.region, to.key))
      return why;
    if (!silent_.empty() && is_silent(destination_of(to)))
      return {errc::overloaded,
              "partition "
                  + source_name(to.region, destination_of(to).partition)
                  + " takes no messages",
              {}};
  }
  return {};
}

std::optional<outcome> transaction_runner::run(const batch_item& step) {
  auto plan = transaction_plan::from(step.payload);
  if (auto why = check_way(step, plan))
    return outcome{why.code, {}, text_ = std::move(why.detail)};
  text_ = plan.replies;
  auto result = executor_.run_step({.key = step.key,
                                    .payload = plan.steps[plan.next].calls,
                                    .trace = step.trace},
                                   text_);
  // The caller's right to see an exception is checked for the first region.
  if (result.code == errc::handler_failed
      && plan.steps[0].region != context_.type.name)
    result.bytes = text_ = "a handler in partition " + context_.source
                           + " has failed: see the log of its owner";
  if (result.code != errc::none)
    return result;
  auto output = executor_.save_output();
  if (output.size() > hold_output_bytes_max)
    return outcome{
        errc::message_too_large,
        {},
        "an entity's output in a transaction may have at most 4 MiB"};
  if (plan.next + 1 < plan.steps.size()) {
    hold_and_pass_on(step, std::move(plan), output);
    return std::nullopt;
  }
  executor_.commit(); // the whole transaction is decided
  return outcome{errc::none, {}, text_};
}

// The hold and the message share a log entry. [INV-TX-2]
void transaction_runner::hold_and_pass_on(const batch_item& step,
                                          transaction_plan plan,
                                          std::string_view output) {
  TROUPE_ASSERT(!data_.holds().has(step.key),
                "[INV-TX-3] an entity has two holds");
  auto& own = plan.steps[plan.next];
  auto& next = plan.steps[plan.next + 1];
  TROUPE_ASSERT(silent_.empty() || !is_silent(destination_of(next)),
                "[INV-TX-7] a step sets out for a silent partition");
  TROUPE_ASSERT(std::tie(own.region, own.key) < std::tie(next.region, next.key),
                "[INV-TX-1] the steps do not ascend");
  std::string id, caller;
  if (plan.next == 0) { // each transaction sends at least one message
    plan.id = id = std::string{is_from_job(step) ? job_transaction : ""}
                   + id_of(context_.source, {.number = outbox_.last_sent()});
    batch_item{.key = step.key,
               .type = step.type,
               .idempotency_key = step.idempotency_key,
               .fingerprint = step.fingerprint}
        .write(caller);
  }
  own.calls = {};
  plan.replies = text_;
  ++plan.next;
  auto message = plan.text();
  --plan.next;
  plan.replies = {};
  for (auto& one : plan.steps)
    one.calls = {};
  data_.holds().records.replace(
      step.key, std::nullopt,
      hold{context_.now.wall, message.size(), plan.text(), caller, output}
          .text());
  send(next, prepare_type, std::move(message), step.trace);
  TROUPE_ASSERT(data_.window().entries().contains(outbox_.last_sent()),
                "[INV-TX-2] a hold is logged without its prepare");
}

void transaction_runner::conclude(const batch_item& prepare,
                                  const outcome& result) {
  auto plan = transaction_plan::from(prepare.payload);
  send(plan.steps.at(plan.next - 1), finish_type,
       transaction_end{plan.id, result.code == errc::none, result}.text());
}

std::string transaction_runner::read_hold(std::string_view key,
                                          std::string_view end) {
  auto stored = data_.holds().records.find(key);
  bool is_meant = stored
                  && transaction_plan::from(hold::from(*stored).plan).id
                         == transaction_end::from(end).id;
  return std::string{is_meant ? *stored : ""};
}

// Nothing else ends a hold. [INV-TX-4]
bool transaction_runner::finish(std::string_view key, std::string_view end) {
  auto stored = read_hold(key, end);
  if (stored.empty())
    return false;
  auto held = hold::from(stored);
  auto decision = transaction_end::from(end);
  auto plan = transaction_plan::from(held.plan);
  TROUPE_ASSERT(plan.id == decision.id,
                "[INV-TX-4] another transaction ends a hold");
  data_.holds().records.replace(key, stored, std::nullopt);
  if (decision.commits)
    executor_.commit_saved(key, held.output);
  if (batch_item caller; caller.read(held.caller))
    results_.record(caller, decision.result);
  else
    send(plan.steps.at(plan.next - 1), finish_type, std::string{end});
  return true;
}

bool transaction_runner::pass_decision_on(std::string_view key,
                                          std::string_view end) {
  auto stored = read_hold(key, end);
  if (stored.empty())
    return false;
  auto plan = transaction_plan::from(hold::from(stored).plan);
  auto& next = plan.steps.at(plan.next + 1);
  if (context_.environment.check_participant(next.region, next.key).code
      == errc::unknown_region)
    send(plan.steps[plan.next], finish_type, std::string{end});
  else
    send(next, resolve_type, joined_fields(context_.type.name, key, end));
  return true;
}

} // namespace troupe::entities
