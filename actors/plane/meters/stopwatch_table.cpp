#include <troupe/actors/plane/meters/stopwatch_table.hpp>

namespace troupe {

[[gnu::cold]] void stopwatch_table::start(std::uint64_t id,
                                          sampled_latency& latency) {
  constexpr std::chrono::seconds abandoned_after{30}; // a reply may never come
  auto now = clock_();
  auto weight = latency.begin_sample(now);
  auto slot = slot_of(id);
  std::lock_guard guard{mutex_};
  if (auto& other = samples_[slot];
      ids_[slot] != 0 && now - other.began < abandoned_after) {
    other.weight += weight;
    if (random_() % other.weight >= weight)
      return;
    weight = other.weight;
  }
  ids_[slot] = id;
  samples_[slot] = {&latency.histogram, now, weight};
}

[[gnu::cold]] void stopwatch_table::record(std::uint64_t id) {
  auto slot = slot_of(id);
  std::lock_guard guard{mutex_};
  if (id == 0 || ids_[slot] != id)
    return;
  ids_[slot] = 0;
  auto& [histogram, began, weight] = samples_[slot];
  histogram->add(clock_() - began, weight);
}

} // namespace troupe
