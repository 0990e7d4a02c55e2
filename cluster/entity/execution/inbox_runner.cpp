#include <troupe/cluster/entity/execution/inbox_runner.hpp>

#include <utility>

#include <troupe/cluster/assert.hpp>

namespace troupe::entities {

void inbox_runner::deliver(const batch_item& message, bool others_wait,
                           bool is_undo) {
  TROUPE_ASSERT(!bypasses_inbox(message.type),
                "[INV-TX-5] a message of a transaction enters an inbox");
  auto& budget = context_.budget;
  auto inbox = data_.queues().inbox_of(message.key);
  bool is_bulk = others_wait && budget.has_used_share(message.flow);
  executor::verdict result;
  if (!inbox && !is_bulk
      && !(others_wait
           && (budget.is_spent() || budget.has_used_share(message.key)))
      && !data_.pauses().stops(queue_kind::inbox, message.key, message.type)
      && !context_.is_busy(message.key)) {
    executor_.begin(message.key);
    result = executor_.run_message(message, 0);
    if (result.is == result.may_commit)
      return executor_.commit();
  }
  if (!inbox)
    inbox = queue{{std::string{message.key}}};
  if (inbox->count == 0
      || (!is_bulk && kind_of(inbox->line) == line_kind::bulk))
    inbox->wait_in(line_name(is_bulk ? line_kind::bulk : line_kind::ready),
                   context_.clock);
  add(std::move(*inbox),
      {.type = std::string{message.type},
       .payload = std::string{message.payload},
       .trace = trace_context::unpack(message.trace),
       .is_undo = is_undo && data_.has(capability::undo_marks)},
      result);
}

void inbox_runner::add(queue inbox, queue_item item,
                       const executor::verdict& result) {
  if (inbox.count == 0)
    set_aside(inbox, result);
  item.since = context_.now.wall;
  item.position.number = data_.next_item_number();
  limiter_.queued(item.type);
  auto level = inbox.bytes / data_.backlog_bytes_max();
  data_.queues().add(inbox, std::move(item));
  if (kind_of(inbox.line) == line_kind::slowed
      && inbox.bytes / data_.backlog_bytes_max() > level)
    inbox.unpark(context_.clock); // it may pass on more now
  data_.queues().save(inbox);
}

void inbox_runner::set_aside(queue& inbox,
                             const executor::verdict& result) const {
  if (result.is == result.failed) {
    inbox.is_parked = true;
    inbox.error = result.detail;
    auto pause = backoff(++inbox.attempts, std::chrono::seconds{1},
                         std::chrono::minutes{1});
    inbox.wait_in(line_name(line_kind::parked),
                  context_.clock + std::chrono::ceil<uptime>(pause));
  } else if (result.is == result.must_wait) {
    inbox.unpark(context_.clock);
    inbox.line = line_name(line_kind::slowed, result.detail);
  }
}

// After a success, the caller commits.
bool inbox_runner::run_first(queue& inbox, queue_item& item) {
  auto& pauses = data_.pauses();
  auto& key = inbox.id.key;
  if (context_.budget.is_full()) {
    inbox.wait_in(line_name(line_kind::ready), context_.clock);
    return false;
  }
  if (pauses.stops(queue_kind::inbox, key, item.type)
      || (!item.name.empty()
          && pauses.stops(queue_kind::timers, key, item.type))) {
    inbox.wait_in(pauses.line(), {});
    return false;
  }
  if (context_.is_busy(key)) {
    inbox.wait_in(context_.line_while_busy(key), context_.clock);
    return false;
  }
  data_.queues().load(inbox, item);
  executor_.begin(key);
  executor_.set_firing(item.firing);
  auto result = executor_.run_message({.type = item.type,
                                       .payload = item.payload,
                                       .trace = item.trace.packed()},
                                      inbox.bytes);
  if (result.is == result.failed
      && item.failures > 0) { // see `timer::is_skipped`
    discard(inbox, item);
    return false;
  }
  set_aside(inbox, result);
  return result.is == result.may_commit;
}

void inbox_runner::take_turn(queue inbox) {
  auto& queues = data_.queues();
  auto& budget = context_.budget;
  bool is_bulk = kind_of(inbox.line) == line_kind::bulk;
  bool has_timers = inbox.named_count > 0;
  bool is_single = has_timers || inbox.is_parked
                   || budget.has_used_share(inbox.id.key)
                   || kind_of(inbox.line) == line_kind::slowed;
  for (auto& item :
       queues.read(inbox, is_single ? 1 : data_.limits.page_records)) {
    if (!run_first(inbox, item))
      break;
    queues.remove(inbox, item);
    inbox.floor = item.position.next();
    inbox.unpark(context_.clock + uptime{1}); // after all that wait already
    if (is_bulk)
      inbox.line = line_name(line_kind::bulk);
    if (has_timers) { // the commit may cancel them
      queues.save(inbox);
      return executor_.commit();
    }
    executor_.commit();
    budget.count();
    if (budget.is_spent() || budget.was_slow())
      break;
  }
  queues.save(inbox);
}

void inbox_runner::discard(queue& inbox, const queue_item& item) {
  if (!item.name.empty())
    data_.timers().mark_skipped(inbox.id.key, item.name);
  data_.queues().remove(inbox, item);
  if (item.position <= inbox.floor)
    inbox.unpark(context_.clock);
}

} // namespace troupe::entities
