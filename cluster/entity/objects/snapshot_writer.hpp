#pragma once

#include <deque>
#include <string>

#include <troupe/cluster/entity/store/object_table.hpp>

namespace troupe::entities {

/// Stores large snapshots a few pages at a time, while their entities go on
/// and add events. An owner that ends halfway leaves only obsolete pages.
///
/// Invariants: [INV-OBJECT-2] in ../README.md.
class snapshot_writer {
public:
  explicit snapshot_writer(object_table& table) : table_(table) {}

  /// `covered` is the head at the time of the `save`, but with a new number.
  void add(const std::string& key, object_head covered, std::string snapshot);
  bool has(std::string_view key) const;
  void cancel_if(const std::function<bool(std::string_view key)>& which);

  bool empty() const { return all_.empty(); }
  /// Writes this much of one snapshot. They take turns.
  void write(std::size_t bytes_max);

private:
  struct writing {
    std::string key;
    object_head covered;
    std::string snapshot;
    std::size_t written = 0;
  };

  object_table& table_;
  std::deque<writing> all_;
};

} // namespace troupe::entities
