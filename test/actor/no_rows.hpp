#pragma once

#include <troupe/actors/coordinator/row_port.hpp>

namespace troupe::test {

/// A disk that has nothing of durable partitions, and never ends a write.
struct no_rows : keep::row_port {
  std::uint64_t bytes(partition_key) const override { return 0; }
  void write(std::vector<std::string>, std::function<void()>) override {}
  std::vector<partition_key> partitions() const override { return {}; }
  keep::row_name last(partition_key) const override { return {}; }
  keep::outline names(partition_key) const override { return {}; }
  std::optional<std::vector<std::string>>
  behind(partition_key, const std::vector<keep::row_name>&,
         std::uint64_t) const override {
    return std::nullopt;
  }
  state_on_disk read(partition_key) const override { return {}; }
};

} // namespace troupe::test
