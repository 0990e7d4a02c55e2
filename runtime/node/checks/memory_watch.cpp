#include <troupe/runtime/node/checks/memory_watch.hpp>

#include <malloc.h>

#include <troupe/actors/scheduling/processors.hpp>
#include <troupe/runtime/node/telemetry/process_metrics.hpp>
#include <troupe/runtime/support/boot_clock.hpp>

namespace troupe {

memory_watch::memory_watch(metrics::registry& metrics,
                           health::condition_table& table)
    : table_(table),
      limit_gauge_(
          metrics.level("troupe_memory_limit_bytes",
                        "Memory limit of the process; 0 if it has none.")) {
  refresh();
}

// Freed memory stays resident, and would keep partitions away for good.
void memory_watch::refresh() {
  control_group_limit_ = memory_quota("/").value_or(0);
  if (is_near_limit_)
    ::malloc_trim(0);
}

void memory_watch::measure(node_core& core) {
  std::uint64_t limit = core.config().settings.memory_limit;
  if (limit == 0)
    limit = control_group_limit_;
  core.facts().memory = {limit > 0 ? resident_bytes() : 0, limit, 0};
  bool is_near = core.facts().memory.is_near_limit();
  if (is_near_limit_.exchange(is_near) != is_near || boot_now() >= next_report_)
    report(core);
}

void memory_watch::report(const node_core& core) {
  next_report_ = boot_now() + std::chrono::seconds{1};
  auto& name = core.config().name;
  limit_gauge_.set(static_cast<double>(core.facts().memory.limit));
  health::problems found;
  if (is_near_limit_)
    health::add<health::memory_high>(found, name, memory_use::high_percent,
                                     core.facts().memory.limit >> 20);
  if (auto node = core.planner().largest_unabsorbable(core.map()))
    health::add<health::no_spare_memory>(found, core.map().name_of(node));
  table_.set("node memory", std::move(found));
}

} // namespace troupe
