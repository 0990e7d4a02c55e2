#include <troupe/actors/caller/open_requests.hpp>

#include <algorithm>
#include <utility>
#include <vector>

#include <troupe/actors/error.hpp>

namespace troupe {

template <class F>
void open_requests::contain(F callback) try {
  callback();
} catch (...) {
  plane_.listener().callback_failed(
      text_of(error_of(std::current_exception())));
}

open_requests::open_requests(data_plane& plane, response_reader* read)
    : plane_(plane),
      read_(read),
      loop_(plane.system(), [this](auto id, auto& response) {
        if (auto done = take(id))
          contain([&] { read_(response, done); });
      }) {
}

auto open_requests::add(boot_time deadline, calls::completion done,
                        shared_limit::user user) -> ticket {
  shares_.add(user, 1);
  std::unique_lock guard{mutex_};
  auto id = open_.add({deadline, std::move(done), user});
  size_.store(open_.size(), std::memory_order_relaxed);
  ticket out{is_stopped_ ? nullptr : loop_.address(), caf::make_message_id(id)};
  check_at(std::move(guard), deadline);
  return out;
}

void open_requests::fail(caf::message_id id, failure why) {
  if (auto done = take(id.request_id().integer_value()))
    fail(std::move(done), std::move(why));
}

void open_requests::fail(calls::completion done, failure why) {
  loop_.post([this, done = std::move(done), why = std::move(why)] {
    contain([&] { done({why.code, {}, why.detail}); });
  });
}

calls::completion open_requests::take(std::uint64_t id) {
  std::lock_guard guard{mutex_};
  auto found = open_.take(id);
  if (!found)
    return nullptr;
  size_.store(open_.size(), std::memory_order_relaxed);
  shares_.remove(found->user, 1);
  return std::move(found->done);
}

// One timer serves all requests, since few of them time out.
void open_requests::check_at(std::unique_lock<std::mutex> guard,
                             boot_time due) {
  if (due >= next_check_ || is_stopped_)
    return;
  next_check_ = due;
  guard.unlock();
  loop_.after(std::max(due - plane_.now(), boot_time{}), [this, due] {
    std::unique_lock later{mutex_};
    if (next_check_ != due)
      return; // an earlier timer has replaced this one
    next_check_ = boot_time::max();
    later.unlock();
    expire(plane_.now(), "no reply before the timeout");
  });
}

void open_requests::expire(boot_time now, const char* why) {
  auto next = boot_time::max();
  std::unique_lock guard{mutex_};
  auto due = open_.select([&](const entry& one) {
    if (one.deadline > now)
      next = std::min(next, one.deadline);
    return one.deadline <= now;
  });
  // Each check reads all requests, so the checks of a long list are rarer.
  auto pause = std::chrono::microseconds{1000 + open_.size()};
  check_at(std::move(guard), next > now ? std::max(next, now + pause) : next);
  for (auto id : due)
    if (auto done = take(id))
      contain([&] { done({errc::outcome_unknown, {}, why}); });
}

void open_requests::stop() {
  std::unique_lock guard{mutex_};
  is_stopped_ = true;
  next_check_ = boot_time::max();
  guard.unlock();
  loop_.stop([this] {
    expire(boot_time::max(), "this node stopped before the reply arrived");
  });
}

} // namespace troupe
