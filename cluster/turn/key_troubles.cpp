#include <troupe/cluster/turn/key_troubles.hpp>

#include <algorithm>

namespace troupe {

std::vector<key_trouble> summed_by_region(std::vector<key_trouble> all) {
  using enum key_trouble::kind;
  constexpr std::uint64_t notable = 10;
  std::ranges::stable_sort(all, std::greater{}, &key_trouble::messages);
  std::vector<key_trouble> out;
  std::map<std::pair<key_trouble::kind, region_id>, key_trouble> sums;
  for (auto& one : all)
    if (one.what != throws && one.what != times_out)
      out.push_back(std::move(one));
    else if (auto [sum, is_new] =
                 sums.try_emplace({one.what, one.at.region}, one);
             !is_new)
      sum->second.messages += one.messages;
  for (auto& [which, sum] : sums)
    if (sum.messages >= notable)
      out.push_back(std::move(sum));
  return out;
}

std::vector<key_trouble> worst_of(std::vector<key_trouble> all,
                                  std::size_t count) {
  std::ranges::stable_sort(all, std::greater{}, &key_trouble::messages);
  std::map<key_trouble::kind, std::size_t> taken;
  std::erase_if(all, [&](auto& one) { return ++taken[one.what] > count; });
  return all;
}

// Null if there are too many.
auto key_troubles::find(kind what, partition_key at, boot_time now) -> entry* {
  if (entries_.size() >= entries_max && !entries_.contains({what, at}))
    return nullptr;
  auto& found = entries_[{what, at}];
  if (found.until <= now)
    found = {{what, at, {}}};
  return &found;
}

void key_troubles::set(key_trouble found, boot_time now, boot_time lasts) {
  found.key.resize(std::min(found.key.size(), key_bytes_max));
  if (auto* to = find(found.what, found.at, now))
    *to = {std::move(found), now + lasts};
}

// The majority vote of Boyer and Moore.
void key_troubles::count(kind what, partition_key at, std::string_view key,
                         boot_time now) {
  auto* to = find(what, at, now);
  if (!to)
    return;
  key = key.substr(0, key_bytes_max);
  if (to->lead == 0)
    to->trouble.key = key;
  to->trouble.key == key ? ++to->lead : --to->lead;
  ++to->trouble.messages;
  to->is_counted = true;
  to->until = now + std::chrono::seconds{what == kind::deadlocked ? 60 : 10};
}

std::vector<key_trouble> key_troubles::current(boot_time now) {
  std::erase_if(entries_, [&](auto& one) { return one.second.until <= now; });
  std::vector<key_trouble> out;
  for (auto& [name, one] : entries_) {
    auto& added = out.emplace_back(one.trouble);
    if (one.is_counted && 4 * one.lead < added.messages)
      added.key.clear();
  }
  return out;
}

} // namespace troupe
