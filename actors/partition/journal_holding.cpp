// What a durable partition says waits until its events are kept. Any thread.
#include <troupe/actors/partition/journal.hpp>

#include <algorithm>
#include <memory>
#include <utility>

#include <troupe/actors/member/scribe.hpp>
#include <troupe/actors/partition/commands.hpp>
#include <troupe/actors/partition/partition.hpp>
#include <troupe/actors/plane/data_plane.hpp>

namespace troupe::keep {

bool journal::settled() {
  std::lock_guard guard{mutex_};
  tell_settled_ =
      !held_.empty() || !before_.empty() || releases_ || on_disk_ < number_;
  return !tell_settled_;
}

bool journal::has_more_to_say() {
  std::lock_guard guard{mutex_};
  bool has_begun = first_ > 0 && on_disk_ >= first_; // the map will say so
  return (owns_ || (has_begun && number_ > first_))
         && (releases_ || !before_.empty()
             || (left_ < held_.size() && held_[left_].number <= number_));
}

bool journal::is_crowded() const {
  return held_count_.load(std::memory_order_relaxed) >= held_max
         || held_bytes_.load(std::memory_order_relaxed)
                >= to_->unkept_bytes_max()
         || pauses_for_.load(std::memory_order_relaxed)
                > free_.load(std::memory_order_relaxed)
         || to_->is_crowded();
}

void journal::heard(const caf::mailbox_element& answer) {
  if (commands_)
    commands_->heard(answer);
}

static std::size_t bytes_of(const held_output& x) {
  return std::visit(
      [](auto& one) -> std::size_t {
        if constexpr (requires { one.what; })
          return large_payload(*one.what);
        else if constexpr (requires { one.payload(); })
          return one.payload().size();
        else
          return 0;
      },
      x);
}

void journal::say(held_output&& what) {
  constexpr std::size_t unweighed = 8; // most partitions never hold more
  auto bytes = held_count_.load(std::memory_order_relaxed) < unweighed
                   ? 0
                   : bytes_of(what);
  if (auto* answer = std::get_if<held_answer>(&what))
    heard(*answer->what);
  std::unique_lock guard{mutex_};
  held_.emplace_back(said_.load(std::memory_order_acquire), std::move(what));
  held_count_.store(held_.size() - left_, std::memory_order_relaxed);
  if (bytes > 0)
    held_bytes_ += bytes;
  waits_.store(true, std::memory_order_release);
  release(std::move(guard));
}

void journal::say_before(std::function<void()> what) {
  std::unique_lock guard{mutex_};
  before_.push_back({number_, std::move(what)});
  release(std::move(guard));
}

void journal::kept(std::uint64_t number, caf::execution_unit* ctx) {
  std::unique_lock guard{mutex_};
  bool begins = on_disk_ < first_ && number >= first_;
  on_disk_ = std::max(on_disk_, number); // two threads may tell it
  if (owns_)
    free_.store(on_disk_, std::memory_order_release);
  release(std::move(guard), ctx);
  if (begins)
    owner_.has_begun();
}

void journal::give_up() {
  std::unique_lock guard{mutex_};
  on_disk_ = ~std::uint64_t{0}; // nothing waits any more
  free_.store(on_disk_, std::memory_order_release);
  release(std::move(guard));
}

void journal::owns() {
  std::unique_lock guard{mutex_};
  owns_ = true;
  free_.store(on_disk_, std::memory_order_release);
  release(std::move(guard));
}

void journal::look_at_lease() {
  std::unique_lock guard{mutex_};
  if (std::exchange(awaits_lease_, false) || owner_.killed_)
    release(std::move(guard));
}

void journal::forget_left() {
  held_.erase(held_.begin(), held_.nth(std::exchange(left_, 0)));
  if (held_.empty() && held_.capacity() > held_.static_capacity) {
    std::destroy_at(&held_); // nothing else brings it back into the journal
    std::construct_at(&held_);
  }
}

// One thread at a time, so that all leaves in its order.
void journal::release(std::unique_lock<small_mutex> guard,
                      caf::execution_unit* ctx) {
  if (releases_)
    return;
  releases_ = true;
  for (;;) {
    constexpr auto never = ~std::uint64_t{0};
    auto first = left_ < held_.size() ? held_[left_].number : never;
    bool early = !before_.empty() && before_.front().number < first;
    if (early)
      first = before_.front().number;
    // Nothing of one that was killed leaves, and its handler may wait for it.
    if (first == never || (first > free_.load() && !owner_.killed_))
      break;
    bool speaks = owner_.may_speak();
    if (!speaks && !early && !owner_.killed_) { // [INV-GATE-1]
      if (std::exchange(awaits_lease_, true))
        break;
      guard.unlock();
      owner_.plane().stalled(owner_.ctrl());
      guard.lock();
      continue; // it may have come meanwhile
    }
    if (auto bytes = held_bytes_.load(); bytes > 0 && !early)
      held_bytes_ -= bytes / (held_.size() - left_);
    auto next =
        early ? before_.pop_front().what : std::move(held_[left_++].what);
    if (left_ * 2 > held_.size())
      forget_left();
    guard.unlock();
    // It ends without the lock: what ends with it may come back here.
    owner_.let_out(held_output{std::move(next)}, speaks, ctx);
    guard.lock();
  }
  releases_ = false;
  held_count_.store(held_.size() - left_, std::memory_order_relaxed);
  waits_.store(!held_.empty(), std::memory_order_release);
  bool tell = held_.empty() && before_.empty() && on_disk_ >= said_.load()
              && std::exchange(tell_settled_, false);
  guard.unlock();
  if (tell)
    owner_.finish_soon();
}

} // namespace troupe::keep
