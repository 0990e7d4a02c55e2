#pragma once

#include <cstdint>
#include <utility>

#include <troupe/runtime/log/identity_file.hpp>
#include <troupe/runtime/node/map_mirror.hpp>

namespace troupe {

/// Keeps a node's file `regions` as its map has them, from the first durable
/// region on.
///
/// Errors:  logged once; the next look tries again.
/// Threads: one, which may wait for the disk.
class region_notes {
public:
  region_notes(const map_mirror& map, const disk::directory_lock& lock,
               disk::identity who)
      : map_(map), lock_(lock), who_(std::move(who)) {}

  void look();

private:
  const map_mirror& map_;
  const disk::directory_lock& lock_;
  disk::identity who_;
  std::uint64_t noted_ = 0; // changes
  bool fails_ = false;
};

} // namespace troupe
