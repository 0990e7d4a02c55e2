// The checks of `troupectl health` that concern regions and their work.
#include <troupe/runtime/health/region_check.hpp>
#include <troupe/runtime/node/checks/entity_checks.hpp>
#include <troupe/runtime/node/membership/node_view.hpp>
#include <troupe/runtime/support/boot_clock.hpp>
#include <troupe/runtime/testing/cluster_impl.hpp>

#include "deployment.hpp"

namespace firm {

static void check_regions(const troupe::node_core& core,
                          troupe::health::problems& found) {
  troupe::map_mirror map;
  map.update(core, troupe::boot_now(), {});
  map.update_nodes(core);
  for (auto& [id, region] : core.map().regions())
    map.update(region);
  const troupe::node_options options;
  const troupe::own_identity self;
  const std::string unused;
  const std::optional<troupe::cluster_entry> entry;
  std::optional<troupe::member> actors;
  troupe::node_view view{
      {options, self, unused, unused, map, entry, actors, {}, {}}};
  auto nodes = view.nodes();
  for (auto& name : view.region_names())
    troupe::health::region_check{view.region(name).value(), nodes, found}
        .check_partitions();
}

health_report deployment::health() {
  troupe::health::problems found;
  cluster.run_until([&] { return machines().leader() != nullptr; });
  check_regions(machines().leader()->core(), found);
  for (auto& one : machines().machines_)
    troupe::health::check_backlog(
        one->name, one->running->actors().entities()->backlog(), found);
  health_report report;
  for (auto& one : found)
    if (!one.remark || one.id == "work_paused")
      report.emplace(one.id, one.what);
  return report;
}

} // namespace firm
