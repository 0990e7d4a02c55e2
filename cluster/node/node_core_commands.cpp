// What a node asks of the leader, announces, and hears from its partitions.
#include <algorithm>
#include <array>

#include <troupe/cluster/node/node_core.hpp>
#include <troupe/cluster/text.hpp>
#include <troupe/proto/raft.pb.h>

namespace troupe {

namespace {

constexpr boot_time announce_every = std::chrono::milliseconds{200};
constexpr boot_time command_patience = std::chrono::seconds{10};

// What this node says of itself will never be taken.
bool is_final(errc code) {
  return code == errc::conflict || code == errc::foreign_node
         || code == errc::unknown_node;
}

// It changes nothing, so any leader may be asked, and asked again.
bool only_shows(const proto::CommandRequest& x) {
  return x.has_load() || (x.has_plan() && !x.plan().apply());
}

// What it does may not be made good again.
bool is_grave(const proto::CommandRequest& x) {
  auto& what = x.map();
  return x.has_move() || x.has_forget() || what.has_assign()
         || what.has_configure_region() || what.has_delete_region()
         || what.has_raise_level() || what.has_remove_node();
}

} // namespace

// -- commands -----------------------------------------------------------------

std::uint64_t node_core::ask(boot_time now, proto::CommandRequest request) {
  auto id = next_command_++;
  request.set_id(id);
  commands_[id] = {std::move(request), now + command_patience, {}, false};
  return id;
}

std::uint64_t node_core::command(boot_time now, proto::CommandRequest request) {
  auto id = ask(now, std::move(request));
  expire_commands(now); // a leader without a lease shows no plan
  send_commands(now);
  pump(now);
  return id;
}

// Sends what has not been sent to the present leader. What an earlier leader
// got may have happened: it is not said twice, unless that is harmless.
void node_core::send_commands(boot_time now) {
  if (!leadership_.leader)
    return;
  bool here = leadership_.leader == config_.self;
  if (here && !leadership_.caught_up)
    return;
  for (auto& [id, one] : commands_) {
    if (one.sent_to)
      continue;
    one.sent_to = leadership_.leader;
    if (here)
      take_command(now, {config_.self, id}, one.request);
    else
      send(leadership_.leader, frame_kind::command, one.request);
  }
}

void node_core::expire_commands(boot_time now) {
  std::vector<proto::CommandReply> over;
  for (auto& [id, one] : commands_) {
    bool shows = only_shows(one.request);
    bool leader_gone = one.sent_to && one.sent_to != leadership_.leader;
    if (shows && leader_gone)
      one.sent_to = {};
    bool waits = shows || one.own || !leader_gone;
    auto end = shows ? std::min(one.deadline, lease_.end()) : one.deadline;
    // A later leader may come with nodes that the asker took for lost.
    if (!leadership_.leader && !one.own && is_grave(one.request))
      end = std::min(end, unled_since_ + 3 * config_.settings.election_max);
    if (waits && now < end)
      continue;
    auto& reply = over.emplace_back();
    reply.set_id(id);
    if (shows) {
      reply.set_waiting_for("a quorum");
    } else if (one.sent_to) {
      reply.set_code(static_cast<std::uint32_t>(errc::outcome_unknown));
      reply.set_detail(leader_gone ? "the leader was lost before it answered"
                                   : "the leader has not responded");
      reply.set_hint(may_still_hold);
    } else {
      reply.set_code(static_cast<std::uint32_t>(errc::no_quorum));
      reply.set_detail("no leader was elected in time");
      reply.set_hint(
          "start the unreachable voters: troupectl health names them");
    }
  }
  for (auto& reply : over)
    on(now, reply);
}

void node_core::on(boot_time now, node_id from,
                   const proto::CommandRequest& request) {
  if (leadership_.role == raft::role::leader && leadership_.caught_up) {
    // It would be lost again: it comes back once it hears what became of it.
    auto* node = map_.node(from);
    if (request.map().has_node_up() && node
        && request.map().node_up().incarnation() == node->incarnation.value
        && still_.has(from, now))
      return;
    take_command(now, {from, request.id()}, request);
    return;
  }
  proto::CommandReply reply;
  reply.set_id(request.id());
  reply.set_code(static_cast<std::uint32_t>(errc::not_leader));
  reply.set_node(leadership_.leader.value); // whom to ask
  send(from, frame_kind::command_reply, reply);
}

// A leader learns late that it has lost its majority. What it has logged until
// then may hold any time later, when all is otherwise. [INV-COORD-12]
void node_core::take_command(boot_time now, command_origin from,
                             const proto::CommandRequest& request) {
  if (is_grave(request))
    held_.push_back({from, request, raft_.start_round().value_or(no_round)});
  else
    coordinator_.request(now, from, request, map_);
}

bool node_core::release_commands(boot_time now, std::uint64_t round) {
  bool any = false;
  for (; !held_.empty() && held_.front().round <= round; any = true) {
    coordinator_.request(now, held_.front().from, held_.front().request, map_);
    held_.pop_front();
  }
  return any;
}

void node_core::answer(const command_answer& one) {
  if (one.to.node == config_.self)
    on(boot_time{0}, one.reply);
  else
    send(one.to.node, frame_kind::command_reply, one.reply);
}

void node_core::on(boot_time now, const proto::CommandReply& reply) {
  auto code = static_cast<errc>(reply.code());
  auto i = commands_.find(reply.id());
  if (i == commands_.end()) {
    if (code == errc::not_leader && reply.node() != 0)
      knock_at_ = node_id{reply.node()};
    if (reply.id() == knock_id_ && is_final(code))
      emit(stop_process{{code, reply.detail(), reply.hint()}});
    return;
  }
  if (code == errc::not_leader) {
    i->second.sent_to = {}; // refused before it began: ask the next leader
    return;
  }
  auto one = std::move(i->second);
  commands_.erase(i);
  if (departure_ && departure_->answered(reply))
    return;
  if (!one.own) {
    emit(command_done{reply});
    return;
  }
  auto& said = one.request.map();
  if (!is_final(code))
    return;
  failure why{code, reply.detail(), reply.hint()};
  auto tell = [&](const std::string& region) {
    proto::Event event;
    event.set_kind(proto::EVENT_KIND_REFUSED);
    event.set_region(region);
    event.set_text(why.detail);
    local_event(now, std::move(event));
  };
  if (said.has_raise_level()) { // others may be upgraded, or come back
    // A leader that is new asks again, and nodes may be about to start.
    constexpr boot_time patience = std::chrono::seconds{10};
    if (level_refused_ == boot_time{0})
      level_refused_ = now;
    if (now - level_refused_ < patience)
      return;
    level_refused_ = now + std::chrono::minutes{1};
    for (auto& [name, region] : announced_)
      if (map_.level() < region.settings.level())
        tell(name);
    return;
  }
  if (said.has_announce_region()) {
    auto& name = said.announce_region().settings().name();
    announced_[name].refused = true;
    tell(name);
  }
  emit(stop_process{std::move(why)});
}

// -- announcements ------------------------------------------------------------

void node_core::announce(region_settings settings, bool hosts) {
  auto name = settings.name;
  announced_[name] = {std::move(settings), hosts, false};
  all_announced_ = false;
  // With the next tick: a program names many in a row, and all are said.
  announce_at_ = boot_time{0};
}

std::vector<std::string> node_core::unannounced() const {
  std::vector<std::string> out;
  if (all_announced_) // it is asked with each tick
    return out;
  for (auto& [name, one] : announced_)
    if (auto* region = map_.region(name);
        !one.refused
        && (!region || (one.hosts && !region->has_host(config_.self))))
      out.push_back(name);
  all_announced_ = out.empty();
  return out;
}

proto::CommandRequest node_core::node_up() const {
  proto::CommandRequest what;
  what.set_level(map_level_newest);
  for (auto& [name, one] : announced_)
    if (!one.stray)
      to_proto(one.settings, *what.add_regions());
  auto& up = *what.mutable_map()->mutable_node_up();
  up.set_node(config_.self.value);
  up.set_incarnation(config_.started.value);
  up.set_boot_id(config_.boot_id);
  up.set_address(config_.address);
  up.set_http_address(config_.http_address);
  for (auto& role : config_.roles)
    up.add_roles(role);
  to_proto(config_.labels, *up.mutable_labels());
  up.set_weight(config_.weight);
  up.set_version(config_.version);
  auto& times = config_.settings;
  up.set_lease_ms(static_cast<std::uint64_t>(times.lease.count()));
  up.set_margin_ms(static_cast<std::uint64_t>(times.margin.count()));
  up.set_keeps_disk(config_.keeps_disk);
  up.set_reserved(config_.reserved);
  return what;
}

// A node that had left is no member of the raft group, so no leader speaks to
// it, nor to one that was cut off for so long that another has its name. It
// tells one node after the other that it is up, and whom these name.
void node_core::knock() {
  auto all = heard_of_;
  for (auto& [id, node] : map_.nodes())
    all.insert(id);
  if (all.empty())
    return;
  auto next = all.upper_bound(knocked_);
  knocked_ = knock_at_           ? std::exchange(knock_at_, node_id{})
             : next == all.end() ? *all.begin()
                                 : *next;
  if (knocked_ == config_.self)
    return;
  auto request = node_up();
  request.set_id(knock_id_);
  send(knocked_, frame_kind::command, request);
}

// Says what the map does not show yet: that this node is up, and its regions.
void node_core::announce_all(boot_time now) {
  if (retired_ || (announce_at_ != boot_time{0} && now < announce_at_))
    return;
  announce_at_ = now + announce_every;
  if (!leadership_.leader) {
    if (!joined() || now >= lease_.end())
      knock();
    return;
  }
  std::erase_if(commands_, [](auto& kv) { return kv.second.own; });
  auto say = [&](proto::CommandRequest request) {
    auto id = next_command_++;
    request.set_id(id);
    commands_[id] = {std::move(request), now + command_patience, {}, true};
  };
  auto* self = map_.node(config_.self);
  bool left = self && self->incarnation == config_.started
              && (self->liveness == liveness::left
                  || (self->liveness == liveness::down && departure_
                      && departure_->asks()));
  if (left && !departure_)
    return knock(); // it was forgotten, and is there after all
  if (left)
    return; // let go: what is left to do is to stop
  // The map was raised to a level that has them since this node came.
  bool unsaid = joined()
                && ((map_.level() >= 2 && self->lease != config_.settings.lease)
                    || (map_.level() >= map_level_wishes
                        && self->reserved != config_.reserved));
  if (!joined() || unsaid || self->http_address != config_.http_address
      || self->address != config_.address)
    say(node_up());
  if (joined()) {
    heard_of_.clear();
    auto needs = config_.reserved ? map_level_wishes : 1;
    for (auto& [name, one] : announced_) {
      auto* region = map_.region(name);
      bool hosts = region && region->has_host(config_.self);
      bool same = region && region->agrees(one.settings, map_.level());
      if (same && !one.hosts)
        one.of = region->id;
      if ((same && hosts == one.hosts) || one.refused)
        continue;
      needs = std::max(needs, one.settings.level());
      if (map_.level() < one.settings.level())
        continue;
      proto::CommandRequest what;
      auto& cmd = *what.mutable_map()->mutable_announce_region();
      cmd.set_node(config_.self.value);
      cmd.set_incarnation(config_.started.value);
      to_proto(one.settings, *cmd.mutable_settings());
      cmd.set_hosts(one.hosts);
      what.set_of_region(one.of.value);
      say(std::move(what));
    }
    if (map_.level() < needs) {
      proto::CommandRequest what;
      what.mutable_map()->mutable_raise_level()->set_level(map_level_newest);
      say(std::move(what));
    }
  }
  send_commands(now);
}

// What was said of a deleted region would make it again.
void node_core::forget_deleted(boot_time now) {
  auto is_gone = [&](auto& kv) {
    return kv.second.of && map_.is_deleted(kv.second.of);
  };
  if (std::erase_if(announced_, is_gone) > 0)
    std::erase_if(commands_, [](auto& kv) { return kv.second.own; });
  std::erase_if(degraded_, [&](auto& kv) {
    if (map_.is_deleted(kv.first))
      tell_degraded(now, kv.first, proto::EVENT_KIND_RESTORED, "taken away");
    return map_.is_deleted(kv.first);
  });
}

// -- partitions ---------------------------------------------------------------

void node_core::actor_started(boot_time now, partition_key key, epoch at) {
  host_.started(key, at);
  pump(now);
}

void node_core::actor_stopped(boot_time now, partition_key key, epoch at,
                              std::optional<partition_state> state) {
  auto* region = map_.region(key.region);
  if (state && region && region->settings.durable())
    host_.stopped_with_log(key, at);
  else
    host_.stopped(key, at, std::move(state));
  pump(now);
}

void node_core::actor_failed(boot_time now, partition_key key, epoch at,
                             const std::string& why) {
  host_.failed(key, at, for_people(why)); // it goes into the map
  pump(now);
}

// The map has to know, or it would be given such partitions again and again.
void node_core::actor_unknown(boot_time now, partition_key key, epoch at) {
  auto* region = map_.region(key.region);
  auto name = region ? region->settings.name : std::string{};
  // An older leader would copy the field into the log.
  auto how = map_.level() >= map_level_unhosted
                 ? partition_host::end::unhosted
                 : partition_host::end::unstarted;
  host_.failed(key, at, "this node does not host region '" + name + "'", how);
  auto said = announced_.find(name);
  if (region && (said == announced_.end() || said->second.hosts)) {
    announced_[name] = {region->settings, false, false, true, key.region};
    announce_at_ = boot_time{0};
    announce_all(now);
  }
  pump(now);
}

void node_core::actor_unsaved(boot_time now, partition_key key, epoch at) {
  host_.unsaved(key, at);
  pump(now);
}

void node_core::actor_continues(boot_time now, partition_key key, epoch from,
                                epoch at) {
  host_.continues(key, from, at);
  pump(now);
}

void node_core::state_kept(boot_time now, partition_key key, epoch at) {
  --states_open_;
  host_.kept(key, at);
  pump(now);
}

// One without an owner is no reason to give others away.
void node_core::state_refused(boot_time now, partition_key key, epoch at) {
  --states_open_;
  if (auto* a = map_.find(key); a && a->stage == stage::unassigned)
    host_.not_kept(key, at);
  else
    ++states_refused_;
  pump(now);
}

void node_core::state_found(partition_key key, epoch at) {
  host_.recovered(key, at);
  if (auto* a = map_.find(key)) // of the snapshot on this disk
    host_.learn(key, *a);
}

bool node_core::state_ready(boot_time now, partition_key key, epoch at) {
  bool starts = host_.ready(key, at);
  pump(now);
  return starts;
}

void node_core::state_unready(boot_time now, partition_key key, epoch at) {
  host_.unready(key, at);
  pump(now);
}

void node_core::state_read(boot_time now, partition_key key, epoch at,
                           state_on_disk found) {
  if (!found.problem.empty()) // it goes into the map
    found.problem = assignment::unreadable_prefix + map_.name_of(config_.self)
                    + " cannot be read: " + for_people(found.problem);
  host_.read(key, at, std::move(found));
  pump(now);
}

void node_core::session_ended(boot_time now, node_id with) {
  farewells_.erase(with);
  host_.session_ended(with);
  raft_.restarted(with);
  // Commands may be lost with it. Only what changes nothing is asked again; the
  // answer to others comes soon, if at all.
  for (auto& [id, one] : commands_)
    if (one.sent_to == with && only_shows(one.request))
      one.sent_to = {};
    else if (one.sent_to == with && !one.own)
      one.deadline = std::min(one.deadline, now + std::chrono::seconds{1});
  pump(now);
}

// A handler that does not return cannot be ended; the event names it. What
// then comes is the region's choice: the leader knows of `wait` and `fence`,
// `exit` is done here. [L6]
void node_core::watch_handlers(boot_time now) {
  host_.give_up_states(now, config_.settings.move_step);
  auto closed = std::max(std::exchange(handlers_watched_, now),
                         lease_.end() - config_.settings.handler_budget);
  if (closed < now)
    host_.had_no_lease(now, now - closed);
  auto limit = config_.settings.stop_deadline + config_.settings.move_step;
  for (auto& one : host_.overruns(now, limit)) {
    auto* region = map_.region(one.key.region);
    auto policy = region ? region->settings.overrun : overrun_policy::wait;
    proto::Event event;
    event.set_kind(proto::EVENT_KIND_OVERRUN);
    event.set_node(config_.self.value);
    event.set_node_name(map_.name_of(config_.self));
    event.set_region(region ? region->settings.name : "");
    event.set_has_partition(true);
    event.set_partition(one.key.partition);
    event.set_epoch(one.epoch.value);
    event.set_cause(std::string{to_string(policy)});
    event.set_duration_us(
        static_cast<std::uint64_t>((now - one.since).count() / 1000));
    event.set_text(std::string{"a handler has not returned since the partition "
                               "was told to "}
                   + (one.starts ? "start" : "stop"));
    auto name = event.region() + "/" + std::to_string(one.key.partition);
    local_event(now, std::move(event));
    if (policy == overrun_policy::exit)
      emit(stop_process{{errc::overrun,
                         "partition " + name + " does not "
                             + (one.starts ? "start" : "stop")
                             + ": its handler has not returned",
                         "look for a blocking call in the handler"}});
  }
}

void node_core::tell_degraded(boot_time now, region_id id,
                              proto::EventKind kind, const char* cause) {
  auto& one = degraded_.at(id);
  proto::Event event;
  event.set_kind(kind);
  event.set_node(config_.self.value);
  event.set_node_name(map_.name_of(config_.self));
  event.set_region(one.region);
  event.set_cause(cause);
  event.set_duration_us(
      static_cast<std::uint64_t>((now - one.since).count() / 1000));
  local_event(now, std::move(event));
}

// Regions that run on without a lease: said when it begins, again when it has
// lasted, and when it is over.
void node_core::watch_lease(boot_time now) {
  constexpr std::array<std::pair<boot_time, const char*>, 3> alerts{{
      {boot_time{0}, "notice"},
      {std::chrono::seconds{10}, "warning"},
      {std::chrono::minutes{1}, "critical"},
  }};
  bool over = lease_.end() != boot_time{0} && now >= lease_.end();
  auto runs_on = [&](const region_record& region) {
    return over && region.settings.keep_running
           && std::any_of(region.partitions.begin(), region.partitions.end(),
                          [&](auto& a) {
                            return a.owner == config_.self
                                   && a.owner_incarnation == config_.started;
                          });
  };
  if (!over && degraded_.empty())
    return;
  for (auto& [id, region] : map_.regions()) {
    auto i = degraded_.find(id);
    if (!runs_on(region)) {
      if (i == degraded_.end())
        continue;
      tell_degraded(now, id, proto::EVENT_KIND_RESTORED,
                    over ? "taken away" : "lease again");
      degraded_.erase(i);
      continue;
    }
    if (i == degraded_.end())
      i = degraded_.emplace(id, degradation{lease_.end(), region.settings.name})
              .first;
    auto& one = i->second;
    if (one.alerts < alerts.size()
        && now - one.since >= alerts[one.alerts].first)
      tell_degraded(now, id, proto::EVENT_KIND_DEGRADED,
                    alerts[one.alerts++].second);
  }
}

} // namespace troupe
