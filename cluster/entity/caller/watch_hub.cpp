#include <troupe/cluster/entity/caller/watch_hub.hpp>

#include <algorithm>

#include <troupe/cluster/map/partitioning.hpp>
#include <troupe/proto/entity.pb.h>

namespace troupe::entities {

// Longer than a move or an ordinary failover.
static constexpr std::chrono::seconds watch_patience{2};

// -- watchers -----------------------------------------------------------------

auto watch_hub::add(std::string_view region, std::string key) -> watcher_id {
  auto id = ++last_watcher_;
  join(id, watchers_[id] = {{region, 0}, std::move(key)});
  return id;
}

void watch_hub::join(watcher_id id, watcher& one) {
  auto layout = directory_.layout_of(one.group.first);
  layout.count = std::max(layout.count, 1u);
  one.group.second = layout.partition_for(one.key);
  // An existing group may have an older modulus; the next tick divides it.
  auto [found, is_new] = groups_.try_emplace(one.group);
  if (is_new)
    found->second.modulus = layout.modulus_of(one.group.second);
  found->second.keys[one.key].insert(id);
  found->second.expires.reset();
  read_again(one);
}

// An answer that is on its way may be older than a state that the watcher has
// seen elsewhere. [INV-WATCH-3]
void watch_hub::read_again(watcher& one) {
  one.since = last_poll_;
  groups_.at(one.group).edits[one.key] = true;
  ready_.insert(one.group);
}

void watch_hub::resume(watcher_id id) {
  auto found = watchers_.find(id);
  if (found == watchers_.end())
    return;
  found->second.is_busy = false;
  if (std::exchange(found->second.has_missed, false))
    read_again(found->second);
}

void watch_hub::remove(watcher_id id) {
  auto found = watchers_.extract(id);
  if (!found)
    return;
  auto& one = found.mapped();
  auto& from = groups_.at(one.group);
  auto others = from.keys.find(one.key);
  others->second.erase(id);
  if (!others->second.empty())
    return;
  from.keys.erase(others);
  if (from.number == 0)
    from.edits.erase(one.key);
  else
    from.edits[one.key] = false;
}

bool watch_hub::is_stale(time now, watcher_id id) const {
  auto found = watchers_.find(id);
  return found != watchers_.end()
         && now >= groups_.at(found->second.group).stale_at;
}

// Its session expires at the host.
auto watch_hub::dissolve(const group_key& key) -> std::vector<watcher_id> {
  auto old = groups_.extract(key);
  ready_.erase(old.key());
  in_flight_.erase(old.mapped().in_flight);
  std::vector<watcher_id> members;
  for (auto& [entity, ids] : old.mapped().keys)
    members.insert(members.end(), ids.begin(), ids.end());
  return members;
}

// -- polls --------------------------------------------------------------------

auto watch_hub::take_polls() -> std::vector<poll> {
  std::vector<poll> polls;
  for (auto& key : std::exchange(ready_, {}))
    if (auto& one = groups_.at(key); !one.paused_until && !one.is_interrupted)
      polls.push_back(next_poll(key, one));
  return polls;
}

auto watch_hub::next_poll(const group_key& key, group& from) -> poll {
  proto::WatchPoll request;
  from.is_interrupted = from.in_flight != 0;
  if (!from.is_interrupted) {
    from.in_flight = ++last_poll_;
    in_flight_.emplace(from.in_flight, key);
    if (from.number++ == 0)
      from.session = joined_fields(node_, from.in_flight);
    for (std::size_t bytes = 0;
         !from.edits.empty() && bytes < batch_bytes_max;) {
      auto edit = from.edits.extract(from.edits.begin());
      bytes += edit.key().size() + item_overhead_bytes;
      *(edit.mapped() ? request.add_add() : request.add_remove()) = edit.key();
    }
    if (!from.edits.empty())
      ready_.insert(key);
  }
  request.set_session(from.session);
  request.set_number(from.number);
  request.set_modulus(from.modulus);
  request.set_interrupt(from.is_interrupted);
  return {from.is_interrupted ? 0 : from.in_flight, key.first, key.second,
          request.SerializeAsString()};
}

auto watch_hub::answered(time now, std::uint64_t id, std::string_view reply)
    -> deliveries {
  proto::WatchedStates states;
  if (!states.ParseFromString(std::string{reply}))
    failed(now, id);
  auto flight = in_flight_.extract(id);
  if (!flight)
    return {};
  auto& to = groups_.at(flight.mapped());
  to.in_flight = 0;
  to.is_interrupted = false;
  to.failures = 0;
  to.stale_at = now + watch_poll_time + watch_patience;
  ready_.insert(flight.mapped());
  deliveries out;
  for (auto& entry : *states.mutable_entries())
    if (auto found = to.keys.find(entry.key()); found != to.keys.end())
      deliver(
          id, found->second,
          std::make_shared<watched_state>(watched_state{
              errc::none, entry.stored(), std::move(*entry.mutable_state())}),
          out);
  return out;
}

void watch_hub::deliver(std::uint64_t poll_id, const std::set<watcher_id>& to,
                        const watched_state_ptr& state, deliveries& out) {
  std::pair digest{state->stored, hash_of(state->bytes)};
  for (auto id : to) {
    auto& one = watchers_.at(id);
    if (poll_id <= one.since || one.last == digest)
      continue;
    one.has_missed = one.is_busy;
    if (std::exchange(one.is_busy, true))
      continue;
    one.last = digest;
    out.emplace_back(id, state);
  }
}

// The next session reads all keys again. [INV-WATCH-2]
void watch_hub::failed(time now, std::uint64_t id) {
  auto flight = in_flight_.extract(id);
  if (!flight)
    return;
  auto& one = groups_.at(flight.mapped());
  one.in_flight = one.number = 0;
  one.stale_at = std::min(one.stale_at, now + watch_patience);
  one.is_interrupted = false;
  one.paused_until = now
                     + backoff(++one.failures, std::chrono::milliseconds{10},
                               std::chrono::milliseconds{500});
  one.edits.clear();
  for (auto& [key, ids] : one.keys)
    one.edits.emplace_hint(one.edits.end(), key, true);
}

void watch_hub::tick(time now) {
  std::vector<group_key> outdated;
  for (auto& [key, one] : groups_) {
    if (one.stale_at == time::max())
      one.stale_at = now + watch_patience;
    // Otherwise each short watch would leave a session at the host.
    if (one.keys.empty() && !one.expires)
      one.expires = now + std::chrono::seconds{5};
    if (auto layout = directory_.layout_of(key.first);
        (one.expires && now >= *one.expires)
        || (layout.count > 0
            && (key.second >= layout.count
                || layout.modulus_of(key.second) != one.modulus)))
      outdated.push_back(key);
    if (one.paused_until && now >= *one.paused_until) {
      one.paused_until.reset();
      ready_.insert(key);
    }
  }
  std::vector<watcher_id> homeless;
  for (auto& key : outdated)
    for (auto id : dissolve(key))
      homeless.push_back(id);
  for (auto id : homeless)
    join(id, watchers_.at(id));
}

auto watch_hub::discard(std::string_view region) -> deliveries {
  auto error = std::make_shared<watched_state>(
      watched_state{errc::unknown_region, false, "the region was deleted"});
  deliveries out;
  for (auto& [id, one] : watchers_)
    if (one.group.first == region)
      out.emplace_back(id, error);
  for (auto& [id, state] : out)
    remove(id);
  return out;
}

} // namespace troupe::entities
