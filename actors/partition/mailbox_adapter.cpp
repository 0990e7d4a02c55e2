#include <troupe/actors/partition/mailbox_adapter.hpp>

#include <algorithm>
#include <chrono>
#include <utility>

#include <caf/detail/default_invoke_result_visitor.hpp>
#include <caf/detail/private_thread.hpp>
#include <caf/detail/sync_request_bouncer.hpp>
#include <caf/scheduler/abstract_coordinator.hpp>

#include <troupe/actors/partition/declared_behavior.hpp>
#include <troupe/actors/partition/handler_watch.hpp>
#include <troupe/actors/partition/message_runner.hpp>
#include <troupe/actors/plane/endpoint/voucher.hpp>
#include <troupe/actors/router/actor_request.hpp>
#include <troupe/actors/scheduling/home_context.hpp>
#include <troupe/actors/scheduling/run_queue.hpp>
#include <troupe/cluster/in_place.hpp>

namespace troupe {

namespace {

/// Makes a busy actor yield. The clock is read after 1, 2, 4, ... messages
/// while they are short, because slow messages may follow.
class yield_timer {
public:
  bool is_over(std::size_t handled) {
    if (handled < next_check_)
      return false;
    auto now = std::chrono::steady_clock::now();
    if (next_check_ == 1)
      began_ = now;
    next_check_ =
        handled + (now - began_ < limit / 4 ? std::min(handled, step_max) : 1);
    return now - began_ >= limit;
  }

private:
  static constexpr auto limit = std::chrono::milliseconds{5};
  static constexpr std::size_t step_max = 32;
  std::size_t next_check_ = 1;
  std::chrono::steady_clock::time_point began_;
};

/// Sends a handler's result without a promise where that is possible.
class result_visitor final
    : public caf::detail::default_invoke_result_visitor<caf::scheduled_actor> {
public:
  result_visitor(partition& actor, caf::mailbox_element& request)
      : default_invoke_result_visitor(&actor),
        actor_(actor),
        request_(request) {}

  using default_invoke_result_visitor::operator();
  void operator()(caf::message& result) override {
    if (partition_runtime::of(actor_).responses.try_return(request_, result))
      return;
    message_runner::track_current();
    default_invoke_result_visitor::operator()(result);
  }

private:
  partition& actor_;
  caf::mailbox_element& request_;
};

bool belongs_to_router(const caf::mailbox_element& x) {
  if (mailbox_adapter::is_routed(x))
    return true;
  auto* control = control_in(x);
  return control && control->what == partition_control::kind::fence;
}

} // namespace

// -- enqueueing ---------------------------------------------------------------

// CAF's version takes a contended reference to the sender, in case the mailbox
// is closed. No routed message arrives at a closed mailbox. [INV-INTAKE-2]
TROUPE_IN_PLACE void
mailbox_adapter::enqueue_routed(caf::mailbox_element_ptr element,
                                caf::execution_unit* context) {
  using caf::intrusive::inbox_result;
  auto& region = partition_runtime::of(actor_).region();
  region.meter.enqueued.add(1);
  if (region.meter.queue.is_due()) [[unlikely]]
    region.plane->stopwatches().start(stopwatch_id(*element),
                                      region.meter.queue);
  element->mid.mark_as_answered();
  auto result = actor_.mailbox().push_back(std::move(element));
  TROUPE_ASSERT(result != inbox_result::queue_closed,
                "a message for partition {}, which has ended", actor_.number());
  if (result != inbox_result::unblocked_reader)
    return;
  caf::intrusive_ptr_add_ref(actor_.ctrl());
  if (!actor_.bhvr_stack_.empty()) // no other thread runs the actor now
    prefetch(&actor_.bhvr_stack_.back());
  context = partition_runtime::of(actor_).threads_or(context);
  if (actor_.getf(partition::is_detached_flag))
    actor_.private_thread_->resume();
  else if (home_context(*actor_.ctrl(), context))
    context->exec_later(&actor_);
  else
    actor_.home_system().scheduler().enqueue(&actor_);
}

void mailbox_adapter::post(partition_control control,
                           caf::message_priority priority) {
  actor_.enqueue(caf::make_mailbox_element(nullptr,
                                           caf::make_message_id(priority), {},
                                           std::move(control)),
                 nullptr);
}

void mailbox_adapter::post_after(boot_time delay,
                                 partition_control::kind what) {
  post_after(delay,
             partition_control{.what = what, .timer_epoch = actor_.epoch()});
}

void mailbox_adapter::post_after(boot_time delay, std::function<void()> task) {
  post_after(delay, partition_control{partition_control::kind::upkeep,
                                      std::move(task)});
}

void mailbox_adapter::post_after(boot_time delay, partition_control control) {
  actor_.partition::super::delayed_send(&actor_, delay, std::move(control));
}

void mailbox_adapter::post_after(boot_time delay, partition_tick tick) {
  actor_.partition::super::delayed_send(&actor_, delay, std::move(tick));
}

void mailbox_adapter::post_to(const caf::weak_actor_ptr& actor,
                              std::function<void()> task) {
  if (auto alive = actor.lock())
    partition_runtime::of(alive).mailbox.post(
        {partition_control::kind::upkeep, std::move(task)});
}

const handler_traits* mailbox_adapter::traits_of(std::string_view type) const {
  auto all = declared_handlers();
  auto found = std::ranges::find(all, type, &handler_traits::type);
  return found == all.end() ? nullptr : &*found;
}

// -- running ------------------------------------------------------------------

// CAF's version also reads the clock for streams, and checks all queues again.
TROUPE_IN_PLACE caf::resumable::resume_result
mailbox_adapter::resume(caf::execution_unit* context,
                        std::size_t messages_max) {
  static thread_local watched_thread watched;
  auto& self = partition_runtime::of(actor_);
  self.prefetch_for_run();
  message_runner::run_begins();
  if (!actor_.bhvr_stack_.empty())
    prefetch(actor_.bhvr_stack_.back().as_behavior_impl().get(), 128);
  partition_scope scope{actor_.home_system()};
  user_code running{[&](user_call& call) {
    call = {&self.plane(), self.region().name, self.key().partition,
            "the actor"};
  }};
  if (!actor_.activate(context))
    return caf::resumable::done;
  struct run {
    ~run() {
      if (auto& stages = spare_stages(); !stages.empty())
        voucher::redeem(std::move(stages.front()));
      spare_stages().clear();
      run_queue::handled(handled);
    }
    std::size_t handled = 0;
  } current;
  partition::mailbox_visitor visitor{&actor_, current.handled, messages_max};
  auto& mailbox = actor_.mailbox();
  for (yield_timer slice;;) {
    if (!actor_.stream_managers().empty()
        || !actor_.pending_stream_managers().empty()) {
      skipped().end();
      return actor_.partition::super::resume(context, messages_max);
    }
    if (!sorts_skipped() || !skipped().feeds())
      mailbox.fetch_more();
    mailbox.queue().new_round(3, visitor);
    if ((!actor_.has_behavior() || actor_.getf(partition::is_cleaned_up_flag))
        && actor_.finalize())
      return caf::resumable::done;
    bool yields = current.handled >= messages_max;
    if (!yields && !mailbox.empty()) {
      yields = slice.is_over(current.handled);
      if (!yields)
        continue;
    }
    if (current.handled > 0 && has_timeout() && !self.life->is_loading())
      actor_.set_receive_timeout(); // a standby would accumulate timeouts
    if (mailbox.try_block())        // now another thread may run the actor
      return caf::resumable::awaiting_message;
    if (yields)
      return caf::resumable::resume_later;
  }
}

TROUPE_IN_PLACE auto mailbox_adapter::before_offer() -> offer {
  if (!sorts_skipped())
    return {is_awaiting()};
  skipped().offered();
  return {is_awaiting(), skipped().queued()};
}

// Skipped messages are offered again after any message. CAF does that only
// within one of its two queues.
TROUPE_IN_PLACE void
mailbox_adapter::after_offer(offer before, const caf::mailbox_element& x,
                             caf::invoke_message_result result) {
  if (sorts_skipped())
    skipped().put_back_fetched(before.queued);
  if (sorts_skipped()
      || (before.was_awaiting && skipped_count() >= skipped_mail::many))
    sort_skipped(x, result, before.was_awaiting);
  if (result == caf::invoke_message_result::consumed) {
    auto& life = partition_runtime::of(actor_).life;
    if (life.is_cut_off() && !life->is_ending())
      set_aside_routed();
    urgent_queue().flush_cache();
  }
  if (result != caf::invoke_message_result::skipped)
    normal_queue().flush_cache();
}

skipped_mail& mailbox_adapter::skipped() {
  auto& found = parts().skipped;
  if (!found)
    found = std::make_unique<skipped_mail>(normal_queue());
  return *found;
}

[[gnu::noinline]] void
mailbox_adapter::sort_skipped(const caf::mailbox_element& x,
                              caf::invoke_message_result result,
                              bool was_awaiting) {
  bool only_awaits = partition_runtime::of(actor_).life.admits_everything();
  if (result == caf::invoke_message_result::skipped)
    skipped().skipped(x.mid, only_awaits);
  else if (!only_awaits)
    skipped().give_back();
  else if (!is_awaiting())
    skipped().goes_on(was_awaiting);
  else
    skipped().awaits(actor_.awaited_responses_.front().first);
}

TROUPE_IN_PLACE bool mailbox_adapter::has_timeout() const {
  auto& behaviors = actor_.bhvr_stack_;
  return actor_.getf(partition::has_timeout_flag)
         || (!behaviors.empty() && behaviors.back().timeout().valid());
}

TROUPE_IN_PLACE bool mailbox_adapter::has_plain_behavior() const {
  return !actor_.bhvr_stack_.empty() && !is_awaiting()
         && !actor_.getf(partition::has_timeout_flag);
}

TROUPE_IN_PLACE const handler_traits*
mailbox_adapter::encoded_handler(std::string_view type) const {
  const auto* declared = has_plain_behavior() ? exactly<declared_behavior>(
                             *actor_.bhvr_stack_.back().as_behavior_impl())
                                              : nullptr;
  return declared ? declared->find_encoded(type) : nullptr;
}

void mailbox_adapter::return_result(caf::mailbox_element& x,
                                    caf::message& result) {
  result_visitor{actor_, x}(result);
}

TROUPE_IN_PLACE caf::invoke_message_result
mailbox_adapter::dispatch_routed(caf::mailbox_element& x) {
  if (!has_plain_behavior())
    return dispatch(x);
  result_visitor visitor{actor_, x};
  auto& behavior = actor_.bhvr_stack_.back();
  auto* declared = exactly<declared_behavior>(*behavior.as_behavior_impl());
  switch (declared ? declared->invoke(visitor, x.content(), true)
                   : behavior(visitor, x.content())) {
  case caf::match_case::no_match:
    return dispatch(x); // to the default handler
  case caf::match_case::skip:
    return caf::invoke_message_result::skipped;
  default:
    return caf::invoke_message_result::consumed;
  }
}

caf::message_id mailbox_adapter::add_ask(caf::behavior response_handler) {
  auto& asks = parts().asks;
  if (!asks)
    asks = std::make_shared<ask_table>();
  if (asks->empty())
    actor_.multiplexed_responses_.emplace(
        ask_table::anchor::id(),
        caf::behavior::impl_ptr{new ask_table::anchor{asks}, false});
  return ask_table::id_of(asks->add(std::move(response_handler)));
}

caf::invoke_message_result
mailbox_adapter::complete_ask(caf::mailbox_element& response) {
  if (is_awaiting())
    return caf::invoke_message_result::skipped;
  auto* asks = parts().asks.get();
  auto ticket = ask_table::ticket_of(response.mid);
  auto* found = asks ? asks->find(ticket) : nullptr;
  if (!found)
    return caf::invoke_message_result::dropped;
  if (auto* turns = partition_runtime::of(actor_).turns();
      turns && turns->defers(waiting_turn(*found), response))
    return caf::invoke_message_result::consumed;
  auto handler = asks->take(ticket);
  if (asks->empty())
    actor_.multiplexed_responses_.erase(ask_table::anchor::id());
  actor_.current_mailbox_element(&response);
  (*handler)(response.content());
  return caf::invoke_message_result::consumed;
}

bool mailbox_adapter::is_typed_request(caf::message_id request) const {
  return ask_table::has_ticket(request) && parts_ && parts_->asks
         && parts_->asks->find(ask_table::ticket_of(request));
}

std::vector<std::pair<caf::message_id, partition_key>>
mailbox_adapter::entity_calls() const {
  std::vector<std::pair<caf::message_id, partition_key>> out;
  if (auto* asks = parts_ ? parts_->asks.get() : nullptr)
    for (auto ticket : asks->select(called_entity))
      out.emplace_back(ask_table::id_of(ticket),
                       *called_entity(*asks->find(ticket)));
  return out;
}

void mailbox_adapter::forget_request(caf::message_id request) {
  auto id = request.response_id();
  actor_.multiplexed_responses_.erase(id);
  actor_.awaited_responses_.remove_if([&](auto& x) { return x.first == id; });
}

// -- waiting mail -------------------------------------------------------------

auto mailbox_adapter::parts() -> rare_parts& {
  if (!parts_)
    parts_ = std::make_unique<rare_parts>(
        rare_parts{queue::cache_type{normal_queue().policy()}});
  return *parts_;
}

bool mailbox_adapter::has_earlier() const {
  auto& urgent = urgent_queue();
  return skipped_count() > 0 || !urgent.empty() || !urgent.cache().empty();
}

// CAF would offer these again after each message, which takes quadratic time.
void mailbox_adapter::set_aside_routed() {
  auto& cache = normal_queue().cache();
  for (auto left = cache.total_task_size(); left > 0;) {
    auto next = cache.next(left);
    auto& to = belongs_to_router(*next) ? parts().set_aside : cache;
    to.push_back(std::move(next));
  }
}

void mailbox_adapter::restore_set_aside() {
  if (parts_)
    normal_queue().cache().prepend(parts_->set_aside);
}

void mailbox_adapter::put_back(std::vector<caf::mailbox_element_ptr> earlier) {
  queue::cache_type routed{normal_queue().policy()};
  for (auto& x : earlier)
    if (is_routed(*x))
      routed.push_back(std::move(x));
    else
      keep_skipped(std::move(x));
  if (!routed.empty())
    parts().set_aside.prepend(routed);
}

void mailbox_adapter::add_returned(caf::mailbox_element& x) {
  if (!is_routed(x)) {
    parts().returned.emplace_back(control_in(x)->asked);
    return;
  }
  auto& region = partition_runtime::of(actor_).region();
  region.meter.enqueued.add(-1);
  region.plane->stopwatches().stop(stopwatch_id(x));
  parts().returned.emplace_back(
      region.plane->receiver().take_back(x, unmarked(x.mid)));
}

bool mailbox_adapter::give_back(caf::mailbox_element& x) {
  if (skipped_count() > 0
      || (x.mid.is_urgent_message() && !urgent_queue().cache().empty()))
    return false;
  add_returned(x);
  return true;
}

void mailbox_adapter::give_back_skipped() {
  auto& urgent = urgent_queue();
  urgent.flush_cache();
  for (auto left = urgent.total_task_size(); left > 0; --left)
    if (auto next = urgent.take_front(); is_routed(*next))
      add_returned(*next);
    else
      urgent.push_back(std::move(next));
  if (sorts_skipped())
    skipped().give_back();
  set_aside_routed();
  auto& waiting = parts().set_aside;
  for (auto left = waiting.total_task_size(); left > 0;)
    add_returned(*waiting.next(left));
}

void mailbox_adapter::close(const caf::error& reason) {
  if (actor_.mailbox().closed())
    return;
  if (sorts_skipped())
    skipped().give_back();
  actor_.mailbox().close();
  restore_set_aside();
  normal_queue().flush_cache();
  urgent_queue().flush_cache();
  // The arguments before the element name its queues.
  auto collect = [&](auto&&... arguments) {
    caf::mailbox_element& x =
        std::get<sizeof...(arguments) - 1>(std::tie(arguments...));
    if (belongs_to_router(x))
      add_returned(x);
    else
      caf::detail::sync_request_bouncer{reason}(x);
    return caf::intrusive::task_result::resume;
  };
  while (actor_.mailbox().queue().new_round(1000, collect).consumed_items) {
  }
}

auto mailbox_adapter::take_returned() -> parcels {
  return parts_ ? std::exchange(parts_->returned, {}) : parcels{};
}

} // namespace troupe
