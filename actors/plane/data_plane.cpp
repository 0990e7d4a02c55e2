#include <troupe/actors/plane/data_plane.hpp>

#include <caf/actor_system.hpp>

#include <troupe/actors/plain_actor.hpp>
#include <troupe/actors/plane/endpoint/reply_gate.hpp>
#include <troupe/actors/plane/slots/slot_env.hpp>
#include <troupe/actors/scheduling/actor_timers.hpp>

namespace troupe {

data_plane::data_plane(caf::actor_system& sys, plane_listener& listener,
                       router_factory* make_router)
    : plane_node(sys, listener), make_router_(make_router) {
  slots_.sender = &streams_;
  slots_.receiver = &receiver_;
  for (auto& one : gates_)
    one = make_plain_actor<reply_gate>(sys);
}

void data_plane::attach(config cfg, link::transport& links,
                        replication::replication_driver* replication) {
  replication_ = replication;
  config_ = std::move(cfg);
  last_turn_ = hash_of(std::to_string(config_.self.value) + ' '
                       + std::to_string(config_.started.value) + ' '
                       + std::to_string(config_.seed))
               | 1;
  flow().start();
  links_.store(&links, std::memory_order_release);
}

void data_plane::stop() {
  stopped_.store(true);
  streams_.stop();
}

// The actor system waits for all actors, including those that a partition
// holds.
void data_plane::end() {
  flow().end();
  views_.end();
  clock().end();
  for (auto* one : regions().all()) {
    auto* router = caf::actor_cast<caf::monitorable_actor*>(one->router);
    router->cleanup(caf::exit_reason::user_shutdown, nullptr);
    if (timers_) // timeouts keep their senders alive
      timers_->cancel_timeouts(router);
  }
}

void data_plane::tick() {
  auto time = now();
  clock().tick(time);
  flow().tick(time);
  slots_.tick(time);
  streams_.fail_lost_tickets();
  peers_.tick(time);
}

// -- regions ------------------------------------------------------------------

region_plane& data_plane::region(const std::string& name,
                                 std::uint32_t partitions) {
  auto& found = regions().find_or_add(
      name, partitions, [this](auto& x) { return make_router_(*this, x); });
  resize(found, partitions, is_attached());
  return found;
}

void data_plane::region_known(region_id id, const std::string& name,
                              std::uint32_t partitions, bool durable,
                              const region_growth& growth) {
  auto& found = region(name, partitions);
  found.durable = durable;
  found.deleted = false;
  // A split changes the keys of one partition, which refuses or forwards them.
  if (growth.layout.base > 0 && found.id == id.value)
    regions().resize(found, partitions, false);
  else
    resize(found, partitions, false);
  found.set_growth(growth);
  regions().set_id(found, id);
}

void data_plane::resize(region_plane& region, std::uint32_t partitions,
                        bool only_if_deleted) {
  if (!regions().resize(region, partitions, only_if_deleted))
    return;
  region.keys.spread_anew();
  slots_.drop_held(region, errc::moved); // they were routed by the old number
}

void data_plane::region_deleted(region_id id) {
  region_plane* plane = nullptr;
  if (!regions().find_slot({id, 0}, &plane) || plane->id != id.value)
    return;
  plane->deleted = true;
  slots_.drop_held(*plane,
                   errc::unknown_region); // the next region is another one
}

void data_plane::route_changed(partition_key key, const route& to) {
  slots_.with_slot(key, [&](slot& at, slot_env& e) { at.core.learn(to, e); });
}

// -- frames -------------------------------------------------------------------

void data_plane::receive(node_id from, incarnation started, frame_kind kind,
                         std::string_view frame, caf::execution_unit* ctx) {
  switch (kind) {
  case frame_kind::messages:
    return receiver_.on_messages({from, started}, frame, ctx);
  case frame_kind::answers:
    return streams_.on_answers(from, frame, ctx);
  case frame_kind::message:
    return receiver_.on_message({from, started}, frame, ctx);
  case frame_kind::answer:
    return streams_.on_answer(from, frame, ctx);
  case frame_kind::give_back:
    return streams_.on_give_back(from, frame);
  case frame_kind::fence:
    return receiver_.on_fences(from, started, frame);
  case frame_kind::fenced:
    return streams_.on_fences_answered(frame);
  case frame_kind::processed:
    return streams_.on_processed(from, frame);
  case frame_kind::clock:
    return peers_.on_reading(from, frame);
  case frame_kind::monitor:
    return addresses_.on_monitor({from, started}, frame);
  case frame_kind::down:
    return addresses_.on_down(from, frame);
  default:
    count_malformed();
  }
}

std::shared_ptr<data_plane> share(data_plane& plane) {
  return plane.shared_from_this();
}

rundown& lifetime_of(data_plane& plane) {
  return *plane.lifetime();
}

region_meter& meter_of(data_plane& plane, const std::string& region) {
  return plane.regions().meter_of(region);
}

} // namespace troupe
