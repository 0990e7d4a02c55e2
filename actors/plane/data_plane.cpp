#include <troupe/actors/plane/data_plane.hpp>

#include <caf/actor_system.hpp>

#include <troupe/actors/plain_actor.hpp>
#include <troupe/actors/plane/data_frames.hpp>
#include <troupe/actors/plane/reply_gate.hpp>
#include <troupe/actors/plane/scratch_bytes.hpp>
#include <troupe/actors/plane/slot_env.hpp>
#include <troupe/actors/scheduling/actor_timers.hpp>

namespace troupe {

data_plane::data_plane(caf::actor_system& sys, plane_listener& listener,
                       router_factory* make_router)
    : sys_(sys),
      listener_(listener),
      make_router_(make_router),
      timers_(actor_timers::of(sys)) {
  for (auto& one : gates_)
    one = make_plain_actor<reply_gate>(sys);
  config_.now = [] { return boot_time{0}; };
}

void data_plane::attach(config cfg, link::transport& links,
                        replication::replication_driver* replication) {
  replication_ = replication;
  config_ = std::move(cfg);
  last_turn_ = hash_of(std::to_string(config_.self.value) + ' '
                       + std::to_string(config_.started.value) + ' '
                       + std::to_string(config_.seed))
               | 1;
  flow_.start();
  links_.store(&links, std::memory_order_release);
}

void data_plane::stop() {
  stopped_.store(true);
  each_slot([&](slot& at, slot_env& e) {
    at.core.stop(e);
    streams_.fail_requests(
        e, [](auto&) { return true; }, errc::stopping);
  });
}

// The actor system waits for all actors, including those that a partition
// holds.
void data_plane::end() {
  flow_.end();
  views_.end();
  std::vector<caf::strong_actor_ptr> released; // destroyed after unlocking
  {
    std::lock_guard guard{mutex_};
    ended_ = true;
    released.swap(stalled_);
  }
  for (auto* one : regions_.all()) {
    auto* router = caf::actor_cast<caf::monitorable_actor*>(one->router);
    router->cleanup(caf::exit_reason::user_shutdown, nullptr);
    if (timers_) // timeouts keep their senders alive
      timers_->cancel_timeouts(router);
  }
}

void data_plane::await_partitions() {
  while (auto running = running_partitions_.load())
    running_partitions_.wait(running);
}

void data_plane::partition_ended() {
  if (--running_partitions_ == 0)
    running_partitions_.notify_all();
}

void data_plane::tick() {
  auto time = now();
  second_ = static_cast<std::uint32_t>(time / std::chrono::seconds{1});
  flow_.tick(time);
  sender_.tick(time);
  clocks_.tick(time);
}

// -- regions ------------------------------------------------------------------

region_plane& data_plane::region(const std::string& name,
                                 std::uint32_t partitions) {
  auto& found = regions_.find_or_add(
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
    regions_.resize(found, partitions, false);
  else
    resize(found, partitions, false);
  found.set_growth(growth);
  regions_.set_id(found, id);
}

void data_plane::resize(region_plane& region, std::uint32_t partitions,
                        bool only_if_deleted) {
  if (!regions_.resize(region, partitions, only_if_deleted))
    return;
  region.keys.spread_anew();
  drop_held(region, errc::moved); // they were routed by the old number
}

void data_plane::drop_held(region_plane& region, errc why) {
  for (partition_id p = 0; p < region.slots.size(); ++p) {
    slot_access access{*this, region, p, region.slots[p]};
    region.slots[p].core.drop_held(why, access.here);
  }
}

void data_plane::region_deleted(region_id id) {
  region_plane* plane = nullptr;
  if (!regions_.find_slot({id, 0}, &plane) || plane->id != id.value)
    return;
  plane->deleted = true;
  drop_held(*plane, errc::unknown_region); // the next region is another one
}

std::string data_plane::add_outlet(const std::string& kind, const void* client,
                                   const caf::actor& outlet) {
  std::lock_guard guard{mutex_};
  for (int number = 1;; ++number) {
    auto name = number == 1 ? kind : kind + " #" + std::to_string(number);
    auto& equal = outlets_[name];
    std::erase_if(equal.all,
                  [](auto& one) { return !caf::actor_cast<caf::actor>(one); });
    if (equal.all.empty() || equal.client == client) {
      equal.client = client;
      equal.all.push_back(outlet.address());
      return name;
    }
  }
}

caf::actor data_plane::find_outlet(const std::string& name) {
  std::lock_guard guard{mutex_};
  if (auto found = outlets_.find(name); found != outlets_.end())
    for (auto& one : found->second.all)
      if (auto alive = caf::actor_cast<caf::actor>(one))
        return alive;
  return nullptr;
}

void data_plane::set_deleted_names(const std::vector<std::string>& names) {
  std::lock_guard guard{deleted_mutex_};
  deleted_names_ = names;
}

// A program that declares the region is about to create it again.
bool data_plane::is_deleted(std::string_view region) {
  if (auto* found = find(region))
    return found->deleted;
  std::lock_guard guard{deleted_mutex_};
  return std::ranges::count(deleted_names_, region) > 0;
}

void data_plane::route_changed(partition_key key, const route& to) {
  with_slot(key, [&](slot& at, slot_env& e) { at.core.learn(to, e); });
}

// -- frames -------------------------------------------------------------------

void data_plane::receive(node_id from, incarnation started, frame_kind kind,
                         std::string_view frame, caf::execution_unit* ctx) {
  switch (kind) {
  case frame_kind::message:
    return receiver_.on_message(from, started, frame, ctx);
  case frame_kind::answer:
    return streams_.on_response(from, frame, ctx);
  case frame_kind::give_back:
    return streams_.on_give_back(from, frame);
  case frame_kind::fence:
    return receiver_.on_fences(from, started, frame);
  case frame_kind::fenced:
    return streams_.on_fences_answered(frame);
  case frame_kind::processed:
    return streams_.on_processed(from, frame);
  case frame_kind::clock:
    return clocks_.on_reading(from, frame);
  case frame_kind::monitor:
    return addresses_.on_monitor({from, started}, frame);
  case frame_kind::down:
    return addresses_.on_down(from, frame);
  default:
    ++malformed_;
  }
}

link::send_result data_plane::send(node_id to, frame_kind kind,
                                   link::frame_class how,
                                   link::frame_order order,
                                   const google::protobuf::MessageLite& header,
                                   std::string_view payload) {
  scratch_bytes<struct frame_head> head;
  append_frame_head(head.bytes, header);
  std::string_view parts[] = {head.bytes, payload};
  return send(to, kind, how, order, parts);
}

link::send_result data_plane::send(node_id to, frame_kind kind,
                                   link::frame_class how,
                                   link::frame_order order,
                                   link::outgoing_frame::parts bytes) {
  return links_.load(std::memory_order_acquire)
      ->send(to, {how, static_cast<std::uint8_t>(kind), order, bytes});
}

void data_plane::send_fence(node_id to, frame_kind kind, partition_key key,
                            const fence& f) {
  proto::Fences out;
  out.set_asked_by(f.asked_by.value);
  auto& row = *out.add_rows();
  row.set_region(key.region.value);
  row.set_partition(key.partition);
  row.set_epoch(f.epoch.value);
  send(to, kind, link::frame_class::reserved, order_of(key), out);
}

// -- the node -----------------------------------------------------------------

void data_plane::lease_extended(boot_time end) {
  lease_end_.store(end.count(), std::memory_order_release);
  std::vector<caf::strong_actor_ptr> woken;
  {
    std::lock_guard guard{mutex_};
    woken.swap(stalled_);
    if (!woken.empty())
      stalled_ids_.clear();
  }
  for (auto& who : woken)
    partition_endpoint::of(who).lease_extended();
}

void data_plane::notify_of_lease(caf::strong_actor_ptr who) {
  std::lock_guard guard{mutex_};
  if (!ended_ && stalled_ids_.insert(who->id()).second)
    stalled_.push_back(std::move(who));
}

void data_plane::report_to(reporter whom) {
  std::lock_guard guard{reporter_mutex_};
  reporter_ = std::move(whom);
}

void data_plane::report(partition_report what) {
  std::lock_guard guard{reporter_mutex_};
  if (reporter_)
    reporter_(std::move(what));
}

void data_plane::ends_waiting(const caf::strong_actor_ptr& who,
                              caf::message_id request) {
  stopwatches_.stop(stopwatch_id(who, request));
  if (timers_ && who->home_system == &sys_) // ids are unique only per system
    timers_->answered(who, request);
}

std::shared_ptr<data_plane> share(data_plane& plane) {
  return plane.shared_from_this();
}

region_meter& meter_of(data_plane& plane, const std::string& region) {
  return plane.regions().meter_of(region);
}

} // namespace troupe
