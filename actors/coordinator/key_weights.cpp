// The keys that this node's program names, and their weights.
#include <troupe/actors/coordinator/coordinator_actor.hpp>

#include <algorithm>
#include <chrono>

namespace troupe {

void coordinator_actor::look_at_keys() {
  if (now() < look_at_keys_)
    return;
  look_at_keys_ = now() + std::chrono::seconds{1};
  named_keys::fingerprints keys;
  for (auto& [name, hosted] : hosted_) {
    auto* region = core_->map().region(name);
    if (!region)
      continue;
    if (auto fingerprint = plane_.find(name)->keys.fingerprint())
      keys[region->id] = fingerprint;
    weigh_keys(*region); // also when there are none any more
  }
  core_->facts().keys = std::move(keys);
}

// A partition weighs what its keys do. The first one's owner says so, as all
// nodes know the same keys most of the time.
void coordinator_actor::weigh_keys(const region_record& of) {
  auto& first = of.partitions[0];
  if (first.stage != stage::running || first.owner != core_->config().self)
    return;
  auto& name = of.settings.name;
  auto size = static_cast<std::uint32_t>(of.partitions.size());
  auto next = plane_.find(name)->keys.weights(now(), size);
  if (!next)
    return;
  proto::CommandRequest request;
  request.set_asked_by(std::string{coordinator::by_keys});
  auto& what = *request.mutable_map()->mutable_configure_region();
  what.set_region(name);
  constexpr std::size_t at_once = 1 << 16; // others with the next look
  for (partition_id p = 0; p < size && what.weights().size() < at_once; ++p) {
    auto is = of.partitions[p].weight;
    auto off = std::max(is, (*next)[p]) - std::min(is, (*next)[p]);
    if (10ull * off > is)
      (*what.mutable_weights())[p] = (*next)[p];
  }
  if (!what.weights().empty())
    core_->ask(now(), std::move(request));
}

} // namespace troupe
