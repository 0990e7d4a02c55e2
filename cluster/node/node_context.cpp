#include <troupe/cluster/node/node_context.hpp>

#include <troupe/cluster/raft/codec.hpp>
#include <troupe/proto/raft.pb.h>

namespace troupe {

static node_config with_fitted_times(node_config config) {
  config.settings = fitted(config.settings);
  return config;
}

static raft::settings raft_settings(const node_config& config) {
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
  out.eager_learners_max = 32;
  out.log_tail = times.keep_tail;
  return out;
}

node_context::node_context(node_config from, const raft::recovered& log)
    : config(with_fitted_times(std::move(from))),
      raft(raft_settings(config), log) {
}

bool node_context::joined() const {
  auto* self = map.node(config.self);
  return self && self->liveness == liveness::up
         && self->incarnation == config.started && !is_twin(*self);
}

// An old copy of a data directory repeats the number of an earlier start.
bool node_context::is_twin(const node_record& self) const {
  return self.incarnation == config.started && self.boot_id != 0
         && self.boot_id != config.boot_id;
}

void node_context::send_raft(const raft::message& message) {
  proto::RaftMessage out;
  raft::to_proto(message, out);
  if (auto* vote = std::get_if<raft::vote_reply>(&message.body)) {
    using std::chrono::microseconds;
    microseconds tick = config.settings.tick;
    out.mutable_vote_reply()->set_leader_ack_age_us(
        vote->leader_ack_age * static_cast<std::uint64_t>(tick.count()));
  }
  send(message.to, frame_kind::raft, out);
}

void node_context::local_event(boot_time now, proto::Event event) {
  event.set_seq(local_seq_++);
  event.set_local(true);
  event.set_time_ms(clock.time_us(now) / 1000);
  emit(happened{{std::move(event)}});
}

} // namespace troupe
