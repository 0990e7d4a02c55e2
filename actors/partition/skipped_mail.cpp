#include <troupe/actors/partition/skipped_mail.hpp>

#include <algorithm>
#include <utility>

#include <troupe/actors/partition/ask_table.hpp>

namespace troupe {

void skipped_mail::offered() {
  if (!feeds_)
    queue_.cache().prepend(seen_);
}

void skipped_mail::put_back_fetched(std::size_t had) {
  if (!feeds_ || queued() <= had)
    return;
  queue::cache_type cached{queue_.policy()};
  cached.append(queue_.cache());
  auto stay = had - std::min(had, cached.total_task_size());
  for (std::size_t i = 0, all = queue_.total_task_size(); i < all; ++i)
    if (auto one = queue_.take_front(); i < stay)
      queue_.push_back(std::move(one));
    else
      unseen_.push_back(std::move(one));
  queue_.cache().append(cached);
}

void skipped_mail::skipped(caf::message_id which, bool can_wait) {
  if (!can_wait)
    last_answer_ = unknown;
  else if (which.is_response() && !ask_table::has_ticket(which))
    last_answer_ = std::max(last_answer_, which.request_id().integer_value());
  if (feeds_ && queue_.empty())
    feed();
}

void skipped_mail::awaits(caf::message_id answer) {
  if (ended_ || answer.request_id().integer_value() <= last_answer_)
    return give_back();
  gather();
  queue_.cache().append(unseen_);
  feeds_ = false;
}

void skipped_mail::goes_on(bool did) {
  constexpr std::size_t fed_max = 256; // urgent messages wait meanwhile
  fed_ = did ? 0 : fed_ + 1;
  if (ended_ || !(did || feeds_) || fed_ > fed_max)
    return give_back();
  gather();
  if (seen_.total_task_size() < many)
    return give_back();
  take_all(unseen_);
  feeds_ = true;
  feed();
}

void skipped_mail::give_back() {
  gather();
  queue_.cache().append(seen_);
  queue_.cache().append(unseen_);
  feeds_ = false;
  last_answer_ = 0;
}

void skipped_mail::end() {
  if (std::exchange(ended_, true))
    return;
  give_back();
  queue_.flush_cache();
}

// The cache, and then the queue.
void skipped_mail::take_all(queue::cache_type& to) {
  while (auto one = queue_.take_front())
    to.push_back(std::move(one));
}

// All that was skipped, into `seen_`.
void skipped_mail::gather() {
  if (!feeds_)
    return seen_.append(queue_.cache());
  queue::cache_type front{queue_.policy()};
  take_all(front);
  seen_.prepend(front);
}

void skipped_mail::feed() {
  feeds_ = !seen_.empty();
  auto& from = feeds_ ? seen_ : unseen_;
  for (auto left = feeds_ ? 1 : from.total_task_size(); left > 0;)
    queue_.push_back(from.next(left));
}

} // namespace troupe
