#include <troupe/actors/plane/slots/flow_control.hpp>

#include <algorithm>

#include <troupe/actors/payload/payload.hpp>
#include <troupe/actors/plane/message/wire_element.hpp>
#include <troupe/actors/plane/node/plane_node.hpp>
#include <troupe/cluster/in_place.hpp>
#include <troupe/cluster/turn/queue_load.hpp>

namespace troupe {

flow_control::flow_control(plane_node& node) : node_(node) {
  for (auto& one : least_rooms_)
    one.store(any_room);
}

void flow_control::start() {
  mailbox_messages_max_ =
      static_cast<std::uint32_t>(node_.cfg().settings.mailbox_messages_max);
}

void flow_control::tick(boot_time now) {
  share_memory();
  report(now);
}

bool flow_control::is_idle() {
  std::lock_guard guard{mutex_};
  return reports_.empty() && !report_due_ && room_ == any_room;
}

void flow_control::end() {
  std::vector<caf::strong_actor_ptr> released; // destroyed after unlocking
  std::lock_guard guard{mutex_};
  ended_ = true;
  released.swap(reports_);
}

// -- as an owner --------------------------------------------------------------

TROUPE_IN_PLACE bool flow_control::admits_local(slot& at, std::uint64_t entered,
                                                std::size_t payload) const {
  if (payload == 0 && entered % 64 != 0 && room_ == any_room)
    return true; // a few small messages above the limit do no harm
  auto& actor = partition_endpoint::of(at.actor);
  return at.waiting(entered, actor.local_done) < mailbox_messages_max_
         && actor.local_payload < mailbox_bytes_max();
}

bool flow_control::update_crowded(slot& at) const {
  if (!at.actor || !at.core.out().streams_to(node_.cfg().self))
    return false;
  auto& actor = partition_endpoint::of(at.actor);
  std::uint64_t factor = at.is_crowded ? 2 : 1;
  auto messages = at.waiting(at.door.entered(), actor.local_done);
  return at.is_crowded = messages * factor >= mailbox_messages_max_
                         || actor.local_payload * factor >= mailbox_bytes_max();
}

TROUPE_IN_PLACE void flow_control::received_from(node_start router) {
  if (room_ == any_room)
    return;
  std::lock_guard guard{mutex_};
  crowding_[router] = true;
}

void flow_control::report_soon() {
  if (!report_due_.exchange(true, std::memory_order_relaxed))
    node_.listener().plane_wakes();
}

std::uint64_t flow_control::mailbox_bytes_max() const {
  return std::min<std::uint64_t>(node_.cfg().settings.mailbox_bytes_max,
                                 room_.load(std::memory_order_relaxed));
}

void flow_control::will_report(caf::strong_actor_ptr who) {
  std::lock_guard guard{mutex_};
  if (!ended_)
    reports_.push_back(std::move(who));
}

// Reports processed messages to their senders' nodes, so that few outcomes are
// unknown if this node fails.
void flow_control::report(boot_time now) {
  constexpr boot_time interval = std::chrono::milliseconds{100};
  constexpr int rows_max = 4096; // of a frame
  std::vector<caf::strong_actor_ptr> due;
  {
    std::lock_guard guard{mutex_};
    bool soon = report_due_.exchange(false, std::memory_order_relaxed);
    if (reports_.empty() || (!soon && now - reported_at_ < interval))
      return;
    reported_at_ = now;
    due.swap(reports_);
  }
  std::map<node_start, proto::Processed> out;
  auto flush = [&](const node_start& to, proto::Processed& what) {
    what.set_asked_by(to.started.value);
    node_.send(to.node, frame_kind::processed, link::frame_class::reserved,
               order_of(frame_kind::processed), what);
    what.Clear();
  };
  for (auto& who : due) {
    auto* actor = &partition_endpoint::of(who);
    auto at = actor->key();
    for (auto& one : actor->take_tallies()) {
      auto& to = out[one.router];
      auto& row = *to.add_rows();
      row.set_region(at.region.value);
      row.set_partition(at.partition);
      row.set_epoch(actor->epoch().value);
      row.set_messages(one.messages);
      row.set_bytes(one.bytes);
      if (to.rows_size() >= rows_max)
        flush(one.router, to);
    }
  }
  for (auto& [to, what] : out)
    if (what.rows_size() > 0)
      flush(to, what);
}

// While memory is short, reports the available credit to each active sender.
// Notifies all of these senders when the shortage ends.
void flow_control::share_memory() {
  auto& limits = node_.cfg().settings;
  auto largest = std::max({limits.stream_bytes_max, limits.mailbox_bytes_max,
                           limits.mailbox_messages_max * element_bytes});
  auto room = queue_room(limits.mailbox_node_bytes_max,
                         node_.counters().mailbox_bytes(), largest);
  auto before = room_.exchange(room, std::memory_order_relaxed);
  if (room == any_room && before == any_room)
    return;
  mailbox_messages_max_.store(
      static_cast<std::uint32_t>(std::min<std::uint64_t>(
          room / element_bytes, limits.mailbox_messages_max)),
      std::memory_order_relaxed);
  report_due_ = true; // progress reports free the senders' credit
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
    node_.send(node, frame_kind::processed, link::frame_class::reserved,
               order_of(frame_kind::processed), out);
  }
}

