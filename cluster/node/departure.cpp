#include <troupe/cluster/node/departure.hpp>

#include <algorithm>
#include <functional>
#include <utility>

#include <troupe/cluster/map/error.hpp>
#include <troupe/cluster/map/pause_after.hpp>
#include <troupe/cluster/node/node_core.hpp>
#include <troupe/cluster/node/shutdown_checks.hpp>

namespace troupe {

namespace {

using namespace std::chrono_literals;
using namespace shutdown_checks;

// Of a leader's answer to the wish to go, in all.
constexpr boot_time patience = 15s;
constexpr boot_time hand_over_max = 2s;
// Others that own nothing any more are gone by then, if they are to end.
constexpr boot_time idle_max = 5s;
// So often it begins again because somebody took back its wish to go.
constexpr int undone_max = 3;

constexpr auto no_majority = "no majority of the voters answers";

// Partitions whose handlers can wait serve so long before they stop.
boot_time serving_max(const node_core& core) {
  return core.facts().awaiting.empty()
             ? boot_time{0}
             : core.config().settings.stop_deadline + 1s;
}

// Until it is let go. The partitions of all others may have to stop for that,
// and a lost voter be noticed.
boot_time ask_max(const node_core& core) {
  auto& times = core.config().settings;
  return std::max<boot_time>(12s, 6s + times.lease + times.move_step)
         + times.stop_deadline + serving_max(core);
}

// No election explains a longer time without a leader.
boot_time election_span(const node_core& core) {
  return 2 * core.config().settings.election_max + 1s;
}

bool is(const proto::CommandReply& reply, errc code) {
  return static_cast<errc>(reply.code()) == code;
}

} // namespace

// However the departure ends, no state stays only in memory. [INV-HOST-10]
std::optional<departing> departure::tick(boot_time now, node_core& core) {
  if (!outcome_) {
    auto step = advance(now, core);
    if (!step || step->now != departing::stage::ended
        || core.map().level() < map_level_defaults || !core.config().keeps_disk
        || !has_unsaved_memory(core))
      return step;
    core.save_at_once();
    if (!core.host().saves_at_once())
      return step;
    outcome_ = std::move(step);
    until_ = now + core.config().settings.stop_deadline;
    return std::nullopt;
  }
  bool is_saving = core.host().is_saving_at_once() || core.states_open() > 0;
  if (is_saving && now < until_)
    return std::nullopt;
  outcome_->has_saved_alone = core.host().has_saved_at_once();
  return std::exchange(outcome_, std::nullopt);
}

std::optional<departing> departure::advance(boot_time now, node_core& core) {
  // Good: until the map shows it. Else a leader that went with the question is
  // no answer.
  if (!again_at_)
    again_at_ = now + (reply_ && is(*reply_, errc::none) ? 1s : 50ms);
  if (now < look_at_)
    return std::nullopt;
  look_at_ = now + pause_after(core.map().partitions());
  if (!until_ && core.leadership().leader) // its lease may be about to return
    woke_at_ = now;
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
    return linger(now, core);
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
  out.votes = voters.size() > 1 && votes(core);
  out.kept = kept_;
  out.any_unsaved = unsaved(core) > 0;
  out.alone =
      !any_peer_up(core, [](auto& x) { return x.intent == intent::none; });
  // Others may have come since it took itself for the last one.
  if ((goal_ == goal::leave || last_) && !core.map().rests() && !out.alone)
    out.last_copies = last_replica_count(core);
  out.refused = refused_;
  out.only_vote = voters == std::vector{core.config().self};
  out.any_saved = awaits_return(core.map(), core.config().self);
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
// One that runs nothing says the same, for others may have to save before it
// goes.
bool departure::save_as_last(boot_time now, const node_core& core) {
  bool has_reason =
      core.host().alive() > 0
      || (stage_ == stage::staying && refused_at_ && !is_alone(core));
  if ((!core.config().keeps_disk
       && any_peer(core, std::mem_fn(&node_record::is_member)))
      || !has_reason || goal_ == goal::restart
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

bool departure::cut_off(boot_time now, const node_core& core) const {
  auto heard = std::max({core.lease_end(), core.started_at(), woke_at_});
  return now - heard > election_span(core);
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
  cmd.set_cause(last_ ? stored_text(cause_kind::stop_without_successor)
                      : "stop");
  cmd.set_ends(true);
  cmd.set_incarnation(core.config().started.value);
  send(now, core, std::move(what));
}

// Without the only voter, a node that has just started could never announce its
// regions. One that is up and hosts none may also be a proxy.
bool departure::awaits_newcomer(boot_time now, const node_core& core) {
  auto waited = now - began_at_.emplace(began_at_.value_or(now));
  auto is_new = [&](const node_record& node) {
    auto hosts = [&](auto& region) { return region.second.has_host(node.id); };
    return node.liveness == liveness::joining
               ? waited < idle_max
               : node.liveness == liveness::up && waited < 1s
                     && std::ranges::none_of(core.map().regions(), hosts);
  };
  return goal_ == goal::leave && !core.map().regions().empty()
         && core.members().voters == std::vector{core.config().self}
         && any_peer(core, is_new);
}

std::optional<departing> departure::say(boot_time now, node_core& core) {
  if (awaits_newcomer(now, core))
    return std::nullopt;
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
                             : (any_incoming(core) ? 2 : 1)
                                   * (serving_max(core) + times.stop_deadline
                                      + times.move_step));
}

std::optional<departing> departure::not_let_go(boot_time now,
                                               const node_core& core) {
  bool refused = reply_ && is(*reply_, errc::conflict);
  refused_ = refused ? reply_->detail() : no_majority;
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
  // What is durable loses nothing, and no majority is about to return.
  bool in_vain = last_ && cut_off(now, core) && !has_unsaved_memory(core)
                 && !any_restarting(core);
  if ((complete_ && !any_is_handed_over(core)) || in_vain || now >= until_)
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
  bool needed = is_alone(core) && any_restarting(core);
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
  bool only_votes =
      (core.config().weight == 0 || core.map().rests()) && unsaved(core) == 0;
  bool others_go =
      any_peer_up(core, [](auto& x) { return x.intent != intent::none; })
      || (!only_votes && any_restarting(core));
  bool seen = core.applied() >= refused_at_;
  bool in_time = !cut_off(now, core) && now < until_;
  if (in_time && seen && refused_at_ && may_leave(core)) {
    begin(stage::saying, now, patience);
    return std::nullopt;
  }
  if (!seen || !others_are_drained(core))
    busy_at_ = now;
  if ((!seen || others_go) && in_time && now - busy_at_ < idle_max)
    return std::nullopt;
  if (cut_off(now, core))
    refused_ = no_majority;
  else if (save_as_last(now, core))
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
  // No other node may take them or has room, or the others have crashed since.
  bool never_moved = core.host().running() == kept && now < core.lease_end();
  if (kept > 0 && (complete_ || never_moved || is_last(core))
      && save_as_last(now, core))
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

// So does their saving. But its own partitions wait for `restart_grace` alone.
std::optional<departing> departure::linger(boot_time now,
                                           const node_core& core) {
  auto& times = core.config().settings;
  if (core.leadership().leader)
    busy_at_ = now;
  auto longest = std::min(times.stop_deadline + times.move_step,
                          times.restart_grace / 2 - times.stabilisation);
  bool is_needed =
      complete_ && votes(core) && now < *until_ + longest
      && now - busy_at_ <= election_span(core)
      && any_peer_up(core, [](auto& x) { return x.intent == intent::restart; });
  if (now < until_ || is_needed)
    return std::nullopt;
  return end(core, complete_ && core.host().alive() == 0);
}

std::optional<departing> departure::ask(boot_time now, node_core& core) {
  // Another start of this node, or a leader that saw it go.
  bool granted =
      reply_ && (is(*reply_, errc::none) || is(*reply_, errc::conflict));
  if (is_gone(core) || granted) {
    last_ =
        last_
        || (!is_gone(core) && leads(core) && core.members().voters.size() == 1);
    auto out = end(core, true);
    out.let_go = true;
    return out;
  }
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
    refused_ =
        reply_ ? reply_->detail() : "no leader approved the shutdown in time";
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
