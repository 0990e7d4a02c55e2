#include <troupe/cluster/entity/store/outbox_window.hpp>

#include <troupe/cluster/map/partitioning.hpp>

namespace troupe::entities {

void outbox_window::put(outgoing entry) {
  if (entry.is_external())
    entry.flow = flow_of(entry.sender);
  if (entry.queued_at)
    queued_[entry.queued_at->number] = entry.number;
  else
    log_.put_outgoing(entry);
  auto shared = std::make_shared<const outgoing>(std::move(entry));
  if (entries_.emplace_hint(entries_.end(), shared->number, shared)->second
      == shared)
    count(*shared, 1);
}

outgoing_ptr outbox_window::take(sequence number) {
  auto erased = entries_.extract(number);
  if (!erased)
    return nullptr;
  if (auto& at = erased.mapped()->queued_at)
    queued_.erase(at->number);
  else
    log_.erase(table::outbox, joined_fields(number.epoch, number.counter));
  count(*erased.mapped(), -1);
  if (memory() < limits_.flow_bytes / 8 && memory() < limits_.window_bytes / 8)
    flows_.clear();
  return std::move(erased.mapped());
}

void outbox_window::count(const outgoing& entry, int sign) {
  auto add = [&](usage& sum) {
    sum.bytes += sign * entry.bytes();
    return sum.count += sign;
  };
  auto add_in = [&](auto& all, const auto& id) {
    if (auto found = all.try_emplace(id).first; add(found->second) == 0)
      all.erase(found);
  };
  add_in(destinations_, entry.to);
  if (!flows_.empty())
    add_in(flows_, flow_id(entry.to, entry.flow));
  if (entry.to.kind == target_kind::child)
    return;
  add(total_);
  add_in(targets_, entry.to.name);
}

std::uint64_t outbox_window::flow_id(const destination& to,
                                     std::uint32_t flow) {
  return hash_of(to.name) + (std::uint64_t{to.partition} << 32 | flow);
}

auto outbox_window::usage_of(const destination& to) const -> usage {
  auto found = destinations_.find(to);
  return found == destinations_.end() ? usage{} : found->second;
}

// Whatever other targets hold, half of the window remains.
std::size_t outbox_window::memory_seen_by(const destination& to) const {
  auto found = targets_.find(to.name);
  auto own = found == targets_.end() ? 0 : found->second.memory();
  return std::min(memory(), own + limits_.window_bytes / 2);
}

// More would only wait for a thread, and be logged again if they fail.
bool outbox_window::has_enough_effects(const destination& to,
                                       std::size_t flows) const {
  if (to.kind != target_kind::effect)
    return false;
  auto used = usage_of(to);
  return used.count >= 16 * flows
         && used.memory() >= flows * limits_.flow_bytes;
}

// A destination takes no more than it leaves free.
bool outbox_window::has_room(const destination& to) const {
  auto used = usage_of(to).memory(), reserve = limits_.window_reserve_bytes;
  return !has_enough_effects(to, 4)
         && memory_seen_by(to) + used
                < limits_.window_bytes + (used <= reserve / 2048 ? reserve : 0);
}

// Further entries of a sender leave room for the first entries of others.
bool outbox_window::has_room(const destination& to, std::uint32_t flow) {
  if (memory() < std::min(limits_.flow_bytes, limits_.window_bytes / 3))
    return true;
  if (flows_.empty())
    for (auto& [number, entry] : entries_) {
      auto& sum = flows_[flow_id(entry->to, entry->flow)];
      sum = {sum.count + 1, sum.bytes + entry->bytes()};
    }
  auto own = flows_.find(flow_id(to, flow));
  if (own == flows_.end())
    return has_room(to);
  return own->second.memory() < limits_.flow_bytes && !has_enough_effects(to, 2)
         && memory_seen_by(to) + 2 * usage_of(to).memory()
                < limits_.window_bytes;
}

} // namespace troupe::entities
