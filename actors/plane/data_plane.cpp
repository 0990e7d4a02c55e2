// The regions of a node, and what the map says of their partitions.
#include <troupe/actors/plane/data_plane.hpp>

#include <algorithm>

#include <caf/actor_system.hpp>

#include <troupe/actors/plain_actor.hpp>
#include <troupe/actors/plane/data_plane_env.hpp>
#include <troupe/actors/plane/remote_sender.hpp>
#include <troupe/actors/plane/reply_gate.hpp>
#include <troupe/actors/router/router.hpp>
#include <troupe/actors/scheduling/actor_timers.hpp>
#include <troupe/cluster/in_place.hpp>

namespace troupe {

std::uint64_t plane_counters::dropped_sum() const {
  std::uint64_t sum = 0;
  for (auto& one : dropped)
    sum += one.load(std::memory_order_relaxed);
  return sum;
}

std::uint64_t plane_counters::settled() const {
  // What is done meanwhile may be in the last of the sums only.
  auto sum = static_cast<std::int64_t>(processed + dropped_sum() + by_others
                                       - for_others);
  return static_cast<std::uint64_t>(std::max<std::int64_t>(sum, 0));
}

std::uint64_t plane_counters::mailbox_bytes() const {
  // What is added meanwhile may be in one of the sums only.
  auto waiting = static_cast<std::int64_t>(delivered - processed - unbegun);
  auto payload = static_cast<std::int64_t>(mailbox_payload.value());
  return static_cast<std::uint64_t>(std::max<std::int64_t>(waiting, 0))
             * element_bytes
         + static_cast<std::uint64_t>(std::max<std::int64_t>(payload, 0));
}

data_plane::data_plane(caf::actor_system& sys, plane_listener& listener)
    : sys_(sys), listener_(listener), timers_(actor_timers::of(sys)) {
  for (auto& one : least_rooms_)
    one.store(any_room);
  for (auto& one : gates_)
    one = make_plain_actor<reply_gate>(sys);
  config_.now = [] { return boot_time{0}; };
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

data_plane::~data_plane() = default;

void data_plane::ends_waiting(const caf::strong_actor_ptr& who,
                              caf::message_id request) {
  if (timers_ && who->home_system == &sys_) // ids of others may be ours too
    timers_->answered(who, request);
}

void data_plane::attach(config cfg, link::transport& links,
                        keep::scribe* events) {
  events_ = events;
  config_ = std::move(cfg);
  mailbox_messages_max_ =
      static_cast<std::uint32_t>(config_.settings.mailbox_messages_max);
  links_.store(&links, std::memory_order_release);
}

// -- regions ------------------------------------------------------------------

region_plane& data_plane::region(const std::string& name,
                                 std::uint32_t partitions) {
  std::unique_lock guard{regions_mutex_};
  auto& found = by_name_[name];
  if (!found) {
    found = std::make_unique<region_plane>();
    found->name = name;
    by_number_[slots_] = found.get();
    found->slots.grow(partitions, slots_);
    found->partitions = partitions;
    if (by_slot_.size() < first_made_.size())
      first_made_[by_slot_.size()].store(found.get(),
                                         std::memory_order_release);
    by_slot_.push_back(found.get());
    found->router = caf::actor_cast<caf::actor>(
        make_plain_actor<router>(sys_, *this, *found));
  }
  auto& out = *found;
  guard.unlock();
  spread(out, partitions, true);
  return out;
}

region_plane* data_plane::find(std::string_view name) {
  std::shared_lock guard{regions_mutex_};
  auto i = by_name_.find(name);
  return i == by_name_.end() ? nullptr : i->second.get();
}

void data_plane::region_known(region_id id, const std::string& name,
                              std::uint32_t partitions, bool durable) {
  auto& plane = region(name, partitions);
  plane.durable = durable;
  plane.deleted = false;
  spread(plane, partitions, false);
  std::unique_lock guard{regions_mutex_};
  by_id_[id.value] = &plane;
  plane.id.store(id.value, std::memory_order_release);
  if (id.value < first_ids_.size())
    first_ids_[id.value].store(&plane, std::memory_order_release);
}

void data_plane::region_deleted(region_id id) {
  region_plane* plane = nullptr;
  if (find_slot(id.value, 0, &plane) && plane->id == id.value)
    plane->deleted = true;
}

void data_plane::spread(region_plane& plane, std::uint32_t partitions,
                        bool if_unused) {
  {
    std::unique_lock guard{regions_mutex_};
    if (if_unused && !plane.deleted && links_.load(std::memory_order_acquire))
      return;
    by_number_[slots_] = &plane;
    plane.slots.grow(partitions, slots_);
    if (plane.partitions.exchange(partitions) == partitions)
      return;
  }
  plane.keys.spread_anew();
  // What is held was spread over the partitions there were before.
  for (partition_id p = 0; p < plane.slots.size(); ++p) {
    auto& at = plane.slots[p];
    access a{*this, plane, p, at};
    at.core.drop_held(errc::moved, a.here);
  }
}

TROUPE_IN_PLACE slot* data_plane::find_slot(std::uint32_t region,
                                            std::uint32_t partition,
                                            region_plane** plane) {
  region_plane* found = nullptr;
  if (region < first_ids_.size()) {
    found = first_ids_[region].load(std::memory_order_acquire);
  } else {
    std::shared_lock guard{regions_mutex_};
    if (auto i = by_id_.find(region); i != by_id_.end())
      found = i->second;
  }
  if (!found || partition >= found->slots.size())
    return nullptr;
  if (plane)
    *plane = found;
  return &found->slots[partition];
}

slot* data_plane::find_slot_numbered(std::uint32_t number) {
  for (auto& one : first_made_) {
    auto* region = one.load(std::memory_order_acquire);
    if (!region)
      return nullptr;
    if (auto p = region->slots.find(number))
      return &region->slots[*p];
  }
  std::shared_lock guard{regions_mutex_};
  auto& slots = std::prev(by_number_.upper_bound(number))->second->slots;
  auto p = slots.find(number);
  return p ? &slots[*p] : nullptr;
}

epoch data_plane::running(region_plane& in, partition_id p) {
  auto& at = in.slots[p];
  std::lock_guard guard{at.mutex};
  auto& known = at.core.out().known();
  return known.open() ? known.epoch : epoch{};
}

// -- the coordinator's side ---------------------------------------------------

void data_plane::route_changed(partition_key key, const route& to) {
  with_slot(key, [&](slot& at, env& e) { at.core.learn(to, e); });
}

void data_plane::started(partition_key key, epoch at,
                         caf::strong_actor_ptr actor) {
  with_slot(key, [&](slot& s, env&) {
    auto& owner = static_cast<partition&>(*actor->get());
    if (owner.gone())
      return; // it died meanwhile, and says so
    s.actor = std::move(actor);
    s.put_offset =
        owner.done_here() - static_cast<std::uint32_t>(s.door.entered());
    s.core.open(at);
  });
}

void data_plane::close(partition_key key, epoch at) {
  with_slot(key, [&](slot& s, env& e) {
    if (s.core.in().at() == at)
      s.core.close(e);
  });
}

void data_plane::stopped(partition_key key, epoch at,
                         fifo<intake<envelope>::parcel> left) {
  with_slot(key, [&](slot& s, env& e) {
    // Behind a rollback it has its next epoch before the intake does.
    if (s.core.in().at() == at || (e.actor() && e.actor()->epoch() == at)) {
      s.core.stopped(std::move(left), e);
      s.actor = nullptr;
    }
    note_held(e.region, key.partition, e);
  });
}

void data_plane::lease_extended(boot_time end) {
  lease_end_.store(end.count(), std::memory_order_release);
  std::vector<caf::strong_actor_ptr> woken;
  {
    std::lock_guard guard{mutex_};
    woken.swap(stalled_);
  }
  for (auto& who : woken)
    static_cast<partition*>(who->get())->gate_opened();
}

void data_plane::stalled(caf::strong_actor_ptr who) {
  std::lock_guard guard{mutex_};
  if (!ended_)
    stalled_.push_back(std::move(who));
}

void data_plane::will_report(caf::strong_actor_ptr who) {
  std::lock_guard guard{mutex_};
  if (!ended_)
    reports_.push_back(std::move(who));
}

bool data_plane::env::is_crowded() {
  auto* a = actor();
  if (!a || !at.core.out().streams_to(self()))
    return false;
  return a->update_crowded(
      at.waiting(at.door.entered(), a->done_here()),
      plane.mailbox_messages_max_.load(std::memory_order_relaxed),
      plane.mailbox_bytes_max());
}

std::uint64_t data_plane::mailbox_bytes_max() const {
  return std::min<std::uint64_t>(config_.settings.mailbox_bytes_max,
                                 room_.load(std::memory_order_relaxed));
}

template <class F>
void data_plane::each_active(F f) {
  std::vector<std::pair<region_plane*, partition_id>> all;
  {
    std::lock_guard guard{mutex_};
    all.assign(active_.begin(), active_.end());
  }
  for (auto [region, p] : all) {
    access a{*this, *region, p, region->slots[p]};
    f(a.here.at, a.here);
  }
}

void data_plane::tick() {
  auto t = now();
  second_.store(static_cast<std::uint32_t>(t / std::chrono::seconds{1}),
                std::memory_order_relaxed);
  share_memory();
  report(t);
  each_active([&](slot& at, env& e) {
    at.core.expire(t, config_.settings.fence_deadline, e);
    if (!at.core.out().waits()) {
      std::lock_guard active{mutex_};
      active_.erase({&e.region, e.p});
    }
  });
}

bool data_plane::rests() {
  std::lock_guard guard{mutex_};
  return active_.empty() && reports_.empty() && !report_due_
         && room_ == any_room;
}

// Who sends here while there is little room is told how much, as long as it
// sends, and when there is enough.
void data_plane::share_memory() {
  auto& limits = config_.settings;
  auto largest = std::max({limits.stream_bytes_max, limits.mailbox_bytes_max,
                           limits.mailbox_messages_max * element_bytes});
  auto room = queue_room(limits.mailbox_node_bytes_max,
                         counters_.mailbox_bytes(), largest);
  auto before = room_.exchange(room, std::memory_order_relaxed);
  if (room == any_room && before == any_room)
    return;
  mailbox_messages_max_.store(
      static_cast<std::uint32_t>(std::min<std::uint64_t>(
          room / element_bytes, limits.mailbox_messages_max)),
      std::memory_order_relaxed);
  report_due_ = true; // what is done makes room
  std::vector<node_start> told;
  {
    std::lock_guard guard{mutex_};
    for (auto& [who, sent] : crowding_)
      if (std::exchange(sent, false) || room == any_room)
        told.push_back(who);
    if (room == any_room)
      crowding_.clear();
  }
  proto::Processed out;
  out.set_room(room);
  for (auto& [node, started] : told) {
    out.set_asked_by(started.value);
    send(node, frame_kind::processed, link::frame_class::reserved,
         order_of(frame_kind::processed), out);
  }
}

// What a partition at `owner` may have under way from here.
void data_plane::learn_room(node_id owner, std::uint64_t room) {
  std::lock_guard guard{mutex_};
  if (room == any_room)
    rooms_.erase(owner);
  else
    rooms_[owner] = room;
  auto& shared = least_room(owner);
  auto least = any_room;
  for (auto& [node, bytes] : rooms_)
    if (&least_room(node) == &shared)
      least = std::min(least, bytes);
  shared.store(least, std::memory_order_relaxed);
}

bool data_plane::has_room(node_id owner, std::uint64_t bytes) {
  if (bytes < least_room(owner).load(std::memory_order_relaxed))
    return true;
  std::lock_guard guard{mutex_};
  auto found = rooms_.find(owner);
  return found == rooms_.end() || bytes < found->second;
}

void data_plane::stop() {
  stopped_.store(true);
  each_slot([&](slot& at, env& e) {
    at.core.stop(e);
    fail_requests(
        e, [](auto&) { return true; }, errc::stopping);
  });
}

// The system waits for all actors, also for those that only a partition holds.
void data_plane::end() {
  std::vector<caf::strong_actor_ptr> stalled, reports; // end without the lock
  {
    std::lock_guard guard{mutex_};
    ended_ = true;
    stalled.swap(stalled_);
    reports.swap(reports_);
  }
  std::shared_lock guard{regions_mutex_};
  auto regions = by_slot_;
  guard.unlock();
  for (auto* one : regions) {
    auto* router = caf::actor_cast<caf::monitorable_actor*>(one->router);
    router->cleanup(caf::exit_reason::user_shutdown, nullptr);
    if (timers_) // they hold their senders
      timers_->cancel_timeouts(router);
  }
}

void data_plane::refuse_held(
    errc why,
    const std::function<bool(const region_plane&, const route&)>& where) {
  auto expires = [](const envelope& x) { return x.expires != boot_time{0}; };
  each_slot([&](slot& at, env& e) {
    if (at.core.out().held() > 0 && where(e.region, at.core.out().known()))
      at.core.drop_held_if(expires, why, e);
  });
}

std::vector<caf::message_id>
data_plane::held_in_pauses(const caf::actor_control_block* asker) {
  std::vector<caf::message_id> out;
  each_active([&](slot& at, env&) {
    if (at.core.out().known().stage != stage::pausing)
      return;
    at.core.out().each_held([&](const envelope& x) {
      auto* open = find_request(at, x.request); // it has come back
      auto mid = open ? open->mid : x.element->mid;
      if ((open ? open->source : x.element->sender).get() == asker
          && mid.is_request())
        out.push_back(mid);
    });
  });
  return out;
}

bool data_plane::relays_answers() {
  bool out = false;
  each_slot([&](slot& at, env&) {
    out = out || at.requests.any_of([](const open_request& one) {
      auto* asker = remote_sender::of(one.source);
      return one.owner && asker
             && !asker->getf(caf::abstract_actor::is_cleaned_up_flag);
    });
  });
  return out;
}

void data_plane::note_active(region_plane& region, partition_id p) {
  bool first;
  {
    std::lock_guard guard{mutex_};
    first = active_.empty();
    active_.emplace(&region, p);
  }
  if (first)
    listener_.plane_wakes();
}

// After messages may have come back. With the slot's lock held.
void data_plane::note_held(region_plane& region, partition_id p, env& e) {
  if (stopped_.load(std::memory_order_relaxed))
    e.at.core.stop(e);
  else if (e.at.core.out().held() > 0)
    note_active(region, p);
}

} // namespace troupe
