#include <troupe/runtime/store/rocks/tombstone_ranges.hpp>

#include <algorithm>

namespace troupe::storage {

void tombstone_ranges::skipped(std::string_view first, std::string_view last,
                               std::uint64_t count) {
  add(first, last, std::min(count, cost_due / 3));
}

void tombstone_ranges::purged(std::string_view first, std::string_view last) {
  add(first, last, cost_due);
}

void tombstone_ranges::add(std::string_view first, std::string_view last,
                           std::uint64_t cost) {
  range added{std::string{first}, std::string{last}, cost};
  std::lock_guard guard{mutex_};
  for (auto& one : ranges_)
    if (one.first < last && first < one.last) {
      one = {std::min(one.first, added.first), std::max(one.last, added.last),
             one.cost + cost};
      return;
    }
  if (ranges_.size() == ranges_max)
    ranges_.pop_front();
  ranges_.push_back(std::move(added));
}

auto tombstone_ranges::take_due(time now) -> std::optional<range> {
  std::lock_guard guard{mutex_};
  auto found = std::ranges::find_if(
      ranges_, [](auto& one) { return one.cost >= cost_due; });
  if (now < paused_until_ || found == ranges_.end())
    return std::nullopt;
  auto due = std::move(*found);
  ranges_.erase(found);
  return due;
}

void tombstone_ranges::compacted(time began, time now) {
  std::lock_guard guard{mutex_};
  paused_until_ = now + 9 * (now - began);
}

} // namespace troupe::storage
