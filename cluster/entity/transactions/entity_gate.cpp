#include <troupe/cluster/entity/transactions/entity_gate.hpp>

#include <troupe/cluster/call/time_limit.hpp>

namespace troupe::entities {

static batch_item call_in(std::string_view bytes) {
  batch_item item;
  if (!item.read(bytes))
    throw malformed_data{};
  return item;
}

static bool is_step(const batch_item& item) {
  return item.kind >= item_kind::control && bypasses_inbox(item.type);
}

constexpr outcome is_reserved{
    errc::overloaded, {}, "a feed or migration is waiting for the entity"};

queue_id entity_gate::id_of(std::string_view key, origin from) {
  return {std::string{key},
          queue_kind::calls,
          {from == origin::jobs ? target_kind::job : target_kind::entity}};
}

std::optional<queue> entity_gate::queue_of(std::string_view key, origin from) {
  auto& queues = data_.queues();
  return queues.empty() ? std::nullopt : queues.find(id_of(key, from));
}

// A step that waited on would keep its earlier entities held. [INV-TX-7]
std::optional<outcome> entity_gate::check_hold(std::string_view key) {
  auto& holds = data_.holds();
  auto found = holds.keys().find(key);
  if (found == holds.keys().end() || !holds.is_overdue(found->second))
    return std::nullopt;
  refusal_ = "a transaction has held an entity in partition " + context_.source
             + " for over 5 s; troupectl health shows the cause";
  return outcome{errc::overloaded, {}, refusal_};
}

std::optional<outcome> entity_gate::run(const batch_item& item) {
  if (!is_from_job(item))
    return is_step(item) ? transactions_.run(item) : run_call_(item);
  if (is_step(item) && data_.holds().is_reserved(item.key))
    return is_reserved;
  auto call = item;
  call.idempotency_key = {}; // nothing is recorded
  if (call.type == probe_type)
    call.payload = item.idempotency_key;
  context_.budget.begin_handler();
  auto result = is_step(item) ? transactions_.run(item) : run_call_(call);
  context_.budget.end_handler(item.key, 0);
  return result;
}

std::optional<outcome> entity_gate::enter(const batch_item& item) {
  if (is_step(item) && data_.holds().is_reserved(item.key))
    return is_reserved;
  // Otherwise a stream of new calls would keep the queue from emptying.
  if (auto earlier =
          context_.is_busy(item.key) ? std::nullopt : queue_of(item.key))
    take_turn(std::move(*earlier));
  return must_wait(item.key) ? enqueue(item, origin::callers) : run(item);
}

// A slow key must not hold up the others in its channel. [INV-ENTITY-14]
std::optional<outcome> entity_gate::enter_from_job(const batch_item& item,
                                                   bool others_wait) {
  if (context_.is_busy(item.key) || queue_of(item.key, origin::jobs)
      || (others_wait && context_.budget.has_used_share(item.key)))
    return enqueue(item, origin::jobs);
  auto refusal = results_.check_quota(item);
  return refusal ? refusal : run(item);
}

std::optional<outcome> entity_gate::enqueue(const batch_item& item,
                                            origin from) {
  if (auto refusal = check_hold(item.key))
    return refusal;
  auto& queues = data_.queues();
  auto waiting = queues.get(id_of(item.key, from));
  auto is_full = [&](std::size_t parts) {
    auto& limits = data_.limits;
    return waiting.bytes >= limits.backlog_bytes / parts
           || queues.total_like(waiting.id).bytes
                  >= limits.pending_bytes / parts
           || (is_step(item)
               && waiting.count >= limits.waiting_transactions / parts);
  };
  if (is_full(1)
      || (is_step(item) && is_full(2)
          && is_background(item, transaction_plan::from(item.payload)))) {
    refusal_ = "too many calls and transactions are waiting for an entity in "
               "partition "
               + context_.source;
    return outcome{errc::overloaded, {}, refusal_};
  }
  queue_item stored{.since = context_.now.wall,
                    .position = {{}, data_.next_item_number()}};
  auto timed = item;
  if (context_.time_left)
    timed.left_ms = static_cast<std::uint32_t>(context_.time_left->count());
  timed.write(stored.payload);
  if (waiting.count == 0 && context_.is_busy(item.key))
    waiting.wait_in(context_.line_while_busy(item.key), context_.clock);
  else if (waiting.count == 0)
    waiting.wait_in(line_name(line_kind::ready), context_.clock);
  queues.add(waiting, std::move(stored));
  queues.save(waiting);
  return std::nullopt;
}

outcome entity_gate::admit(const batch_item& call) {
  auto result = enter(call);
  return result ? *result : results_.defer(call);
}

// The queue outlasts this node's clock, so the cluster time decides.
// [INV-TURN-4]
std::optional<outcome> entity_gate::run_in_time(const batch_item& item,
                                                wall_time queued_at) {
  std::optional<std::chrono::milliseconds> left;
  if (item.timeout_ms != 0)
    left = std::chrono::milliseconds{item.left_ms}
           - std::chrono::ceil<std::chrono::milliseconds>(
               std::max(context_.now.wall - queued_at, wall_time::duration{0}));
  if (left && left->count() <= 0)
    return outcome{errc::expired, {}, why_too_late(errc::expired)};
  std::swap(context_.time_left, left);
  auto result = run(item);
  context_.time_left = left;
  return result;
}

void entity_gate::take_turn(queue waiting) {
  auto& queues = data_.queues();
  auto& key = waiting.id.key;
  bool has_jobs = waiting.id.to.kind == target_kind::job;
  auto is_blocked = [&] { return context_.is_busy(key) && !check_hold(key); };
  // Often the first call takes a hold again, so the pages begin small.
  auto must_stop = [&](std::size_t count) {
    return context_.budget.is_full() || is_blocked()
           || (count > 1
               && (context_.budget.is_spent()
                   || (has_jobs && context_.budget.was_slow())));
  };
  for (std::size_t count = 1; count <= data_.limits.page_records
                              && waiting.count > 0 && !must_stop(count);
       count *= 2)
    for (auto& stored : queues.read(waiting, count)) {
      if (must_stop(count))
        break;
      auto item = call_in(stored.payload);
      auto result = check_hold(key);
      if (has_jobs && stored.since < context_.now.wall - hold_patience)
        result = job_call_expired;
      if (!result && item.kind != item_kind::message)
        result = results_.check_quota(item);
      if (!result)
        result = run_in_time(item, stored.since);
      if (result && item.kind == item_kind::message)
        transactions_.conclude(item, *result);
      else if (result)
        results_.record(item, *result);
      queues.remove(waiting, stored);
      waiting.floor = stored.position.next();
      context_.budget.count();
    }
  if (waiting.count > 0 && is_blocked())
    waiting.wait_in(context_.line_while_busy(key), context_.clock);
  else
    waiting.wait_in(line_name(line_kind::ready), context_.clock + uptime{1});
  queues.save(waiting);
}

// Messages go first, so that a series of transactions cannot starve them. The
// two queues of calls have equal chances.
void entity_gate::finish(open_step& step, const transaction_end& end) {
  transactions_.finish(step, end);
  if (step.plan.next_has_undo() || data_.queues().empty())
    return;
  auto key = step.entity();
  if (auto inbox = data_.queues().inbox_of(key);
      inbox && kind_of(inbox->line) == line_kind::held)
    inboxes_.take_turn(std::move(*inbox));
  std::array order{origin::callers, origin::jobs};
  if (hash_of(end.id) % 2 == 0)
    std::swap(order[0], order[1]);
  for (auto from : order)
    if (auto waiting = queue_of(key, from))
      take_turn(std::move(*waiting));
}

// None of these enters an inbox. [INV-TX-5]
void entity_gate::deliver(const batch_item& message, bool others_wait) {
  if (message.type == job_call_type) {
    auto call = call_in(message.payload);
    call.key = message.key;
    call.trace = message.trace;
    if (auto result = enter_from_job(call, others_wait))
      results_.record(call, *result);
  } else if (message.type == prepare_type) {
    if (auto result = enter(message))
      transactions_.conclude(message, *result);
  } else {
    auto end = transaction_end::from(message.payload);
    if (open_step step{data_, message.key, end.id, end.step})
      finish(step, end);
  }
}

bool entity_gate::has_waiting_step(std::string_view key,
                                   std::string_view transaction) {
  bool is_found = false;
  if (auto waiting = queue_of(key))
    data_.queues().each(*waiting, [&](const queue_item& stored) {
      auto item = call_in(stored.payload);
      is_found = is_step(item)
                 && transaction_plan::from(item.payload).id == transaction;
      return !is_found;
    });
  return is_found;
}

auto entity_gate::time_to_work() const -> time {
  return steps_.watches_receivers() ? sweep_at_ - context_.now.steady
                                    : time::max();
}

void entity_gate::work() {
  sweep_at_ = context_.now.steady + std::chrono::milliseconds{500};
  for (auto& [key, one] : data_.holds().keys()) {
    if (!data_.holds().is_overdue(one) || !context_.own().has(key))
      continue;
    for (auto from : {origin::callers, origin::jobs})
      if (auto waiting = queue_of(key, from);
          waiting && data_.writes().size() < data_.limits.step_bytes) {
        waiting->wait_in(line_name(line_kind::ready), context_.clock);
        data_.queues().save(*waiting);
      }
  }
  steps_.find_silent_receivers();
}

} // namespace troupe::entities
