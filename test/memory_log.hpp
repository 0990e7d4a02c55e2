#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include <troupe/cluster/replication/entry_log.hpp>
#include <troupe/cluster/replication/record_index.hpp>

namespace troupe::test {

/// A synced log as a copyable value, indexed by the real `record_index`. A
/// partition's content is its snapshot followed by the bodies of its entries.
class memory_log : public replication::log_view {
public:
  void write(std::string_view records) {
    while (auto record = replication::take_record(records)) {
      book_.add(*record, {1, static_cast<std::uint32_t>(bodies_.size()),
                          static_cast<std::uint32_t>(record->body.size()), 0});
      bodies_ += record->body;
      if (std::ranges::count(keys_, record->key) == 0)
        keys_.push_back(record->key);
    }
  }

  const replication::record_index& book() const { return book_; }
  std::vector<partition_key> partitions() const override {
    auto keys = keys_;
    std::erase_if(keys, [&](auto key) { return !book_.find(key); });
    return keys;
  }
  replication::entry_id last(partition_key key) const override {
    return book_.last(key);
  }
  replication::log_summary summary_of(partition_key key) const override {
    auto* chain = book_.find(key);
    return chain ? chain->summary : replication::log_summary{};
  }

  std::string_view body_at(const replication::record_location& place) const {
    return std::string_view{bodies_}.substr(place.offset, place.bytes);
  }
  /// With the entries up to this index, so 0 gives only the snapshot.
  std::string content(partition_key key, std::uint64_t upto = ~0ull) const {
    std::string out;
    if (auto* chain = book_.find(key)) {
      for (auto& chunk : chain->snapshot.chunks)
        out += body_at(chunk);
      auto index = chain->summary.snapshot_index();
      for (auto& entry : chain->entries)
        if (++index <= upto)
          out += body_at(entry);
    }
    return out;
  }

  /// Encodes a snapshot of the content up to this index.
  std::string snapshot_record(replication::log_record::kind kind,
                              partition_key key, std::uint64_t upto) const {
    auto bytes = content(key, upto);
    replication::log_record record{kind, key, summary_of(key).epoch_of(upto),
                                   upto};
    record.total = bytes.size();
    record.body = bytes;
    std::string out;
    replication::write(record, out);
    return out;
  }

  /// As `entry_log::read_missing`.
  std::string read_missing(partition_key key,
                           const std::vector<replication::entry_id>& ends,
                           std::uint64_t upto) const {
    using replication::log_record;
    std::string out;
    auto names = summary_of(key);
    auto begin = names.snapshot_index();
    auto common = names.common_index(ends);
    if (!book_.find(key))
      return out;
    if (common == 0 && begin > 0)
      out = snapshot_record(log_record::kind::reset, key, common = begin);
    else if (!ends.empty() && ends.back().index > common)
      replication::write(
          {log_record::kind::truncate, key, names.last().epoch, common + 1},
          out);
    for (auto n = common + 1; n <= std::min(upto, names.last().index); ++n) {
      log_record entry{log_record::kind::entry, key, names.epoch_of(n), n,
                       names.epoch_of(n - 1)};
      entry.body = body_at(book_.find(key)->entries[n - begin - 1]);
      replication::write(entry, out);
    }
    return out;
  }

private:
  replication::record_index book_;
  std::string bodies_;
  std::vector<partition_key> keys_;
};

} // namespace troupe::test
