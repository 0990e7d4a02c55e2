#include <troupe/cluster/entity/transactions/step_sender.hpp>

#include <span>

#include <troupe/cluster/entity/format/job_messages.hpp>

namespace troupe::entities {

bool is_background(const batch_item& step, const transaction_plan& plan) {
  return is_from_job(step) || plan.id.starts_with(job_transaction);
}

void step_sender::send(const transaction_plan::step& to, std::string_view type,
                       std::string payload, std::string_view trace) {
  outbox_.enqueue({.to = destination_of(to),
                   .key = std::string{to.key},
                   .type = std::string{type},
                   .payload = std::move(payload),
                   .trace = trace_context::unpack(trace),
                   .since = context_.now.wall});
}

void step_sender::send_back(const transaction_plan& plan, transaction_end end) {
  if (end.commits && data_.has(capability::commit_history)) // [INV-TX-12]
    data_.commits().add(end.id);
  end.step = plan.next - 1;
  send(plan.steps.at(end.step), finish_type, end.text());
}

// -- receivers ----------------------------------------------------------------

bool step_sender::watches_receivers() const {
  return data_.has_open_steps() || !silent_.empty()
         || (!data_.window().empty() && data_.jobs().count() > 0);
}

void step_sender::find_silent_receivers() {
  silent_.clear();
  if (!watches_receivers())
    return;
  for (auto& [number, entry] : data_.window().entries())
    if ((entry->type == prepare_type || entry->type == resolve_type
         || entry->type == job_call_type)
        && entry->since <= context_.now.wall - hold_patience)
      silent_.emplace(entry->to, number);
}

bool step_sender::is_silent(const destination& to) const {
  auto found = silent_.find(to);
  return found != silent_.end()
         && data_.window().entries().contains(found->second);
}

failure step_sender::check_receiver(const transaction_plan::step& to) {
  if (auto why = context_.environment.check_participant(to.region, to.key))
    return why;
  if (silent_.empty() || !is_silent(destination_of(to)))
    return {};
  return {errc::overloaded,
          "partition " + source_name(to.region, destination_of(to).partition)
              + " takes no messages",
          {}};
}

failure step_sender::check_later_steps(const transaction_plan& plan) {
  for (auto& later : std::span{plan.steps}.subspan(plan.next + 1))
    if (auto why = later.region.empty() ? failure{} : check_receiver(later))
      return why;
  return {};
}

// -- limits -------------------------------------------------------------------

bool step_sender::is_congested(const transaction_plan::step& to) const {
  auto& window = data_.window();
  return window.memory() >= data_.limits.hold_bytes
         && window.bytes_for(destination_of(to)) >= data_.limits.hold_bytes;
}

// An earlier entity that is held here is held by this transaction.
std::size_t step_sender::own_hold_bytes(const transaction_plan& plan) const {
  std::size_t bytes = 0;
  auto& holds = data_.holds().keys();
  for (auto& earlier :
       std::span{plan.steps}.first(plan.next).subspan(plan.undoable))
    if (auto found = holds.find(earlier.key);
        found != holds.end() && earlier.region == context_.type.name)
      bytes += found->second.bytes;
  return bytes;
}

failure step_sender::check_room(const batch_item& step,
                                const transaction_plan& plan) {
  auto limit = data_.limits.hold_bytes;
  auto others = is_background(step, plan) ? limit / 2 : limit;
  bool lacks_room = plan.next > 0 && is_congested(plan.steps[plan.next - 1]);
  if (plan.next_is_last()) {
    // It leaves no record.
  } else if (plan.next_has_undo()) {
    lacks_room = lacks_room || data_.receipts().bytes() >= others
                 || is_congested(plan.steps[plan.next + 1]);
  } else if (auto used = data_.holds().bytes(); used >= others) {
    auto own = own_hold_bytes(plan);
    if (own >= limit) // no retry can succeed
      return {errc::message_too_large,
              "the output of this transaction exceeds the limit for the holds "
              "of partition "
                  + context_.source,
              {}};
    lacks_room = lacks_room || used >= limit || used - own >= others;
  }
  if (!lacks_room)
    return {};
  return {errc::overloaded,
          "partition " + context_.source
              + " has too many unfinished transactions",
          {}};
}

// [INV-TX-7]
failure step_sender::check_way(const batch_item& step,
                               const transaction_plan& plan) {
  if (auto why = check_room(step, plan))
    return why;
  if (auto why = plan.next == 0 ? check_receiver(plan.steps[0]) : failure{})
    return why;
  // It holds nothing, and the first step has checked all others.
  if (plan.next > 0 && plan.next_has_undo() && !plan.next_is_last())
    return check_receiver(plan.steps[plan.next + 1]);
  return check_later_steps(plan);
}

} // namespace troupe::entities
