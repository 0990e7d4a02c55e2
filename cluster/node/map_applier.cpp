#include <troupe/cluster/node/map_applier.hpp>

#include <troupe/cluster/upgrade/old_nodes.hpp>

namespace troupe {

void map_applier::apply(boot_time now,
                        const std::vector<raft::entry>& entries) {
  for (auto& entry : entries)
    if (!unreadable_)
      apply_one(now, entry);
  if (unreadable_)
    return; // all that follows rests on it
  node_.raft.applied(node_.applied());
  if (node_.lease.applied(node_.applied()))
    node_.emit(lease_extended{node_.lease.end()});
  snapshots_.take_if_due();
}

void map_applier::apply_one(boot_time now, const raft::entry& entry) {
  proto::MapEntry what;
  auto* command = std::get_if<raft::payload>(&entry.body);
  auto unknown = !command || what.ParseFromString(**command)
                     ? unknown_part(what)
                     : std::string{"a format"};
  if (!unknown.empty()) {
    unreadable_ = true;
    node_.emit(stop_process{{errc::data_directory,
                             "entry " + std::to_string(entry.index.value)
                                 + " of the log holds " + unknown
                                 + " that this release of troupe does not know",
                             "start the release that the other nodes run"}});
    return;
  }
  if (node_.raft.give(entry))
    publish(now, node_.map.apply_members(entry.index, node_.members()));
  if (!command)
    return;
  auto done = node_.map.apply(entry.index, what);
  auto results = std::move(done.results);
  publish(now, std::move(done));
  leader_.entry_applied(entry, results);
}

// A node's first start begins with its admission, and each later start with
// the entry that records the new incarnation.
bool map_applier::map_predates_start() const {
  const auto* self = node_.map.node(node_.self());
  if (!self)
    return true;
  auto admitted = self->liveness == liveness::joining ? 1u : 0u;
  return self->incarnation.value + admitted < node_.config.started.value;
}

// What an entry changed, told to everybody on this node: first who is lost,
// then where partitions are.
void map_applier::publish(boot_time now, troupe::applied what) {
  published_ += what.partitions.size();
  snapshots_.count_changes(what.partitions.size());
  // Streams to itself are never given up: what its own actors did not begin
  // comes back in order when they are killed.
  for (auto id : what.lost)
    if (id != node_.self())
      lose(now, id);
  if (what.nodes) // a way there before a route
    node_.emit(nodes_changed{});
  for (auto& event : what.events)
    if (event.kind() == proto::EVENT_KIND_NODE_UP
        && event.node() == node_.self().value)
      announcer_.hurry();
  for (auto id : what.regions)
    node_.emit(region_changed{id});
  if (!what.regions.empty())
    forget_deleted(now);
  if (what.nodes || !what.regions.empty())
    announcer_.nodes_or_regions_changed();
  for (auto key : what.partitions) {
    auto* a = node_.map.find(key);
    if (!a) { // the region shrank, or was deleted
      route nowhere;
      nowhere.version = node_.applied();
      if (routing_)
        node_.emit(route_changed{key, nowhere});
      node_.host.forget(key);
      states_.perform_host();
      continue;
    }
    // A heartbeat may leave before its standby is reported as loading.
    if (a->replicas && a->replicas->changed_at == node_.applied()
        && a->replicas->has(node_.self()) && a->owner != node_.self()
        && node_.facts.standbys.contains(key.region))
      node_.facts.loading.push_back(key);
    if (routing_)
      node_.emit(route_changed{key, route_of(*a)});
    node_.host.learn(key, *a);
    states_.perform_host();
  }
  node_.host.lost(what.lost);
  begin_routing();
  node_.planner.applied(now, what, node_.map);
  auto view = next_view(&what);
  if (!what.events.empty() || view)
    node_.emit(happened{std::move(what.events), map_predates_start(), view});
  tell_leader(now);
  // An earlier start may be somebody else's, whose id was free.
  if (auto* self = node_.map.node(node_.self());
      self
      && (self->incarnation > node_.config.started
          || (self->incarnation == node_.config.started
              && self->liveness == liveness::removed)))
    node_.emit(stop_process{
        {errc::foreign_node, "a newer process was started as this node",
         "stop one of the two; a copied data directory must not "
         "be started"}});
  else if (self && node_.is_twin(*self))
    node_.emit(stop_process{
        {errc::foreign_node,
         "this data directory is an old copy: the cluster knows a later start "
         "of its node",
         "restore the newest copy, or start with an empty directory; if most "
         "nodes were restored from backups, use troupectl raft recover DIR"}});
}

// `changes` is null after a snapshot. Returns none if there is no new view.
std::optional<cluster_view>
map_applier::next_view(const troupe::applied* changes) {
  if (!routing_)
    return std::nullopt;
  auto next = view_ && changes ? view_->after(node_.map, *changes)
                               : cluster_view{node_.map};
  if (next)
    view_ = next;
  return next;
}

void map_applier::forget_deleted(boot_time now) {
  announcer_.forget_deleted();
  partitions_.forget_deleted(now);
}

// Who went in order still answers fences, and says goodbye: until then nothing
// that was sent to it is unknown.
void map_applier::lose(boot_time now, node_id id) {
  owner_lost lost{id, incarnation{~0ull}, node_.applied()};
  bool in_order = false;
  if (auto* node = node_.map.node(id)) {
    lost.upto = node->incarnation;
    if (node->liveness == liveness::up && lost.upto.value > 0)
      --lost.upto.value;
    in_order =
        node->liveness == liveness::left
        || (node->liveness == liveness::down && node->intent != intent::none);
  }
  farewells_.erase(id);
  if (in_order)
    farewells_[id] = {now + node_.settings().farewell, lost};
  else
    node_.emit(lost);
}

void map_applier::tick(boot_time now) {
  std::erase_if(farewells_, [&](auto& one) {
    if (now >= one.second.until)
      node_.emit(one.second.then);
    return now >= one.second.until;
  });
}

// A node that has just started may hear of a leader before its map names it.
void map_applier::tell_leader(boot_time now) {
  if (leader_told_ || !node_.map.node(node_.leader()))
    return;
  leader_told_ = true;
  proto::Event event;
  event.set_kind(proto::EVENT_KIND_LEADER_CHANGED);
  event.set_node(node_.leader().value);
  event.set_node_name(node_.map.name_of(node_.leader()));
  event.set_text("term " + std::to_string(node_.leadership.term.value));
  node_.local_event(now, std::move(event));
}

// Until the map shows this node up it is history that is read, from the disk or
// from the leader: whoever owned something then may be gone for long.
void map_applier::begin_routing() {
  if (routing_ || unreadable_ || !node_.joined())
    return;
  // Only a leader of an earlier release admits a node there. [INV-UPGRADE-3]
  if (node_.map.level() < map_level_oldest) {
    unreadable_ = node_.is_retired = true; // it announces no region
    return node_.emit(stop_process{
        {errc::conflict,
         "the cluster's map is at level " + std::to_string(node_.map.level())
             + ", at which this release cannot join it",
         "run troupectl forget " + node_.config.name + "; to upgrade, "
             + std::string{upgrade::stop_all_nodes}}});
  }
  routing_ = true;
  node_.lease.hurry(); // with what is on the disk, which is looked for now
  for (auto& [id, region] : node_.map.regions())
    for (partition_id p = 0; p < region.partitions.size(); ++p)
      node_.emit(route_changed{{id, p}, route_of(region.partitions[p])});
}

// Partitions that a snapshot has no more, before their actors are ended. A
// region that has the name of a deleted one has its slots, for whose routes
// these must not be too new.
void map_applier::publish_gone(
    const std::map<region_id, region_settings>& before) {
  for (auto& [id, settings] : before) {
    if (node_.map.is_deleted(id))
      node_.emit(region_changed{id});
    auto* successor = node_.map.region(settings.name);
    for (partition_id p = 0; routing_ && p < settings.partitions; ++p) {
      if (node_.map.find({id, p}))
        continue;
      auto* next = successor ? node_.map.find({successor->id, p}) : nullptr;
      route nowhere;
      nowhere.version =
          next ? log_index{next->version.value - 1} : node_.map.version();
      node_.emit(route_changed{{id, p}, nowhere});
    }
  }
}

void map_applier::publish_all(boot_time now, const std::vector<node_id>& lost) {
  announcer_.nodes_or_regions_changed();
  std::map<region_id, std::size_t> known;
  for (auto& [id, region] : node_.map.regions()) {
    known[id] = region.partitions.size();
    node_.emit(region_changed{id});
  }
  node_.host.forget_unless(known);
  states_.perform_host();
  for (auto id : lost)
    if (id != node_.self())
      lose(now, id);
  node_.emit(nodes_changed{});
  for (auto& [id, region] : node_.map.regions())
    for (partition_id p = 0; p < region.partitions.size(); ++p) {
      if (routing_)
        node_.emit(route_changed{{id, p}, route_of(region.partitions[p])});
      node_.host.learn({id, p}, region.partitions[p]);
      states_.perform_host();
    }
  node_.host.lost(lost);
  begin_routing();
  tell_leader(now);
  node_.planner.restored(now, node_.map);
}

void map_applier::restore(boot_time now, const raft::snapshot_meta& meta,
                          std::string_view bytes) {
  std::map<node_id, incarnation> before;
  for (auto& [id, node] : node_.map.nodes())
    before[id] = node.incarnation;
  std::map<region_id, region_settings> regions;
  for (auto& [id, region] : node_.map.regions())
    regions[id] = region.settings;
  auto first_untold = node_.map.next_event();
  proto::MapSnapshot snapshot;
  if (!snapshot.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))
      || !node_.map.restore(snapshot)) {
    unreadable_ = true;
    auto at = std::to_string(meta.index.value);
    node_.emit(stop_process{
        {errc::data_directory,
         snapshot.level() > map_level_newest
             ? "the map's snapshot at index " + at + " is of level "
                   + std::to_string(snapshot.level())
                   + "; this release of troupe reads up to "
                   + std::to_string(map_level_newest)
             : "the map's snapshot at index " + at + " cannot be read",
         "start the release that the other nodes run"}});
    return;
  }
  if (node_.raft.restoring())
    node_.raft.restored();
  snapshots_.restored(meta.index);
  // Who may have gone while this node did not look.
  std::vector<node_id> lost;
  for (auto& [id, started] : before)
    if (auto* node = node_.map.node(id);
        !node || node->incarnation != started || node->liveness != liveness::up)
      lost.push_back(id);
  publish_gone(regions);
  forget_deleted(now);
  publish_all(now, lost);
  if (node_.lease.applied(node_.applied()))
    node_.emit(lease_extended{node_.lease.end()});
  happened missed{{}, true, next_view(nullptr)};
  for (auto& event : node_.map.events())
    if (event.seq() >= first_untold)
      missed.events.push_back(event);
  if (!missed.events.empty() || missed.view)
    node_.emit(std::move(missed));
}

} // namespace troupe
