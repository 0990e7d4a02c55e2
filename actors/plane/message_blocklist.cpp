#include <troupe/actors/plane/message_blocklist.hpp>

#include <set>

#include <troupe/cluster/map/partitioning.hpp>

namespace troupe {

std::uint64_t fingerprint_of(const user_call& call) {
  constexpr std::uint64_t odd_factor = 0x9e3779b97f4a7c15;
  if (!call.is_blockable)
    return 0;
  auto sum = call.number * odd_factor + call.partition.value_or(0);
  for (auto text : {call.region, call.key.value_or(""), call.type, call.stream})
    sum = sum * odd_factor + hash_of(text);
  return std::max<std::uint64_t>(1, sum);
}

void message_blocklist::update(partition_key key, const assignment* now) {
  bool has_crashes = now && now->containment;
  if (is_empty_ && !has_crashes)
    return;
  std::lock_guard guard{mutex_};
  fingerprints_.erase(key);
  if (has_crashes)
    for (auto& crash : now->containment->crashes)
      if (crash.message != 0)
        fingerprints_.emplace(key, crash.message);
  is_empty_ = fingerprints_.empty();
  std::set<std::uint64_t> seen;
  blocks_any_ = std::ranges::any_of(fingerprints_, [&](auto& entry) {
    return !seen.insert(entry.second).second;
  });
}

[[gnu::cold]] std::size_t message_blocklist::count_crashes() const {
  auto wanted =
      fingerprint_of(user_code_level::current().value_or(user_call{}));
  std::lock_guard guard{mutex_};
  return std::ranges::count_if(
      fingerprints_, [&](auto& entry) { return entry.second == wanted; });
}

} // namespace troupe
