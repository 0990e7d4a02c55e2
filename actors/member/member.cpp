#include <troupe/actors/member/member.hpp>

#include <troupe/actors/router/router.hpp>
#include <troupe/actors/scheduling/job_batch.hpp>

namespace troupe {

member::member(caf::actor_system& sys, plane_listener& listener)
    : system_(sys),
      plane_(std::make_shared<data_plane>(sys, listener, make_router)) {
  plane_->set_asks(asks_);
  plane_->set_subscriptions(subscriptions_);
}

member::~member() {
  plane_->lifetime()->close();
}

const node_core& member::start(const surroundings& in, node_config config,
                               node_recovered found, link::identity self,
                               std::vector<link::peer_address> first) {
  replication_.emplace(replication::replication_driver::dependencies{
      {config.self, config.started, config.settings.unkept_bytes_max},
      in.disk.log(),
      in.disk.store(),
      in.links,
      in.clock.now,
      in.saves_at_once,
      config.settings.call_delay_max});
  plane_->attach({config.self,
                  config.settings,
                  in.clock.now,
                  config.started,
                  in.clock.wall_ms,
                  config.seed,
                  {self.cluster.begin(), self.cluster.end()}},
                 in.links, &*replication_);
  self.node = config.self;
  self.incarnation = config.started;
  self.boot = config.boot_id;
  self.name = config.name;
  self.address = config.address;
  {
    std::lock_guard guard{mutex_};
    early_mail_.emplace();
  }
  in.links.set_identity(self);
  std::erase_if(first, [&](auto& one) { return one.id == self.node; });
  in.links.set_peers(first);
  auto core = std::make_unique<node_core>(std::move(config), std::move(found),
                                          in.clock.now());
  auto& out = *core;
  std::lock_guard guard{mutex_};
  auto spawn = [&](auto how) {
    return system_.spawn<coordinator_actor, how()>(std::move(core), in.process,
                                                   in.disk, *plane_, in.links,
                                                   in.clock, in.own_thread);
  };
  using caf::spawn_options;
  coordinator_ =
      in.own_thread
          ? spawn(std::integral_constant<spawn_options, caf::detached>{})
          : spawn(
              std::integral_constant<spawn_options, caf::no_spawn_options>{});
  for (auto& message : *early_mail_)
    caf::anon_send(coordinator_, std::move(message));
  early_mail_.reset();
  return out;
}

region_plane& member::host(const hosted_region& region) {
  auto& out = plane_->region(region.settings.name, region.settings.partitions);
  if (region.only)
    out.only = *region.only;
  if (region.hosts || region.api)
    out.api = region.api;
  post([region](coordinator_actor& self) { self.host(region); });
  return out;
}

entities::entity_service& member::add_entities(
    const std::function<
        std::unique_ptr<entities::entity_service>(caf::actor_system&)>& make) {
  std::lock_guard guard{mutex_};
  if (!entity_owner_) {
    entity_owner_ = make(system_);
    entities_ = entity_owner_.get();
  }
  return *entity_owner_;
}

caf::actor member::end() {
  if (replication_)
    replication_->stop();
  asks_.stop();
  subscriptions_.stop();
  if (auto* service = entities())
    service->stop();
  return take_coordinator();
}

caf::actor member::take_coordinator() {
  std::lock_guard guard{mutex_};
  return std::exchange(coordinator_, nullptr);
}

void member::on_frame(node_id peer, std::uint8_t kind, std::string_view payload,
                      job_batch* ctx) {
  auto what = static_cast<frame_kind>(kind);
  if ((is_control(what) && what != frame_kind::clock) || is_of_state(what))
    tell(frame_arrived{peer, what, std::string{payload}});
  else if (is_of_events(what))
    replication_->receive(peer, what, payload, ctx);
  else
    plane_->receive(peer, sessions_.of(peer), what, payload, ctx);
}

void member::on_connected(const link::identity& peer) {
  sessions_.set(peer.node, peer.incarnation);
  plane_->peers().connected(peer.node, peer.incarnation);
  plane_->streams().connected(peer.node, peer.incarnation);
  replication_->connected(peer.node);
  post([id = peer.node, start = peer.incarnation](coordinator_actor& self) {
    self.is_at_least(id, start);
    self.core().reachable(id);
  });
}

void member::on_disconnected(node_id peer) {
  plane_->peers().disconnected(peer);
  post([peer](coordinator_actor& self) { self.core().unreachable(peer); });
}

void member::on_session_ended(const link::session_end& end) {
  plane_->streams().session_ended(end);
  replication_->session_ended(end.peer);
  tell(session_over{end.peer});
  if (end.reason == link::end_reason::goodbye)
    post([id = end.peer, gone = end.incarnation](coordinator_actor& self) {
      self.is_at_least(id, incarnation{gone.value + 1});
      if (self.core().map().node(id) && !self.core().joined())
        self.relink();
    });
}

} // namespace troupe
