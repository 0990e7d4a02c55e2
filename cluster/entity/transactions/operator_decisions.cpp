#include <troupe/cluster/entity/transactions/operator_decisions.hpp>

#include <vector>

namespace troupe::entities {

// No real outcome can come from a region that is gone. [INV-TX-11]
bool operator_decisions::pass_on(open_step& step, bool is_repeated) {
  auto& plan = step.plan;
  transaction_end end{
      plan.id,
      step.record.decided == decision::commit,
      {errc::outcome_unknown,
       {},
       "an operator has ended the transaction after a loss of data"},
      plan.next};
  auto& next = plan.steps.at(plan.next + 1);
  auto obstacle = sender_.check_receiver(next);
  if (obstacle.code == errc::unknown_region) {
    gate_.finish(step, end);
    return true;
  }
  ++end.step;
  if (!is_repeated || !obstacle)
    sender_.send(next, resolve_type,
                 joined_fields(context_.type.name, step.entity(), end.text()));
  return false;
}

bool operator_decisions::decide(open_step& step, decision what) {
  bool is_repeated = step.record.decided != decision::none;
  if (!is_repeated)
    step.record.decided = what;
  bool has_ended = pass_on(step, is_repeated);
  if (!has_ended && !is_repeated)
    step.save();
  return has_ended;
}

// The decision returns behind any real outcome, which wins. [INV-TX-8]
void operator_decisions::receive(const batch_item& message) {
  transaction_plan::step sender;
  std::string_view rest = message.payload, text;
  read_fields(rest, sender.region, sender.key, text);
  auto end = transaction_end::from(text);
  if (open_step step{data_, message.key, end.id, end.step}) {
    decide(step, end.commits ? decision::commit : decision::abort);
  } else if (!gate_.has_waiting_step(message.key, end.id)) {
    --end.step;
    end.commits = end.commits || data_.commits().has(end.id); // [INV-TX-12]
    sender_.send(sender, finish_type, end.text());
  }
}

auto operator_decisions::time_to_work() const -> time {
  return data_.has_open_steps() ? work_at_ - context_.now.steady : time::max();
}

void operator_decisions::work() {
  work_at_ = context_.now.steady + std::chrono::seconds{3};
  for (auto* table : data_.holds_and_receipts()) {
    std::vector<std::string> decided;
    for (auto& [key, one] : table->keys())
      if (one.is_decided && context_.own().has(table->entity_of(key)))
        decided.push_back(key);
    for (auto& key : decided) {
      if (open_step step{*table, key}; !pass_on(step, true))
        continue;
      context_.budget.count();
      if (context_.budget.is_spent())
        return void(work_at_ = context_.now.steady);
    }
  }
}

} // namespace troupe::entities
