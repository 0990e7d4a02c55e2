#pragma once

#include <sys/types.h>

#include <atomic>
#include <string>

#include <troupe/actors/member/member.hpp>
#include <troupe/runtime/node/process/fatal_signals.hpp>

namespace troupe {

/// Tells the cluster when user code crashes this node's process.
///
/// The crashing thread writes the file `crash` into the data directory, and
/// waits up to a second while the coordinator's thread delivers the report. So
/// the map knows of the crash before the partition starts elsewhere. If that
/// fails, the node's next start delivers the file.
class crash_reporter {
public:
  crash_reporter(member& actors, const std::string& directory, node_id node,
                 incarnation started);
  ~crash_reporter();
  crash_reporter(const crash_reporter&) = delete;
  crash_reporter& operator=(const crash_reporter&) = delete;

  /// On the coordinator's thread.
  void tick(const node_core& core);

private:
  enum class state : std::uint8_t { none, writing, pending, sent, delivered };

  /// Three lines: "INCARNATION PARTITION FINGERPRINT", region and summary.
  struct report {
    std::array<fixed_line, 3> lines;
    std::atomic<state> now{state::none};
  };

  static void dispatch(const user_call& call, std::string_view summary);
  void crashed(const user_call& call, std::string_view summary);
  void send(report& crash);

  member& actors_;
  const std::string path_;
  const node_id node_;
  const incarnation started_;
  const ::pid_t process_; // a forked child is not this node
  report earlier_;        // of the previous process
  report own_;
};

} // namespace troupe
