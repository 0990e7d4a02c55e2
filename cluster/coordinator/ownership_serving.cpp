// The first phase of a pause, in which a partition serves until none of its
// handlers waits. [INV-TURN-7]
#include <troupe/cluster/coordinator/ownership_planner.hpp>

namespace troupe {

bool ownership_planner::serves_first(const shard_map& map, region_id region,
                                     node_id owner) const {
  return map.level() >= map_level_turns
         && view_.reports.of(owner).awaiting.contains(region);
}

void ownership_planner::mark_serving(entry_builder& b) const {
  for (auto& command : *b.out.entry.mutable_commands())
    if (command.has_pause())
      for (auto& row : *command.mutable_pause()->mutable_rows())
        row.set_serves(serves_first(b.map, region_id{row.region()},
                                    b.map.find(key_of(row))->owner));
}

// The partition cannot stay where it is.
bool ownership_planner::must_stop(const entry_builder& b, partition_key key,
                                  const assignment& a) const {
  return a.awaits_restart() || membership_.is_resting()
         || b.map.node(a.owner)->intent != intent::none
         || view_.reports.lacks_disk_space(a.owner, *b.map.region(key.region));
}

void ownership_planner::add_serving_facts(entry_builder& b) {
  proto::EndServing ended;
  auto claim = [&](const proto::PartitionRow& row) -> const assignment* {
    auto* a = b.map.find(key_of(row));
    return a && a->serves && a->epoch.value == row.epoch()
               ? b.claim(key_of(row))
               : nullptr;
  };
  for (auto& [node, report] : view_.reports.facts()) {
    for (auto& row : report.quiet())
      if (claim(row))
        *ended.add_closed() = row;
    for (auto& row : report.busy()) {
      auto key = key_of(row);
      auto* a = claim(row);
      if (a && must_stop(b, key, *a)) {
        set_row(*ended.add_closed(), key, *a, a->owner);
      } else if (a) {
        b.bytes += row.text().size();
        *ended.add_cancelled() = row;
        postponed_.postpone(b.now, key, a->epoch, view_.settings.move_step);
        replan(key.region);
      }
    }
  }
  if (!ended.closed().empty() || !ended.cancelled().empty())
    *b.add().mutable_end_serving() = std::move(ended);
}

void ownership_planner::add_retries(entry_builder& b) {
  for (auto& [key, request] : postponed_.due(b.now)) {
    auto& a = *b.map.find(key);
    auto* to = request ? b.map.node(node_id{request->rows(0).node()}) : nullptr;
    if (to && a.stage == stage::running
        && takes_more(*b.map.region(key.region), *to)) {
      if (!view_.has_link(b.now, a.owner, to->id)
          || replicas_.awaits_replica(b, key, to->id) || !b.claim(key))
        continue;
      *b.add().mutable_pause() = std::move(*request);
    } else {
      replan(key.region);
    }
    postponed_.retried(key);
  }
}

} // namespace troupe
