#include <troupe/cluster/node/departure.hpp>

#include <algorithm>
#include <functional>
#include <utility>

#include <troupe/cluster/coordinator/keeper_places.hpp>
#include <troupe/cluster/map/error.hpp>
#include <troupe/cluster/map/pause_after.hpp>
#include <troupe/cluster/node/node_core.hpp>

namespace troupe {

namespace {

using namespace std::chrono_literals;

// Of a leader's answer to the wish to go, in all.
constexpr boot_time patience = 15s;
constexpr boot_time hand_over_max = 2s;
// Others that own nothing any more are gone by then, if they are to end.
constexpr boot_time idle_max = 5s;
// So often it begins again because somebody took back its wish to go.
constexpr int undone_max = 3;

// Until it is let go. The partitions of all others may have to stop for that.
boot_time ask_max(const node_core& core) {
  return 12s + core.config().settings.stop_deadline;
}

bool is(const proto::CommandReply& reply, errc code) {
  return static_cast<errc>(reply.code()) == code;
}

template <class Pred>
bool any_beside(const node_core& core, Pred pred) {
  auto& nodes = core.map().nodes();
  return std::any_of(nodes.begin(), nodes.end(), [&](auto& kv) {
    return kv.first != core.config().self && pred(kv.second);
  });
}

// Of those that are up.
template <class Pred>
bool any_other(const node_core& core, Pred pred) {
  return any_beside(core, [&](auto& node) {
    return node.liveness == liveness::up && pred(node);
  });
}

bool is_alone(const node_core& core) {
  return !any_other(core, [](auto&) { return true; });
}

// Some other node is about to restart, or away for it: until the leader gives
// it up, it is expected to take partitions again, and to vote.
template <class Pred>
bool any_returns(const node_core& core, Pred pred) {
  return any_beside(core, [&](auto& node) {
    return node.intent == intent::restart && !core.stopped().has(node)
           && pred(node);
  });
}

// Nothing more is to come from nodes that are drained, whether they are to end
// or not.
bool others_are_empty(const node_core& core) {
  auto& map = core.map();
  auto* self = map.node(core.config().self);
  if (self == nullptr || any_returns(core, [](auto&) { return true; }))
    return false;
  for (auto& [id, region] : map.regions()) {
    keeper_places places{map.nodes(), region, {}, map.keepers_min(region)};
    for (partition_id p = 0; p < region.partitions.size(); ++p)
      if (auto& a = region.partitions[p];
          a.owner == self->id
              ? a.stage == stage::starting
                    && !places.is_stuck(a, core.stopped())
              : map.is_up(a.owner) && map.can_take(region, p, *self))
        return false;
  }
  return true;
}

bool leads(const node_core& core) {
  return core.leadership().leader == core.config().self;
}

// How much of what the map gives to this node is not on its disk: what runs
// here, what found no room, and what would start here after it has gone.
std::uint32_t unsaved(const node_core& core) {
  auto self = core.config().self;
  std::uint32_t out = 0;
  for (auto& [id, region] : core.map().regions())
    for (partition_id p = 0; p < region.partitions.size(); ++p) {
      auto& a = region.partitions[p];
      bool comes = a.stage == stage::pausing && a.target == self;
      bool waits = a.awaits_restart()
                   && a.owner_incarnation == core.config().started
                   && core.host().is_on_disk({id, p}, a.epoch);
      out += (a.owner == self || comes) && !waits;
    }
  return out;
}

bool is_saved(const node_core& core) {
  return core.host().alive() == 0 && unsaved(core) == 0;
}

// Who was stopped matters only while its vote is needed to save something.
bool is_last(const node_core& core) {
  auto is_awaited = [&](auto& x) {
    return x.intent == intent::restart
           && !(core.stopped().has(x) && is_saved(core));
  };
  return is_alone(core) && !any_beside(core, is_awaited);
}

// With a state in memory: it has to stop there, and then here.
bool any_comes(const node_core& core) {
  auto self = core.config().self;
  return std::ranges::any_of(core.map().regions(), [&](auto& kv) {
    auto& rows = kv.second.partitions;
    return !kv.second.settings.durable()
           && std::any_of(rows.begin(), rows.end(), [&](auto& a) {
                return a.stage == stage::pausing && a.target == self
                       && a.owner != self;
              });
  });
}

// A partition that was handed over has not begun. It may need this disk for its
// first row, or this vote: that is so when all restart at once.
bool any_is_handed_over(const node_core& core) {
  return std::ranges::any_of(core.map().regions(), [](auto& kv) {
    auto& rows = kv.second.partitions;
    return kv.second.settings.durable()
           && std::any_of(rows.begin(), rows.end(),
                          [](auto& a) { return a.is_handed_over(); });
  });
}

// But for those that wait on this disk until the node is back, if all that ran
// here `is_saved`.
std::uint32_t owned(const node_core& core, const region_record& region,
                    bool saved) {
  return static_cast<std::uint32_t>(std::count_if(
      region.partitions.begin(), region.partitions.end(), [&](auto& a) {
        return a.owner == core.config().self && !(saved && a.awaits_restart());
      }));
}

// Restarts have taken the majority along, and states in memory cannot be saved
// before they bring it back.
bool awaits_majority(boot_time now, const node_core& core) {
  auto& times = core.config().settings;
  auto without = now - core.lease_end();
  return without >= 0s && without < std::min(times.restart_grace, times.drain)
         && any_returns(core, [](auto&) { return true; })
         && std::ranges::any_of(core.map().regions(), [&](auto& kv) {
              return !kv.second.settings.durable()
                     && owned(core, kv.second, true) > 0;
            });
}

std::uint32_t last_copies(const node_core& core) {
  std::uint32_t out = 0;
  for (auto& [id, region] : core.map().regions())
    for (auto& a : region.partitions)
      out += keeper_places::is_last(core.map().nodes(), core.config().self, a,
                                    core.stopped());
  return out;
}

// The first partition here that another node could take, now or when it is
// back, or its copy; until it runs it.
std::optional<partition_id> first_movable(const node_core& core,
                                          const region_record& region,
                                          partition_id from, bool saved) {
  auto& map = core.map();
  auto self = core.config().self;
  keeper_places places{map.nodes(), region, core.full_nodes(),
                       map.keepers_min(region)};
  bool has_host =
      map.has_host_beside(self, region)
      || any_returns(core, [&](auto& x) { return map.can_host(region, x); });
  auto has_taker = [&](partition_id p) {
    return region.settings.spill != never_spills
           || map.has_taker_beside(self, region, p)
           || any_returns(core,
                          [&](auto& x) { return map.can_take(region, p, x); });
  };
  // Copies come from an owner.
  auto has_giver = [&](const assignment& a, partition_id p) {
    if (!a.awaits_restart() || map.is_up(a.owner))
      return true;
    auto* owner = map.node(a.owner);
    return !map.rests()
           && (!owner || !core.stopped().has(*owner) || has_taker(p));
  };
  for (auto p = from; p < region.partitions.size(); ++p) {
    auto& a = region.partitions[p];
    // Another's would start without its state if this node was gone.
    bool is_here = a.owner == self
                       ? !(saved && a.awaits_restart()) && has_taker(p)
                       : places.is_to_give(self, a, core.stopped());
    if ((has_host && is_here)
        || (region.settings.durable() && has_giver(a, p)
            && places.is_to_hand_on(self, a)))
      return p;
  }
  return std::nullopt;
}

// The map would not refuse the wish to leave: there is something to give away,
// and who takes it.
bool may_leave(const node_core& core) {
  auto& map = core.map();
  auto* self = map.node(core.config().self);
  return self != nullptr
         && std::any_of(map.regions().begin(), map.regions().end(),
                        [&](auto& kv) {
                          return map.can_host(kv.second, *self)
                                 && map.has_host_beside(self->id, kv.second);
                        });
}

bool is_gone(const node_core& core) {
  auto* self = core.map().node(core.config().self);
  return self == nullptr || self->liveness == liveness::left;
}

// Whether the voters that stay are enough. A node alone takes nothing away.
bool quorum_without(const node_core& core) {
  auto& voters = core.members().voters;
  auto stay = std::count_if(voters.begin(), voters.end(), [&](node_id id) {
    auto* node = core.map().node(id);
    return id != core.config().self && node != nullptr && node->available();
  });
  return voters.size() <= 1
         || static_cast<std::size_t>(stay) >= voters.size() / 2 + 1;
}

} // namespace

std::optional<departing> departure::tick(boot_time now, node_core& core) {
  // Good: until the map shows it. Else a leader that went with the question is
  // no answer.
  if (!again_at_)
    again_at_ = now + (reply_ && is(*reply_, errc::none) ? 1s : 50ms);
  if (now < look_at_)
    return std::nullopt;
  look_at_ = now + pause_after(core.map().partitions());
  if (awaits_majority(now, core)) {
    woke_at_ = now;
    if (stage_ == stage::saying)
      until_ = now + patience;
  }
  switch (stage_) {
  case stage::saying:
    return say(now, core);
  case stage::emptying:
    return goal_ == goal::restart ? save(now, core) : give_away(now, core);
  case stage::staying:
    return stay(now, core);
  case stage::serving:
    if (clients_gone_)
      begin(stage::handing_over, now, hand_over_max);
    return std::nullopt;
  case stage::handing_over:
    return hand_over(now, core);
  case stage::retiring:
    return retire(now, core);
  case stage::lingering:
    if (now >= until_)
      return end(core, complete_ && core.host().alive() == 0);
    return std::nullopt;
  case stage::asking:
    return ask(now, core);
  case stage::ended:
    break;
  }
  return std::nullopt;
}

// They go in order, so the search goes on where the last one has found one.
bool departure::any_movable(const node_core& core) {
  bool saved = is_saved(core);
  auto& regions = core.map().regions();
  auto any_from = [&](partition_key from) {
    for (auto i = regions.lower_bound(from.region); i != regions.end(); ++i)
      if (auto p = first_movable(core, i->second,
                                 i->first == from.region ? from.partition : 0,
                                 saved)) {
        movable_ = {i->first, *p};
        return true;
      }
    return false;
  };
  return any_from(movable_)
         || (std::exchange(movable_, {}) != partition_key{} && any_from({}));
}

void departure::stood_still(boot_time now, boot_time span) {
  woke_at_ = now;
  busy_at_ = std::min(now, busy_at_ + span);
  for (auto* limit : {&until_, &stay_until_})
    if (*limit && **limit < boot_time::max() - span)
      **limit += span;
}

void departure::begin(stage next, boot_time now, boot_time limit) {
  stage_ = next;
  is_current_ = false;
  until_ = now + limit;
  again_at_ = look_at_ = busy_at_ = now;
  reply_.reset();
}

departing departure::end(const node_core& core, bool in_order) {
  stage_ = stage::ended;
  departing out{departing::stage::ended};
  out.in_order = in_order;
  out.last = last_;
  auto& voters = core.members().voters;
  out.votes =
      voters.size() > 1
      && std::binary_search(voters.begin(), voters.end(), core.config().self);
  out.kept = kept_;
  out.any_unsaved = unsaved(core) > 0;
  // Others may have come since it took itself for the last one.
  if ((goal_ == goal::leave || last_) && !core.map().rests()
      && any_other(core, [](auto& x) { return x.intent == intent::none; }))
    out.last_copies = last_copies(core);
  out.refused = refused_;
  // It does not wait for who crashed: for `crash_grace` such a node counts as
  // up, and then nobody knows whether it comes back.
  if (last_ && !out.votes && is_alone(core))
    for (auto& [id, node] : core.map().nodes())
      if (id != core.config().self && node.liveness == liveness::down)
        out.down += (out.down.empty() ? "" : ", ") + node.name;
  return out;
}

// Nobody takes what is left: it is saved here, as for a restart. Without
// a disk that only calls the hooks, so nobody else may be told to wait for it.
bool departure::save_as_last(boot_time now, const node_core& core) {
  if ((!core.config().keeps_disk
       && any_beside(core, std::mem_fn(&node_record::is_member)))
      || core.host().alive() == 0 || goal_ == goal::restart
      || (core.states_refused() > 0 && !is_last(core)))
    return false;
  goal_ = goal::restart;
  last_ = true;
  begin(stage::saying, now, patience);
  return true;
}

departing departure::end_as_last(boot_time now, node_core& core) {
  // The rest that it has saved for may be called off before the process ends.
  if (std::ranges::any_of(core.map().regions(), [&](auto& kv) {
        return owned(core, kv.second, false) > 0;
      }))
    core.retire(now);
  last_ = true;
  kept_ = unsaved(core);
  return end(core, true);
}

bool departure::answered(const proto::CommandReply& reply) {
  if (command_ == 0 || reply.id() != command_)
    return false;
  command_ = 0;
  if (is_current_) // else it says nothing of what is wanted now
    reply_ = reply;
  again_at_.reset();
  return true;
}

// Not that of an earlier start.
bool departure::shows_intent(const node_core& core) const {
  return core.joined()
         && core.map().node(core.config().self)->intent
                == (goal_ == goal::leave ? intent::drain : intent::restart);
}

// For so long that no election explains it.
bool departure::cut_off(boot_time now, const node_core& core) const {
  auto heard = std::max({core.lease_end(), core.started_at(), woke_at_});
  return now - heard > 2 * core.config().settings.election_max + 1s;
}

void departure::send(boot_time now, node_core& core,
                     proto::CommandRequest what) {
  is_current_ = true;
  command_ = core.ask(now, std::move(what));
}

void departure::say_intent(boot_time now, node_core& core) {
  if (command_ != 0 || now < again_at_ || !core.joined())
    return;
  proto::CommandRequest what;
  auto& cmd = *what.mutable_map()->mutable_set_intent();
  cmd.set_node(core.config().self.value);
  cmd.set_intent(goal_ == goal::leave ? proto::INTENT_DRAIN
                                      : proto::INTENT_RESTART);
  cmd.set_cause(last_ ? long_stops::cause : "stop");
  cmd.set_ends(true);
  cmd.set_incarnation(core.config().started.value);
  send(now, core, std::move(what));
}

std::optional<departing> departure::say(boot_time now, node_core& core) {
  if (!until_)
    until_ = now + patience;
  if (goal_ == goal::leave && is_last(core) && !save_as_last(now, core))
    return end_as_last(now, core);
  if (shows_intent(core)) {
    begin_emptying(now, core);
    return std::nullopt;
  }
  bool refused = reply_ && is(*reply_, errc::conflict);
  if (!refused && !cut_off(now, core) && now < until_) {
    say_intent(now, core);
    return std::nullopt;
  }
  return not_let_go(now, core);
}

void departure::begin_emptying(boot_time now, const node_core& core) {
  auto& times = core.config().settings;
  begin(stage::emptying, now,
        goal_ == goal::leave ? boot_time{times.drain}
                             : (any_comes(core) ? 2 : 1)
                                   * (times.stop_deadline + times.move_step));
}

std::optional<departing> departure::not_let_go(boot_time now,
                                               const node_core& core) {
  bool refused = reply_ && is(*reply_, errc::conflict);
  refused_ = refused ? reply_->detail() : "no majority of the voters answers";
  if (goal_ == goal::restart)
    return end(core, false);
  refused_at_ = log_index{refused ? reply_->index() : 0};
  if (!stay_until_)
    stay_until_ = now + core.config().settings.drain;
  begin(stage::staying, now, *stay_until_ - now);
  return std::nullopt;
}

std::optional<departing> departure::save(boot_time now, node_core& core) {
  if (!shows_intent(core))
    say_intent(now, core); // somebody took it back
  // Nobody else could take it: what finds room is saved.
  if (core.states_refused() > 0 && is_last(core)) {
    if (core.host().alive() == 0 && core.states_open() == 0)
      return end_as_last(now, core);
  } else if (core.states_refused() > 0) {
    goal_ = goal::leave;
    last_ = false;
    begin(stage::saying, now, patience);
    return departing{departing::stage::no_room};
  }
  complete_ = shows_intent(core) && is_saved(core);
  if ((complete_ && !any_is_handed_over(core)) || now >= until_)
    begin(stage::handing_over, now, hand_over_max);
  return std::nullopt;
}

std::optional<departing> departure::give_away(boot_time now, node_core& core) {
  if (!shows_intent(core)) { // somebody took it back
    if (reply_ && is(*reply_, errc::conflict))
      return not_let_go(now, core); // all others go by now
    say_intent(now, core);
  }
  // Who comes back from a restart needs its vote.
  bool needed = is_alone(core) && any_returns(core, [](auto&) { return true; });
  complete_ = shows_intent(core) && !any_movable(core) && !needed;
  if (!complete_ && !cut_off(now, core) && now < until_)
    return std::nullopt;
  // What clients asked through this node is answered while it is a member.
  begin(stage::serving, now, boot_time::max() - now);
  if (clients_gone_) // once before
    return std::nullopt;
  return departing{departing::stage::serves_nobody};
}

// This node cannot give anything away. That is so when all stop at once: then
// it is the one that the others give to, and lets them finish. If one of them
// stays after all, or comes back from a restart, it can.
std::optional<departing> departure::stay(boot_time now, node_core& core) {
  bool only_votes = core.config().weight == 0 && unsaved(core) == 0;
  bool others_go =
      any_other(core, [](auto& x) { return x.intent != intent::none; })
      || (!only_votes && any_returns(core, [](auto&) { return true; }));
  bool seen = core.applied() >= refused_at_;
  bool in_time = !cut_off(now, core) && now < until_;
  if (in_time && seen && refused_at_ && may_leave(core)) {
    begin(stage::saying, now, patience);
    return std::nullopt;
  }
  if (!seen || !others_are_empty(core))
    busy_at_ = now;
  if ((!seen || others_go) && in_time && now - busy_at_ < idle_max)
    return std::nullopt;
  if (!cut_off(now, core) && save_as_last(now, core))
    return std::nullopt;
  return is_last(core) ? end_as_last(now, core) : end(core, false);
}

// So that nobody waits for an election when this node has gone. A leader that
// removed itself could be gone before the others know that this is committed,
// and then they would miss its vote. It cannot hand over while the voters
// change, as they do when several nodes stop at once: it tries again.
std::optional<departing> departure::hand_over(boot_time now, node_core& core) {
  // Somebody took the intent back meanwhile, and partitions came.
  bool wished = shows_intent(core);
  bool still =
      goal_ == goal::restart ? wished && is_saved(core) : !any_movable(core);
  if (complete_ && !still && times_undone_ < undone_max) {
    ++times_undone_;
    begin_emptying(now, core);
    return std::nullopt;
  }
  complete_ = complete_ && still;
  if (leads(core) && !is_alone(core) && now < until_) {
    if (now >= again_at_)
      again_at_ = now
                  + (core.hand_over() ? core.config().settings.election_max
                                      : core.config().settings.tick);
    return std::nullopt;
  }
  // It may take the majority along for long: then the others save first.
  if (last_ && complete_ && !is_alone(core)) {
    begin(stage::asking, now, ask_max(core));
    return std::nullopt;
  }
  if (goal_ == goal::restart) {
    // The leader need not wait for the end of the lease.
    if (wished)
      core.retire(now);
    begin(stage::retiring, now, core.config().settings.heartbeat * 5);
    return std::nullopt;
  }
  bool saved = is_saved(core);
  std::uint32_t kept = 0;
  for (auto& [id, region] : core.map().regions())
    kept += owned(core, region, saved);
  // No other node may take them, or the others have crashed since.
  if (kept > 0 && (complete_ || is_last(core)) && save_as_last(now, core))
    return std::nullopt;
  if (kept > 0 && is_last(core))
    return end_as_last(now, core);
  kept_ = kept;
  // They run until the process ends: their next owners wait for the lease.
  if (kept_ > 0)
    return end(core, false);
  begin(stage::asking, now, ask_max(core));
  return std::nullopt;
}

std::optional<departing> departure::retire(boot_time now,
                                           const node_core& core) {
  auto* self = core.map().node(core.config().self);
  if (self != nullptr && self->liveness == liveness::up && now < until_)
    return std::nullopt;
  if (quorum_without(core))
    return end(core, complete_ && core.host().alive() == 0);
  // The others may be told to restart at this moment too, and their saying so
  // needs the quorum that would go with this node.
  begin(stage::lingering, now, core.config().settings.stabilisation);
  return std::nullopt;
}

std::optional<departing> departure::ask(boot_time now, node_core& core) {
  // Another start of this node, or a leader that saw it go.
  bool granted =
      reply_ && (is(*reply_, errc::none) || is(*reply_, errc::conflict));
  if (is_gone(core) || granted)
    return end(core, true);
  // The majority has gone: it has nothing left, and is let go when it is back.
  if (cut_off(now, core)) {
    auto out = end(core, !any_movable(core));
    out.votes = true;
    return out;
  }
  // Its successor may have become a voter only since it asks.
  if (leads(core) && now >= again_at_ && core.hand_over())
    again_at_ = now + core.config().settings.election_max;
  // A rest was called off, and what it had saved for that runs again.
  if (goal_ == goal::restart || core.host().alive() == 0)
    busy_at_ = now;
  if (auto runs = now - busy_at_;
      (runs >= idle_max || (runs >= 1s && !any_movable(core)))
      && save_as_last(now, core)) {
    core.withdraw(std::exchange(command_, 0));
    return std::nullopt;
  }
  if (now >= until_) {
    refused_ = reply_ ? reply_->detail() : "no leader let it go in time";
    return end(core, false);
  }
  if (command_ == 0 && now >= again_at_) {
    proto::CommandRequest what;
    what.mutable_leave()->set_incarnation(core.config().started.value);
    send(now, core, std::move(what));
  }
  return std::nullopt;
}

} // namespace troupe
