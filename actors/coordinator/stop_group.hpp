#pragma once

#include <memory>
#include <utility>
#include <vector>

#include <troupe/actors/plane/data_plane.hpp>
#include <troupe/cluster/handoff/partition_host.hpp>

namespace troupe {

/// Partitions that serve until no handler waits in any of them: a single one
/// that moves, or all those of a node that restarts. Each holds the group while
/// it has such a handler.
class stop_group {
public:
  explicit stop_group(data_plane& plane) : plane_(share(plane)) {}
  stop_group(const stop_group&) = delete;
  stop_group& operator=(const stop_group&) = delete;
  ~stop_group() {
    for (auto& one : members_)
      plane_->partitions().report({.what = partition_report::kind::prepared,
                                   .key = one.key,
                                   .epoch = one.epoch,
                                   .version = one.version});
  }

  void add(const prepare_stop& member) { members_.push_back(member); }

private:
  std::shared_ptr<data_plane> plane_;
  std::vector<prepare_stop> members_;
};

} // namespace troupe
