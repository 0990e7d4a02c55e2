// A region that no program has any more goes, with all that it has stored.
#include <algorithm>

#include <troupe/cluster/map/apply_context.hpp>
#include <troupe/cluster/map/reader_region.hpp>
#include <troupe/cluster/text.hpp>

namespace troupe {

// Whatever is forced, no owner is taken by surprise: a region of the same name
// may start at once. [INV-MAP-7]
failure shard_map::in_use(const region_record& region, bool force) const {
  auto quoted = "region '" + region.settings.name + "'";
  auto& rows = region.partitions;
  if (auto owned = std::find_if(rows.begin(), rows.end(),
                                [](auto& a) { return bool{a.owner}; });
      owned != rows.end()) {
    const auto* owner = node((*owned).owner);
    auto name = name_of((*owned).owner);
    bool is_away = owner != nullptr
                   && (owner->liveness != liveness::up
                       || owner->intent == intent::restart);
    return {errc::conflict, quoted + " has partitions on " + name,
            is_away
                ? "the partitions are waiting for that node: start it without "
                  "the region, or, once it is down: troupectl forget "
                      + name
                : "remove the region from the programs of all nodes first"};
  }
  std::vector<std::string> hosts;
  for (auto id : region.hosts)
    if (auto* host = node(id);
        host != nullptr
        && (host->is_member() || host->intent == intent::restart))
      hosts.push_back(host->name);
  if (hosts.empty() || force)
    return {};
  return {errc::conflict,
          quoted + " may still be in the program of " + list_of(hosts),
          "a node reports that it lacks the region only when it is assigned "
          "one of its partitions; --force (\"force\": true) deletes the region "
          "without this check"};
}

void shard_map::note_deleted(const std::string& name) {
  constexpr std::size_t names_max = 256;
  std::erase(deleted_names_, name);
  if (deleted_names_.size() == names_max)
    deleted_names_.erase(deleted_names_.begin());
  deleted_names_.push_back(name);
}

command_result shard_map::on(apply_context& ctx,
                             const proto::DeleteRegion& cmd) {
  if (region(cmd.region()) == nullptr)
    return refuse(errc::unknown_region, "no region '" + cmd.region() + "'",
                  "list the regions with 'troupectl regions'");
  // A reader that stayed would skip for the next region what this one has had.
  std::vector<region_id> all;
  for (auto& [id, one] : regions_) {
    auto reads = feed::reader_region::from(one.settings.name);
    bool is_reader = reads && reads->region == cmd.region()
                     && one.settings.durable() && one.settings.partitions == 1;
    if (one.settings.name != cmd.region() && !is_reader)
      continue;
    if (auto why = in_use(one, cmd.force()))
      return {why, {}, {}};
    all.push_back(id);
  }
  for (auto id : all) {
    auto gone = std::move(regions_.extract(id).mapped().settings);
    region_ids_.erase(gone.name);
    if (gone.entities)
      note_deleted(gone.name);
    for (partition_id p = 0; p < gone.partitions; ++p)
      ctx.out.partitions.push_back({id, p});
    ctx.out.regions.push_back(id);
    auto& event = emit(ctx, proto::EVENT_KIND_REGION_DELETED);
    event.set_region(gone.name);
    event.set_cause(cmd.cause());
    event.set_text(std::to_string(gone.partitions) + " partitions");
  }
  return {};
}

} // namespace troupe
