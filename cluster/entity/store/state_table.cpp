#include <troupe/cluster/entity/store/state_table.hpp>

#include <new>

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

auto state_table::find(std::string_view key, std::size_t hash) const
    -> record* {
  return hashed_.find(hash, [&](const record& x) { return x.first == key; });
}

auto state_table::find(std::string_view key) -> record* {
  return find(key, hash_key(key));
}

auto state_table::put(std::string_view key, std::string_view state) -> record& {
  constexpr std::size_t slack = 7; // for numbers that gain a byte
  auto hash = hash_key(key);
  auto* before = find(key, hash);
  auto* stored = before;
  if (before)
    bytes_ -= key.size() + before->second.size();
  bytes_ += key.size() + state.size();
  if (!before) {
    stored = make_record(key, state.size() | slack);
    hashed_.insert(hash, *stored);
    ordered_.insert(ordered_.end(), *stored); // snapshots are sorted
  } else if (state.size() > before->capacity
             || before->capacity > 2 * state.size() + 16) {
    stored = make_record(key, state.size() | slack);
    static_cast<marks&>(*stored) = static_cast<marks&>(*before);
    hashed_.replace(hash, *before, *stored);
    ordered_.replace_node(ordered_.iterator_to(*before), *stored);
    free_record(before);
  }
  auto* text = text_of(stored) + key.size();
  stored->second = {text, state.copy(text, state.size())};
  return *stored;
}

bool state_table::erase(std::string_view key) {
  auto hash = hash_key(key);
  auto* found = find(key, hash);
  if (!found)
    return false;
  bytes_ -= key.size() + found->second.size();
  hashed_.erase(hash, *found);
  ordered_.erase_and_dispose(ordered_.iterator_to(*found), free_record);
  return true;
}

std::size_t state_table::prefetch_slot(std::string_view key) const {
  auto hash = hash_key(key);
  hashed_.prefetch_slot(hash);
  return hash;
}

void state_table::prefetch_record(std::size_t hash) const {
  if (auto* found = hashed_.find(hash, [](const record&) { return true; }))
    prefetch(&found->first, 160);
}

} // namespace troupe::entities
