#include <troupe/cluster/node/replica_supervisor.hpp>

#include <algorithm>
#include <chrono>

#include <troupe/cluster/assert.hpp>
#include <troupe/cluster/coordinator/replica_placement.hpp>
#include <troupe/cluster/map/codec.hpp>
#include <troupe/cluster/node/node_core.hpp>
#include <troupe/cluster/replication/leftover_replica.hpp>

namespace troupe::replication {

std::optional<replica_set> propose_replicas(const shard_map& map,
                                            const finding& found) {
  auto& assigned = *map.find(found.key);
  auto& region = *map.region(found.key.region);
  // The leader decides whether the last replica outside a zone may leave.
  auto stays = [&](node_id id) {
    replica_placement placement{map.nodes(), region};
    return placement.is_up(id)
           && (!placement.is_leaving(id)
               || placement.is_zone_outlier(id, assigned.replicas->nodes));
  };
  std::size_t minimum = map.replicas_min(region);
  auto next = next_replica_set(*assigned.replicas, assigned.owner,
                               assigned.stage != stage::starting, found,
                               minimum, stays);
  TROUPE_ASSERT(!next
                    || next->nodes.size() >= std::min(
                           minimum, assigned.replicas->nodes.size()),
                "[INV-KEEP-8] fewer than {} replicas would remain", minimum);
  return next;
}

static constexpr int rows_per_command =
    1024; // a command must fit into one entry

static proto::KeepRow& add_keep_row(proto::CommandRequest& request,
                                    partition_key key, epoch at,
                                    const replica_set& replicas) {
  auto& row = *request.mutable_map()->mutable_keep()->add_rows();
  row.set_region(key.region.value);
  row.set_partition(key.partition);
  row.set_epoch(at.value);
  to_proto(replicas, *row.mutable_keepers());
  return row;
}

node_id replica_supervisor::self() const {
  return core_.config().self;
}

// -- changes of the map -------------------------------------------------------

void replica_supervisor::route_changed(partition_key key) {
  auto& map = core_.map();
  auto* assigned = map.find(key);
  if (!assigned || !map.region(key.region)->settings.durable())
    return;
  replicator_.assign(key, *assigned,
                     {.minimum = map.replicas_min(*map.region(key.region))});
  quarantine_retries_.learn(key, *assigned, self());
  confirm_if_replicated(key);
}

void replica_supervisor::region_changed(region_id id) {
  if (auto* region = core_.map().region(id)) {
    update_minimum(*region);
    return confirm_waiting();
  }
  quarantine_retries_.forget(id);
  minimums_.erase(id);
  next_cleanup_ = boot_time{0};
}

void replica_supervisor::nodes_changed() {
  // After the join, the map covers all that earlier processes have stored.
  if (core_.joined() && !std::exchange(has_opened_, true))
    replicator_.open(spare_replicas());
  for (auto& [id, region] : core_.map().regions())
    update_minimum(region);
  confirm_waiting();
}

// `copies_min` and the number of hosts can change without a new assignment.
void replica_supervisor::update_minimum(const region_record& region) {
  if (!region.settings.durable())
    return;
  auto minimum = core_.map().replicas_min(region);
  if (std::exchange(minimums_[region.id], minimum) == minimum)
    return;
  for (partition_id p = 0; p < region.partitions.size(); ++p)
    if (auto& assigned = region.partitions[p];
        assigned.owner == self()
        && assigned.owner_incarnation == core_.config().started)
      replicator_.assign({region.id, p}, assigned, {.minimum = minimum});
}

// A partition begins on one disk. Its first output waits for `copies_min`
// replicas, unless no other node can take one. [INV-KEEP-12]
void replica_supervisor::confirm_if_replicated(partition_key key) {
  unconfirmed_.erase(key);
  auto& map = core_.map();
  auto* assigned = map.find(key);
  if (!assigned || assigned->owner != self()
      || (assigned->stage != stage::running
          && assigned->stage != stage::pausing))
    return;
  if (assigned->stage == stage::running && assigned->replicas
      && (assigned->replicas->is_provisional || must_grow(key)))
    unconfirmed_.insert(key);
  else
    actors_.confirm_owner(key, assigned->epoch);
}

bool replica_supervisor::must_grow(partition_key key) const {
  auto& map = core_.map();
  auto& region = *map.region(key.region);
  return replica_placement{map.nodes(), region}.must_grow(
      *map.find(key)->replicas, map.replicas_min(region));
}

// The map must know that a partition serves with too few replicas, or it would
// start it empty after their loss. [INV-KEEP-18]
void replica_supervisor::ask_to_serve(boot_time now) {
  if (unconfirmed_.empty() || now < next_request_to_serve_)
    return;
  next_request_to_serve_ = now + std::chrono::milliseconds{100};
  proto::CommandRequest request;
  for (auto key : unconfirmed_)
    if (auto* assigned = core_.map().find(key);
        assigned && assigned->replicas && assigned->replicas->is_provisional
        && request.map().keep().rows_size() < rows_per_command
        && !must_grow(key))
      add_keep_row(request, key, assigned->epoch, *assigned->replicas)
          .set_serves(true);
  if (request.has_map())
    core_.ask(now, std::move(request));
}

void replica_supervisor::confirm_waiting() {
  for (auto key : std::exchange(unconfirmed_, {}))
    confirm_if_replicated(key);
}

// -- ticks --------------------------------------------------------------------

void replica_supervisor::before_tick(boot_time now) {
  core_.facts().is_copying = replicator_.is_catching_up();
  core_.facts().is_repairing = replicator_.store().is_repairing();
  core_.facts().is_disk_tight = !replicator_.log().has_spare_space();
  if (replicator_.log().is_full())
    core_.facts().disk_is_full(now);
  core_.facts().slow_disks = replicator_.slow_disks();
}

void replica_supervisor::after_tick(boot_time now) {
  propose_changes(now);
  ask_to_serve(now);
  report_leftovers(now);
  if (!core_.joined())
    return;
  end_quarantines(now);
  clean_up(now);
}

std::vector<finding> replica_supervisor::collect_findings() {
  node_capacity capacity{core_.findings().full_nodes};
  if (!capacity.full.empty())
    for (auto& [id, node] : core_.map().nodes())
      if (node.available())
        capacity.staying.push_back(id);
  auto is_gone = [&](node_id id) {
    auto* node = core_.map().node(id);
    return !node || node->intent != intent::none
           || node->liveness == liveness::left;
  };
  return replicator_.tick(core_.config().settings.keeper_patience,
                          std::move(capacity), is_gone);
}

std::optional<replica_set> replica_supervisor::decide(boot_time now,
                                                      finding& found) {
  if (core_.has_just_woken(now))
    found.lagging.clear();
  auto* assigned = core_.map().find(found.key);
  if (!assigned || !assigned->replicas || assigned->owner != self())
    return std::nullopt;
  if (assigned->stage == stage::starting) {
    if (found.epoch != assigned->epoch
        && (found.refused_by || assigned->replicas->learner == self()))
      return std::nullopt; // the finding is about the previous start
    // No replica is dropped for having more entries. [INV-KEEP-6, INV-KEEP-13]
    if (found.is_ahead)
      core_.gives_way(now, found.key, assigned->epoch, found.refused_by);
    else if (found.refused_by)
      actors_.abort_start(found.key, assigned->epoch,
                          core_.map().name_of(found.refused_by)
                              + " has kept events that this node's disk lacks: "
                                "was an earlier copy of it put back?");
    if (found.refused_by)
      return std::nullopt;
  }
  auto next = propose_replicas(core_.map(), found);
  for (auto id : found.lagging)
    if ((next ? *next : *assigned->replicas).has(id))
      core_.waits_for_disk(now, found.key, id);
  if (!next && !found.successors.empty() && found.epoch == assigned->epoch)
    core_.cannot_read(now, found.key, found.successors,
                      replicator_.damaged_nodes());
  return next;
}

void replica_supervisor::propose_changes(boot_time now) {
  proto::CommandRequest request;
  for (auto& found : collect_findings()) {
    auto next = decide(now, found);
    if (!next)
      continue;
    add_keep_row(request, found.key, core_.map().find(found.key)->epoch, *next);
    if (request.map().keep().rows_size() == rows_per_command)
      core_.ask(now, std::exchange(request, {}));
  }
  if (request.has_map())
    core_.ask(now, std::move(request));
}

// The leader needs these when an operator gives up a partition's replicas.
void replica_supervisor::report_leftovers(boot_time now) {
  if (now < next_leftover_report_)
    return;
  auto interval = core_.config().settings.move_step / 10;
  next_leftover_report_ = now + interval;
  if (core_.planner().starts_many(now))
    return;
  std::vector<proto::Remnant> leftovers;
  auto set = [](auto& to, entry_id from) {
    to.set_epoch(from.epoch.value);
    to.set_number(from.index);
  };
  for (auto key : core_.stranded(now, interval))
    if (auto stored = leftover_replica::of(replicator_.log().summary_of(key));
        stored.last.index > 0) {
      auto& one = leftovers.emplace_back();
      one.set_region(key.region.value);
      one.set_partition(key.partition);
      set(one, stored.last);
      set(*one.mutable_kept(), stored.committed);
      for (auto end : stored.epoch_ends)
        set(*one.add_ends(), end);
    }
  core_.facts().leftovers = std::move(leftovers);
}

void replica_supervisor::end_quarantines(boot_time now) {
  auto& map = core_.map();
  auto offer = [&](partition_key key) {
    auto* assigned = map.find(key);
    auto* node = map.node(self());
    if (!assigned || !node || !replicator_.store().seems_intact(key)
        || !replicator_.log().reaches(key, assigned->source_epoch)
        || !shard_map::can_take(*map.region(key.region), key.partition, *node))
      return false;
    core_.state_found(key, assigned->source_epoch); // even if a read has failed
    return true;
  };
  for (auto key : quarantine_retries_.take_due(now, offer)) {
    auto* region = map.region(key.region);
    if (!region)
      continue;
    proto::CommandRequest request;
    request.set_asked_by(std::string{coordinator::by_replica});
    auto& move = *request.mutable_move();
    move.set_region(region->settings.name);
    move.set_partition(key.partition);
    move.set_to(core_.config().name);
    core_.ask(now, std::move(request));
  }
}

std::vector<partition_key> replica_supervisor::spare_replicas() const {
  auto keys = replicator_.log().partitions();
  std::erase_if(keys, [&](partition_key key) {
    auto* assigned = core_.map().find(key);
    return !assigned || !is_spare(*assigned, self());
  });
  return keys;
}

// This repeats, because entries of a deleted region may arrive late, and an
// owner knows only the replicas that were dropped in its epoch. [INV-KEEP-14]
void replica_supervisor::clean_up(boot_time now) {
  constexpr std::size_t offers_per_owner = 16384;
  if (now < next_cleanup_)
    return;
  next_cleanup_ = now + std::chrono::minutes{1};
  auto& map = core_.map();
  if (map.has_deleted()) {
    auto keys = replicator_.log().partitions();
    std::erase_if(keys, [&](auto key) { return !map.is_deleted(key.region); });
    if (!keys.empty())
      replicator_.drop(std::move(keys));
  }
  std::map<node_id, std::vector<partition_key>> by_owner;
  for (auto key : spare_replicas())
    if (auto& keys = by_owner[map.find(key)->owner];
        keys.size() < offers_per_owner)
      keys.push_back(key);
  for (auto& [owner, keys] : by_owner)
    replicator_.offer(owner, std::move(keys));
}

} // namespace troupe::replication
