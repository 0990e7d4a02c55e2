#include <troupe/actors/plane/node/node_clock.hpp>

#include <utility>

#include <troupe/actors/plane/endpoint/partition_endpoint.hpp>

namespace troupe {

std::uint64_t node_clock::time_ms(boot_time now) const {
  auto own = offset_of(std::chrono::milliseconds(wall_ms_()), now);
  auto cluster = cluster_clock_.load(std::memory_order_relaxed);
  return time_at(now, cluster == no_clock ? own : trusted_offset(own, cluster))
         / 1000;
}

void node_clock::set_cluster_clock(std::optional<clock_offset> offset) {
  if (auto next = offset.value_or(no_clock); cluster_clock_.load() != next)
    cluster_clock_ = next;
}

void node_clock::lease_extended(boot_time end) {
  lease_end_.store(end, std::memory_order_release);
  std::vector<caf::strong_actor_ptr> woken;
  {
    std::lock_guard guard{mutex_};
    woken.swap(stalled_);
    if (!woken.empty())
      stalled_ids_.clear();
  }
  for (auto& who : woken)
    partition_endpoint::of(who).lease_extended();
}

void node_clock::notify_of_lease(caf::strong_actor_ptr who) {
  std::lock_guard guard{mutex_};
  if (!has_ended_ && stalled_ids_.insert(who->id()).second)
    stalled_.push_back(std::move(who));
}

void node_clock::end() {
  std::vector<caf::strong_actor_ptr> released; // destroyed after unlocking
  std::lock_guard guard{mutex_};
  has_ended_ = true;
  released.swap(stalled_);
}

} // namespace troupe
