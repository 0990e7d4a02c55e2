#include <troupe/cluster/node/node_core.hpp>

#include <troupe/cluster/assert.hpp>

namespace troupe {

node_core::node_core(node_config config, node_recovered disk, boot_time now)
    : node_(std::move(config), disk.log), started_at_(now) {
  node_.clock.set_own(now, node_.config.time_ms);
  if (disk.snapshot)
    applier_.restore(now, disk.log.snapshot, *disk.snapshot);
  pump(now);
}

// -- time ---------------------------------------------------------------------

void node_core::tick(boot_time now, std::uint64_t time_ms) {
  node_.clock.set_own(now, time_ms);
  count_ticks(now);
  counted_ += std::max(boot_time{0}, now - next_tick_);
  notice_pause(now);
  next_tick_ = now + node_.settings().tick;
  snapshots_.tick(now);
  applier_.tick(now);
  states_.forget_transfers();
  partitions_.watch_handlers(now);
  partitions_.watch_lease(now);
  replicas_.tick(now);
  announcer_.announce_all(now);
  replicas_.yield_stuck(now);
  if (node_.departure)
    if (auto step = node_.departure->tick(now, *this))
      node_.emit(std::move(*step));
  commands_.send_commands(now);
  commands_.expire_commands(now);
  if (std::exchange(beat_, false) ? node_.lease.due_with_beat(now)
                                  : node_.lease.due(now))
    reporter_.heartbeat(now);
  if (now >= keep_again_) {
    keep_again_ = now + std::chrono::seconds{10};
    node_.host.keep_again();
  }
  if (node_.leads())
    leader_.tick(now, snapshots_);
  if (!node_.leader()) { // then nobody says who is up
    node_.findings = {{}, std::move(node_.findings.other_keys), {}, {}};
    replicas_.forget_missing_links();
  }
  pump(now);
}

// A laptop has slept, or the host of all nodes has: those who are waited for
// may have stood still too.
void node_core::notice_pause(boot_time now) {
  auto span = now - std::max(next_tick_, woke_at_.value_or(next_tick_));
  if (span <= long_pause())
    return;
  woke_at_ = now;
  node_.planner.stood_still(now, span);
  if (node_.departure)
    node_.departure->stood_still(now, span);
}

// Raft counts ticks: those of the time that passed, but for that by which a
// tick came late. Who did not run for a while counts nobody as silent. The
// leader's beat takes along what waits for a round.
void node_core::count_ticks(boot_time now) {
  boot_time tick = node_.settings().tick;
  auto before = node_.raft.round();
  for (; counted_ + tick <= std::min(now, next_tick_); counted_ += tick)
    node_.raft.tick();
  if (node_.raft.round() <= before)
    return;
  beat_ = true;
  leader_.round_began();
}

boot_time node_core::rest(boot_time now) {
  boot_time tick = node_.settings().tick;
  next_tick_ = now + tick;
  if (is_quiet(now)) {
    // A heartbeat goes with the leader's beat, if one comes in time.
    auto heartbeat = node_.lease.due_at() + node_.settings().heartbeat;
    auto raft = counted_ + node_.raft.next_due_tick() * tick;
    next_tick_ = std::max(next_tick_, std::min(heartbeat, raft));
  }
  return next_tick_ - now;
}

// Nothing is under way that a tick could take further.
bool node_core::is_quiet(boot_time now) const {
  return node_.joined() && node_.leader() && now < node_.lease.end()
         && !node_.departure && !leader_.is_proposing()
         && !snapshots_.is_saving() && !installing_ && states_.open() == 0
         && commands_.is_idle() && !applier_.awaits_goodbye()
         && degraded_since() == boot_time{0} && !announcer_.is_hurried()
         && !node_.host.is_busy()
         && !(
             node_.leads()
             && (!node_.findings.suspected.empty() || node_.planner.is_busy()));
}

// -- raft ---------------------------------------------------------------------

// Works off all that has become due, until nothing is. Decisions look at all
// nodes: most frames of a large cluster give no reason for one, and what became
// due otherwise waits for the next tick.
void node_core::pump(boot_time now, due what) {
  bool decide = what == due::decisions;
  for (bool again = true; again;) {
    do {
      decide = drain_raft(now) || decide;
      if (std::exchange(decide, false) && node_.decides()) {
        leader_.change_members(now);
        if (!leader_.is_proposing()) {
          notice_pause(now); // a frame may come before a tick
          leader_.propose(now);
        }
      }
    } while (node_.raft.ready());
    for (auto& one : node_.planner.take_answers())
      if (one.to.node == node_.self())
        on(now, one.reply);
      else
        node_.send(one.to.node, frame_kind::command_reply, one.reply);
    states_.perform_host();
    again = decide = reporter_.report_news(now);
  }
}

// True: the map or the leader is another one, or a command has come.
bool node_core::drain_raft(boot_time now) {
  bool changed = false;
  while (node_.raft.ready()) {
    auto out = node_.raft.take();
    changed = changed || !out.leadership.empty() || !out.committed.empty();
    for (auto& next : out.leadership)
      lead(now, next);
    for (auto& message : out.now)
      node_.send_raft(message);
    if (out.persist) {
      if (out.persist->install) {
        auto* whole = snapshots_.received(out.persist->install->index);
        TROUPE_ASSERT(whole, "snapshot {} is installed but not here",
                      out.persist->install->index);
        installing_ = whole->bytes;
      }
      node_.emit(persist{std::move(*out.persist)});
    }
    for (auto& wanted : out.snapshots)
      snapshots_.begin_sending(now, wanted.to, wanted.at_least);
    if (!out.committed.empty())
      applier_.apply(now, out.committed);
    if (out.confirmed_round) {
      for (auto& echo : leader_.renew_leases(now, *out.confirmed_round))
        reporter_.on(now, echo);
      leader_.start_round();
      changed = leader_.release_commands(now, *out.confirmed_round) || changed;
    }
  }
  return changed;
}

void node_core::persisted(boot_time now, std::uint64_t batch) {
  if (auto meta = node_.raft.persisted(batch))
    applier_.restore(now, *meta, *std::exchange(installing_, nullptr));
  pump(now, due::raft);
}

void node_core::lead(boot_time now, const raft::leadership& next) {
  auto before = std::exchange(node_.leadership, next);
  leader_.changed(now, before);
  if (!node_.leads())
    snapshots_.stop_sending();
  if (next.leader != before.leader)
    commands_.leader_changed(now);
  if (next.leader && next.leader != before.leader) {
    node_.lease.hurry();
    announcer_.hurry();
    applier_.leader_changed(now);
  }
  commands_.send_commands(now);
}

std::vector<node_effect> node_core::take() {
  if (applier_.is_routing()) // the caller looks for states with each route
    reporter_.disk_was_searched();
  return std::exchange(node_.effects, {});
}

} // namespace troupe
