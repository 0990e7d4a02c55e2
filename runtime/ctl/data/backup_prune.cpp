#include <troupe/cluster/text.hpp>
#include <troupe/runtime/ctl/data/backup.hpp>
#include <troupe/runtime/ctl/disk/entity_checks.hpp>

namespace troupe::ctl {

void require_intact(const saved_cut& files) {
  if (auto flaws = audit_backup(files); !flaws.empty())
    throw failure{exit_code::refused, list_of(flaws), incomplete_copy_hint};
}

// The oldest files go first, so a crash leaves what deleting by age would.
pruned prune_before(const cluster_chains& chains, std::uint64_t time_ms) {
  auto kept = chains.find(time_ms);
  if (!kept)
    return {.from_ms = chains.chains().front()->cuts.front().time_ms};
  auto base = kept->chain->base_of(kept->at);
  pruned out{.from_ms = kept->chain->cuts[base].time_ms};
  auto files = chains.needless_before(*kept, time_ms);
  if (!files.empty())
    require_intact(kept->chain->open(base));
  for (auto& one : files) {
    out.are_kept |= !kept->chain->store->remove(one.name);
    ++out.cuts;
    out.bytes += one.bytes;
  }
  return out;
}

} // namespace troupe::ctl
