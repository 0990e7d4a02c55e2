#include <troupe/cluster/entity/store/state_table.hpp>

#include <new>
#include <utility>

#include <troupe/cluster/prefetch.hpp>

namespace troupe::entities {

namespace {

constexpr std::hash<std::string_view> hash_key;

char* text_of(state_table::record* record) {
  return reinterpret_cast<char*>(record + 1);
}

state_table::record* make_record(std::string_view key, std::size_t capacity) {
  auto* record =
      new (::operator new(sizeof(state_table::record) + key.size() + capacity))
          state_table::record;
  record->first = {text_of(record), key.copy(text_of(record), key.size())};
  record->capacity = static_cast<std::uint32_t>(capacity);
  return record;
}

void free_record(state_table::record* record) {
  record->~record();
  ::operator delete(record);
}

} // namespace

state_table::~state_table() {
  ordered_.clear_and_dispose(free_record);
}

std::size_t state_table::locate(std::string_view key, std::size_t hash) const {
  auto index = wrap(hash);
  while (slots_[index].value
         && (slots_[index].hash != hash || slots_[index].value->first != key))
    index = wrap(index + 1);
  return index;
}

auto state_table::find(std::string_view key) -> record* {
  return slots_[locate(key, hash_key(key))].value;
}

auto state_table::put(std::string_view key, std::string_view state) -> record& {
  constexpr std::size_t slack = 7; // for numbers that gain a byte
  auto hash = hash_key(key);
  auto& found = slots_[locate(key, hash)];
  auto* before = found.value;
  if (before)
    bytes_ -= key.size() + before->second.size();
  bytes_ += key.size() + state.size();
  if (!before) {
    found = {hash, make_record(key, state.size() | slack)};
    ordered_.insert(ordered_.end(), *found.value); // snapshots are sorted
  } else if (state.size() > before->capacity
             || before->capacity > 2 * state.size() + 16) {
    found.value = make_record(key, state.size() | slack);
    static_cast<marks&>(*found.value) = static_cast<marks&>(*before);
    ordered_.replace_node(ordered_.iterator_to(*before), *found.value);
    free_record(before);
  }
  auto& stored = *found.value;
  auto* text = text_of(&stored) + key.size();
  stored.second = {text, state.copy(text, state.size())};
  if (4 * ordered_.size() > 3 * slots_.size() - 4)
    resize(2 * slots_.size());
  return stored;
}

bool state_table::erase(std::string_view key) {
  auto hole = locate(key, hash_key(key));
  auto* found = slots_[hole].value;
  if (!found)
    return false;
  bytes_ -= key.size() + found->second.size();
  ordered_.erase_and_dispose(ordered_.iterator_to(*found), free_record);
  // A later slot moves back unless its home lies after the hole.
  for (auto i = wrap(hole + 1); slots_[i].value; i = wrap(i + 1))
    if (wrap(i - slots_[i].hash) >= wrap(i - hole))
      slots_[std::exchange(hole, i)] = slots_[i];
  slots_[hole] = {};
  if (8 * ordered_.size() + 16 < slots_.size())
    resize(slots_.size() / 2);
  return true;
}

void state_table::resize(std::size_t slots) {
  for (auto& one : std::exchange(slots_, std::vector<slot>(slots)))
    if (one.value)
      slots_[locate(one.value->first, one.hash)] = one;
}

std::size_t state_table::prefetch_slot(std::string_view key) const {
  auto hash = hash_key(key);
  prefetch(&slots_[wrap(hash)]);
  return hash;
}

void state_table::prefetch_record(std::size_t hash) const {
  for (auto i = wrap(hash); slots_[i].value; i = wrap(i + 1))
    if (slots_[i].hash == hash)
      return prefetch(&slots_[i].value->first, 160);
}

} // namespace troupe::entities
