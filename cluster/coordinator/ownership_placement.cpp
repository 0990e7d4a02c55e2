// What the next entry says about placement: owners for what has none, and moves
// that balance.
#include <algorithm>

#include <troupe/cluster/coordinator/ownership_planner.hpp>
#include <troupe/cluster/coordinator/replica_placement.hpp>
#include <troupe/cluster/fit.hpp>

namespace troupe {

namespace {

bool untouched(const region_record& region) {
  return std::none_of(region.partitions.begin(), region.partitions.end(),
                      [](auto& a) { return bool{a.epoch}; });
}

// Of one entry; and how many are looked at for it. The others' turn comes with
// the next, a tick later at most: a leader has other things to do.
constexpr int regions_an_entry = 32;
constexpr int regions_looked_at = 64;

// Of a node that is not there any more, the worst.
fit fit_of(const region_record& region, partition_id p,
           const node_record* node) {
  return node ? fit_of(*node, wanted_by(region.settings.wants, p)) : fit::last;
}

bool is_stuck(const shard_map& map, partition_key key,
              const stopped_nodes& stopped) {
  auto& region = *map.region(key.region);
  auto& a = region.partitions[key.partition];
  auto is_up = [&](node_id id) { return map.is_up(id); };
  return a.replicas && !std::ranges::all_of(a.replicas->nodes, is_up)
         && replica_placement{map.nodes(), region, {}, map.replicas_min(region)}
                .is_stuck(a, stopped);
}

} // namespace

// Whether a region may be given its first owners, or be balanced: at once when
// every node hosts it, else when the view has been stable for a while.
bool ownership_planner::settled(const entry_builder& b,
                                const region_record& region) const {
  if (b.now >= stable_at(region.id))
    return true;
  if (!untouched(region))
    return false;
  return std::all_of(b.map.nodes().begin(), b.map.nodes().end(), [&](auto& kv) {
    auto& node = kv.second;
    bool counts =
        node.liveness == liveness::up || node.liveness == liveness::joining;
    return !counts
           || (node.liveness == liveness::up && region.has_host(node.id));
  });
}

void ownership_planner::add_placement(entry_builder& b) {
  for (auto id : parking_.end(b.now, b.map)) {
    work_[id].orphaned = true;
    work_[id].plan.reset();
  }
  auto& regions = b.map.regions();
  auto from = regions.lower_bound(next_region_);
  int added = 0;
  int seen = 0;
  for (auto left = regions.size(); left > 0 && !b.full(); --left) {
    if (from == regions.end())
      from = regions.begin();
    auto& [id, region] = *from;
    next_region_ = id;
    auto& work = work_[id];
    if (!work.is_open() && work.retries.begin(b.now))
      work.orphaned = work.unbalanced = true;
    bool open = work.is_open();
    if (open && (added == regions_an_entry || seen++ == regions_looked_at))
      return;
    if (open)
      added += add_region(b, region);
    ++from;
  }
}

// The planned owner gets a moment to report its replica. Otherwise the first
// node to report would get all durable partitions of a lost node.
bool ownership_planner::is_awaited(const entry_builder& b, partition_key key,
                                   const assignment& a, node_id planned) const {
  constexpr boot_time moment = std::chrono::milliseconds{100};
  auto* node = b.map.node(planned);
  auto since = view_.under_way.stranded_since(key);
  return since && b.now - *since < moment && a.replicas
         && a.replicas->has(planned) && a.target != planned && node
         && node->liveness == liveness::up
         && view_.reports.holder_of(key, a, planned) != planned;
}

// Sets the source of an unassigned partition's state. Returns false if a
// possible holder has yet to report.
bool ownership_planner::add_source(entry_builder& b, proto::PartitionRow& row,
                                   partition_key key, const assignment& a) {
  if (!a.source_epoch)
    return true;
  bool all_had_time = view_.under_way.is_long_stranded(b.now, key)
                      && b.now - view_.came_up > view_.settings.move_step;
  auto source =
      view_.reports.source_of(key, a, b.map, all_had_time, node_id{row.node()});
  if (!source)
    return false;
  row.set_source(source->value);
  if (*source)
    row.set_source_epoch(a.source_epoch.value);
  else
    row.set_state_lost(true);
  return true;
}

// Chooses an owner that is not `closed`: the holder of the state, which needs
// no transfer, else the planned node, else the least loaded node. A node with
// worse affinity than the planned one, without the named keys, or short of disk
// space or memory is only a last resort.
node_id ownership_planner::elsewhere(
    const entry_builder& b, const region_record& region,
    const plan_under_way& plan, partition_key key, node_id planned,
    const std::function<bool(node_id)>& closed) const {
  auto holder =
      view_.reports.holder_of(key, region.partitions[key.partition], planned);
  auto best = fit_of(region, key.partition, b.map.node(planned));
  auto suits = [&](const node_record& node) {
    return fit_of(region, key.partition, &node) <= best
           && (view_.named_keys.names(node.id, region.id)
               || !view_.named_keys.names(planned, region.id));
  };
  auto is_full = [&](node_id id) {
    return view_.reports.lacks_disk_or_memory(id, region);
  };
  node_id worse;
  if (holder && !closed(holder))
    if (auto* node = b.map.node(holder);
        node && node->liveness == liveness::up
        && b.map.can_take(region, key.partition, *node)) {
      if (suits(*node) && (!is_full(holder) || is_full(planned)))
        return node->id; // even if leaving: it will hand the state over
      worse = node->id;
    }
  if (!closed(planned))
    return planned;
  auto rank = [&](const planned_load& x) {
    return std::pair{is_full(x.node), x.weight};
  };
  const planned_load* least = nullptr;
  for (auto& load : plan.loads)
    if (auto* node = b.map.node(load.node);
        node && takes_more(region, *node) && !closed(node->id) && suits(*node)
        && (!least || rank(load) < rank(*least)))
      least = &load;
  if (worse && (!least || is_full(least->node)))
    return worse;
  return least ? least->node : planned;
}

// Whether what became of a partition is what its plan says, or leaves the plan
// as good as it was.
bool ownership_planner::follows(plan_under_way& run, partition_key key,
                                const shard_map& map) const {
  auto* a = map.find(key);
  auto& owners = run.owners;
  if (!a || key.partition >= owners.size())
    return false;
  auto planned = owners[key.partition];
  // It has started as planned, or its replicas have changed before its move.
  if (a->stage == stage::running)
    return bool{planned};
  // After a crash under load, many starts yield to a longer log.
  if (planned && a->stage == stage::starting
      && a->has_cause(cause_kind::replica_is_ahead)) {
    owners[key.partition] = a->owner;
    run.diverted = true;
    auto* to = map.node(a->owner);
    return to && takes_more(*map.region(key.region), *to);
  }
  if (a->stage != stage::unassigned)
    return !planned || final_owner(*a) == planned;
  run.first = std::min(run.first, key.partition);
  return a->is_set_aside() || planned;
}

// The plan of the region: the one that is under way, or a new one. Null: there
// is none, and a command says why.
auto ownership_planner::current_plan(entry_builder& b,
                                     const region_record& region)
    -> plan_under_way* {
  auto id = region.id;
  auto& work = work_[id];
  if (work.plan)
    return &*work.plan;
  auto other = loads_.beside(id, b.map);
  for (auto& [node, weight] : b.given) // by this entry, to other regions'
    other[node] += weight;
  auto result = plan_for(b.now, region, b.map, other);
  if (auto* refused = std::get_if<placement_refusal>(&result)) {
    work.is_balanced();
    work.orphaned = false;
    if (!work.retries.failed(b.now))
      return nullptr;
    auto& made = *b.add().mutable_plan_made();
    made.set_region(region.settings.name);
    made.set_problem(refused->text);
    return nullptr;
  }
  work.retries = {};
  auto& run = *(work.plan = plan_under_way{});
  auto& plan = std::get<placement_plan>(result);
  run.owners = std::move(plan.owners);
  run.loads = std::move(plan.loads);
  run.parked = std::move(plan.parked);
  run.reasons = std::move(plan.reasons);
  for (auto& move : plan.moves)
    run.moves[{move.from, move.to}].push_back(move.partition);
  // The strategy could not place partitions in transit, so their arrival needs
  // a new plan. A plan with work finishes first, unless they must move again at
  // once: each new plan would add other replicas and start other moves.
  bool is_idle = run.moves.empty() && plan.assignments.empty();
  for (partition_id p = 0; p < region.partitions.size(); ++p) {
    auto& a = region.partitions[p];
    if (a.stage != stage::starting && a.stage != stage::pausing)
      continue;
    auto* to = b.map.node(final_owner(a));
    if (is_idle || !to || !takes_more(region, *to))
      run.owners[p] = {};
    else
      run.diverted = true;
  }
  return &run;
}

// Those that are to wait for a node that has what they want. True: the map is
// told of some.
bool ownership_planner::add_parked(entry_builder& b,
                                   const region_record& region,
                                   plan_under_way& run) {
  proto::Park out;
  std::vector<partition_id> left;
  for (auto p : run.parked) {
    auto& a = region.partitions[p];
    if (a.parked || a.stage != stage::unassigned)
      continue;
    if (b.claim({region.id, p}))
      set_row(*out.add_rows(), {region.id, p}, a, {});
    else
      left.push_back(p);
  }
  run.parked = std::move(left);
  if (out.rows().empty())
    return false;
  *b.add().mutable_park() = std::move(out);
  return true;
}

// Owners for what has none, so many at a time.
std::uint32_t ownership_planner::add_assignments(
    entry_builder& b, const region_record& region, plan_under_way& run,
    std::size_t starting, std::map<std::string, proto::Assign>& by_cause) {
  auto id = region.id;
  // A partition that was cut off and is back may still run where it was, until
  // that node's lease is over.
  auto& work = work_[id];
  boot_time longest = view_.settings.lease + view_.settings.margin;
  for (auto& [other, node] : b.map.nodes())
    longest = std::max<boot_time>(longest, node.lease + node.margin);
  bool lingers = work.cut && !region.settings.entities && !untouched(region)
                 && b.now - *work.cut <= longest;
  auto& owners = run.owners;
  std::uint32_t count = 0;
  auto first_left = region.partitions.size(); // its turn is later
  for (auto p = run.first; p < region.partitions.size(); ++p) {
    auto& a = region.partitions[p];
    if (a.stage != stage::unassigned || a.quarantined || !owners[p])
      continue;
    partition_key key{id, p};
    auto leave = [&, left = std::size_t{p}] {
      first_left = std::min(first_left, left);
    };
    if (b.full() || starting + count >= view_.settings.starts_max) {
      leave();
      break;
    }
    if ((!a.epoch && lingers) || crash_backoff_.waits(b.now, key)
        || is_awaited(b, key, a, owners[p])) {
      leave();
      continue;
    }
    auto failed_at = [&](node_id x) { return x == a.target; };
    auto to = a.target || region.settings.durable()
                  ? elsewhere(b, region, run, key, owners[p], failed_at)
                  : owners[p];
    if (region.settings.entities && view_.reports.of(to).is_filling_store(key))
      if (auto other = view_.reports.other_replica(b.map, key);
          other && view_.reports.holder_of(key, a, other) == other)
        to = other;
    // It would delay the shutdown of the node that has just abandoned it.
    if (auto* node = b.map.node(to); node && node->intent != intent::none
                                     && is_stuck(b.map, key, view_.stopped)) {
      leave();
      continue;
    }
    proto::PartitionRow row;
    set_row(row, key, a, to);
    // A durable partition never starts empty: it waits for a replica to return.
    if (!has_memory_for(b, key, to) || !add_source(b, row, key, a)
        || (row.state_lost() && region.settings.durable()) || !b.claim(key)) {
      leave();
      continue;
    }
    // It was running, and saved nothing.
    if (a.epoch && !a.cause && !a.source_epoch && !region.settings.durable())
      row.set_state_lost(true);
    b.give(to, a);
    if (std::exchange(owners[p], to) != to)
      work.unbalanced = run.diverted = true;
    if (auto* node = b.map.node(to); node && !takes_more(region, *node))
      owners[p] = {}; // it is to go on as soon as it runs
    auto suits = [&] { return fit_of(region, p, b.map.node(to)) == fit::good; };
    auto* cause = a.parked   ? (suits() ? "wish" : "spill")
                  : !a.epoch ? "first"
                  : a.target ? "failed"
                  : a.has_cause(cause_kind::suspended)
                      ? "resumed"
                      : stored_text(cause_kind::owner_lost);
    *by_cause[cause].add_rows() = std::move(row);
    ++count;
  }
  run.first = static_cast<partition_id>(first_left);
  if (first_left == region.partitions.size())
    work.orphaned = false;
  return count;
}

// A start that takes long no longer counts, so that it delays only itself.
bool ownership_planner::has_memory_for(entry_builder& b, partition_key key,
                                       node_id to) const {
  auto& report = view_.reports.of(to);
  auto& replicas = b.map.find(key)->replicas;
  if (report.memory.limit == 0
      || (replicas && replicas->has(to) && report.has_standby(key)))
    return true;
  if (!b.arriving) {
    b.arriving.emplace();
    for (auto& [other, step] : view_.under_way.moving())
      if (auto* a = b.map.find(other);
          a && b.now - step.since < view_.settings.move_step)
        ++(*b.arriving)[final_owner(*a)];
  }
  return (*b.arriving)[to] < report.memory.concurrent_starts_max();
}

move_traffic ownership_planner::count_traffic(const shard_map& map) const {
  move_traffic out{view_.settings.moves_max};
  for (auto& [key, step] : view_.under_way.moving())
    if (auto* a = map.find(key); a && is_stuck(map, key, view_.stopped))
      out.add_stuck();
    else if (a)
      out.add(a->owner, final_owner(*a), {.moves = 1});
  for (auto& [from, report] : view_.reports.by_node())
    for (auto& [to, partitions] : report.lingering)
      out.add(from, to, {.lingering = partitions});
  for (auto& [id, work] : work_)
    if (work.plan)
      for (auto& [way, partitions] : work.plan->moves)
        if (!partitions.empty())
          out.plan(way.first, way.second);
  return out;
}

// Begins the moves of the plan that there is room for, all ways in turn; the
// others stay in it. Returns when one that was rolled back may be tried again.
boot_time
ownership_planner::add_moves(entry_builder& b, const region_record& region,
                             plan_under_way& run,
                             std::map<std::string, proto::Pause>& by_cause) {
  auto again = boot_time::max();
  if (run.moves.empty())
    return again;
  auto id = region.id;
  if (!b.moves)
    b.moves = count_traffic(b.map);
  for (auto& [way, partitions] : run.moves)
    if (!partitions.empty())
      b.moves->plan(way.first, way.second);
  auto& asked = work_[id].asked;
  auto runs_at = [&](node_id node, partition_id p) {
    auto* a = b.map.find({id, p});
    return a && a->stage == stage::running && a->owner == node ? a : nullptr;
  };
  if (region.settings.durable()) { // prepare replicas for upcoming moves
    again = b.now + view_.settings.heartbeat / 2;
    constexpr std::size_t replicas_per_move = 8; // prepared in advance
    for (auto& [way, partitions] : run.moves)
      for (std::size_t i = 0;
           i < partitions.size()
           && i / replicas_per_move < view_.settings.moves_max;
           ++i)
        if (runs_at(way.first, partitions[i])
            && !view_.reports.missing_link(b.map, {id, partitions[i]},
                                           way.second))
          (void)replicas_.awaits_replica(b, {id, partitions[i]}, way.second);
  }
  // Whether the way's next move waits.
  auto waits = [&](node_id source, node_id planned, partition_id p) {
    partition_key key{id, p};
    auto* a = runs_at(source, p);
    if (!a)
      return false; // not any more
    auto* from = b.map.node(source);
    bool drained = from && from->intent == intent::drain;
    auto repairs = [&](node_id x) {
      return region.settings.entities && view_.reports.of(x).repairs;
    };
    auto to = planned;
    if (drained)
      to = elsewhere(b, region, run, key, to, [&](node_id x) {
        return b.now < view_.under_way.closed_until(source, x)
               || view_.reports.missing_link(b.map, key, x) || repairs(x);
      });
    if ((repairs(to) && !drained) || view_.reports.missing_link(b.map, key, to)
        || !has_memory_for(b, key, to) || !view_.has_link(b.now, source, to)) {
      again = std::min<boot_time>(again, b.now + view_.settings.heartbeat);
      return true;
    }
    if (auto until = view_.under_way.closed_until(source, to);
        b.now < until && asked.empty()) {
      again = std::min(again, until);
      return true;
    }
    if (!b.moves->has_room_for_stuck() && is_stuck(b.map, key, view_.stopped))
      return true;
    // A planned node that lacks a link gets no replica in advance.
    bool is_move_target =
        to == planned || view_.reports.missing_link(b.map, key, planned);
    if ((is_move_target && replicas_.awaits_replica(b, key, to))
        || !b.moves->has_room(source, to, drained) || !b.claim(key))
      return true;
    b.moves->add(source, to, {.moves = 1});
    bool wished = fit_of(region, p, b.map.node(to)) < fit_of(region, p, from);
    std::string cause = drained ? "drain"
                        : view_.reports.lacks_disk_space(source, region)
                            ? "disk full"
                        : !asked.empty() ? asked
                        : wished         ? "wish"
                                         : "balance";
    if (auto reason = run.reasons.find(p); reason != run.reasons.end()) {
      cause = reason->second;
      balancer_.moved(b.now, key);
    }
    set_row(*by_cause[cause].add_rows(), key, *a, to);
    b.give(to, *a);
    b.given[source] -= a->weight; // the sum is what counts
    run.owners[p] = to;
    run.diverted = run.diverted || to != planned;
    return false;
  };
  for (bool some = true; some;) {
    some = false;
    for (auto& [way, partitions] : run.moves)
      if (!partitions.empty()
          && !waits(way.first, way.second, partitions.front())) {
        partitions.pop_front();
        some = true;
      }
  }
  std::erase_if(run.moves, [](auto& kv) { return kv.second.empty(); });
  return again;
}

// True if it changes anything.
bool ownership_planner::add_region(entry_builder& b,
                                   const region_record& region) {
  auto id = region.id;
  bool stable = settled(b, region);
  auto& work = work_[id];
  bool assign = work.orphaned && (stable || !untouched(region));
  bool balance = work.urgent || (stable && work.unbalanced);
  if (!assign && !balance)
    return false;
  if (!assign && work.idle_version == b.map.version()
      && b.now < work.idle_until)
    return false;
  auto [under_way, starting] = view_.under_way.count(id);
  // All of it is done: is there more to do, as things are now?
  if (work.plan && (!assign || work.plan->diverted) && under_way == 0
      && work.plan->moves.empty()) {
    work.unbalanced = work.unbalanced || work.plan->diverted;
    work.plan.reset();
  }
  auto* run = current_plan(b, region);
  if (!run)
    return false;
  auto asked = work.asked;
  bool is_for_load = !run->reasons.empty();
  bool parks = add_parked(b, region, *run);
  std::map<std::string, proto::Assign> assigned; // by cause
  auto assignments = add_assignments(b, region, *run, starting, assigned);
  std::map<std::string, proto::Pause> paused; // by cause
  auto again = balance ? add_moves(b, region, *run, paused) : boot_time::max();
  work.orphaned = work.orphaned || !run->parked.empty();
  bool begun = run->moves.empty() && !work.orphaned;
  if (under_way == 0 && begun) {
    if (balance)
      work.is_balanced();
    work.unbalanced = work.unbalanced || run->diverted;
    work.plan.reset();
  } else if (!work.is_open()) {
    work.plan.reset(); // nobody would look at it before it is out of date
  }
  if (assigned.empty() && paused.empty()) {
    if (balance && !b.full()) {
      work.idle_version = b.map.version();
      work.idle_until = again;
    }
    return parks;
  }
  auto& made = *b.add().mutable_plan_made();
  made.set_region(region.settings.name);
  made.set_assignments(assignments);
  std::uint32_t moves = 0;
  for (auto& [cause, pause] : paused)
    moves += static_cast<std::uint32_t>(pause.rows_size());
  made.set_moves(moves);
  made.set_cause(paused.count("drain") != 0 ? "drain"
                 : !asked.empty()           ? asked
                 : is_for_load              ? "load"
                                            : "nodes changed");
  for (auto& [cause, assign] : assigned) {
    assign.set_cause(cause);
    *b.add().mutable_assign() = std::move(assign);
  }
  for (auto& [cause, pause] : paused) {
    pause.set_cause(cause);
    *b.add().mutable_pause() = std::move(pause);
  }
  return true;
}

} // namespace troupe
