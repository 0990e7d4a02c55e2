#include <troupe/cluster/entity/store/contention_meter.hpp>

#include <algorithm>
#include <utility>
#include <vector>

namespace troupe::entities {

void contention_meter::changed(const queue& one) {
  if (one.id.kind != queue_kind::inbox && one.id.kind != queue_kind::calls)
    return;
  bool waits = one.count > 0 && kind_of(one.line) == line_kind::held;
  if (!waits && waiting_.empty())
    return;
  if (empty())
    period_began_ = now;
  auto found =
      waiting_.try_emplace(one.id.text(), waiting_items{one.id.key}).first;
  charge(found->second);
  found->second.count = one.count;
  if (!waits)
    waiting_.erase(found);
}

void contention_meter::charge(waiting_items& items) {
  constexpr std::size_t keys_max = 128;
  time waited = (now - std::exchange(items.since, now)) * items.count;
  if (waited <= time{})
    return;
  counts_.hold_wait += waited;
  auto& by_key = waited_[0];
  by_key[items.key] += waited;
  if (by_key.size() < keys_max)
    return;
  std::vector<time> all;
  all.reserve(by_key.size());
  for (auto& [key, sum] : by_key)
    all.push_back(sum);
  std::ranges::nth_element(all, all.begin() + keys_max / 2);
  std::erase_if(by_key, [&, room = keys_max / 2](auto& one) mutable {
    return room > 0 && one.second <= all[keys_max / 2] && room-- > 0;
  });
}

void contention_meter::advance(key_range own) {
  constexpr std::chrono::seconds period{30};
  std::erase_if(waiting_, [&](auto& one) { return !own.has(one.second.key); });
  if (now - period_began_ >= period) {
    period_began_ = now;
    waited_[1] = std::exchange(waited_[0], {});
  }
  for (auto& [id, items] : waiting_)
    charge(items);
}

auto contention_meter::recent_waits() const -> text_map<time> {
  auto sums = waited_[0];
  for (auto& [key, waited] : waited_[1])
    sums[key] += waited;
  return sums;
}

} // namespace troupe::entities
