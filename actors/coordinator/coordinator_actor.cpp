#include <troupe/actors/coordinator/coordinator_actor.hpp>

#include <algorithm>
#include <exception>

#include <caf/actor_cast.hpp>
#include <caf/scheduler/abstract_coordinator.hpp>

#include <troupe/actors/coordinator/stop_group.hpp>
#include <troupe/actors/error.hpp>
#include <troupe/actors/partition/partition_runtime.hpp>
#include <troupe/actors/replication/replication_driver.hpp>
#include <troupe/cluster/map/codec.hpp>

namespace troupe {

caf::actor coordinator_actor::find(partition_key key, epoch at) const {
  auto actor = actors_.get(key);
  return actor && partition_runtime::of(actor).epoch() == at ? actor : nullptr;
}

coordinator_actor::coordinator_actor(caf::actor_config& cfg,
                                     std::unique_ptr<node_core> core,
                                     coordinator_ports& ports, disk_port& disk,
                                     data_plane& plane, link::transport& links,
                                     coordinator_clock clock, bool own_threads)
    : caf::event_based_actor(cfg),
      core_(std::move(core)),
      neighbours_(core_->config().self, core_->config().settings.farewell),
      ports_(ports),
      disk_(disk),
      plane_(plane),
      links_(links),
      clock_(std::move(clock)),
      maker_(system(), own_threads),
      standbys_(
          {[this](partition_key key) { return stand_by(key); },
           [this](partition_key key, const caf::actor& who) {
             plane_.replication()->set_standby(key, {});
             dismiss(who);
           },
           [this](partition_key key) {
             return disk_.store().bytes(key) >= replication::chunk_bytes;
           }},
          std::max<std::size_t>(1, system().scheduler().num_workers() / 2)),
      replicas_(*core_, *plane.replication(),
                {std::bind_front(&coordinator_actor::confirm_owner, this),
                 std::bind_front(&coordinator_actor::abort_start, this)}) {
  // Without it the node would be a zombie: the process is to know.
  set_exception_handler([this](caf::scheduled_actor*, std::exception_ptr& x) {
    failure why{errc::wrong_state, "the coordinator failed", "report this"};
    try {
      std::rethrow_exception(x);
    } catch (const std::exception& e) {
      why.detail += std::string{": "} + e.what();
    } catch (...) {
    }
    ports_.stop_process(why);
    ports_.has_killed(shut_down()); // nobody else can end them
    return make_error(why);
  });
}

void coordinator_actor::on_exit() {
  plane_.partitions().report_to(nullptr);
  maker_.end();
  maker_.take();
  ordered_.clear();
  hosted_.clear(); // a timer may keep this object longer than its node
}

caf::behavior coordinator_actor::make_behavior() {
  plane_.partitions().report_to([me = caf::actor{this}](partition_report what) {
    caf::anon_send(me, std::move(what));
  });
  maker_.tell([me = caf::actor{this}] {
    caf::anon_send(me, coordinator_task{&coordinator_actor::take_made});
  });
  perform();
  return {
      [this](coordinator_tick tick) {
        if (tick.due != next_tick_)
          return; // there was one sooner
        auto late = std::max(boot_time{0}, begin() - next_tick_);
        next_tick_ = boot_time::max();
        plane_.tick();
        for (auto id : core_->findings().suspected)
          if (links_.is_acknowledged(id))
            core_->acknowledges(now(), id);
        core_->facts().loading = standbys_.loading();
        std::ranges::copy(disk_.store().loading(),
                          std::back_inserter(core_->facts().loading));
        ports_.measure_memory(*core_);
        report_load();
        replicas_.before_tick(now());
        core_->tick(now(), clock_.wall_ms());
        replicas_.after_tick(now());
        look_at_keys();
        drop_deleted_states();
        if (!core_->facts().memory.is_near_limit())
          standbys_.make_some(now());
        std::erase_if(dismissed_, [](auto& one) {
          return partition_runtime::of(one).is_gone();
        });
        perform();
        watch_handlers();
        let_go();
        ports_.ticked(*core_, late);
      },
      [this](coordinator_wake) { plan_tick(); },
      [this](frame_arrived& frame) {
        core_->receive(begin(), frame.from, frame.kind, frame.bytes);
        perform();
      },
      [this](session_over over) {
        core_->session_ended(now(), over.peer);
        perform();
      },
      [this](disk_done& done) {
        using kind = disk_done::kind;
        switch (done.what) {
        case kind::persisted:
          core_->persisted(begin(), done.number);
          break;
        case kind::snapshot_saved:
          core_->snapshot_saved(log_index{done.number});
          break;
        case kind::snapshot_stored:
          core_->snapshot_stored(now(), log_index{done.number});
          break;
        case kind::state_kept:
          core_->state_kept(now(), done.key, done.epoch);
          break;
        case kind::state_refused:
          core_->state_refused(now(), done.key, done.epoch);
          break;
        case kind::state_read:
          core_->state_read(now(), done.key, done.epoch, std::move(done.found));
        }
        perform();
      },
      [this](partition_report& report) { on_report(report); },
      [this](coordinator_task& task) {
        task.run(*this);
        perform();
      },
  };
}

// Before any partition starts.
void coordinator_actor::follow_releases_and_losses() {
  auto& map = core_->map();
  plane_.set_releases(core_->config().release, map.lowest_release());
  for (auto& [id, region] : map.regions())
    if (region.rewound_at != log_index{})
      follow_losses(region);
}

void coordinator_actor::follow_losses(const region_record& region) {
  if (auto* known = plane_.find(region.settings.name))
    known->rewound_at = region.rewound_at.value;
}

void coordinator_actor::perform() {
  plane_.clock().set_cluster_clock(core_->clock().offset()); // before any lease
  plane_.set_level(core_->map().level());
  if (core_->map().version() != plane_.stops().map_version())
    follow_releases_and_losses();
  for (auto effects = core_->take(); !effects.empty(); effects = core_->take())
    for (auto& effect : effects)
      std::visit([this](auto& x) { on(x); }, effect);
  joined_.reset();
  auto& map = core_->map();
  auto* self = map.node(core_->config().self);
  plane_.stops().follow_map(
      map.version(), self && self->intent == intent::restart, map.rests());
  plan_tick();
}

// The next one comes as late as the core and the plane allow. What just
// happened may be a reason for an earlier one.
void coordinator_actor::plan_tick() {
  auto t = now();
  if (auto begun = std::exchange(begun_, boot_time{0}); begun != boot_time{0}) {
    core_->took(t - begun);
    ports_.was_busy(t - begun);
  }
  boot_time tick = core_->config().settings.tick;
  if (next_tick_ != boot_time::max() && next_tick_ <= t + tick)
    return;
  auto wait = core_->rest(t);
  if (!plane_.rests() || !ports_.rests())
    wait = tick;
  if (t + wait >= next_tick_)
    return;
  next_tick_ = t + wait;
  delayed_send(this, wait, coordinator_tick{next_tick_});
}

// A planned move waits for a request for as long as `stop_deadline`, 10 s:
// nobody calls that work, and all that comes to the partition waits behind it.
void coordinator_actor::watch_handlers() {
  if (now() < watch_at_)
    return;
  watch_at_ = now() + std::chrono::seconds{1};
  auto limit = core_->config().settings.stop_deadline;
  auto found = handlers_at_work(limit);
  auto lasted = [](const long_handler& x) {
    return std::chrono::steady_clock::now() - x.since;
  };
  auto making = maker_.busy();
  if (making && lasted({nullptr, making->since}) > limit)
    found.push_back({nullptr, making->since});
  std::erase_if(hanging_, [&](told_handler& one) {
    if (std::find(found.begin(), found.end(), one.what) != found.end())
      return false;
    one.told.lasted = lasted(one.what);
    if (!one.told.region.empty())
      ports_.handler_hangs(one.told, false);
    return true;
  });
  auto note_key = [&](const told_handler& one) {
    if (one.key.region)
      plane_.meter().set_trouble({key_trouble::kind::hangs, one.key,
                                  one.what.key, 0, lasted(one.what)},
                                 std::chrono::seconds{2});
  };
  std::ranges::for_each(hanging_, note_key);
  for (auto& what : found) {
    if (std::any_of(hanging_.begin(), hanging_.end(),
                    [&](auto& one) { return one.what == what; }))
      continue;
    auto& one = hanging_.emplace_back(told_handler{what, {}});
    if (!what.who)
      one.told = {region_name(making->key.region), making->key.partition,
                  lasted(what), true};
    actors_.each([&](partition_key key, const caf::actor& actor) {
      if (&partition_runtime::of(actor) != what.who)
        return;
      one.told = {region_name(key.region), key.partition, lasted(what), false,
                  what.key};
      one.key = key;
      note_key(one);
    });
    if (!one.told.region.empty())
      ports_.handler_hangs(one.told, true);
  }
}

static bool lacks_durability(const hosted_region& ours,
                             const region_record& region) {
  return ours.state.choice != durability_choice::stated
         && region.is_durability_unstated;
}

void coordinator_actor::host(hosted_region region) {
  auto settings = region.settings;
  bool hosts = region.hosts;
  auto* known = core_->map().region(settings.name);
  region.context = caf::make_counted<const region_context>(
      &plane_, settings.name,
      known ? known->settings.keep_running : settings.keep_running,
      core_->config().settings.stop_deadline, region.on_exception,
      region.threads, settings.durable(), region.standby, region.api,
      region.state);
  auto choice = region.state.choice;
  region.context->lacks_durability = known && lacks_durability(region, *known);
  if (region.make) // each order has a copy, but not of the user's arguments
    region.make =
        [make = std::make_shared<partition_factory>(std::move(region.make))](
            caf::actor_system& sys, partition_context with) {
          return (*make)(sys, std::move(with));
        };
  if (settings.durable())
    plane_.sender().expect_durable();
  hosted_[settings.name] = std::move(region);
  if (known && known->settings.durable() && core_->joined())
    for (partition_id p = 0; p < known->partitions.size(); ++p)
      want_standby({known->id, p}, known->partitions[p]);
  core_->announce(std::move(settings), hosts, choice);
}

void coordinator_actor::command(
    proto::CommandRequest request,
    std::function<void(const proto::CommandReply&)> done) {
  auto id = core_->command(now(), std::move(request));
  waiting_[id] = std::move(done);
}

std::vector<caf::actor> coordinator_actor::shut_down() {
  standbys_.clear();
  auto out = std::exchange(dismissed_, {});
  auto kill = [&](partition_key key, const caf::actor& actor) {
    partition_runtime::of(actor).life.kill();
    plane_.receiver().close(key, partition_runtime::of(actor).epoch());
    out.push_back(actor);
  };
  actors_.each(kill);
  maker_.end(); // may take long
  for (auto& one : maker_.take())
    if (one.actor && one.epoch) {
      kill(one.key, one.actor);
    } else if (one.actor) {
      partition_runtime::of(one.actor).life.stand_down();
      out.push_back(one.actor);
    }
  actors_.clear();
  for (auto& [key, actor] : std::exchange(failed_, {}))
    partition_runtime::of(actor).life.abandon();
  quit();
  return out;
}

std::size_t coordinator_actor::actors() const {
  std::size_t count = 0;
  actors_.each([&](auto&&...) { ++count; });
  return count;
}

std::string coordinator_actor::region_name(region_id id) const {
  auto* region = core_->map().region(id);
  return region ? region->settings.name : std::string{};
}

// -- effects ------------------------------------------------------------------

void coordinator_actor::on(const persist& x) {
  disk_.perform(x);
}

void coordinator_actor::on(const save_snapshot& x) {
  disk_.perform(x);
}

void coordinator_actor::on(const store_snapshot& x) {
  disk_.perform(x);
}

void coordinator_actor::on(const send_frame& x) {
  std::string_view parts[] = {x.bytes};
  bool repeated = is_control(x.kind) && !is_said_once(x.kind);
  auto how =
      repeated ? link::frame_class::control : link::frame_class::reserved;
  links_.send(
      x.to, {how, static_cast<std::uint8_t>(x.kind), order_of(x.kind), parts});
}

void coordinator_actor::on(const owner_lost& x) {
  plane_.addresses().set_ended_starts(core_->map().ended_starts());
  plane_.streams().owner_lost(x.node, x.upto, x.at);
}

void coordinator_actor::on(const route_changed& x) {
  plane_.route_changed(x.key, x.to);
  auto* a = core_->map().find(x.key);
  plane_.blocklist().update(x.key, a);
  if (!a)
    return;
  auto& region = *core_->map().region(x.key.region);
  ports_.partition_changed(region, x.key.partition);
  replicas_.route_changed(x.key);
  if (region.settings.durable()) {
    abandon_failed(x.key);
    want_standby(x.key, *a);
  }
  auto at = core_->sought_on_disk(x.key);
  if (!at)
    return;
  if (disk_.has_state(x.key, region.settings.name, at))
    core_->state_found(x.key, at);
}

void coordinator_actor::confirm_owner(partition_key key, epoch at) {
  if (auto actor = find(key, at))
    partition_runtime::of(actor).journal()->output.confirm_owner();
}

void coordinator_actor::abort_start(partition_key key, epoch at,
                                    std::string reason) {
  if (auto actor = find(key, at))
    caf::anon_send(
        actor,
        caf::exit_msg{{}, make_error(errc::conflict, std::move(reason))});
}

void coordinator_actor::want_standby(partition_key key, const assignment& now) {
  auto here = hosted_.find(region_name(key.region));
  if (here == hosted_.end() || !here->second.make
      || !here->second.context->durable || !here->second.context->standby
      || now.owner == core_->config().self)
    return;
  core_->facts().standbys.insert(key.region);
  if (now.stage != stage::running)
    return;
  bool keeps = now.replicas && now.replicas->has(core_->config().self);
  standbys_.want(key, keeps);
  if (!keeps && ordered_.contains(key))
    maker_.cancel(key, {});
}

// Until then what it had recorded may still be kept, and be answered.
void coordinator_actor::abandon_failed(partition_key key) {
  auto one = failed_.find(key);
  if (one == failed_.end())
    return;
  auto* a = core_->map().find(key);
  auto& who = partition_runtime::of(one->second);
  if (a && a->stage != stage::unassigned && a->epoch == who.epoch())
    return;
  who.life.abandon();
  failed_.erase(one);
}

void coordinator_actor::on(const region_changed& x) {
  replicas_.region_changed(x.region);
  auto* region = core_->map().region(x.region);
  if (!region)
    return region_deleted(x.region);
  plane_.region_known(x.region, region->settings.name,
                      region->settings.partitions, region->settings.durable(),
                      region->growth);
  follow_losses(*region);
  if (region->settings.entities)
    wake_splitting(*region);
  if (auto here = hosted_.find(region->settings.name); here != hosted_.end()) {
    auto& context = *here->second.context;
    context.keep_running = region->settings.keep_running;
    context.lacks_durability = lacks_durability(here->second, *region);
  }
  ports_.region_changed(*region);
}

void coordinator_actor::relink() {
  links_.set_peers(neighbours_.update(now(), core_->map(), core_->joined()));
  let_go();
}

void coordinator_actor::let_go() {
  for (auto id : neighbours_.let_go(now()))
    links_.drop_peer(id);
}

void coordinator_actor::on(const nodes_changed&) {
  relink();
  std::vector<node_id> down;
  for (auto& [id, node] : core_->map().nodes())
    if (node.liveness == liveness::down)
      down.push_back(id);
  plane_.flow().set_down(down);
  plane_.addresses().set_ended_starts(core_->map().ended_starts());
  replicas_.nodes_changed();
  ports_.nodes_changed(*core_);
}

void coordinator_actor::on(const lease_extended& x) {
  plane_.clock().lease_extended(x.end);
}

void coordinator_actor::on(const happened& x) {
  if (x.view && !x.is_history)
    plane_.views().publish(*x.view, x.events);
  else if (auto count = x.view ? plane_.views().skip_to(*x.view) : 0)
    ports_.missed_events(count, x.view->seq());
  for (auto& event : x.events)
    x.is_history ? ports_.had_happened(event) : ports_.happened(event);
}

void coordinator_actor::on(const command_done& x) {
  auto i = waiting_.find(x.reply.id());
  if (i == waiting_.end())
    return ports_.command_done(x.reply);
  auto done = std::move(i->second);
  waiting_.erase(i);
  done(x.reply);
}

void coordinator_actor::on(const stop_process& x) {
  ports_.stop_process(x.why);
}

void coordinator_actor::depart(departure::goal what) {
  plane_.stops().leaves_within(plane_.now(), core_->config().settings.drain);
  core_->depart(what);
}

void coordinator_actor::on(const departing& x) {
  ports_.goes_on_leaving(x);
}

// -- partitions ---------------------------------------------------------------

void coordinator_actor::dismiss(const caf::actor& standby) {
  partition_runtime::of(standby).life.stand_down();
  dismissed_.push_back(standby);
}

void coordinator_actor::on(const start_actor& x) {
  auto standby = standbys_.take(x.key);
  if (standby)
    plane_.replication()->set_standby(x.key, {});
  if (!x.ready) { // it starts with what the disk or another node gave
    if (standby)
      dismiss(standby);
    return start(x);
  }
  if (!standby) // not any more
    return core_->state_unready(now(), x.key, x.epoch);
  partition_runtime::of(standby).life.take_over(x.epoch);
  actors_.set(x.key, std::move(standby));
}

// A restart waits for all of the node's handlers, which may ask each other.
void coordinator_actor::on(const prepare_stop& x) {
  auto group = x.is_restart ? restarting_.lock() : nullptr;
  if (!group)
    group = std::make_shared<stop_group>(plane_);
  if (x.is_restart)
    restarting_ = joined_ = group;
  group->add(x);
  if (auto actor = find(x.key, x.epoch))
    partition_runtime::of(actor).life.request_preparation(x.version,
                                                          x.is_restart, group);
}

void coordinator_actor::on(const cancel_stop& x) {
  if (auto actor = find(x.key, x.epoch))
    partition_runtime::of(actor).life.cancel_preparation();
}

void coordinator_actor::on(const stop_actor& x) {
  if (auto actor = x.at_once ? find(x.key, x.epoch) : nullptr)
    partition_runtime::of(actor).life.request_save();
  plane_.receiver().close(x.key, x.epoch);
}

void coordinator_actor::on(const continue_actor& x) {
  auto actor = find(x.key, x.from);
  if (!actor || !partition_runtime::of(actor).life.request_rollback(x.epoch))
    return; // it is about to report
  core_->actor_continues(now(), x.key, x.from, x.epoch);
}

void coordinator_actor::on(const kill_actor& x) {
  if (auto open = ordered_.find(x.key); open != ordered_.end()) {
    open->second.killed = x.epoch;
    maker_.cancel(x.key, x.epoch);
  }
  auto actor = find(x.key, x.epoch);
  if (!actor)
    return;
  partition_runtime::of(actor).life.kill();
  plane_.receiver().close(x.key,
                          x.epoch); // what still comes waits until it is gone
}

void coordinator_actor::on(const keep_on_disk& x) {
  disk_.perform(x, region_name(x.key.region));
}

void coordinator_actor::on(const drop_from_disk& x) {
  disk_.perform(x, region_name(x.key.region));
}

// What its last actor here recorded comes first.
void coordinator_actor::on(const read_from_disk& x) {
  if (disk_.log().last(x.key).index == 0)
    return disk_.perform(x, region_name(x.key.region));
  plane_.replication()->after_sync([me = caf::actor{this}, x] {
    caf::anon_send(
        me, coordinator_task{[x](coordinator_actor& self) { self.read(x); }});
  });
}

void coordinator_actor::read(const read_from_disk& x) {
  if (!standbys_.has(x.key) || !disk_.log().reaches(x.key, x.epoch)
      || !core_->state_ready(now(), x.key, x.epoch))
    disk_.perform(x, region_name(x.key.region));
}

// The events of messages before a failure stay. What those have said would be
// dropped once the map knows of it, so that waits for their disks.
bool coordinator_actor::puts_off(partition_report& failure,
                                 partition_runtime& of) {
  constexpr auto longest = std::chrono::seconds{1};
  constexpr auto step = std::chrono::milliseconds{2};
  if (!of.journal() || of.life.is_killed() || failure.put_off == longest / step
      || !of.journal()->may_release_more())
    return false;
  ++failure.put_off;
  ++put_off_;
  delayed_send(this, step, std::move(failure));
  return true;
}

// The other regions continue, and no partition is quarantined, so a corrected
// program starts without a command.
void coordinator_actor::refuse_region(const partition_report& refusal,
                                      partition_runtime& of) {
  auto actor = actors_.take(refusal.key);
  if (of.journal())
    of.life.abandon();
  auto& name = of.region().name;
  if (auto& here = hosted_.at(name); std::exchange(here.make, nullptr))
    plane_.listener().region_refused(name, refusal.why);
  core_->actor_unknown(now(), refusal.key, refusal.epoch);
}

void coordinator_actor::on_report(partition_report& report) {
  using kind = partition_report::kind;
  // An actor may fail before its maker has handed it over.
  if (auto open = ordered_.find(report.key); open != ordered_.end())
    return open->second.reports.push_back(std::move(report));
  put_off_ -= report.put_off > 0 ? 1 : 0;
  // A standby may have been told to take over when it had ended already.
  if (auto here = actors_.get(report.key); here && here.id() == report.actor)
    report.epoch = partition_runtime::of(here).epoch();
  auto actor = find(report.key, report.epoch);
  if (report.what == kind::loaded)
    return standbys_.loaded(report.key);
  if (!actor) {
    if (report.what == kind::behind && report.why.empty())
      standbys_.lost(report.key);
    else if (report.what == kind::behind || !report.epoch)
      standbys_.failed(report.key, now());
    return;
  }
  if (report.what == kind::started) {
    if (auto& started = partition_runtime::of(actor);
        started.can_wait()
        && core_->facts().awaiting.insert(report.key.region).second)
      plane_.find(started.region().name)->awaits = true;
    plane_.receiver().started(
        report.key, report.epoch,
        caf::actor_cast<caf::strong_actor_ptr>(std::move(actor)));
    ports_.measure_memory(*core_);
    core_->actor_started(now(), report.key, report.epoch);
  } else if (report.what == kind::prepared) {
    core_->actor_prepared(now(), report.key, report.version,
                          std::move(report.why));
  } else if (report.what == kind::unsaved) {
    core_->actor_unsaved(now(), report.key, report.epoch);
  } else if (report.what == kind::waits) {
    core_->actor_waits(now(), report.key);
  } else if (report.what == kind::split_ready) {
    advance_split(report);
  } else if (report.what == kind::behind) {
    actors_.take(report.key);
    core_->state_unready(now(), report.key, report.epoch);
  } else if (report.what == kind::refused) {
    refuse_region(report, partition_runtime::of(actor));
  } else if (report.what == kind::failed
             && puts_off(report, partition_runtime::of(actor))) {
    return;
  } else {
    actors_.take(report.key);
    if (report.what == kind::failed
        && partition_runtime::of(actor).region().durable) {
      failed_[report.key] = actor;
      abandon_failed(report.key);
    }
    if (report.what == kind::stopped)
      core_->actor_stopped(now(), report.key, report.epoch,
                           std::move(report.state));
    else
      core_->actor_failed(now(), report.key, report.epoch,
                          std::move(report.why));
  }
  perform();
}

} // namespace troupe
