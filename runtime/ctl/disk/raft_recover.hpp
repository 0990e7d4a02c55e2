#pragma once

#include <string>
#include <vector>

namespace troupe::ctl {

struct recovery {
  std::string directory;
  std::vector<std::string> others;
  /// Durable partitions that are whole on none of these go on from what is
  /// there.
  bool accept_loss = false;
};

/// raft recover: makes the data directory of one node the start of a cluster
/// that works, after the majority of the voters was lost. What was there before
/// is kept in the directory. It gets the durable partitions of the `others`
/// too.
///
/// Errors: throws `failure`; the directory is then of its cluster as before.
void recover(const recovery& wish);

} // namespace troupe::ctl
