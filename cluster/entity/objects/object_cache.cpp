#include <troupe/cluster/entity/objects/object_cache.hpp>

#include <algorithm>

#include <troupe/cluster/entity/format/limits.hpp>

namespace troupe::entities {

static constexpr std::hash<std::string_view> hash_object_key;

auto object_cache::find(std::string_view key) const -> entry* {
  return index_.find(hash_object_key(key),
                     [&](const entry& one) { return one.key == key; });
}

auto object_cache::add(std::string_view key) -> entry& {
  auto& added = by_use_.emplace_back(std::string{key});
  added.place = std::prev(by_use_.end());
  index_.insert(hash_object_key(key), added);
  return added;
}

void object_cache::erase(entry& one) {
  if (one.is_large && one.value)
    environment_.run_aside(
        0, [value = std::move(one.value)]() mutable { value.reset(); },
        nullptr);
  set_bytes(one, 0);
  index_.erase(hash_object_key(one.key), one);
  (one.task != 0 ? lent_ : by_use_).erase(one.place);
}

void object_cache::erase_if(const std::function<bool(const entry&)>& which) {
  for (auto* list : {&by_use_, &lent_})
    for (auto next = list->begin(); next != list->end();)
      if (auto& one = *next++; which(one))
        erase(one);
}

void object_cache::touch(entry& one, time now) {
  one.used_at = now;
  one.is_awaited = false;
  by_use_.splice(by_use_.end(), by_use_, one.place);
}

void object_cache::lend(entry& one, time now) {
  one.task = ++last_task_;
  one.is_large = true;
  one.used_at = now;
  lent_.splice(lent_.end(), by_use_, one.place);
}

void object_cache::take_back(entry& one, std::shared_ptr<object> value,
                             time now) {
  one.value = std::move(value);
  one.task = 0;
  one.used_at = now;
  one.is_awaited = true;
  by_use_.splice(by_use_.end(), lent_, one.place);
}

// `memory` may visit the whole object, so it gets a twentieth of the time.
void object_cache::measure(entry& one, std::size_t stored_bytes) {
  constexpr std::size_t overhead_bytes = sizeof(entry) + 128;
  auto began = environment_.read_clock();
  if (began < one.measure_at)
    return;
  auto bytes = one.value->memory(object_memory_factor * stored_bytes);
  if (one.is_large)
    one.measure_at = began + 20 * (environment_.read_clock() - began);
  set_bytes(one, overhead_bytes + one.key.size() + bytes);
}

void object_cache::set_bytes(entry& one, std::size_t bytes) {
  auto limit = environment_.counted_bytes_max;
  counted_bytes_ += std::min(bytes, limit) - std::min(one.bytes, limit);
  bytes_ += bytes - std::exchange(one.bytes, bytes);
}

// Otherwise a shortage of memory would make each load useless. [INV-OBJECT-5]
auto object_cache::oldest(time now) -> entry* {
  constexpr std::chrono::seconds patience{1};
  if (by_use_.empty())
    return nullptr;
  auto& first = by_use_.front();
  return first.is_awaited && now < first.used_at + patience ? nullptr : &first;
}

} // namespace troupe::entities
