#include <troupe/actors/partition/periodic_calls.hpp>

#include <algorithm>
#include <charconv>
#include <format>
#include <utility>
#include <vector>

#include <troupe/actors/partition/partition_runtime.hpp>
#include <troupe/actors/partition/registrations.hpp>

namespace troupe {

/// Shorter periods are recorded only at a stop, so a crash restarts them.
static constexpr std::chrono::minutes logged_period_min{1};

void periodic_calls::add(boot_time period, std::function<void()> call,
                         bool is_of_start) {
  std::string name;
  for (auto place = 0u; name.empty() || all_.contains(name); ++place)
    name = moving_records::name_of(moving_records::kind::period,
                                   std::format("{}/{}", period.count(), place));
  auto one = all_[name] = std::make_shared<entry>(
      entry{name, period, std::move(call), is_of_start});
  self_.registered()->when_loaded([this, one] { begin(one); });
}

void periodic_calls::restart() {
  std::erase_if(all_, [this](auto& one) {
    if (one.second->is_of_start)
      record(*one.second);
    return one.second->is_of_start;
  });
}

// A call that was missed during the move is made at once.
void periodic_calls::begin(const std::shared_ptr<entry>& one) {
  using std::chrono::milliseconds;
  auto now = self_.plane().now();
  auto wait = one->period;
  if (auto* stored = records_.find(one->name)) {
    std::int64_t due_ms = 0;
    std::from_chars(stored->data(), stored->data() + stored->size(), due_ms);
    milliseconds left{
        due_ms - static_cast<std::int64_t>(self_.plane().clock().time_ms(now))};
    constexpr milliseconds longest = std::chrono::years{100};
    wait = std::min<boot_time>(std::clamp(left, -longest, longest), wait);
  }
  one->due = now + wait;
  schedule(one);
}

void periodic_calls::schedule(const std::shared_ptr<entry>& one) {
  if (one->period >= logged_period_min)
    record(*one);
  auto tick = [this, weak = std::weak_ptr{one}] {
    auto one = weak.lock();
    if (!one)
      return;
    auto late = std::max(self_.plane().now() - one->due, boot_time{0});
    one->due += (late / one->period + 1) * one->period;
    schedule(one); // first, because the call may throw
    one->call();
  };
  self_.mailbox.post_after(
      std::max(one->due - self_.plane().now(), boot_time{}),
      partition_tick{std::move(tick)});
}

void periodic_calls::record(const entry& one) {
  auto now = self_.plane().now();
  auto due_ms =
      static_cast<std::int64_t>(self_.plane().clock().time_ms(now))
      + std::chrono::round<std::chrono::milliseconds>(one.due - now).count();
  records_.put(one.name, std::to_string(due_ms));
}

// The records of calls that this program no longer makes are dropped.
void periodic_calls::hand_over() {
  std::vector<std::string> unused;
  for (auto& [name, due] : records_.all(moving_records::kind::period))
    if (!all_.contains(name))
      unused.push_back(name);
  for (auto& name : unused)
    records_.erase(name);
  for (auto& [name, one] : all_)
    record(*one);
}

} // namespace troupe
