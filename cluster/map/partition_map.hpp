#pragma once

#include <cstddef>
#include <map>

#include <troupe/cluster/map/by_partition.hpp>
#include <troupe/cluster/prefetch.hpp>

namespace troupe {

/// A map from partitions to larger values, which stay where they are. To find
/// one takes no longer if there are many.
template <class T>
class partition_map {
public:
  partition_map() = default;
  partition_map(partition_map&&) noexcept = default;
  partition_map& operator=(partition_map&&) noexcept = default;
  partition_map(const partition_map& other) : all_(other.all_) {
    for (auto& [key, one] : all_)
      places_.set(key, &one);
  }
  partition_map& operator=(const partition_map& other) {
    return *this = partition_map{other};
  }

  /// Null: there is none.
  T* find(partition_key key) { return places_.get(key); }
  const T* find(partition_key key) const { return places_.get(key); }
  /// It will be looked for soon.
  void warm(partition_key key) const {
    if (auto* found = find(key))
      prefetch(found, sizeof(T));
  }
  T& operator[](partition_key key) {
    if (auto* found = find(key))
      return *found;
    auto& made = all_[key];
    places_.set(key, &made);
    return made;
  }
  void erase(partition_key key) {
    if (places_.take(key))
      all_.erase(key);
  }
  void clear() {
    places_.clear();
    all_.clear();
  }

  std::size_t size() const { return all_.size(); }
  // In order.
  auto begin() { return all_.begin(); }
  auto end() { return all_.end(); }
  auto begin() const { return all_.begin(); }
  auto end() const { return all_.end(); }

private:
  std::map<partition_key, T> all_;
  by_partition<T*> places_; // in it
};

} // namespace troupe
