#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include <troupe/cluster/raft/core.hpp>

namespace troupe::raft {

/// A core, with what everybody who drives one remembers for it: messages and a
/// snapshot that wait for the disk, and what the state machine was given.
///
/// Invariants: [INV-RAFT-8], [INV-RAFT-17], [INV-GROUP-4].
/// Threads:    none of its own.
class driver : public core {
public:
  driver(settings cfg, recovered disk);

  bool ready() const;

  /// All of `now` may leave; messages that wait for a batch come in it later.
  output take();

  /// All batches up to this one are on the disk. If that installs a snapshot,
  /// it is returned: the core hears of no batch until it is `restored`.
  std::optional<snapshot_meta> persisted(std::uint64_t batch);
  /// The state machine is the snapshot's.
  void restored();

  /// From the batch with the snapshot on until it is restored.
  bool installing() const { return installing_.has_value(); }
  bool restoring() const { return restoring_; }

  /// For each of `output::committed`, in order, before `applied` reaches it.
  /// True: it is a change of the configuration.
  bool give(const entry& what);

  /// Leader, again and again: the change that is due, if any. A change of the
  /// voters is made once a round that began after its first mention is answered
  /// by a majority of the new voters, and by who gets a vote.
  void pursue(std::optional<member_change> due);
  /// A change waits for such answers, or to take effect.
  bool pursues() const { return pursued_ && pursued_->term == current().term; }

  /// What a snapshot holds that is taken once all this is applied.
  const snapshot_meta& given() const { return given_; }
  /// Terms grow along a log, and a leader has all that was committed: unless
  /// those who elected it have forgotten some, as this one's have.
  bool contradicts(const message& what) const {
    auto* append = std::get_if<append_request>(&what.body);
    auto is_other = [&](log_index at, raft::term of) {
      return at <= given_.index && of > given_.term;
    };
    return append && what.term >= current().term
           && (is_other(append->prev_index, append->prev_term)
               || std::ranges::any_of(append->entries, [&](auto& one) {
                    return is_other(one.index, one.term);
                  }));
  }

private:
  struct pursuit {
    member_change change;
    raft::term term;
    std::uint64_t round;
  };

  bool may_release() const;
  bool are_heard(const member_change& due,
                 const std::vector<member_id>& voters);

  snapshot_meta given_;
  std::deque<std::pair<std::uint64_t, std::vector<message>>> waiting_;
  std::uint64_t written_ = 0; // newest batch on the disk
  std::optional<std::pair<std::uint64_t, snapshot_meta>> installing_;
  bool restoring_ = false;
  std::optional<pursuit> pursued_;
};

} // namespace troupe::raft
