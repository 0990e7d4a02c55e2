// Takes partitions from one stage to the next, or ends a stage that is overdue.
#include <algorithm>
#include <functional>
#include <tuple>

#include <troupe/cluster/coordinator/keeper_places.hpp>
#include <troupe/cluster/coordinator/ownership_planner.hpp>

namespace troupe {

// The keeper that goes on while the owner restarts: of those that suit the
// partition as well, one that loads nothing, and was `given` the fewest. None:
// there is none, or answers would wait for the owner's disk all the same.
node_id
ownership_planner::stand_in(const entry_builder& b, const region_record& region,
                            partition_id p, const std::set<node_id>& unfit,
                            const std::map<node_id, std::size_t>& given) const {
  auto& a = region.partitions[p];
  if (!a.keepers)
    return {};
  auto stays = [&](node_id id) {
    auto* node = b.map.node(id);
    return node && node->available() && !view_.suspected(id, b.now, b.map);
  };
  auto others = a.keepers->nodes;
  std::erase_if(others, std::not_fn(stays));
  if (others.size() + (stays(a.keepers->learner) ? 1 : 0)
      < b.map.keepers_min(region))
    return {};
  partition_key key{region.id, p};
  keeper_places places{b.map.nodes(), region};
  std::erase_if(others, [&](node_id id) {
    return unfit.contains(id) || !places.is_as_good(id, a.owner, p)
           || view_.damaged.contains({key, id})
           || view_.reports.missing_link(b.map, key, id)
           || view_.under_way.closed_until(a.owner, id) > b.now;
  });
  auto best = std::ranges::min_element(others, {}, [&](node_id id) {
    auto count = given.find(id);
    return std::tuple{view_.reports.of(id).full, view_.reports.of(id).repairs,
                      !view_.reports.of(id).has_standby(key),
                      count == given.end() ? 0 : count->second};
  });
  return best == others.end() ? node_id{} : *best;
}

// Partitions of a node that is about to restart move to where they are: they
// stop, wait on its disk, and start when it is back. Where the majority is
// about to go, those of all nodes do. Durable ones may go to a keeper instead.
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
  for (auto& [region, record] : b.map.regions()) {
    auto unfit = hands_over ? keyless(record, b.map) : std::set<node_id>{};
    for (auto host : record.hosts)
      if (view_.reports.of(host).memory.is_near_limit())
        unfit.insert(host);
    for (partition_id p = 0; p < record.partitions.size() && !b.full();
         ++p, ++seen) {
      auto& a = record.partitions[p];
      if (a.stage != stage::running || who.count(a.owner) == 0
          || !b.claim({region, p}))
        continue;
      auto to = hands_over ? stand_in(b, record, p, unfit, given) : node_id{};
      ++given[to];
      set_row(*(to ? go : stay).add_rows(), {region, p}, a, to ? to : a.owner);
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

// A start has ended since a keeper has more, which is usual after a crash under
// load. That one starts, or sends what it has if it may not. False: it is gone,
// and the start counts as failed. [INV-KEEP-13]
bool ownership_planner::add_keeper_ahead(
    const entry_builder& b, proto::Assign& to,
    const proto::PartitionRow& failed) const {
  auto key = key_of(failed);
  auto& a = *b.map.find(key);
  node_id keeper{failed.source()};
  if (a.stage != stage::starting || !a.keepers || !a.keepers->has(keeper)
      || !b.map.is_up(keeper))
    return false;
  bool takes = shard_map::can_take(*b.map.region(key.region), key.partition,
                                   *b.map.node(keeper));
  auto& row = *to.add_rows();
  set_row(row, key, a, takes ? keeper : a.owner);
  row.set_source(keeper.value);
  row.set_source_epoch(a.source_epoch.value);
  return true;
}

// What nodes report about moves becomes the next stage.
void ownership_planner::add_facts(entry_builder& b) {
  auto& facts = view_.reports.facts();
  proto::Failed failed;
  proto::Failed unreadable; // no other start is of use, and none begins empty
  proto::Assign given_way;
  auto add_failed = [&](const auto& rows, bool damaged) {
    for (auto& row : rows) {
      auto* a = b.map.find(key_of(row));
      if (!a || a->epoch.value != row.epoch() || a->stage == stage::unassigned
          || !b.claim(key_of(row)))
        continue;
      if (add_keeper_ahead(b, given_way, row))
        continue;
      // Other disks have a durable one.
      bool others = a->keepers && a->keepers->nodes.size() > 1;
      if (others && damaged)
        view_.damaged.emplace(key_of(row), node_id{row.node()});
      b.bytes += row.text().size();
      *(damaged && !others ? unreadable : failed).add_rows() = row;
    }
  };
  for (auto& [node, said] : facts)
    add_failed(said.unreadable(), true);
  for (auto& [node, said] : facts)
    add_failed(said.failed(), false);
  proto::Started started;
  for (auto& [node, said] : facts)
    for (auto& row : said.started())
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
    // A keeper has all that the owner could give. [INV-KEEP-11]
    bool keeps = a.keepers && a.keepers->has(a.target)
                 && !view_.damaged.contains({key, a.target})
                 && view_.reports.level_of(a.target) >= map_level_heirs;
    row.set_source(keeps ? a.target.value : source.value);
    row.set_source_epoch(a.epoch.value);
  };
  for (auto& [node, said] : facts)
    for (auto& row : said.confirmed())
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
  if (!b.full()) // else what had no room has it in a later entry
    view_.reports.forget_facts();
  b.add_failures(std::move(failed), view_.settings.quarantine_after);
  b.add_failures(std::move(unreadable), 1);
  given_way.set_cause(stored_text(cause_kind::replica_is_ahead));
  if (!given_way.rows().empty())
    *b.add().mutable_assign() = std::move(given_way);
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
  suspend,  // its state is saved, and it gets no further owner
  forward   // without its state, or with that of a durable one's keepers
};

// Of a durable partition that waits for its owner. A node that was stopped is
// waited for because of states that no other disk has.
bool ownership_planner::goes_on_at_keeper(const entry_builder& b,
                                          partition_key key,
                                          const assignment& a) const {
  auto is_up = [&](node_id id) { return b.map.is_up(id); };
  auto away = view_.away.restarting.find(a.owner);
  if (away == view_.away.restarting.end() || membership_.is_resting()
      || is_up(a.owner) || std::ranges::none_of(a.keepers->nodes, is_up))
    return false;
  if (b.map.rests()) // all were, and are coming back
    return b.now - std::max(away->second, view_.came_up)
           > view_.settings.restart_grace;
  auto* owner = b.map.node(a.owner);
  return owner && view_.stopped.has(*owner)
         && b.map.has_taker_beside(a.owner, *b.map.region(key.region),
                                   key.partition);
}

ownership_planner::way_out
ownership_planner::way_out_of(const entry_builder& b, partition_key key,
                              const assignment& a, boot_time since) const {
  auto* region = b.map.region(key.region);
  bool fence = region->settings.overrun == overrun_policy::fence;
  bool late =
      b.now - since > view_.settings.stop_deadline + view_.settings.move_step;
  bool hangs = view_.reports.of(a.owner).hanging.contains(key);
  // A start that does not come to an end is its owner's to report, but for a
  // handler that never returns. One that waits for its state may yet begin.
  if (a.stage == stage::starting)
    return late && fence && hangs ? way_out::fail : way_out::none;
  if (a.keepers && a.awaits_restart() && goes_on_at_keeper(b, key, a))
    return way_out::forward;
  auto* owner = b.map.node(a.owner);
  if (a.stage != stage::pausing || !owner || owner->liveness != liveness::up)
    return way_out::none;
  if (!a.awaits_restart()) {
    auto* target = b.map.node(a.target);
    if (!target || target->liveness != liveness::up)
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
    switch (how) {
    case way_out::none:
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
        break; // whoever keeps it goes on
      }
      auto& row = *forward.add_rows();
      set_row(row, key, *a, a->target);
      row.set_state_lost(true);
      break;
    }
    case way_out::back:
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
  if (!suspended.rows().empty())
    *b.add().mutable_suspended() = std::move(suspended);
}

} // namespace troupe
