#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <troupe/cluster/replication/frames.hpp>

namespace troupe::replication {

struct acknowledgement {
  node_id to;
  replica_report report;
};

/// The records that share one sync, and everything that waits for that sync.
struct log_write {
  /// Several parts, because one string of many megabytes would be copied each
  /// time that it grows.
  std::vector<std::string> parts;
  std::size_t part_capacity = 0;
  std::size_t records = 0;
  std::size_t own_bytes = 0; // of partitions that this node owns
  std::vector<std::pair<partition_key, entry_id>> own_entries;
  std::vector<acknowledgement> acknowledgements;
  std::size_t barriers = 0;
  std::vector<partition_key> abandoned_snapshots;

  bool is_full() const { return parts.size() > 2; }
  std::string& last_part() {
    constexpr std::size_t part_bytes = 1u << 20;
    if (parts.empty() || parts.back().size() >= part_bytes)
      parts.emplace_back().reserve(part_capacity);
    return parts.back();
  }
  /// Returns the encoded record.
  std::string_view put(const log_record& record) {
    ++records;
    auto& part = last_part();
    auto begin = part.size();
    write(record, part);
    return std::string_view{part}.substr(begin);
  }
};

} // namespace troupe::replication
