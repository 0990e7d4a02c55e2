// Time and raft: what comes in, and what leaves.
#include <troupe/cluster/node/node_core.hpp>

#include <algorithm>
#include <set>

#include <troupe/cluster/assert.hpp>
#include <troupe/cluster/raft/codec.hpp>
#include <troupe/proto/raft.pb.h>

namespace troupe {

namespace {

node_config with_fitted_times(node_config config) {
  config.settings = fitted(config.settings);
  return config;
}

raft::settings raft_settings(const node_config& config) {
  raft::settings out;
  auto& times = config.settings;
  out.self = config.self;
  out.seed = config.seed;
  out.election_ticks =
      static_cast<std::uint32_t>(times.election_min / times.tick);
  out.heartbeat_ticks =
      static_cast<std::uint32_t>(times.heartbeat / times.tick);
  out.disk_ticks_max = 3 * out.election_ticks;
  out.forward_proposals = false;
  out.log_tail = times.keep_tail;
  return out;
}

} // namespace

node_core::node_core(node_config config, node_recovered disk, boot_time now)
    : config_(with_fitted_times(std::move(config))),
      raft_(raft_settings(config_), disk.log),
      map_(config_.settings.event_history),
      coordinator_(config_.settings, config_.strategies),
      host_(config_.self, config_.started),
      lease_(config_.settings),
      clock_(config_.self, 2 * config_.settings.lease, config_.last_time_ms),
      still_(config_.settings),
      state_sender_(std::min(config_.settings.state_piece_bytes,
                             config_.settings.frame_bytes_max / 2),
                    config_.settings.state_window_bytes),
      started_at_(now),
      unled_since_(now),
      counted_(now),
      next_tick_(now + config_.settings.tick),
      next_command_(config_.boot_id | 1),
      knock_id_(next_command_++) {
  clock_.set_own(now, config_.time_ms);
  if (disk.snapshot)
    restore(now, disk.log.snapshot, *disk.snapshot);
  pump(now);
}

void node_core::tick(boot_time now, std::uint64_t time_ms) {
  clock_.set_own(now, time_ms);
  count_ticks(now);
  counted_ += std::max(boot_time{0}, now - next_tick_);
  notice_pause(now);
  next_tick_ = now + config_.settings.tick;
  for (auto to : snapshot_sender_.late(now))
    if (auto chunk = snapshot_sender_.chunk(to, leadership_.term, now))
      send(to, frame_kind::snapshot_chunk, *chunk);
  for (auto& [to, at] : snapshot_sender_.give_up(now))
    raft_.snapshot_sent(to, false, at);
  for (auto i = farewells_.begin(); i != farewells_.end();) {
    if (now < i->second.until) {
      ++i;
      continue;
    }
    emit(i->second.then);
    i = farewells_.erase(i);
  }
  forget_transfers();
  watch_handlers(now);
  watch_lease(now);
  watch_disks(now);
  give_up_starts_without_room(now);
  watch_stranded(now);
  announce_all(now);
  give_up_stuck(now);
  if (departure_)
    if (auto step = departure_->tick(now, *this))
      emit(std::move(*step));
  send_commands(now);
  expire_commands(now);
  if (std::exchange(beat_, false) ? lease_.due_with_beat(now) : lease_.due(now))
    heartbeat(now);
  if (now >= keep_again_) {
    keep_again_ = now + std::chrono::seconds{10};
    host_.keep_again();
  }
  bool leads = leadership_.role == raft::role::leader;
  if (leads) {
    clock_.decide(now, members().voters, map_);
    look_at_logs(now);
    other_keys_ = coordinator_.other_keys(now, map_);
    outages_ = coordinator_.outages();
    full_nodes_ = coordinator_.full_nodes();
  }
  if (!leadership_.leader) { // then nobody says who is up
    outages_.clear();
    full_nodes_.clear();
    unlinked_.clear();
  }
  if (leads || !leadership_.leader)
    missed_.clear();
  if (leads)
    for (auto& [id, node] : map_.nodes())
      if (node.liveness == liveness::up && id != config_.self
          && coordinator_.suspected(id, now, map_))
        missed_.push_back(id);
  pump(now);
}

// A laptop has slept, or the host of all nodes has: those who are waited for
// may have stood still too.
void node_core::notice_pause(boot_time now) {
  auto span = now - std::max(next_tick_, woke_at_.value_or(next_tick_));
  if (span <= long_pause())
    return;
  woke_at_ = now;
  coordinator_.stood_still(now, span);
  if (departure_)
    departure_->stood_still(now, span);
}

void node_core::look_at_logs(boot_time now) {
  auto status = raft_.status();
  for (auto& [id, has] : status.matches)
    if (id != config_.self)
      still_.look(now, id, has, status.commit, snapshot_sender_.moved_at(id));
  still_.forget_others(now);
}

// Raft counts ticks: those of the time that passed, but for that by which a
// tick came late. Who did not run for a while counts nobody as silent. The
// leader's beat takes along what waits for a round.
void node_core::count_ticks(boot_time now) {
  boot_time tick = config_.settings.tick;
  auto before = raft_.round();
  for (; counted_ + tick <= std::min(now, next_tick_); counted_ += tick)
    raft_.tick();
  if (raft_.round() <= before)
    return;
  beat_ = true;
  echoes_.beat(raft_.round());
}

boot_time node_core::rest(boot_time now) {
  boot_time tick = config_.settings.tick;
  next_tick_ = now + tick;
  if (is_quiet(now)) {
    // A heartbeat goes with the leader's beat, if one comes in time.
    auto heartbeat = lease_.due_at() + config_.settings.heartbeat;
    auto raft = counted_ + raft_.next_due_tick() * tick;
    next_tick_ = std::max(next_tick_, std::min(heartbeat, raft));
  }
  return next_tick_ - now;
}

// Nothing is under way that a tick could take further.
bool node_core::is_quiet(boot_time now) const {
  bool leads = leadership_.role == raft::role::leader;
  return joined() && leadership_.leader && now < lease_.end() && !departure_
         && !proposed_ && !saving_ && !installing_ && states_open_ == 0
         && commands_.empty() && farewells_.empty() && degraded_.empty()
         && announce_at_ != boot_time{0} && !host_.is_busy()
         && !(leads && (!missed_.empty() || coordinator_.is_busy()));
}

// Works off all that has become due, until nothing is. Decisions look at all
// nodes: most frames of a large cluster give no reason for one, and what became
// due otherwise waits for the next tick.
void node_core::pump(boot_time now, due what) {
  bool decide = what == due::decisions;
  for (bool again = true; again;) {
    do {
      decide = drain_raft(now) || decide;
      if (std::exchange(decide, false)) {
        change_members(now);
        propose(now);
      }
    } while (raft_.ready());
    for (auto& one : coordinator_.take_answers())
      answer(one);
    perform_host();
    bool news = host_.has_news();
    auto facts = host_.take_news();
    again = news && leadership_.leader == config_.self;
    if (again) {
      add_memory(facts);
      coordinator_.told(config_.self, facts, map_);
      decide = true;
    } else if (news)
      tell_news(now);
  }
}

// -- raft ---------------------------------------------------------------------

// True: the map or the leader is another one, or a command has come.
bool node_core::drain_raft(boot_time now) {
  bool changed = false;
  while (raft_.ready()) {
    auto out = raft_.take();
    changed = changed || !out.leadership.empty() || !out.committed.empty();
    for (auto& next : out.leadership)
      lead(now, next);
    for (auto& message : out.now)
      send_raft(message);
    if (out.persist) {
      if (out.persist->install) {
        auto* whole = snapshot_receiver_.find(out.persist->install->index);
        TROUPE_ASSERT(whole, "snapshot {} is installed but not here",
                      out.persist->install->index);
        installing_ = whole->bytes;
      }
      emit(persist{std::move(*out.persist)});
    }
    for (auto& wanted : out.snapshots) {
      if (!saving_bytes_ || saving_meta_.index < wanted.at_least || saving_)
        take_snapshot();
      snapshot_sender_.begin(wanted.to, saving_meta_, saving_bytes_);
      if (auto chunk = snapshot_sender_.chunk(wanted.to, leadership_.term, now))
        send(wanted.to, frame_kind::snapshot_chunk, *chunk);
    }
    if (!out.committed.empty())
      apply(now, out.committed);
    if (out.confirmed_round) {
      for (auto& e : echoes_.confirmed(*out.confirmed_round)) {
        if (!clock_.offset())
          break; // no lease without the time [INV-TIME-2]
        proto::Echo reply;
        reply.set_cluster_time_us(
            static_cast<std::int64_t>(time_at(now, *clock_.offset())));
        reply.set_sent_ns(e.sent.count());
        reply.set_last_index(e.last_index.value);
        reply.set_incarnation(e.started.value);
        for (auto id : missed_)
          reply.add_suspected(id.value);
        for (auto& [region, nodes] : other_keys_)
          for (auto id : nodes) {
            auto& other = *reply.add_other_keys();
            other.set_region(region.value);
            other.set_node(id.value);
          }
        for (auto id : full_nodes_)
          reply.add_full(id.value);
        to_proto(outages_, *reply.mutable_outages());
        if (e.to == config_.self)
          on(now, reply);
        else
          send(e.to, frame_kind::echo, reply);
      }
      echo();
      changed = release_commands(now, *out.confirmed_round) || changed;
    }
  }
  return changed;
}

void node_core::send_raft(const raft::message& message) {
  proto::RaftMessage out;
  raft::to_proto(message, out);
  if (auto* vote = std::get_if<raft::vote_reply>(&message.body)) {
    using std::chrono::microseconds;
    microseconds tick = config_.settings.tick;
    out.mutable_vote_reply()->set_leader_ack_age_us(
        vote->leader_ack_age * static_cast<std::uint64_t>(tick.count()));
  }
  send(message.to, frame_kind::raft, out);
}

void node_core::persisted(boot_time now, std::uint64_t batch) {
  if (auto meta = raft_.persisted(batch))
    restore(now, *meta, *std::exchange(installing_, nullptr));
  pump(now, due::raft);
}

void node_core::lead(boot_time now, const raft::leadership& next) {
  bool led = leadership_.role == raft::role::leader;
  bool leads = next.role == raft::role::leader;
  bool new_leader = next.leader != leadership_.leader;
  bool began =
      leads && next.caught_up
      && !(led && leadership_.caught_up && leadership_.term == next.term);
  if (leads && (!led || leadership_.term != next.term)) {
    auto age = static_cast<std::int64_t>(next.leader_ack_age)
               * boot_time{config_.settings.tick};
    led_from_ = now > age ? now - age : boot_time{0};
  }
  if (new_leader)
    unled_since_ = now;
  leadership_ = next;
  if (led && !leads) {
    if (proposed_)
      coordinator_.failed(std::exchange(proposed_, std::nullopt)->what,
                          errc::outcome_unknown);
    coordinator_.retire();
    release_commands(now, no_round); // which it refuses
    echoes_.clear();
    snapshot_sender_.clear();
    clock_.forget_others();
  }
  if (began) {
    echoes_.clear();
    still_.clear();
    coordinator_.lead(now, led_from_, map_);
  }
  if (new_leader && next.leader) {
    lease_.hurry();
    announce_at_ = boot_time{0};
    leader_told_ = false;
    tell_leader(now);
  }
  if (began || (new_leader && next.leader))
    send_commands(now);
}

// A node that has just started may hear of a leader before its map names it.
void node_core::tell_leader(boot_time now) {
  if (leader_told_ || !map_.node(leadership_.leader))
    return;
  leader_told_ = true;
  proto::Event event;
  event.set_kind(proto::EVENT_KIND_LEADER_CHANGED);
  event.set_node(leadership_.leader.value);
  event.set_node_name(map_.name_of(leadership_.leader));
  event.set_text("term " + std::to_string(leadership_.term.value));
  local_event(now, std::move(event));
}

// Each try is with the next voter: the last one may be dead, or not reach the
// others.
bool node_core::hand_over() {
  auto voters = members().voters;
  std::rotate(voters.begin(), std::ranges::upper_bound(voters, offered_to_),
              voters.end());
  for (auto id : voters) {
    auto* node = map_.node(id);
    if (id != config_.self && node && node->liveness == liveness::up
        && node->intent == intent::none && !coordinator_.leaving().count(id)
        && raft_.transfer(id)) {
      offered_to_ = id;
      return true;
    }
  }
  return false;
}

void node_core::propose(boot_time now) {
  if (proposed_ || leadership_.role != raft::role::leader
      || !leadership_.caught_up)
    return;
  notice_pause(now); // a frame may come before a tick
  auto next = coordinator_.next(now, clock_.time_us(now), map_, members());
  if (!next)
    return;
  auto bytes =
      std::make_shared<const std::string>(next->entry.SerializeAsString());
  auto placed = raft_.propose({bytes});
  if (!placed)
    coordinator_.failed(*next, errc::no_quorum);
  else
    proposed_ = in_flight{std::move(*next), placed.term, placed.index};
}

// It looks at all nodes, and at what they host. Where there are many, a small
// part of the leader's time is enough for that.
void node_core::change_members(boot_time now) {
  if (leadership_.role != raft::role::leader || !leadership_.caught_up
      || now < next_members_)
    return;
  // That a majority stays without it was seen with these voters.
  if (proposed_
      && std::ranges::any_of(proposed_->what.entry.commands(),
                             &proto::MapCommand::has_node_down))
    return;
  auto status = raft_.status();
  std::set<node_id> caught_up;
  for (auto& [id, match] : status.matches)
    if (match.value + 100 >= status.commit.value
        && !coordinator_.suspected(id, now, map_))
      caught_up.insert(id);
  std::set<node_id> silent;
  for (auto id : members().voters)
    if (id != config_.self && coordinator_.suspected(id, now, map_))
      silent.insert(id);
  auto change = next_member_change(map_, members(), config_.self, caught_up,
                                   coordinator_.leaving(), silent,
                                   coordinator_.is_settled(now));
  raft_.pursue(change);
  if (change)
    return;
  next_members_ = now
                  + (map_.nodes().size() + map_.regions().size()) / 64
                        * std::chrono::milliseconds{1};
  // Nothing is proposed while it tries: so seldom, and with all in reach.
  auto in_reach = [&](node_id id) {
    return id == config_.self || caught_up.contains(id);
  };
  if (now >= next_hand_over_ && std::ranges::all_of(members().voters, in_reach)
      && is_one_too_many(map_, members(), config_.self, coordinator_.leaving(),
                         coordinator_.is_settled(now))
      && hand_over())
    next_hand_over_ = now + 20 * config_.settings.election_max;
}

bool node_core::joined() const {
  auto* self = map_.node(config_.self);
  return self && self->liveness == liveness::up
         && self->incarnation == config_.started && !is_twin(*self);
}

// An earlier copy of a data directory counts up to a start that has been.
bool node_core::is_twin(const node_record& self) const {
  return self.incarnation == config_.started && self.boot_id != 0
         && self.boot_id != config_.boot_id;
}

epoch node_core::sought_on_disk(partition_key key) const {
  auto* a = map_.find(key);
  bool returns = a && a->awaits_restart() && a->owner == config_.self
                 && a->owner_incarnation < config_.started;
  bool gives =
      a
      && (a->stage == stage::unassigned
          || (a->stage == stage::starting && a->source == config_.self));
  auto at = returns ? a->epoch : gives ? a->source_epoch : epoch{};
  return host_.has_state(key, at) ? epoch{} : at;
}

void node_core::local_event(boot_time now, proto::Event event) {
  event.set_seq(local_seq_++);
  event.set_local(true);
  event.set_time_ms(clock_.time_us(now) / 1000);
  emit(happened{{std::move(event)}});
}

std::vector<node_effect> node_core::take() {
  looked_ = routing_;
  return std::exchange(effects_, {});
}

} // namespace troupe
