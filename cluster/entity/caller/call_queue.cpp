#include <troupe/cluster/entity/caller/call_queue.hpp>

#include <algorithm>
#include <set>

#include <troupe/cluster/prefetch.hpp>

namespace troupe::entities {

void call_queue::give_back(queued_item_ptr item) {
  ++size_;
  auto found = busy_.find(item->request.key);
  (found == busy_.end() ? arrived_ : found->second).push_front(std::move(item));
}

void call_queue::take(std::size_t bytes, std::deque<queued_item_ptr>& to) {
  auto before = to.size();
  while (bytes > 0 && !empty() && to.size() == before) {
    took_busy_ = !took_busy_;
    if (took_busy_)
      take_busy(bytes, to);
    else
      take_ordinary(bytes, to);
  }
  size_ -= to.size() - before;
}

void call_queue::take_ordinary(std::size_t bytes,
                               std::deque<queued_item_ptr>& to) {
  constexpr std::size_t prefetch_distance = 6;
  for (std::size_t taken = 0; taken < bytes && !arrived_.empty();
       arrived_.pop_front()) {
    if (arrived_.size() > prefetch_distance)
      prefetch(arrived_[prefetch_distance].get(), sizeof(queued_item));
    auto& item = arrived_.front();
    if (auto found = busy_.find(item->request.key); found != busy_.end()) {
      found->second.push_back(std::move(item));
    } else {
      prefetch(item->request.payload.data(), 128);
      taken += to.emplace_back(std::move(item))->bytes;
    }
  }
}

void call_queue::take_busy(std::size_t bytes, std::deque<queued_item_ptr>& to) {
  auto next = busy_.upper_bound(last_busy_);
  std::size_t taken = 0;
  for (auto left = busy_.size(); left > 0 && taken < bytes; --left, ++next) {
    if (next == busy_.end())
      next = busy_.begin();
    for (auto& items = next->second; taken < bytes && !items.empty();
         items.pop_front())
      taken += to.emplace_back(std::move(items.front()))->bytes;
  }
}

void call_queue::end_batch(const std::string* busy_key) {
  std::erase_if(busy_, [&](auto& one) {
    return one.second.empty() && one.first != marked_;
  });
  marked_ = busy_key ? std::optional{*busy_key} : std::nullopt;
  if (!busy_key)
    return;
  busy_.try_emplace(*busy_key);
  if (took_busy_)
    last_busy_ = *busy_key;
}

std::vector<const queued_item*>
call_queue::set_aside(std::span<const unread_key> keys) {
  std::set<std::string_view> unread;
  for (auto& one : keys)
    unread.insert(one.key);
  std::vector<const queued_item*> first_calls;
  auto take_from = [&](std::deque<queued_item_ptr>& items) {
    for (auto& item : items) {
      if (!unread.contains(item->request.key))
        continue;
      auto& to = aside_[item->request.key];
      if (to.empty())
        first_calls.push_back(item.get());
      to.push_back(std::move(item));
    }
    size_ -= std::erase(items, nullptr);
  };
  for (auto& [key, items] : busy_)
    take_from(items);
  take_from(arrived_);
  return first_calls;
}

void call_queue::resume(std::string_view key, bool is_read) {
  auto found = aside_.find(key);
  if (found == aside_.end())
    return;
  auto items = std::move(aside_.extract(found).mapped());
  if (!items.empty())
    items.front()->is_read_ahead = is_read;
  for (; !items.empty(); items.pop_back())
    give_back(std::move(items.back()));
}

void call_queue::resume_all() {
  while (!aside_.empty())
    resume(aside_.begin()->first, false);
}

bool call_queue::has_order_up_to(std::uint64_t order) const {
  auto has = [&](auto& items) {
    return std::ranges::any_of(items,
                               [&](auto& x) { return x->order <= order; });
  };
  auto has_any = [&](auto& by_key) {
    return std::ranges::any_of(by_key, [&](auto& x) { return has(x.second); });
  };
  return has(arrived_) || has_any(busy_) || has_any(aside_);
}

} // namespace troupe::entities
