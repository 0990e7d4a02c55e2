#include <troupe/cluster/coordinator/replica_ahead.hpp>
#include <troupe/cluster/node/node_core.hpp>
#include <troupe/cluster/raft/codec.hpp>
#include <troupe/cluster/text.hpp>

namespace troupe {

void node_core::receive(boot_time now, node_id from, frame_kind kind,
                        std::string_view bytes) {
  count_ticks(now);
  pump(now, dispatch(now, from, kind, bytes));
}

auto node_core::dispatch(boot_time now, node_id from, frame_kind kind,
                         std::string_view bytes) -> due {
  auto is = [&](frame_kind expected, google::protobuf::MessageLite& message) {
    return kind == expected
           && message.ParseFromArray(bytes.data(),
                                     static_cast<int>(bytes.size()));
  };
  auto decide_if = [](bool is_news) {
    return is_news ? due::decisions : due::raft;
  };
  if (proto::RaftMessage m; is(frame_kind::raft, m) && on(now, from, m))
    return decide_if(node_.raft.pursues());
  if (proto::Heartbeat m; is(frame_kind::heartbeat, m)) {
    leader_.on(now, from, m);
    return decide_if(m.last() || tells_any(m.facts()));
  }
  if (proto::State m;
      (is(frame_kind::state, m) || is(frame_kind::state_piece, m))
      && state_receiver::sound(m))
    return decide_if(states_.arrived(from, m));
  if (proto::StateTaken m; is(frame_kind::state_taken, m))
    return decide_if(states_.acknowledged(from, m));
  if (proto::Echo echo; is(frame_kind::echo, echo))
    reporter_.on(now, echo);
  else if (proto::CommandRequest request; is(frame_kind::command, request))
    leader_.on(now, from, request);
  else if (proto::CommandReply reply; is(frame_kind::command_reply, reply))
    on(now, reply);
  else if (proto::SnapshotChunk chunk; is(frame_kind::snapshot_chunk, chunk))
    snapshots_.on(now, from, chunk);
  else if (proto::SnapshotTaken taken; is(frame_kind::snapshot_taken, taken))
    snapshots_.on(now, from, taken);
  else if (proto::LinkCheck check; is(frame_kind::link_check, check))
    leader_.on(now, std::move(check));
  else
    ++malformed_;
  return due::decisions;
}

// False: the message is malformed.
bool node_core::on(boot_time now, node_id from, const proto::RaftMessage& m) {
  auto message = raft::from_proto(m);
  if (!message || message->from != from || message->to != node_.self())
    return false;
  if (node_.raft.contradicts(*message)) {
    node_.emit(stop_process{
        {errc::data_directory,
         "the leader, " + node_.map.name_of(from)
             + ", lacks entries that this node has applied: the nodes that "
               "elected it run on earlier copies of their data directories",
         "stop all nodes, and recover from this node's directory with "
         "troupectl raft recover DIR; or discard the data that only this "
         "node has, and start it with an empty directory"}});
    return true;
  }
  // The voter's ticks may be longer or shorter than this node's.
  if (auto* vote = std::get_if<raft::vote_reply>(&message->body);
      vote && m.vote_reply().leader_ack_age_us() > 0)
    vote->leader_ack_age =
        m.vote_reply().leader_ack_age_us()
        / std::chrono::microseconds{node_.settings().tick}.count();
  // An offer is only good with the bytes of its snapshot at hand.
  auto* offer = std::get_if<raft::snapshot_offer>(&message->body);
  bool beat = std::holds_alternative<raft::heartbeat>(message->body);
  if (!offer || snapshots_.received(offer->meta.index))
    node_.raft.receive(std::move(*message));
  if (beat && node_.lease.due_with_beat(now))
    reporter_.heartbeat(now);
  return true;
}

void node_core::on(boot_time now, const proto::CommandReply& reply) {
  if (!commands_.awaits(reply.id()))
    announcer_.knock_answered(reply);
  else if (auto announcement = commands_.finish(reply))
    announcer_.answered(now, *announcement, reply);
}

void node_core::session_ended(boot_time now, node_id with) {
  applier_.session_ended(with);
  node_.host.session_ended(with);
  node_.raft.restarted(with);
  commands_.session_ended(now, with);
  pump(now);
}

void node_core::snapshot_stored(boot_time now, log_index at) {
  snapshots_.snapshot_stored(at);
  pump(now);
}

std::uint64_t node_core::command(boot_time now, proto::CommandRequest request) {
  auto id = ask(now, std::move(request));
  commands_.expire_commands(now); // a leader without a lease shows no plan
  commands_.send_commands(now);
  pump(now);
  return id;
}

void node_core::retire(boot_time now) {
  if (node_.host.alive() > 0)
    return;
  node_.is_retired = true;
  node_.host.retire();
  reporter_.heartbeat(now);
  pump(now);
}

void node_core::save_at_once() {
  for (auto& [id, region] : node_.map.regions())
    for (partition_id p = 0; p < region.partitions.size(); ++p)
      if (!region.settings.durable()
          && region.partitions[p].owner == node_.self())
        node_.host.save_at_once({id, p});
}

// -- partitions ---------------------------------------------------------------

void node_core::actor_started(boot_time now, partition_key key, epoch at) {
  node_.host.started(key, at);
  pump(now);
}

void node_core::actor_stopped(boot_time now, partition_key key, epoch at,
                              std::optional<partition_state> state) {
  auto* region = node_.map.region(key.region);
  if (state && region && region->settings.durable())
    node_.host.stopped_with_log(key, at);
  else
    node_.host.stopped(key, at, std::move(state));
  pump(now);
}

void node_core::actor_failed(boot_time now, partition_key key, epoch at,
                             const std::string& why) {
  node_.host.failed(key, at, for_people(why)); // it goes into the map
  pump(now);
}

// The map has to know, or it would be given such partitions again and again.
void node_core::actor_unknown(boot_time now, partition_key key, epoch at) {
  auto* region = node_.map.region(key.region);
  auto name = region ? region->settings.name : std::string{};
  node_.host.failed(key, at, "this node does not host region '" + name + "'",
                    partition_host::end::unhosted);
  if (region)
    announcer_.renounce(now, *region);
  pump(now);
}

void node_core::actor_prepared(boot_time now, partition_key key,
                               log_index version, std::string busy_with) {
  node_.host.prepared(key, version, std::move(busy_with));
  pump(now);
}

void node_core::actor_unsaved(boot_time now, partition_key key, epoch at) {
  node_.host.unsaved(key, at);
  pump(now);
}

void node_core::actor_continues(boot_time now, partition_key key, epoch from,
                                epoch at) {
  node_.host.continues(key, from, at);
  pump(now);
}

void node_core::state_kept(boot_time now, partition_key key, epoch at) {
  states_.state_kept(key, at);
  pump(now);
}

void node_core::state_refused(boot_time now, partition_key key, epoch at) {
  states_.state_refused(key, at);
  pump(now);
}

void node_core::state_found(partition_key key, epoch at) {
  node_.host.recovered(key, at);
  if (auto* a = node_.map.find(key)) // of the snapshot on this disk
    node_.host.learn(key, *a);
}

bool node_core::state_ready(boot_time now, partition_key key, epoch at) {
  bool starts = node_.host.ready(key, at);
  pump(now);
  return starts;
}

void node_core::state_unready(boot_time now, partition_key key, epoch at) {
  node_.host.unready(key, at);
  pump(now);
}

void node_core::state_read(boot_time now, partition_key key, epoch at,
                           state_on_disk found) {
  if (!found.problem.empty()) // it goes into the map
    found.problem = assignment::unreadable_prefix
                    + node_.map.name_of(node_.self())
                    + " cannot be read: " + for_people(found.problem);
  node_.host.read(key, at, std::move(found));
  pump(now);
}

void node_core::gives_way(boot_time now, partition_key key, epoch at,
                          node_id replica) {
  node_.host.gives_way(key, at, replica,
                       node_.map.name_of(replica)
                           + std::string{replica_ahead_suffix});
  pump(now);
}

epoch node_core::sought_on_disk(partition_key key) const {
  auto* a = node_.map.find(key);
  bool returns = a && a->awaits_restart() && a->owner == node_.self()
                 && a->owner_incarnation < node_.config.started;
  bool gives =
      a
      && (a->stage == stage::unassigned
          || (a->stage == stage::starting && a->source == node_.self()));
  auto at = returns ? a->epoch : gives ? a->source_epoch : epoch{};
  return node_.host.has_state(key, at) ? epoch{} : at;
}

} // namespace troupe
