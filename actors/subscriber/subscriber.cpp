#include <troupe/actors/subscriber/subscriber.hpp>

#include <mutex>
#include <thread>

#include <caf/abstract_actor.hpp>

#include <troupe/actors/scheduling/home_context.hpp>
#include <troupe/actors/subscriber/delivery_element.hpp>

namespace troupe::topics {

// A vector may have twice the room that it needs.
template <class F>
auto subscriber::with_backlog(F change) {
  std::lock_guard guard{mutex_};
  auto before = backlog_.batch_count();
  auto result = change();
  if (auto more = backlog_.batch_count() - before) // modulo 2^64
    context_->bytes += more * 2 * sizeof(batch_ptr);
  return result;
}

void subscriber::push(const batch_ptr& next, caf::execution_unit* unit) {
  bool confirms = false;
  auto due = with_backlog([&] {
    if (next->is_last) { // nobody could shed that backlog any more
      backlog_.skip();
      backlog_.reopen();
    }
    auto first = backlog_.push(next, limits());
    confirms = backlog_.is_busy();
    return first;
  });
  if (!due.empty())
    hand_over(due, confirms, unit);
}

void subscriber::resume() {
  bool needs_gap = false;
  ++resuming_;
  auto due = with_backlog([&] {
    needs_gap = backlog_.is_busy() && backlog_.has_skipped();
    return backlog_.next(limits());
  });
  if (!due.empty())
    hand_over(due, true, nullptr);
  --resuming_;
  if (due.empty() && needs_gap)
    context_->renew(this);
}

void subscriber::await_hand_over() const {
  while (resuming_ > 0)
    std::this_thread::yield();
}

// Without a backlog, no `resume` might follow that asks for the gap.
void subscriber::shed() {
  with_backlog([&] {
    if (backlog_.oldest())
      backlog_.skip();
    return true;
  });
}

void subscriber::skip() {
  with_backlog([&] {
    backlog_.skip();
    return true;
  });
}

void subscriber::reopen() {
  std::lock_guard guard{mutex_};
  backlog_.reopen();
}

std::uint64_t subscriber::oldest_batch() {
  std::lock_guard guard{mutex_};
  return backlog_.oldest() ? (*backlog_.oldest())->number : 0;
}

// An actor that has ended destroys its elements at once, and gets no more.
void actor_subscriber::hand_over(const portion& next, bool confirms,
                                 caf::execution_unit* unit) {
  auto locked = confirms ? consumer_.lock() : nullptr;
  auto& to = confirms ? locked : keeps_alive_;
  if (!to
      || (confirms && to->get()->getf(caf::abstract_actor::is_terminated_flag)))
    return;
  unit = home_context(*to, unit);
  const caf::message* pending = nullptr;
  for (auto& [from, begin, end] : next)
    for (auto i = begin; i < end; ++i) {
      auto& message = from->items[i].decoded;
      if (message.empty())
        continue;
      if (auto* earlier =
              confirms ? std::exchange(pending, &message) : &message)
        to->enqueue(caf::mailbox_element_ptr{new delivery_element{*earlier}},
                    unit);
    }
  if (!confirms)
    return;
  if (!pending)
    return resume();
  auto done = [self = boost::intrusive_ptr{this}] { self->resume(); };
  to->enqueue(caf::mailbox_element_ptr{new last_delivery_element{
                  *pending, std::move(done)}},
              unit);
}

void outside_subscriber::hand_over(const portion& next, bool,
                                   caf::execution_unit*) {
  std::vector<const proto::TopicItem*> items;
  for (auto& [from, begin, end] : next)
    for (auto i = begin; i < end; ++i)
      items.push_back(&from->encoded[i]);
  callback_(items);
}

} // namespace troupe::topics
