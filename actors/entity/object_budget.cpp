#include <troupe/actors/entity/object_budget.hpp>

#include <algorithm>
#include <utility>

namespace troupe::entities {

object_budget::account::account(object_budget& of, std::function<void()> wake)
    : of_(of), wake_(std::move(wake)) {
  std::lock_guard guard{of_.mutex_};
  place_ = of_.accounts_.insert(of_.accounts_.end(), this);
}

object_budget::account::~account() {
  set(0, std::nullopt);
  std::lock_guard guard{of_.mutex_};
  of_.accounts_.erase(place_);
}

void object_budget::account::set(std::size_t bytes,
                                 std::optional<time> oldest_use) {
  if (bytes != bytes_)
    of_.used_ += bytes - std::exchange(bytes_, bytes);
  oldest_use_.store(oldest_use.value_or(time::max()),
                    std::memory_order_relaxed);
  is_woken_.store(false, std::memory_order_relaxed);
}

// An exact order would need a wake-up for each small object.
auto object_budget::account::eviction_horizon(time now) -> std::optional<time> {
  std::lock_guard guard{of_.mutex_};
  auto* first = std::ranges::min(
      of_.accounts_, {}, [](account* one) { return one->oldest_use_.load(); });
  auto oldest = first->oldest_use_.load();
  if (oldest == time::max())
    return std::nullopt;
  if (first != this && !first->is_woken_.exchange(true))
    first->wake_();
  return oldest + std::max(now - oldest, time{}) / 4;
}

} // namespace troupe::entities