// -- as a sender --------------------------------------------------------------

bool flow_control::hold(slot& at, envelope& message) {
  auto& limits = node_.cfg().settings;
  if (message.bytes == element_bytes
      && !exactly<wire_element>(*message.element)) {
    auto size = payload_size(node_.system(), message.element->content(), 0);
    if (auto* bytes = std::get_if<std::size_t>(&size))
      message.bytes += *bytes;
  }
  auto& total = node_.counters().held_bytes;
  if (at.core.out().charged() >= limits.hold_messages_max
      || at.held_bytes + message.bytes > limits.hold_bytes_max
      // Each partition leaves as much as it takes. [INV-TURN-6]
      || total + std::max(message.bytes, at.held_bytes)
             > limits.hold_node_bytes_max)
    return false;
  at.held_bytes += message.bytes;
  total += message.bytes;
  ++node_.counters().held;
  return true;
}

void flow_control::unhold(slot& at, const envelope& message) {
  at.held_bytes -= message.bytes;
  node_.counters().held_bytes -= message.bytes;
  --node_.counters().held;
}

// Sets the limit on bytes in flight to each partition of `owner`.
void flow_control::learn_room(node_id owner, std::uint64_t room) {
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

bool flow_control::has_room(node_id owner, std::uint64_t bytes) {
  if (bytes < least_room(owner).load(std::memory_order_relaxed))
    return true;
  std::lock_guard guard{mutex_};
  auto found = rooms_.find(owner);
  return found == rooms_.end() || bytes < found->second;
}

void flow_control::learn_reserve(const proto::Reserve& granted) {
  constexpr std::chrono::seconds validity{3};
  auto now = node_.now();
  partition_key at{region_id{granted.region()}, granted.partition()};
  std::lock_guard guard{mutex_};
  if (!reserves_.contains(at))
    std::erase_if(reserves_, [&](auto& one) { return one.second.until < now; });
  reserves_[at] = {now + validity,
                   {granted.heavy_keys().begin(), granted.heavy_keys().end()}};
}

bool flow_control::has_reserve(partition_key at, std::string_view key) {
  std::lock_guard guard{mutex_};
  auto found = reserves_.find(at);
  return found != reserves_.end() && node_.now() <= found->second.until
         && !std::ranges::contains(found->second.heavy_keys, hash_of(key));
}

bool flow_control::fits_reserve(slot& at) const {
  auto& actor = partition_endpoint::of(at.actor);
  queue_load load{at.waiting(at.door.entered(), actor.local_done),
                  actor.local_payload};
  sender_limit limit{{mailbox_messages_max_, mailbox_bytes_max()}};
  return !load.reaches(limit.with_reserve());
}

void flow_control::set_down(const std::vector<node_id>& nodes) {
  std::lock_guard guard{mutex_};
  auto before = std::exchange(down_, {});
  for (auto id : nodes)
    down_[id] = before[id];
  any_down_ = !down_.empty();
}

// The node may return after a network partition. If it has crashed, the bytes
// stay queued until the node is forgotten.
bool flow_control::may_wait_for(node_id node, std::size_t bytes) {
  constexpr std::uint64_t bytes_max = 4u << 20, head_bytes = 64;
  if (!any_down_.load(std::memory_order_relaxed))
    return true;
  std::lock_guard guard{mutex_};
  auto found = down_.find(node);
  if (found == down_.end())
    return true;
  if (found->second + bytes + head_bytes > bytes_max)
    return false;
  found->second += bytes + head_bytes;
  return true;
}

} // namespace troupe
