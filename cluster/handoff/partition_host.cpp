#include <troupe/cluster/handoff/partition_host.hpp>

#include <algorithm>
#include <utility>

namespace troupe {

bool partition_host::knows(partition_key key) const {
  return settled_.get(key) || records_.count(key) != 0;
}

bool partition_host::has_actor(partition_key key, troupe::epoch at) const {
  if (auto settled = settled_.get(key))
    return settled == at;
  auto i = records_.find(key);
  return i != records_.end() && i->second.actor != life::none
         && i->second.epoch == at;
}

// The partition's record, made if there is none.
partition_host::record& partition_host::open_record(partition_key key) {
  auto& r = records_[key];
  if (auto at = settled_.take(key)) {
    r.now = settled_at(at);
    r.actor = life::running;
    r.epoch = at;
  }
  return r;
}

auto partition_host::settled_at(troupe::epoch at) const -> place {
  return {self_, incarnation_, at, {}, {}, {}, stage::running};
}

bool partition_host::is_settled(const record& r) const {
  return r.actor == life::running && !r.killed && !r.saved && !r.received
         && !r.has_failed() && r.now == settled_at(r.epoch);
}

template <class F>
void partition_host::update(partition_key key, F change) {
  auto& r = open_record(key);
  change(r);
  drive(key, r);
  untold_.erase(key);
  if (has_fact(key, r)) {
    with_facts_.insert(key);
    news_.insert(key);
    if (!only_holds(r))
      untold_.insert(key);
  } else {
    with_facts_.erase(key);
    news_.erase(key);
  }
  bool idle = r.actor == life::none && !r.saved && !r.received
              && r.now.owner != self_ && r.now.target != self_;
  if (is_settled(r))
    settled_.set(key, r.epoch);
  else if (!idle)
    return;
  records_.erase(key);
}

void partition_host::recovered(partition_key key, epoch at) {
  update(key, [&](record& r) { r.saved = kept_state::on_disk_alone(at); });
}

static bool is_in_next_log(const assignment& a) {
  if (!a.replicas)
    return false;
  return a.stage == stage::pausing
             ? !a.awaits_restart() && a.replicas->has(a.target)
             : a.stage == stage::starting && a.source == a.owner;
}

void partition_host::learn(partition_key key, const assignment& now) {
  if (now.owner == self_ || now.target == self_ || knows(key))
    update(key, [&](record& r) {
      bool stuck = now.quarantined && !r.now.quarantined;
      // Behind a start that came to nothing the logs may have more. What has
      // come since it gave way is from such a one.
      if (now.replicas && !stuck && r.now.stage == stage::starting
          && (now.epoch != r.now.epoch || now.stage == stage::unassigned)) {
        if (r.saved && !r.saved->problem())
          drop(key, r.saved);
        if (!r.has_failed() || !r.failed->ahead)
          drop(key, r.received);
      }
      r.now = {now.owner,
               now.owner_incarnation,
               now.epoch,
               now.target,
               now.source,
               now.source_epoch,
               now.stage,
               now.quarantined,
               now.parked && !now.replicas,
               is_in_next_log(now),
               now.serves ? now.version : log_index{}};
      auto* kept = state_of(r, now.source_epoch);
      if (kept
          && (stuck || (kept->problem() && now.stage == stage::unassigned)))
        kept->read_again();
    });
}

void partition_host::forget(partition_key key) {
  if (!knows(key))
    return;
  auto& r = open_record(key);
  drop(key, r.saved);
  drop(key, r.received);
  with_facts_.erase(key);
  news_.erase(key);
  untold_.erase(key);
  awaited_.erase(key);
  preparing_.erase(key);
  if (r.actor != life::none) { // until it has stopped
    kill(key, r);
    r.now = {};
    return;
  }
  records_.erase(key);
}

void partition_host::forget_unless(
    const std::map<region_id, std::size_t>& known) {
  std::vector<partition_key> gone;
  auto look = [&](partition_key key) {
    if (auto i = known.find(key.region);
        i == known.end() || key.partition >= i->second)
      gone.push_back(key);
  };
  settled_.each([&](partition_key key, troupe::epoch) { look(key); });
  for (auto& [key, r] : records_)
    look(key);
  for (auto key : gone)
    forget(key);
}

void partition_host::started(partition_key key, epoch at) {
  auto i = records_.find(key);
  if (i == records_.end() || i->second.actor != life::starting
      || i->second.epoch != at)
    return;
  any_started_ = true;
  update(key, [&](record& r) { set_life(key, r, life::running); });
}

void partition_host::prepared(partition_key key, log_index version,
                              std::string busy_with) {
  auto found = preparing_.find(key);
  if (found == preparing_.end() || found->second.version != version
      || found->second.busy_with)
    return;
  found->second.busy_with = std::move(busy_with);
  update(key, [](record&) {});
}

void partition_host::stopped(partition_key key, epoch at,
                             std::optional<partition_state> state) {
  if (!has_actor(key, at))
    return;
  update(key, [&](record& r) {
    set_life(key, r, life::none);
    if (state)
      r.saved = kept_state{at, std::move(*state)};
  });
}

void partition_host::stopped_with_log(partition_key key, epoch at) {
  if (has_actor(key, at))
    update(key, [&](record& r) {
      set_life(key, r, life::none);
      r.saved = kept_state::on_disk_alone(at);
    });
}

void partition_host::failed(partition_key key, epoch at, std::string why,
                            end how) {
  if (!has_actor(key, at))
    return;
  update(key, [&](record& r) {
    set_life(key, r, life::none);
    fail(r, at, std::move(why), how != end::died);
    r.failed->unhosted = how == end::unhosted;
  });
}

void partition_host::steps_down(partition_key key, lack why) {
  if (knows(key))
    update(key, [&](record& r) {
      if (r.actor == life::none || r.killed || !mine(r))
        return;
      r.lacks = why;
      kill(key, r);
    });
}

void partition_host::gives_way(partition_key key, epoch at, node_id to,
                               std::string why) {
  if (has_actor(key, at))
    update(key, [&](record& r) {
      if (r.has_failed())
        return;
      r.failed = failed_start{at, std::move(why), false, false, to};
      kill(key, r);
      drop(key, r.saved);
      drop(key, r.received);
    });
}

// Its handler has returned: the leader waits, and then rolls the move back.
void partition_host::unsaved(partition_key key, epoch at) {
  if (!has_actor(key, at))
    return;
  update(key, [&](record& r) {
    r.unsaved = r.actor == life::stopping;
    watched_.erase(key);
  });
}

void partition_host::continues(partition_key key, epoch from, epoch at) {
  if (has_actor(key, from))
    update(key, [&](record& r) {
      r.epoch = at;
      set_life(key, r, life::starting);
    });
}

// Until a start is committed, the map seeks the state from which it began.
void partition_host::save_at_once(partition_key key) {
  retired_ = true;
  if (knows(key))
    update(key, [&](record& r) {
      bool is_starting = r.now.stage == stage::starting;
      bool runs = (r.actor == life::running || r.actor == life::stopping)
                  && !r.killed && !r.unsaved && !is_starting;
      auto at = is_starting ? r.now.source_epoch : r.now.epoch;
      if (runs || (at && state_of(r, at)))
        saving_at_once_[key] = at;
      if (!runs)
        return;
      set_life(key, r, life::stopping);
      effects_.push_back(stop_actor{key, r.epoch, true});
    });
}

bool partition_host::has_saved_at_once() const {
  return std::ranges::all_of(saving_at_once_, [&](auto& one) {
    auto found = records_.find(one.first);
    auto has = [&](auto& kept) {
      return is_of(kept, one.second) && kept->is_on_disk();
    };
    return found != records_.end()
           && (has(found->second.saved) || has(found->second.received));
  });
}

bool partition_host::is_saving_at_once() const {
  return std::ranges::any_of(saving_at_once_, [&](auto& one) {
    auto found = records_.find(one.first);
    return found != records_.end() && found->second.actor == life::stopping
           && !found->second.unsaved;
  });
}

void partition_host::kept(partition_key key, epoch at) {
  if (has_state(key, at))
    update(key, [&](record& r) { state_of(r, at)->kept(); });
}

void partition_host::not_kept(partition_key key, epoch at) {
  if (!has_state(key, at))
    return;
  state_of(records_.at(key), at)->not_kept();
  unkept_.insert(key);
}

void partition_host::keep_again() {
  for (auto key : std::exchange(unkept_, {}))
    if (records_.count(key) != 0)
      update(key, [](record&) {});
}

bool partition_host::ready(partition_key key, epoch at) {
  bool starts = false;
  if (has_state(key, at))
    update(key, [&](record& r) {
      starts = mine(r) && r.now.stage == stage::starting
               && r.now.source == self_ && r.now.source_epoch == at;
      if (!starts)
        return;
      r.ready = r.now.epoch;
      state_of(r, at)->read_again(); // should it be needed after all
    });
  return starts;
}

void partition_host::unready(partition_key key, epoch at) {
  if (has_actor(key, at))
    update(key, [&](record& r) {
      set_life(key, r, life::none);
      r.ready = {};
    });
}

void partition_host::read(partition_key key, epoch at, state_on_disk found) {
  if (has_state(key, at) && state_of(records_.at(key), at)->awaits_disk())
    update(key,
           [&](record& r) { state_of(r, at)->disk_has(std::move(found)); });
}

bool partition_host::has_state(partition_key key, epoch at) const {
  auto i = records_.find(key);
  return i != records_.end()
         && (is_of(i->second.saved, at) || is_of(i->second.received, at));
}

bool partition_host::is_on_disk(partition_key key, epoch at) const {
  auto i = records_.find(key);
  return i != records_.end() && is_of(i->second.saved, at)
         && i->second.saved->is_on_disk();
}

void partition_host::state_arrived(node_id from, partition_key key, epoch at,
                                   partition_state state) {
  update(key, [&](record& r) {
    effects_.push_back(acknowledge_state{from, key, at});
    if (auto* same = state_of(r, at))
      same->arrived(std::move(state));
    else if (!r.received || r.received->epoch() < at)
      r.received = kept_state{at, std::move(state)};
  });
}

void partition_host::state_taken(node_id by, partition_key key, epoch at) {
  auto i = records_.find(key);
  if (i != records_.end() && is_of(i->second.saved, at))
    update(key, [&](record& r) { r.saved->taken(by); });
}

void partition_host::session_ended(node_id with) {
  std::vector<partition_key> again;
  for (auto& [key, r] : records_)
    for (auto* kept : {r.saved.get(), r.received.get()})
      if (kept && kept->lost_with(with))
        again.push_back(key);
  for (auto key : again)
    update(key, [](record&) {});
}

// Who waits for a state from there waits in vain: the leader looks for another
// copy, and says so if there is none.
void partition_host::lost(const std::vector<node_id>& nodes) {
  if (nodes.empty())
    return;
  std::vector<partition_key> vain;
  for (auto& [key, r] : records_)
    if (awaits_state(r)
        && std::binary_search(nodes.begin(), nodes.end(), r.now.source))
      vain.push_back(key);
  for (auto key : vain)
    update(key, [](record& r) {
      give_up(r, "the node that held the state is gone");
    });
}

// The leader gives it to who holds the state, or to another that may reach it.
void partition_host::give_up_states(boot_time now, boot_time limit) {
  std::vector<partition_key> late;
  for (auto& [key, one] : awaited_) {
    if (one.since == boot_time{0})
      one.since = now;
    if (now - one.since > limit)
      late.push_back(key);
  }
  for (auto key : late)
    update(key, [](record& r) {
      give_up(r, "its state has not come from node "
                     + std::to_string(r.now.source.value));
    });
}

// -- what follows from a record -----------------------------------------------

bool partition_host::awaits_state(const record& r) const {
  auto here = [&](const rare<kept_state>& kept) {
    return is_of(kept, r.now.source_epoch) && kept->is_usable();
  };
  return mine(r) && r.now.stage == stage::starting && r.actor == life::none
         && !r.has_failed() && r.now.source && r.now.source != self_
         && !here(r.saved) && !here(r.received);
}

void partition_host::fail(record& r, troupe::epoch at, std::string why,
                          bool unstarted) {
  r.failed = failed_start{at, std::move(why), unstarted};
}

void partition_host::give_up(record& r, std::string why) {
  fail(r, r.now.epoch, std::move(why), true);
}

static const char* text_of(partition_host::lack what) {
  switch (what) {
  case partition_host::lack::room:
    return "its node has too little room on its disk";
  case partition_host::lack::replicas:
    return "its node stops while too few keepers run";
  default:
    return "its node cannot read events that a keeper lacks";
  }
}

void partition_host::set_life(partition_key key, record& r, life next) {
  alive_ += (next != life::none) - (r.actor != life::none);
  r.actor = next;
  if (next == life::none) {
    r.killed = false;
    if (auto why = std::exchange(r.lacks, lack::none);
        why != lack::none && mine(r) && !r.has_failed())
      give_up(r, text_of(why));
  }
  if (next != life::stopping)
    r.unsaved = false;
  if (next == life::starting || next == life::stopping)
    watched_[key] = {next == life::starting};
  else if (!r.killed)
    watched_.erase(key);
}

void partition_host::had_no_lease(boot_time now, boot_time span) {
  for (auto& [key, one] : watched_)
    if (!one.told && one.since != boot_time{0} && !records_.at(key).killed)
      one.since = std::min(now, one.since + span);
}

auto partition_host::overruns(boot_time now, boot_time limit)
    -> std::vector<overrun> {
  std::vector<overrun> out;
  // While others start, one may just be waiting for a worker.
  constexpr int limits_max = 40;
  bool goes_on = std::exchange(any_started_, false);
  for (auto& [key, one] : preparing_)
    if (one.since == boot_time{0})
      one.since = now;
  for (auto& [key, one] : watched_) {
    if (one.since == boot_time{0})
      one.since = now;
    if (one.starts && goes_on && !one.told && one.excused < limits_max * limit)
      one.excused += now - std::exchange(one.since, now);
    if (!one.told && one.silent(now) > limit) {
      one.told = true;
      out.push_back({key, records_.at(key).epoch, one.since, one.starts});
    }
  }
  return out;
}

std::map<node_id, std::uint32_t>
partition_host::lingering(boot_time now, boot_time since) const {
  std::map<node_id, std::uint32_t> out;
  for (auto& [key, one] : preparing_)
    if (one.since != boot_time{0} && now - one.since >= since)
      ++out[records_.at(key).now.target];
  for (auto& [key, one] : watched_) {
    auto& r = records_.at(key);
    if (r.actor != life::stopping || one.since == boot_time{0}
        || now - one.since < since)
      continue;
    if (r.now.stage == stage::pausing)
      ++out[r.now.target];
    else if (r.now.stage == stage::starting && mine(r))
      ++out[self_]; // it was rolled back
  }
  return out;
}

std::vector<partition_key> partition_host::hanging(boot_time now,
                                                   boot_time limit) const {
  std::vector<partition_key> out;
  for (auto& [key, one] : watched_)
    if (one.since != boot_time{0} && one.silent(now) > limit)
      out.push_back(key);
  return out;
}

void partition_host::kill(partition_key key, record& r) {
  if (std::exchange(r.killed, true))
    return;
  if (auto& one = watched_[key]; one.starts)
    one = {};
  effects_.push_back(kill_actor{key, r.epoch});
}

kept_state* partition_host::state_of(record& r, epoch at) {
  if (is_of(r.saved, at))
    return r.saved.get();
  if (is_of(r.received, at))
    return r.received.get();
  return nullptr;
}

void partition_host::drive(partition_key key, record& r) {
  drive_actor(key, r);
  drive_preparation(key, r);
  if (drive_disk(key, r)) {
    fail_unreadable(r);
    drive_start(key, r);
    drive_state(key, r);
  }
  if (!awaits_state(r))
    awaited_.erase(key);
  else if (auto& one = awaited_[key]; one.epoch != r.now.epoch)
    one = {r.now.epoch};
}

// An actor that lives: does it still own the partition, and is it to stop?
void partition_host::drive_actor(partition_key key, record& r) {
  if (r.actor == life::none)
    return;
  auto& now = r.now;
  // The move was rolled back before the actor had stopped, or even heard of
  // it: it stops all the same, and then starts again from what it saved.
  bool rolled_back =
      mine(r) && now.source == self_ && now.source_epoch == r.epoch;
  if (!rolled_back && !(mine(r) && now.epoch == r.epoch)) {
    kill(key, r);
  } else if ((rolled_back || (now.stage == stage::pausing && !now.serves_at))
             && r.actor == life::running) {
    set_life(key, r, life::stopping);
    effects_.push_back(stop_actor{key, r.epoch});
  } else if (rolled_back && std::exchange(r.unsaved, false)) {
    effects_.push_back(continue_actor{key, r.epoch, now.epoch});
  }
}

void partition_host::drive_preparation(partition_key key, record& r) {
  bool runs = r.actor == life::running && !r.killed;
  if (runs && r.now.serves_at) {
    if (preparing_.try_emplace(key, preparation{r.now.serves_at}).second)
      effects_.push_back(
          prepare_stop{key, r.epoch, r.now.serves_at, r.now.target == self_});
  } else if (preparing_.erase(key) > 0 && runs) {
    effects_.push_back(cancel_stop{key, r.epoch});
  }
}

// No actor, and the map wants one here.
void partition_host::drive_start(partition_key key, record& r) {
  auto& now = r.now;
  if (retired_ || r.actor != life::none || !mine(r) || r.has_failed())
    return;
  if (now.stage == stage::pausing
      && (!r.saved || r.saved->epoch() < now.epoch)) {
    // Called off before it began. What it would have started from is passed
    // on; without it only the leader can say what comes next.
    return give_up(r, "moved again before it had started");
  }
  if (now.stage != stage::starting)
    return;
  partition_state state;
  bool ready = r.ready == now.epoch;
  if (now.source && !ready) {
    auto* found = state_of(r, now.source_epoch);
    if (found && found->is_usable()) {
      state = found->state();
    } else if (now.source == self_) {
      return give_up(r, "the state saved here is gone");
    } else {
      return; // on its way: the source sends it when it sees the same entry
    }
  }
  set_life(key, r, life::starting);
  r.epoch = now.epoch;
  effects_.push_back(start_actor{key, now.epoch, std::move(state), ready});
}

// The state of a partition that waits for somebody to mend something outlives
// this process, and may be what is mended: where its next owner gets it from.
// False: it is to be read there first.
bool partition_host::drive_disk(partition_key key, record& r) {
  auto& now = r.now;
  bool leaves = now.stage == stage::pausing && now.owner == self_;
  auto at = leaves ? now.epoch : now.source_epoch;
  bool has_yielded =
      r.has_failed() && r.failed->ahead; // this log lacks entries
  if (now.in_next_log && !leaves && mine(r) && r.actor == life::none
      && !has_yielded && !state_of(r, at))
    r.saved = kept_state::on_disk_alone(at);
  auto* kept = at ? state_of(r, at) : nullptr;
  if (!kept)
    return true;
  if ((now.quarantined || now.parked) && kept->ask_to_keep())
    effects_.push_back(keep_on_disk{key, at, kept->state()});
  bool used = leaves ? now.target != self_ && !now.in_next_log
                     : now.stage == stage::starting;
  if (!used || !kept->is_outdated() || r.ready == now.epoch)
    return true;
  bool here = leaves || now.source == self_;
  if (here && kept->ask_disk())
    effects_.push_back(read_from_disk{key, at, !leaves && mine(r)});
  return !here && !mine(r);
}

// Who is to start from what this node cannot read starts nowhere.
void partition_host::fail_unreadable(record& r) const {
  auto& now = r.now;
  bool waits = now.stage == stage::pausing && now.owner == self_;
  bool starts = now.stage == stage::starting && now.source == self_;
  auto from = waits ? now.epoch : now.source_epoch;
  if ((waits || starts) && is_of(r.saved, from) && r.saved->problem()
      && !r.has_failed())
    r.failed = failed_start{now.epoch, *r.saved->problem(), false, true};
}

// States that are kept for others, and when they may go.
void partition_host::drive_state(partition_key key, record& r) {
  auto& now = r.now;
  for (auto* kept : {r.saved.get(), r.received.get()}) {
    if (!kept)
      continue;
    node_id to;
    if (now.stage == stage::pausing && now.epoch == kept->epoch()
        && now.owner == self_ && !now.in_next_log)
      to = now.target;
    else if (now.stage == stage::starting && now.source == self_
             && now.source_epoch == kept->epoch())
      to = now.owner;
    if (to && to != self_ && kept->send_to(to))
      effects_.push_back(send_state{to, key, kept->epoch(), kept->state()});
    else if (to == self_ && now.stage == stage::pausing && kept->ask_to_keep())
      effects_.push_back(keep_on_disk{key, kept->epoch(), kept->state()});
  }
  if (auto last = saving_at_once_.find(key); last != saving_at_once_.end())
    if (auto* kept = state_of(r, last->second); kept && kept->ask_to_keep())
      effects_.push_back(keep_on_disk{key, kept->epoch(), kept->state()});
  for (auto* kept : {&r.saved, &r.received})
    if (*kept && now.stage == stage::running && now.epoch > (*kept)->epoch())
      drop(key, *kept);
}

void partition_host::drop(partition_key key, rare<kept_state>& kept) {
  if (kept && kept->may_be_on_disk())
    effects_.push_back(drop_from_disk{key, kept->epoch()});
  kept.reset();
}

} // namespace troupe
