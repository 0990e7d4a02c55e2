#pragma once

#include <cstdint>
#include <ostream>
#include <string>
#include <string_view>

#include <troupe/cluster/raft/message.hpp>

namespace troupe::raft {

/// Why a group did not do what it was asked.
enum class group_code : std::uint8_t {
  /// Done.
  none,
  /// No leader was found in time. The request had no effect.
  no_leader,
  /// Too many requests are in progress. The request had no effect.
  busy,
  /// The command exceeds the size limit and had no effect.
  too_big,
  /// The state machine rejected the command, which had no effect.
  rejected,
  /// Another leader overwrote the log entry. The command had no effect.
  replaced,
  /// The command may or may not take effect. Retry only if it is idempotent.
  outcome_unknown,
  /// The change was incomplete at the timeout, and is still in progress.
  under_way,
  /// No member has this id or address.
  unknown_member,
  /// The address belongs to a member already.
  known_member,
  /// The group would have no voter left, or fewer than its minimum.
  too_few_voters,
  /// The group has reached its maximum size.
  too_many_members,
  /// The member does not vote: promote it first.
  not_voter,
  /// This member is no longer part of the group.
  removed,
  /// This member has stopped.
  stopped,
  /// The request is invalid.
  invalid,
  /// The data directory cannot be used.
  disk,
  /// The member cannot listen on its address, or no peer admitted it.
  network,
};

/// The code as a word, such as "no_leader".
std::string_view to_string(group_code x);

/// The code as a sentence that names the next step.
std::string_view describe(group_code x);

/// A code, and what there is to say about this case.
struct refusal {
  group_code why{};
  std::string detail; // empty: `describe` says it all

  std::string text() const;
  friend std::ostream& operator<<(std::ostream& to, const refusal& x) {
    return to << x.text();
  }
};

/// What the raft core's code means to a user of a group.
group_code from_core(code x);

} // namespace troupe::raft
