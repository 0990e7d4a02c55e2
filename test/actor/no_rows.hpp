#pragma once

#include <troupe/cluster/replication/entry_log.hpp>
#include <troupe/cluster/replication/state_store.hpp>

namespace troupe::test {

/// A disk that has nothing of durable partitions, and never ends a write.
struct no_rows : replication::entry_log, replication::state_store {
  std::uint64_t bytes(partition_key) const override { return 0; }
  void append(std::vector<std::string>, std::function<void()>) override {}
  std::vector<partition_key> partitions() const override { return {}; }
  replication::entry_id last(partition_key) const override { return {}; }
  replication::log_summary summary_of(partition_key) const override {
    return {};
  }
  std::optional<std::vector<std::string>>
  read_missing(replication::gap&) const override {
    return std::nullopt;
  }
  state_on_disk load(partition_key) const override { return {}; }
};

} // namespace troupe::test
