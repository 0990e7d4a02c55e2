#include <troupe/actors/plane/slots/region_table.hpp>

#include <algorithm>

#include <troupe/cluster/in_place.hpp>

namespace troupe {

region_plane& region_table::find_or_add(
    const std::string& name, std::uint32_t partitions,
    const std::function<caf::actor(region_plane&)>& make_router) {
  std::unique_lock guard{mutex_};
  auto& found = by_name_[name];
  if (!found) {
    found = std::make_unique<region_plane>();
    found->name = name;
    found->meter = &meters_[name];
    by_number_[slots_] = found.get();
    found->slots.grow(partitions, slots_);
    found->partitions = partitions;
    found->router = make_router(*found);
    if (by_slot_.size() < first_made_.size())
      first_made_[by_slot_.size()].store(found.get(),
                                         std::memory_order_release);
    by_slot_.push_back(found.get());
  }
  return *found;
}

bool region_table::resize(region_plane& region, std::uint32_t partitions,
                          bool only_if_deleted) {
  std::unique_lock guard{mutex_};
  if (only_if_deleted && !region.deleted)
    return false;
  by_number_[slots_] = &region;
  region.slots.grow(partitions, slots_);
  return region.partitions.exchange(partitions) != partitions;
}

void region_table::set_id(region_plane& region, region_id id) {
  std::unique_lock guard{mutex_};
  by_id_[id.value] = &region;
  region.id.store(id.value, std::memory_order_release);
  if (id.value < first_ids_.size())
    first_ids_[id.value].store(&region, std::memory_order_release);
}

void region_table::set_deleted_names(const std::vector<std::string>& names) {
  std::unique_lock guard{mutex_};
  deleted_names_ = names;
}

// A program that declares the region is about to create it again.
bool region_table::is_deleted(std::string_view name) {
  if (auto* found = find(name))
    return found->deleted;
  std::shared_lock guard{mutex_};
  return std::ranges::contains(deleted_names_, name);
}

std::vector<region_plane*> region_table::all() {
  std::shared_lock guard{mutex_};
  return by_slot_;
}

region_meter& region_table::meter_of(const std::string& name) {
  std::unique_lock guard{mutex_};
  return meters_[name];
}

region_plane* region_table::find(std::string_view name) {
  for (auto& one : first_made_)
    if (auto* region = one.load(std::memory_order_acquire);
        !region || region->name == name)
      return region;
  std::shared_lock guard{mutex_};
  auto i = by_name_.find(name);
  return i == by_name_.end() ? nullptr : i->second.get();
}

TROUPE_IN_PLACE slot* region_table::find_slot(partition_key key,
                                              region_plane** plane) {
  auto region = key.region.value;
  region_plane* found = nullptr;
  if (region < first_ids_.size()) {
    found = first_ids_[region].load(std::memory_order_acquire);
  } else {
    std::shared_lock guard{mutex_};
    if (auto i = by_id_.find(region); i != by_id_.end())
      found = i->second;
  }
  if (!found || key.partition >= found->slots.size())
    return nullptr;
  if (plane)
    *plane = found;
  return &found->slots[key.partition];
}

slot* region_table::find_slot_numbered(std::uint32_t number) {
  for (auto& one : first_made_) {
    auto* region = one.load(std::memory_order_acquire);
    if (!region)
      return nullptr;
    if (auto p = region->slots.find(number))
      return &region->slots[*p];
  }
  std::shared_lock guard{mutex_};
  auto& slots = std::prev(by_number_.upper_bound(number))->second->slots;
  auto p = slots.find(number);
  return p ? &slots[*p] : nullptr;
}

} // namespace troupe
