#pragma once

#include <troupe/runtime/store/memory_store.hpp>
#include <troupe/runtime/store/record_store.hpp>

namespace troupe::test {

/// One partition in a store, to which the test applies lists of writes.
struct stored_partition {
  static constexpr partition_key key{region_id{1}, 0};

  void apply(std::string_view list, replication::entry_id entry) {
    std::vector<storage::change> changes;
    entities::each_write(list, [&](auto in, auto name, auto value) {
      changes.push_back({storage::record_store::key_of(key, in, name), value});
    });
    records.write(key, std::move(changes), entry);
  }

  storage::record_store records{std::make_shared<storage::memory_store>()};
  std::unique_ptr<entities::record_source> source = records.open(key);
};

} // namespace troupe::test
