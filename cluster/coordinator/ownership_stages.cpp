// Takes partitions from one stage to the next, or ends a stage that is overdue.
#include <algorithm>
#include <functional>
#include <tuple>

#include <troupe/cluster/coordinator/ownership_planner.hpp>
#include <troupe/cluster/coordinator/replica_placement.hpp>

namespace troupe {

// The replica that takes over while the owner restarts. Of those with no worse
// affinity, prefers one with a standby, then the one `given` the fewest. None
// if none qualifies, or if commits would still need the owner's disk.
node_id ownership_planner::restart_successor(
    const entry_builder& b, const region_record& region, partition_id p,
    const std::set<node_id>& unfit,
    const std::map<node_id, std::size_t>& given) const {
  auto& a = region.partitions[p];
  if (!a.replicas)
    return {};
  auto stays = [&](node_id id) {
    auto* node = b.map.node(id);
    return node && node->available() && !view_.suspected(id, b.now, b.map);
  };
  auto others = a.replicas->nodes;
  std::erase_if(others, std::not_fn(stays));
  if (others.size() + (stays(a.replicas->learner) ? 1 : 0)
      < b.map.replicas_min(region))
    return {};
  partition_key key{region.id, p};
  replica_placement placement{b.map.nodes(), region};
  std::erase_if(others, [&](node_id id) {
    return unfit.contains(id) || !placement.is_as_good(id, a.owner, p)
           || view_.damaged.contains({key, id})
           || view_.reports.missing_link(b.map, key, id)
           || view_.under_way.closed_until(a.owner, id) > b.now;
  });
  auto best = std::ranges::min_element(others, {}, [&](node_id id) {
    auto count = given.find(id);
    return std::tuple{view_.reports.of(id).full,
                      view_.reports.of(id).is_filling_store(key),
                      !view_.reports.of(id).has_standby(key),
                      count == given.end() ? 0 : count->second};
  });
  return best == others.end() ? node_id{} : *best;
}

// The partitions of a restarting node stop, wait on its disk, and start when it
// returns. If quorum is about to be lost, the partitions of all nodes do so.
// Durable partitions may move to an in-sync replica instead.
void ownership_planner::add_restarts(entry_builder& b) {
  if (b.now < next_restarts_)
    return;
  std::set<node_id> who;
  for (auto& [id, node] : b.map.nodes())
    if ((node.intent == intent::restart || membership_.is_resting())
        && node.liveness == liveness::up)
      who.insert(id);
  if (who.empty())
    return;
  bool hands_over =
      view_.settings.restart_hands_over && !membership_.is_resting();
  proto::Pause stay;
  proto::Pause go;
  std::map<node_id, std::size_t> given;
  std::size_t seen = 0;
  // Waiting handlers may need the other partitions, which therefore stop last.
  std::set<node_id> serving;
  for (auto& [key, step] : view_.under_way.moving())
    if (auto* a = b.map.find(key); a && a->serves)
      serving.insert(a->owner);
  auto is_needed = [&](node_id owner) {
    return membership_.is_resting() ? !serving.empty()
                                    : serving.contains(owner);
  };
  for (bool first : {true, false})
    for (auto& [region, record] : b.map.regions()) {
      auto owners = who;
      std::erase_if(owners, [&, id = region](node_id owner) {
        return serves_first(b.map, id, owner) != first
               || (!first && is_needed(owner));
      });
      if (owners.empty())
        continue;
      auto unfit = hands_over ? keyless(record, b.map) : std::set<node_id>{};
      for (auto host : record.hosts)
        if (view_.reports.of(host).memory.is_near_limit())
          unfit.insert(host);
      for (partition_id p = 0; p < record.partitions.size() && !b.full();
           ++p, ++seen) {
        auto& a = record.partitions[p];
        if (a.stage != stage::running || !owners.contains(a.owner)
            || !b.claim({region, p}))
          continue;
        if (first)
          serving.insert(a.owner);
        auto to = hands_over ? restart_successor(b, record, p, unfit, given)
                             : node_id{};
        ++given[to];
        set_row(*(to ? go : stay).add_rows(), {region, p}, a,
                to ? to : a.owner);
      }
    }
  if (given.empty())
    next_restarts_ = b.now + 4 * pause_after(seen);
  stay.set_cause(membership_.is_resting() ? "no majority stays" : "restart");
  go.set_cause(stored_text(cause_kind::owner_restarts));
  for (auto* pause : {&stay, &go})
    if (!pause->rows().empty())
      *b.add().mutable_pause() = std::move(*pause);
}

// A start has yielded to a replica with a longer log, as is usual after a crash
// under load. That replica becomes the owner, or else the source. Returns false
// if it is gone, so that the start counts as failed. [INV-KEEP-13]
bool ownership_planner::add_replica_ahead(
    const entry_builder& b, proto::Assign& to,
    const proto::PartitionRow& failed) const {
  auto key = key_of(failed);
  auto& a = *b.map.find(key);
  node_id replica{failed.source()};
  if (a.stage != stage::starting || !a.replicas || !a.replicas->has(replica)
      || !b.map.is_up(replica))
    return false;
  bool takes = shard_map::can_take(*b.map.region(key.region), key.partition,
                                   *b.map.node(replica));
  auto& row = *to.add_rows();
  set_row(row, key, a, takes ? replica : a.owner);
  row.set_source(replica.value);
  row.set_source_epoch(a.source_epoch.value);
  return true;
}

// What nodes report about moves becomes the next stage.
void ownership_planner::add_facts(entry_builder& b) {
  auto& facts = view_.reports.facts();
  proto::Failed failed;
  proto::Failed unreadable; // neither retried nor started empty
  proto::Assign yielded;
  auto add_failed = [&](const auto& rows, bool damaged) {
    for (auto& row : rows) {
      auto* a = b.map.find(key_of(row));
      if (!a || a->epoch.value != row.epoch() || a->stage == stage::unassigned
          || !b.claim(key_of(row)))
        continue;
      if (add_replica_ahead(b, yielded, row))
        continue;
      // A durable partition may be readable on another replica.
      bool others = a->replicas && a->replicas->nodes.size() > 1;
      if (others && damaged)
        view_.damaged.emplace(key_of(row), node_id{row.node()});
      b.bytes += row.text().size();
      *(damaged && !others ? unreadable : failed).add_rows() = row;
    }
  };
  for (auto& [node, report] : facts)
    add_failed(report.unreadable(), true);
  for (auto& [node, report] : facts)
    add_failed(report.failed(), false);
  proto::Started started;
  for (auto& [node, report] : facts)
    for (auto& row : report.started())
      if (auto* a = b.map.find(key_of(row)); a && a->epoch.value == row.epoch()
                                             && a->stage == stage::starting
                                             && b.claim(key_of(row)))
        *started.add_rows() = row;
  proto::Assign confirmed;
  auto confirm = [&](partition_key key, const assignment& a, node_id source) {
    auto* target = b.map.node(a.target);
    if (!target || target->liveness != liveness::up || !b.claim(key))
      return;
    auto& row = *confirmed.add_rows();
    set_row(row, key, a, a.target);
    // An in-sync replica needs no data from the owner. [INV-KEEP-11]
    bool is_in_sync = a.replicas && a.replicas->has(a.target)
                      && !view_.damaged.contains({key, a.target});
    row.set_source(is_in_sync ? a.target.value : source.value);
    row.set_source_epoch(a.epoch.value);
  };
  for (auto& [node, report] : facts)
    for (auto& row : report.confirmed())
      if (auto* a = b.map.find(key_of(row)); a && a->epoch.value == row.epoch()
                                             && a->stage == stage::pausing
                                             && a->target != a->owner)
        confirm(key_of(row), *a, a->owner);
  // States that wait on the disk of a node that came back from a restart.
  // Of either there may be very many, and few of the other.
  auto& holders = view_.reports.holders();
  for (auto& [process, awaiting] : view_.under_way.awaiting()) {
    auto* node = b.map.node(process.first);
    if (!node || node->liveness != liveness::up
        || node->incarnation == process.second)
      continue;
    for (auto next = awaiting.begin(); next != awaiting.end() && !b.full();) {
      auto held = holders.lower_bound(*next);
      if (held == holders.end())
        break;
      auto key = held->first;
      next = awaiting.upper_bound(key);
      if (auto* a = awaiting.contains(key) ? b.map.find(key) : nullptr;
          a && !a->is_suspended()
          && view_.reports.holder_of(key, *a, node->id) == node->id)
        confirm(key, *a, node->id);
    }
  }
  if (!b.full()) // else a later entry takes the remaining reports
    view_.reports.forget_facts();
  b.add_failures(std::move(failed), view_.settings.quarantine_after);
  b.add_failures(std::move(unreadable), 1);
  yielded.set_cause(stored_text(cause_kind::replica_is_ahead));
  if (!yielded.rows().empty())
    *b.add().mutable_assign() = std::move(yielded);
  if (!started.rows().empty())
    *b.add().mutable_started() = std::move(started);
  if (!confirmed.rows().empty())
    *b.add().mutable_assign() = std::move(confirmed);
}

// How a stage that does not come to an end by itself gets one.
enum class ownership_planner::way_out {
  none,     // it may still end by itself
  fail,     // a start whose handler never returns
  back,     // the old owner starts again, from what it saved
  call_off, // the same after a restart that is not wished any more
  close,    // it has served for too long without a report
  suspend,  // its state is saved, and it gets no further owner
  forward   // start empty or, if durable, from an in-sync replica
};

// Whether a durable partition stops waiting for its owner. The map waits for a
// stopped node only for the sake of states that no other disk has.
bool ownership_planner::fails_over_to_replica(const entry_builder& b,
                                              partition_key key,
                                              const assignment& a) const {
  auto is_up = [&](node_id id) { return b.map.is_up(id); };
  auto away = view_.away.restarting.find(a.owner);
  if (away == view_.away.restarting.end() || membership_.is_resting()
      || is_up(a.owner) || std::ranges::none_of(a.replicas->nodes, is_up))
    return false;
  if (b.map.rests()) // all nodes were stopped, and are returning
    return b.now - std::max(away->second, view_.came_up)
           > view_.settings.restart_grace;
  auto* owner = b.map.node(a.owner);
  return owner && view_.stopped.is_stopped(*owner)
         && b.map.has_successor(a.owner, *b.map.region(key.region),
                                key.partition);
}

ownership_planner::way_out
ownership_planner::way_out_of(const entry_builder& b, partition_key key,
                              const assignment& a, boot_time since) const {
  auto* region = b.map.region(key.region);
  auto* owner = b.map.node(a.owner);
  // Entities hang with their disk, and act only through commits in their epoch.
  bool fence = region->settings.overrun == overrun_policy::fence
               || (region->settings.entities && region->settings.durable()
                   && owner && owner->intent == intent::drain);
  bool late =
      b.now - since > view_.settings.stop_deadline + view_.settings.move_step;
  bool hangs = view_.reports.of(a.owner).hanging.contains(key);
  // A start that does not come to an end is its owner's to report, but for a
  // handler that never returns. One that waits for its state may yet begin.
  if (a.stage == stage::starting)
    return late && fence && hangs ? way_out::fail : way_out::none;
  // A restart waits for all partitions of its node, and so for the slowest.
  if (a.serves && (hangs || (owner && must_stop(b, key, a)))
      && b.now - since > view_.settings.stop_deadline + std::chrono::seconds{1})
    return way_out::close;
  if (a.replicas && a.awaits_restart() && fails_over_to_replica(b, key, a))
    return way_out::forward;
  if (a.stage != stage::pausing || !owner || owner->liveness != liveness::up)
    return way_out::none;
  if (!a.awaits_restart()) {
    auto* target = b.map.node(a.target);
    if (!target || target->liveness != liveness::up
        || view_.reports.are_disconnected(a.owner, a.target))
      return way_out::back;
    if (!late) // who asks to leave does not wait as long
      return membership_.is_leaving(a.target)
                     && b.now - since > view_.settings.move_step
                 ? way_out::back
                 : way_out::none;
    // Else its state is still on the way, and the owner has it.
    return fence && hangs ? way_out::forward : way_out::back;
  }
  if (a.is_suspended() && view_.reports.holder_of(key, a, a.owner) == a.owner)
    return way_out::suspend;
  auto& told = view_.reports.of(a.owner).told;
  if (owner->incarnation == a.owner_incarnation) { // it has not gone
    bool knows = told.seen() >= view_.nodes_at;
    return owner->intent != intent::restart && knows
                   && !membership_.is_resting() && !a.is_suspended()
               ? way_out::call_off
               : way_out::none;
  }
  // Without the state on its disk it starts empty, once the owner is back and
  // has told all that it has without naming it.
  if (told.all() < a.version
      || b.now - std::max(since, view_.nodes_changed)
             < view_.settings.move_step)
    return way_out::none;
  return a.is_suspended() ? way_out::suspend : way_out::forward;
}

// Moves that cannot or do not go on are rolled back, or go on without the
// state: always under a new epoch.
void ownership_planner::add_overdue(entry_builder& b) {
  if (b.now < next_overdue_)
    return;
  proto::Failed failed;
  proto::Assign back;
  proto::Assign called_off;
  proto::Assign forward;
  proto::Suspended suspended;
  proto::EndServing served;
  auto fail = [&](partition_key key, const assignment& a, const char* why,
                  bool unstarted) {
    auto& row = *failed.add_rows();
    set_row(row, key, a, a.owner);
    row.set_text(why);
    row.set_unstarted(unstarted);
  };
  auto& moving = view_.under_way.moving();
  for (auto& [key, step] : moving) {
    auto* a = b.map.find(key);
    auto how = a ? way_out_of(b, key, *a, step.since) : way_out::none;
    if (how == way_out::none || !b.claim(key))
      continue;
    if (a->serves && (how == way_out::back || how == way_out::call_off)) {
      set_row(*served.add_cancelled(), key, *a, a->owner);
      postponed_.changed(key, nullptr);
      if (how == way_out::call_off)
        continue;
    }
    switch (how) {
    case way_out::none:
      break;
    case way_out::close:
      set_row(*served.add_closed(), key, *a, a->owner);
      break;
    case way_out::fail:
      fail(key, *a, "its start has not come to an end", false);
      break;
    case way_out::call_off:
      add_rollback(called_off, key, *a);
      break;
    case way_out::suspend:
      set_row(*suspended.add_rows(), key, *a, a->owner);
      break;
    case way_out::forward: {
      if (b.map.region(key.region)->settings.durable()) {
        fail(key, *a,
             b.map.is_up(a->owner)
                 ? "its owner does not give its state"
                 : "its owner is not back since it was stopped",
             true);
        break; // an in-sync replica takes over
      }
      auto& row = *forward.add_rows();
      set_row(row, key, *a, a->target);
      row.set_state_lost(true);
      break;
    }
    case way_out::back:
      if (!a->serves)
        add_rollback(back, key, *a);
      work_[key.region].unbalanced = true;
      if (auto* to = b.map.node(a->target);
          to && to->liveness == liveness::up
          && view_.under_way.close(b.now, a->owner, a->target))
        work_[key.region].asked.clear();
    }
  }
  next_overdue_ = b.full() ? b.now : b.now + 6 * pause_after(moving.size());
  b.add_failures(std::move(failed), view_.settings.quarantine_after);
  auto add = [&](proto::Assign& rows, const char* cause) {
    if (rows.rows().empty())
      return;
    rows.set_cause(cause);
    *b.add().mutable_assign() = std::move(rows);
  };
  add(back, "rolled back");
  add(forward, "without state");
  add(called_off, "called off");
  if (!served.closed().empty() || !served.cancelled().empty())
    *b.add().mutable_end_serving() = std::move(served);
  if (!suspended.rows().empty())
    *b.add().mutable_suspended() = std::move(suspended);
}

} // namespace troupe
