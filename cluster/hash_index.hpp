#pragma once

#include <cstddef>
#include <utility>
#include <vector>

#include <troupe/cluster/prefetch.hpp>

namespace troupe {

/// Finds records, which it does not own, by their hashes. It cannot be
/// iterated, so no result depends on the order of hashes. A lookup has two
/// cache misses, the slot and the record, and growing touches no record.
template <class Record>
class hash_index {
public:
  /// The first record with this hash that `matches` accepts; null if none.
  Record* find(std::size_t hash, auto matches) const {
    auto at = wrap(hash);
    while (slots_[at].value
           && (slots_[at].hash != hash || !matches(*slots_[at].value)))
      at = wrap(at + 1);
    return slots_[at].value;
  }

  void insert(std::size_t hash, Record& record) {
    slots_[locate(hash, nullptr)] = {hash, &record};
    if (4 * ++size_ > 3 * slots_.size() - 4)
      resize(2 * slots_.size());
  }

  void replace(std::size_t hash, const Record& before, Record& next) {
    slots_[locate(hash, &before)].value = &next;
  }

  void erase(std::size_t hash, const Record& record) {
    auto hole = locate(hash, &record);
    // A later slot moves back unless its home lies after the hole.
    for (auto i = wrap(hole + 1); slots_[i].value; i = wrap(i + 1))
      if (wrap(i - slots_[i].hash) >= wrap(i - hole))
        slots_[std::exchange(hole, i)] = slots_[i];
    slots_[hole] = {};
    if (8 * --size_ + 16 < slots_.size())
      resize(slots_.size() / 2);
  }

  std::size_t size() const { return size_; }
  void prefetch_slot(std::size_t hash) const { prefetch(&slots_[wrap(hash)]); }

private:
  struct slot {
    std::size_t hash = 0;
    Record* value = nullptr;
  };

  std::size_t wrap(std::size_t index) const {
    return index & (slots_.size() - 1);
  }
  /// The slot of this record, or for null the next free one.
  std::size_t locate(std::size_t hash, const Record* record) const {
    auto at = wrap(hash);
    while (slots_[at].value != record)
      at = wrap(at + 1);
    return at;
  }
  void resize(std::size_t slots) {
    for (auto& one : std::exchange(slots_, std::vector<slot>(slots)))
      if (one.value)
        slots_[locate(one.hash, nullptr)] = one;
  }

  std::vector<slot> slots_{2}; // linear probing; the size is a power of two
  std::size_t size_ = 0;
};

} // namespace troupe
