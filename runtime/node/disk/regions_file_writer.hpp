#pragma once

#include <cstdint>
#include <utility>

#include <troupe/runtime/log/identity_file.hpp>
#include <troupe/runtime/node/membership/map_mirror.hpp>

namespace troupe {

/// Keeps a node's `regions` file up to date with its map, once a durable region
/// exists.
///
/// Errors:  logged once; the next `update` tries again.
/// Threads: one, which may wait for the disk.
class regions_file_writer {
public:
  regions_file_writer(const map_mirror& map, const disk::directory_lock& lock,
                      disk::identity who)
      : map_(map), lock_(lock), who_(std::move(who)) {}

  void update();

private:
  const map_mirror& map_;
  const disk::directory_lock& lock_;
  disk::identity who_;
  std::uint64_t written_changes_ = 0;
  bool is_failing_ = false;
};

} // namespace troupe
