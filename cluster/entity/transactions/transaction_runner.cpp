#include <troupe/cluster/entity/transactions/transaction_runner.hpp>

#include <span>

#include <troupe/cluster/assert.hpp>
#include <troupe/cluster/entity/format/entity_list.hpp>

namespace troupe::entities {

namespace {

// All receipts together then grow no faster than the plan.
void keep_neighbours(transaction_plan& plan) {
  for (std::size_t i = 1; i + 1 < plan.steps.size(); ++i)
    if (i + 1 < plan.next || i > plan.next + 1)
      plan.steps[i] = {};
}

// For the first entity, which records the result.
std::string quoted_by(const outcome& result, const transaction_plan& plan) {
  std::string list;
  if (result.code != errc::none || has_content(result.bytes))
    for (auto& other : std::span{plan.steps}.subspan(1))
      add_to_list(list, other.region, other.key);
  return list;
}

} // namespace

outcome transaction_runner::run_handlers(const batch_item& step,
                                         const transaction_plan& plan) {
  auto& own = plan.steps[plan.next];
  auto rest = own.undos;
  for (step_call undo; undo.read(rest);)
    if (auto* to = executor_.handler_for(item_kind::message, undo.type);
        !to || to->can_reject)
      return {errc::unknown_type,
              {},
              text_ = "an undo must be a one-way message, but entity '"
                      + std::string{context_.type.name}
                      + (to ? "' can reject " : "' has no handler for ")
                      + std::string{undo.type}};
  text_ = plan.replies;
  if (own.calls.empty())
    return {};
  auto result = executor_.run_step(
      {.key = step.key, .payload = own.calls, .trace = step.trace}, text_);
  // The caller's right to see an exception is checked for the first region.
  if (result.code == errc::handler_failed
      && plan.steps[0].region != context_.type.name)
    result.bytes = text_ = "a handler in partition " + context_.source
                           + " has failed: see the log of its owner";
  return result;
}

std::optional<outcome> transaction_runner::run(const batch_item& step) {
  auto plan = transaction_plan::from(step.payload);
  if (auto why = sender_.check_way(step, plan))
    return outcome{why.code, {}, text_ = std::move(why.detail)};
  if (auto result = run_handlers(step, plan); result.code != errc::none)
    return result;
  auto own = plan.steps[plan.next];
  auto output = plan.next_has_undo() ? "" : executor_.save_output();
  if (output.size() > hold_output_bytes_max)
    return outcome{
        errc::message_too_large,
        {},
        "an entity's output in a transaction may have at most 4 MiB"};
  if (!own.calls.empty() && (plan.next_has_undo() || plan.next_is_last()))
    executor_.commit();
  if (plan.next_is_last()) // the whole transaction is decided
    return outcome{errc::none, {}, text_};
  record_and_pass_on(step, plan, plan.next_has_undo() ? own.undos : output);
  return std::nullopt;
}

// The record and the message share a log entry. [INV-TX-2] [INV-TX-9]
void transaction_runner::record_and_pass_on(const batch_item& step,
                                            transaction_plan& plan,
                                            std::string_view output) {
  TROUPE_ASSERT(!data_.holds().has(step.key),
                "[INV-TX-3] a step runs at a held entity");
  auto& own = plan.steps[plan.next];
  auto next = plan.steps[plan.next + 1];
  bool is_held = !plan.next_has_undo();
  TROUPE_ASSERT(!is_held
                    || std::tie(own.region, own.key)
                           < std::tie(next.region, next.key),
                "[INV-TX-1] the held steps do not ascend");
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
  own.calls = own.undos = {};
  plan.replies = text_;
  ++plan.next;
  auto message = plan.text();
  --plan.next;
  plan.replies = {};
  for (auto& one : plan.steps)
    one.calls = one.undos = {};
  if (!is_held && plan.next > 0)
    keep_neighbours(plan);
  auto key = is_held ? std::string{step.key} : receipt_key(step.key, plan.id);
  auto& table = is_held ? data_.holds() : data_.receipts();
  TROUPE_ASSERT(!table.has(key), "[INV-TX-9] a step runs twice");
  table.records.replace(key, std::nullopt,
                        hold{context_.now.wall, is_held ? message.size() : 0,
                             plan.text(), caller, output, decision::none,
                             is_held ? "" : step.trace}
                            .text());
  sender_.send(next, prepare_type, std::move(message), step.trace);
  TROUPE_ASSERT(data_.window().entries().contains(outbox_.last_sent()),
                "[INV-TX-2] a step is logged without its prepare");
}

void transaction_runner::conclude(const batch_item& prepare,
                                  const outcome& result) {
  auto plan = transaction_plan::from(prepare.payload);
  sender_.send_back(plan, {plan.id, result.code == errc::none, result});
}

// Like any message, an undo waits behind a hold, and is parked if it fails.
void transaction_runner::deliver_undos(const open_step& receipt) {
  auto rest = receipt.record.output;
  for (step_call undo; undo.read(rest); context_.budget.count())
    inboxes_.deliver({.key = receipt.entity(),
                      .type = undo.type,
                      .payload = undo.payload,
                      .trace = receipt.record.trace},
                     true, true);
}

// Nothing else ends a hold or a receipt. [INV-TX-4] [INV-TX-10]
void transaction_runner::finish(open_step& step, const transaction_end& end) {
  auto& plan = step.plan;
  TROUPE_ASSERT(plan.id == end.id
                    && (plan.undoable == 0 || plan.next == end.step),
                "[INV-TX-4] the outcome of another step ends this one");
  step.erase();
  if (plan.next_has_undo() && !end.commits)
    deliver_undos(step);
  else if (!plan.next_has_undo() && end.commits)
    executor_.commit_saved(step.entity(), step.record.output);
  if (batch_item caller; caller.read(step.record.caller))
    results_.record(caller, end.result, quoted_by(end.result, plan));
  else
    sender_.send_back(plan, end);
}

} // namespace troupe::entities
