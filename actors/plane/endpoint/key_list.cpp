#include <troupe/actors/plane/endpoint/key_list.hpp>

#include <algorithm>
#include <utility>

#include <caf/actor_cast.hpp>

#include <troupe/actors/plane/endpoint/partition_endpoint.hpp>
#include <troupe/cluster/map/partitioning.hpp>

namespace troupe {

key_changes changes_of(const key_weights& before, const key_weights& now) {
  key_changes out;
  for (auto& one : now)
    if (auto old = before.find(one.first);
        old == before.end() || old->second != one.second)
      out.added.insert(one);
  for (auto& [key, weight] : before)
    if (now.count(key) == 0)
      out.removed.push_back(key);
  return out;
}

static std::uint64_t fingerprint_of(const key_weights& all) {
  std::uint64_t out = all.size();
  for (auto& [key, weight] : all)
    out += hash_of(key + '\0' + std::to_string(weight));
  return out;
}

// A partition without keys has to weigh 1 as well: the others weigh as many
// times more as there is room for.
static std::vector<std::uint32_t>
weights_of(const std::vector<key_weights>& by_partition) {
  constexpr std::uint64_t weight_max = 1'000'000;
  std::vector<std::uint64_t> sums;
  std::uint64_t most = 1;
  for (auto& keys : by_partition) {
    std::uint64_t sum = 0;
    for (auto& [key, weight] : keys)
      sum += weight;
    most = std::max(most, sums.emplace_back(std::min(sum, weight_max)));
  }
  std::uint64_t scale = 1;
  while (scale < 10'000 && most * scale * 10 <= weight_max)
    scale *= 10;
  std::vector<std::uint32_t> out;
  for (auto sum : sums)
    out.push_back(
        static_cast<std::uint32_t>(std::max<std::uint64_t>(1, sum * scale)));
  return out;
}

void key_list::set(boot_time now, key_weights all) {
  auto fingerprint = fingerprint_of(all);
  {
    std::lock_guard guard{mutex_};
    if (any_ && all == all_)
      return;
    any_ = true;
    fingerprint_ = fingerprint;
    all_ = std::move(all);
    changed_ = now;
    by_partition_.clear();
  }
  spread_anew();
}

void key_list::spread_anew() {
  std::map<partition_id, caf::weak_actor_ptr> told;
  {
    std::lock_guard guard{mutex_};
    told.swap(listeners_);
  }
  for (auto& [p, who] : told)
    if (auto to = caf::actor_cast<caf::strong_actor_ptr>(who))
      partition_endpoint::of(to).keys_changed();
}

void key_list::set_problem(std::string why) {
  std::lock_guard guard{mutex_};
  problem_ = std::move(why);
}

std::string key_list::problem() {
  std::lock_guard guard{mutex_};
  return problem_;
}

std::shared_ptr<const key_weights> key_list::listen(partition_id p,
                                                    std::uint32_t partitions,
                                                    caf::weak_actor_ptr who) {
  std::lock_guard guard{mutex_};
  listeners_[p] = std::move(who);
  if (!any_)
    return nullptr;
  sort_by(partitions);
  return p < partitions ? by_partition_[p]
                        : std::make_shared<const key_weights>(); // cut off
}

// Programs hear of a change one after the other.
static constexpr boot_time quiet = std::chrono::seconds{5};

bool key_list::are_new(boot_time now) {
  constexpr boot_time noticed = std::chrono::seconds{2};
  std::lock_guard guard{mutex_};
  return any_ && now - changed_ < quiet + noticed;
}

std::optional<std::vector<std::uint32_t>>
key_list::weights(boot_time now, std::uint32_t partitions) {
  if (!any_)
    return std::nullopt;
  std::lock_guard guard{mutex_};
  if (now - changed_ < quiet)
    return std::nullopt;
  sort_by(partitions);
  return weights_;
}

void key_list::sort_by(std::uint32_t partitions) {
  if (by_partition_.size() == partitions)
    return;
  std::vector<key_weights> sorted(partitions);
  for (auto& one : all_)
    sorted[partition_of(one.first, partitions)].insert(one);
  weights_ = weights_of(sorted);
  by_partition_.clear();
  for (auto& one : sorted)
    by_partition_.push_back(
        std::make_shared<const key_weights>(std::move(one)));
}

} // namespace troupe
