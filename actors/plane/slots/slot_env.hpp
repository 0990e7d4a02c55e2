#pragma once

#include <boost/container/small_vector.hpp>

#include <troupe/actors/error.hpp>
#include <troupe/actors/plane/slots/slot_driver.hpp>
#include <troupe/cluster/turn/queue_load.hpp>

namespace troupe {

inline constexpr auto owner_lost_text = "the owner was lost before it answered";

/// Performs the decisions of one `partition_slot`, under the slot's lock.
struct slot_env {
  slot_driver& slots;
  region_plane& region;
  partition_id p;
  slot& at;
  caf::execution_unit* ctx = nullptr;
  errc refused = errc::none;  // why the last message was dropped
  bool keeps_refused = false; // on overload, the sender keeps the message
  bool needs_no_room = false; // see `overload::is_ignored`
  // Destroyed only after the slot is unlocked: releasing them may terminate
  // actors that send their final messages to this slot.
  boost::container::small_vector<caf::mailbox_element_ptr, 1> messages{};
  std::vector<open_request> requests{};
  std::string_view message_key{}; // of the message that is being accepted
  bool may_be_callback = false;   // likewise

  node_id self() const { return slots.node.cfg().self; }
  partition_key key() const { return {region_id{region.id.load()}, p}; }
  partition_endpoint* actor() const {
    return at.actor ? &partition_endpoint::of(at.actor) : nullptr;
  }

  // -- as a sender ------------------------------------------------------------

  incarnation reach(node_id owner, incarnation started) {
    return slots.node.links().expect(owner, started);
  }
  std::optional<envelope> send(node_id owner, epoch e, envelope&& msg) {
    return slots.sender->send_message(*this, owner, e, std::move(msg));
  }
  void send(node_id owner, const fence& f) {
    slots.note_active(region, p); // for the fence's timeout
    slots.send_fence(owner, frame_kind::fence, key(), f);
  }
  bool room(std::uint64_t count, std::uint64_t bytes) const {
    if (needs_no_room)
      return true;
    auto limit = sender_limit::of(slots.node.cfg().settings, false);
    auto owner = at.core.out().known().owner;
    queue_load load{count, bytes};
    if (!load.reaches(limit.limit) && slots.flow.has_room(owner, bytes))
      return true;
    return !load.reaches(limit.with_reserve())
           && slots.flow.has_room(owner, bytes / 5 * 4) && has_reserve();
  }
  /// The partition refuses what turns out to be no callback.
  bool has_reserve() const {
    return may_be_callback || slots.flow.has_reserve(key(), message_key);
  }
  bool hold(envelope& msg) {
    if (!slots.flow.hold(at, msg))
      return false;
    ++region.meter->held;
    msg.deadline = slots.hold_deadline(msg);
    slots.note_active(region, p);
    return true;
  }
  void unhold(const envelope& msg) {
    --region.meter->held;
    slots.flow.unhold(at, msg);
  }
  void drop(envelope&& msg, errc why) {
    refused = why;
    if (why == errc::overloaded && keeps_refused)
      return;
    slots.refusals.refuse(*this, msg, why);
    messages.push_back(std::move(msg.element));
  }
  void lost(node_id owner, epoch e, std::uint64_t count) {
    slots.node.counters().unknown.add(count);
    region.count_lost(errc::outcome_unknown, count);
    slots.note_lost({&at, owner, e});
    fail_requests([&](const open_request& one) {
      return one.owner == owner && one.epoch <= e;
    });
  }
  template <class Which>
  void fail_requests(Which which) {
    at.requests.take_if(which, [&](open_request&& one) {
      fail_request(std::move(one), owner_lost_text);
    });
  }
  void fail_request(open_request&& one, const char* why) {
    slots.refusals.fail_request(one.source, one.mid,
                                make_error(errc::outcome_unknown, why));
    requests.push_back(std::move(one));
  }
  void settled(std::uint64_t count) {
    slots.node.counters().by_others.add(count);
  }

  // -- as an owner ------------------------------------------------------------

  void deliver(envelope&& msg, epoch) {
    slots.receiver->deliver(*this, std::move(msg));
  }
  void deliver(const fence& f) const {
    if (at.actor)
      actor()->deliver(f);
  }
  void marker(epoch) const {
    if (at.actor)
      actor()->stop();
  }
  void give_back(node_id origin, epoch e, const route& known, envelope&& msg) {
    if (!slots.receiver->give_back(origin, key(), e, known, msg))
      slots.refusals.drop_orphan(region.name, p, *msg.element);
  }
  void answer(node_id origin, const fence& f) {
    slots.send_fence(origin, frame_kind::fenced, key(), f);
  }
};

/// Exclusive access to a slot: holds its lock and closes its fast path.
class slot_access {
public:
  slot_access(slot_driver& slots, region_plane& region, partition_id p,
              slot& at, caf::execution_unit* ctx = nullptr)
      : here{slots, region, p, at, ctx}, guard_(at.mutex) {
    at.door.shut();
  }
  ~slot_access() {
    auto& at = here.at;
    if (!at.actor || here.slots.node.is_stopped()
        || !at.core.passes(here.self())
        || (at.is_crowded && here.slots.flow.update_crowded(at)))
      return;
    at.core.passes_unseen();
    at.door.open();
  }
  slot_access(const slot_access&) = delete;
  slot_access& operator=(const slot_access&) = delete;

  slot_env here;

private:
  std::unique_lock<small_mutex> guard_;
};

template <class F>
void slot_driver::with_slot(partition_key key, F f) {
  region_plane* region = nullptr;
  auto* at = regions.find_slot(key, &region);
  if (!at)
    return;
  slot_access a{*this, *region, key.partition, *at};
  f(*at, a.here);
}

template <class F>
void slot_driver::each_slot(F f) {
  for (auto* region : regions.all())
    for (partition_id p = 0; p < region->slots.size(); ++p) {
      auto& at = region->slots[p];
      slot_access a{*this, *region, p, at};
      f(at, a.here);
    }
}

template <class F>
void slot_driver::each_active(F f) {
  std::vector<std::pair<region_plane*, partition_id>> all;
  {
    std::lock_guard guard{mutex_};
    all.assign(active_.begin(), active_.end());
  }
  for (auto [region, p] : all) {
    slot_access a{*this, *region, p, region->slots[p]};
    f(a.here.at, a.here);
  }
}

} // namespace troupe
