#include <troupe/cluster/entity/objects/object_troubles.hpp>

#include <algorithm>

namespace troupe::entities {

static constexpr std::chrono::minutes retry_pause{1};

void object_troubles::add(kind what, std::string_view key, std::string cause,
                          time now) {
  constexpr std::size_t keys_max = 256;
  auto& all = all_[what];
  if (all.size() == keys_max && !all.contains(key))
    all.erase(std::ranges::min_element(
        all, {}, [](auto& one) { return one.second.at; }));
  auto& one = all[std::string{key}];
  one = {std::move(cause), now, now - one.at < retry_pause ? one.count + 1 : 1};
}

void object_troubles::forget(std::string_view key) {
  for (auto what : {unreadable, unsaved, oversized, rebuilt})
    remove(what, key);
}

void object_troubles::keep_only(key_range own) {
  for (auto& all : all_)
    std::erase_if(all, [&](auto& one) { return !own.has(one.first); });
}

const std::string* object_troubles::recent(kind what, std::string_view key,
                                           time now) const {
  auto found = all_[what].find(key);
  return found != all_[what].end() && now - found->second.at < retry_pause
             ? &found->second.cause
             : nullptr;
}

object_report object_troubles::report(time now) const {
  constexpr unsigned frequent_rebuilds = 10;
  object_report out;
  for (auto& [key, one] : all_[unreadable])
    out.unreadable.merge({1, key, one.cause});
  for (auto what : {unsaved, oversized, rebuilt})
    for (auto& [key, one] : all_[what])
      if (what != rebuilt
          || (one.count >= frequent_rebuilds && now - one.at < retry_pause))
        out.degraded.merge({1, key, one.cause});
  return out;
}

bool object_troubles::empty() const {
  return std::ranges::all_of(all_, [](auto& all) { return all.empty(); });
}

void object_troubles::expire(time now) {
  std::erase_if(all_[rebuilt],
                [&](auto& one) { return now - one.second.at >= retry_pause; });
}

} // namespace troupe::entities
