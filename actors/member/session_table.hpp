#pragma once

#include <atomic>
#include <map>
#include <mutex>

#include <troupe/cluster/ids.hpp>

namespace troupe {

/// The incarnation of each peer's latest session. Each frame needs it, so a
/// thread remembers its last result.
///
/// Threads: any.
class session_table {
public:
  void set(node_id peer, incarnation started) {
    std::lock_guard guard{mutex_};
    started_[peer] = started;
    version_ = ++last_version;
  }

  incarnation of(node_id peer) {
    thread_local struct {
      std::uint64_t version = 0;
      node_id peer;
      incarnation started;
    } last;
    if (last.version != version_ || last.peer != peer) {
      std::lock_guard guard{mutex_};
      last = {version_, peer, started_[peer]};
    }
    return last.started;
  }

private:
  static inline std::atomic<std::uint64_t> last_version{0}; // of all tables

  std::atomic<std::uint64_t> version_{++last_version};
  std::mutex mutex_;
  std::map<node_id, incarnation> started_;
};

} // namespace troupe
