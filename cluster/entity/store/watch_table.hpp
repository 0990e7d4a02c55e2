#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <troupe/cluster/entity/format/records.hpp>
#include <troupe/cluster/entity/store/paged_table.hpp>

namespace troupe::entities {

/// The keys of one partition that nodes are watching. Each node has a session,
/// in which it sends one poll after another. A change only marks its key, and
/// the next answer has the latest state, so watchers cannot slow an entity.
///
/// Nothing here is stored. A node whose poll fails begins a new session.
///
/// Invariants: [INV-WATCH-1..2] in ../README.md.
/// Threads:    none of its own; used inside one actor.
class watch_table {
public:
  using time = std::chrono::nanoseconds;

  /// The reply to a poll, which must wait for the commit of all writes so far.
  struct answer {
    std::uint64_t ticket = 0;
    bool is_refused = false;
    std::string reply{}; // a WatchedStates
  };

  static constexpr std::chrono::seconds session_lifetime{15};

  /// Takes a WatchPoll. `ticket` is not 0, and returns in exactly one answer.
  void poll(time now, std::uint64_t ticket, std::string_view request);
  void changed(std::string_view key) {
    if (!watchers_.empty())
      mark(key);
  }

  bool is_idle() const { return sessions_.empty() && answers_.empty(); }
  /// Ends the sessions that have another modulus; 0 ends all.
  std::vector<answer> take_answers(time now, std::uint32_t modulus,
                                   paged_table& states);
  std::optional<time> next_deadline() const;

private:
  struct session {
    std::uint32_t modulus = 0;
    std::uint64_t number = 0;      // of the last poll
    std::uint64_t interrupted = 0; // the number of a poll
    std::uint64_t ticket = 0;      // of the poll that waits; 0: none
    time deadline{};               // of that poll, or else of the session
    text_map<bool> keys;           // true: it is in `changes`
    std::deque<std::string> changes;
  };

  void mark(std::string_view key);
  static void mark(session& in, std::string_view key);
  void add(session& to, const std::string& key);
  void unlink(session& from, const std::string& key);
  void end(session& one);
  static std::string take_changes(session& from, paged_table& states);

  text_map<session> sessions_;
  text_map<std::vector<session*>> watchers_; // by key
  std::vector<answer> answers_;
};

} // namespace troupe::entities
