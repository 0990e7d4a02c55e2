// What nodes say to each other about themselves: heartbeats and their echoes,
// snapshots, replies.
#include <algorithm>

#include <troupe/cluster/node/node_core.hpp>
#include <troupe/cluster/raft/codec.hpp>
#include <troupe/proto/raft.pb.h>

namespace troupe {

namespace {

template <class Message>
std::optional<Message> parse(std::string_view bytes) {
  Message out;
  if (!out.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
    return std::nullopt;
  return out;
}

std::uint64_t us(boot_time x) {
  return static_cast<std::uint64_t>(x.count()) / 1000;
}

// What may be told for ever waits for a tick.
bool tells_any(const proto::Facts& x) {
  return !x.confirmed().empty() || !x.started().empty() || !x.failed().empty();
}

} // namespace

void node_core::send(node_id to, frame_kind kind,
                     const google::protobuf::MessageLite& message) {
  emit(send_frame{to, kind, message.SerializeAsString()});
}

void node_core::receive(boot_time now, node_id from, frame_kind kind,
                        std::string_view bytes) {
  count_ticks(now);
  bool sound = true;
  auto next = due::decisions;
  auto with = [&](auto message, auto f) {
    if (message)
      f(*message);
    else
      sound = false;
  };
  switch (kind) {
  case frame_kind::raft:
    with(parse<proto::RaftMessage>(bytes), [&](auto& m) {
      auto message = raft::from_proto(m);
      sound = message && message->from == from && message->to == config_.self;
      if (!sound)
        return;
      if (raft_.contradicts(*message))
        return emit(stop_process{
            {errc::data_directory,
             "the leader, " + map_.name_of(from)
                 + ", lacks entries that this node has applied: the nodes that "
                   "elected it run on earlier copies of their data directories",
             "stop all nodes, and recover from this node's directory with "
             "troupectl raft recover DIR; or discard the data that only this "
             "node has, and start it with an empty directory"}});
      // The voter's ticks may be longer or shorter than this node's.
      if (auto* vote = std::get_if<raft::vote_reply>(&message->body);
          vote && m.vote_reply().leader_ack_age_us() > 0)
        vote->leader_ack_age =
            m.vote_reply().leader_ack_age_us() / us(config_.settings.tick);
      // An offer is only good with the bytes of its snapshot at hand.
      auto* offer = std::get_if<raft::snapshot_offer>(&message->body);
      bool beat = std::holds_alternative<raft::heartbeat>(message->body);
      if (!offer || snapshot_receiver_.find(offer->meta.index))
        raft_.receive(std::move(*message));
      if (beat && lease_.due_with_beat(now))
        heartbeat(now);
      if (!raft_.pursues())
        next = due::raft;
    });
    break;
  case frame_kind::heartbeat:
    with(parse<proto::Heartbeat>(bytes), [&](auto& m) {
      on(now, from, m);
      if (!m.last() && !tells_any(m.facts()))
        next = due::raft;
    });
    break;
  case frame_kind::echo:
    with(parse<proto::Echo>(bytes), [&](auto& m) { on(now, m); });
    break;
  case frame_kind::command:
    with(parse<proto::CommandRequest>(bytes),
         [&](auto& m) { on(now, from, m); });
    break;
  case frame_kind::command_reply:
    with(parse<proto::CommandReply>(bytes), [&](auto& m) { on(now, m); });
    break;
  case frame_kind::snapshot_chunk:
    with(parse<proto::SnapshotChunk>(bytes), [&](auto& m) {
      auto progress = snapshot_receiver_.add(m, now);
      if (!progress)
        return;
      if (progress->whole) {
        emit(store_snapshot{progress->whole->meta, progress->whole->bytes});
        return; // acknowledged when it is durable
      }
      proto::SnapshotTaken taken;
      taken.set_index(m.meta().index());
      taken.set_next_offset(progress->next);
      send(from, frame_kind::snapshot_taken, taken);
    });
    break;
  case frame_kind::snapshot_taken:
    with(parse<proto::SnapshotTaken>(bytes), [&](auto& m) {
      auto whole =
          snapshot_sender_.taken(from, log_index{m.index()}, m.next_offset());
      if (whole) {
        if (auto offer = raft_.offer_snapshot(from, *whole))
          send_raft(*offer);
        raft_.snapshot_sent(from, true, whole->index);
      } else if (auto chunk =
                     snapshot_sender_.chunk(from, leadership_.term, now)) {
        send(from, frame_kind::snapshot_chunk, *chunk);
      }
    });
    break;
  case frame_kind::state:
  case frame_kind::state_piece:
    with(parse<proto::State>(bytes), [&](auto& m) {
      sound = state_receiver::sound(m);
      if (sound && !arrived(from, m))
        next = due::raft;
    });
    break;
  case frame_kind::state_taken:
    with(parse<proto::StateTaken>(bytes), [&](auto& m) {
      partition_key key{region_id{m.region()}, m.partition()};
      send(from, state_sender_.taken(from, m));
      if (m.next_offset() == 0)
        host_.state_taken(from, key, epoch{m.epoch()});
      else
        next = due::raft;
    });
    break;
  default:
    sound = false;
  }
  if (!sound)
    ++malformed_;
  pump(now, next);
}

void node_core::snapshot_stored(boot_time now, log_index at) {
  snapshot_receiver_.stored(at);
  auto* whole = snapshot_receiver_.find(at);
  if (whole && leadership_.leader) {
    proto::SnapshotTaken taken;
    taken.set_index(at.value);
    taken.set_next_offset(whole->bytes->size());
    send(leadership_.leader, frame_kind::snapshot_taken, taken);
  }
  pump(now);
}

// -- leases -------------------------------------------------------------------

void node_core::add_memory(proto::Facts& facts) const {
  if (memory_.limit == 0)
    return;
  auto& memory = *facts.mutable_memory();
  memory.set_used(memory_.used);
  memory.set_limit(memory_.limit);
  memory.set_partitions(host_.running());
}

void node_core::heartbeat(boot_time now) {
  if (!leadership_.leader)
    return;
  proto::Heartbeat beat;
  beat.set_level(map_level_newest);
  beat.set_incarnation(config_.started.value);
  beat.set_sent_ns(now.count());
  clock_.write(*beat.mutable_clock());
  // Before that it has not looked for what is on its disk; who begins nothing
  // more does nothing about what it learns.
  if (looked_ && !retired_)
    beat.set_applied(applied().value);
  // Leases wait until the leader has read them, each time.
  constexpr std::uint32_t repeated_max = 4096;
  *beat.mutable_facts() = host_.next_facts(
      std::min(config_.settings.heartbeat_facts_max, repeated_max));
  for (auto& [to, partitions] : host_.lingering(now, std::chrono::seconds{1}))
    (*beat.mutable_facts()->mutable_lingering())[to.value] = partitions;
  auto name = [](proto::PartitionRow& row, partition_key key) {
    row.set_region(key.region.value);
    row.set_partition(key.partition);
  };
  for (auto key : host_.hanging(now, config_.settings.stop_deadline))
    name(*beat.mutable_facts()->add_hanging(), key);
  for (auto region : standbys_)
    beat.mutable_facts()->add_standbys(region.value);
  for (auto key : loading_)
    name(*beat.mutable_facts()->add_loading(), key);
  beat.mutable_facts()->set_copies(copies_);
  beat.mutable_facts()->set_repairs(repairs_);
  add_memory(*beat.mutable_facts());
  beat.mutable_facts()->set_little_room(little_room_);
  beat.mutable_facts()->set_full(now < full_until_);
  for (auto id : slow_disks_)
    beat.mutable_facts()->add_slow_disks(id.value);
  for (auto& one : remnants_)
    *beat.mutable_facts()->add_remnants() = one;
  to_proto(own_outages(now), *beat.mutable_facts()->mutable_outages());
  if (tells_any(beat.facts()))
    lease_.tells_news();
  beat.set_last(retired_);
  if (auto load = std::exchange(load_, std::nullopt))
    *beat.mutable_load() = std::move(*load);
  for (auto& [region, fingerprint] : keys_)
    (*beat.mutable_keys())[region.value] = fingerprint;
  if (leadership_.leader == config_.self)
    on(now, config_.self, beat);
  else
    send(leadership_.leader, frame_kind::heartbeat, beat);
}

// A heartbeat repeats all that there is to say: much of it waits for a tick.
bool node_core::says_little() const {
  constexpr std::size_t told_at_once_max = 1024;
  return host_.facts_open() <= told_at_once_max;
}

void node_core::tell_news(boot_time now) {
  if (!says_little())
    lease_.hurry();
  else if (lease_.due_with_news(now))
    heartbeat(now);
}

void node_core::on(boot_time now, node_id from, const proto::Heartbeat& beat) {
  if (leadership_.role != raft::role::leader)
    return;
  clock_.heard(now, from, beat);
  if (!leadership_.caught_up)
    return;
  if (!clock_.offset())
    clock_.decide(now, members().voters, map_);
  auto* node = map_.node(from);
  auto started = incarnation{beat.incarnation()};
  if (!node || node->incarnation != started)
    return;
  if (still_.has(from, now) && !beat.last())
    return; // it is as good as silent
  // Who waits for it: a node that tells something, one that has just found this
  // leader, and one whose lease is short.
  bool soon = tells_any(beat.facts()) || !coordinator_.has_heard(from)
              || node->lease < 10 * config_.settings.heartbeat;
  coordinator_.heard(now, from, started, log_index{beat.applied()},
                     beat.facts(), map_);
  coordinator_.reads(from, std::max(1u, beat.level()));
  if (beat.has_load())
    coordinator_.measured(now, from, beat.load(), map_);
  named_keys::fingerprints keys;
  for (auto& [region, fingerprint] : beat.keys())
    keys[region_id{region}] = fingerprint;
  coordinator_.names_keys(from, std::move(keys));
  if (beat.last())
    coordinator_.released(from);
  else if (node->liveness == liveness::up) {
    echoes_.arrived(
        {from, started, boot_time{beat.sent_ns()}, raft_.last(), soon});
    echo();
  }
}

void node_core::retire(boot_time now) {
  if (host_.alive() > 0)
    return;
  retired_ = true;
  host_.retire();
  heartbeat(now);
  pump(now);
}

// Starts the round that the waiting heartbeats need, if none is under way.
void node_core::echo() {
  if (!echoes_.wants_round())
    return;
  if (auto round = raft_.start_round())
    echoes_.round_started(*round);
}

void node_core::on(boot_time now, const proto::Echo& echo) {
  if (echo.incarnation() != config_.started.value)
    return;
  if (leadership_.role != raft::role::leader || !clock_.offset())
    clock_.follow(now, echo);
  if (lease_.echoed(boot_time{echo.sent_ns()}, log_index{echo.last_index()},
                    applied()))
    emit(lease_extended{lease_.end()});
  if (leadership_.role != raft::role::leader) {
    missed_.clear();
    for (auto id : echo.suspected())
      missed_.push_back(node_id{id});
    outages_ = from_proto(echo.outages());
    full_nodes_.clear();
    for (auto id : echo.full())
      full_nodes_.push_back(node_id{id});
    other_keys_.clear();
    for (auto& one : echo.other_keys())
      other_keys_[region_id{one.region()}].push_back(node_id{one.node()});
  }
  if (says_little() && lease_.due_with_echo(now))
    heartbeat(now);
}

} // namespace troupe
