#include <troupe/cluster/backup/cut_coordinator.hpp>

#include <algorithm>

#include <troupe/cluster/assert.hpp>

#include <algorithm>

namespace troupe::backup {

void cut_coordinator::receive(node_id from, phase to, const reply& answer) {
  if (to != phase_ || awaited_.erase(from) == 0)
    return;
  if (!answer.error.empty())
    return fail(answer.error);
  for (auto key : answer.images)
    if (plan_.partitions.erase(key) == 0 && !plan_.stopped.contains(key))
      return fail(partitions_move);
  newest_version_ = std::max(newest_version_, answer.map_version);
  if (phase_ == phase::holding)
    held_version_ = newest_version_;
  else if (answer.map_version < held_version_) // it may have lost a partition
    return fail(partitions_move);
  if (!awaited_.empty()) // [INV-STORE-4]
    return;
  if (phase_ == phase::holding && !plan_.partitions.empty()) {
    if (auto first = *plan_.partitions.begin(); plan_.stopped.contains(first))
      unreadable_ = first;
    return fail(partitions_move);
  }
  phase_ = static_cast<phase>(static_cast<int>(phase_) + 1);
  if (phase_ != phase::confirming)
    awaited_ = plan_.nodes;
}

// The backup records the phase of each split, so its images must belong to it.
void cut_coordinator::see_map(std::uint64_t version,
                              const region_growths& growths,
                              const stopped_partitions& stopped) {
  if (phase_ != phase::confirming || version < newest_version_)
    return;
  TROUPE_ASSERT(plan_.partitions.empty(),
                "[INV-STORE-4] a cut lacks a partition");
  for (auto& [region, before] : plan_.growths)
    if (auto now = growths.find(region);
        now != growths.end() && now->second != before)
      return fail("a region is splitting");
  // One that has started meanwhile may have released output. [INV-STORE-4]
  if (!std::ranges::includes(stopped, plan_.stopped))
    return fail(partitions_move);
  phase_ = phase::done;
}

void cut_coordinator::fail(std::string_view reason) {
  phase_ = phase::failed;
  error_ = reason;
  awaited_.clear();
}

} // namespace troupe::backup
