#include <troupe/actors/plane/node/message_blocklist.hpp>

#include <troupe/cluster/map/partitioning.hpp>

namespace troupe {

static constexpr std::uint64_t odd_factor = 0x9e3779b97f4a7c15;

std::uint64_t fingerprint_of(const user_call& call) {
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
  blocks_any_ = std::ranges::any_of(fingerprints_, [this](auto& entry) {
    return fingerprints_.count(entry.first) > 1;
  });
}

// A split's child inherits crashes, whose fingerprints have the lower number of
// an ancestor. The formula is linear in that number, so it can be recovered.
static bool is_same_message(std::uint64_t crashed, std::uint64_t current,
                            partition_id partition) {
  constexpr std::uint64_t inverse = 0xf1de83e19937733d;
  static_assert(inverse * odd_factor == 1);
  return (current - crashed) * inverse * inverse * inverse * inverse
         <= partition;
}

[[gnu::cold]] std::size_t message_blocklist::count_crashes() const {
  auto call = user_code_level::current().value_or(user_call{});
  auto wanted = fingerprint_of(call);
  auto partition = call.partition.value_or(0);
  std::lock_guard guard{mutex_};
  return std::ranges::count_if(fingerprints_, [&](auto& entry) {
    return entry.first.partition == partition
           && is_same_message(entry.second, wanted, partition);
  });
}

} // namespace troupe
