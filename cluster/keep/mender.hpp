#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <troupe/cluster/keep/row.hpp>
#include <troupe/cluster/map/settings.hpp>

namespace troupe::keep {

/// A question for a piece of the state that mends a copy.
struct plea {
  node_id to;
  std::uint64_t serial = 0; // the same for all pieces
  lack what;
  std::uint64_t offset = 0;
};

/// Its answer.
struct gift {
  std::uint64_t serial = 0;
  std::uint64_t offset = 0;
  std::uint64_t total = 0; // 0: that node has nothing
  std::string_view piece = {};
  row_name kept = {}; // if it has nothing: the last row that it knows to be
};

/// Whom a node asks for partitions that it cannot read: for one at a time, one
/// node after the other. A row of the same name is the same wherever it is, so
/// any node that has it will do. Rounds that leave something unreadable come
/// further apart.
///
/// In:         what cannot be read; gifts.
/// Out:        pleas; whole states; partitions for which nobody had one.
/// Invariants: [INV-KEEP-15] in cluster/README.md.
/// Threads:    none of its own.
class mender {
public:
  /// Serials begin behind this one: an answer to an earlier start of the node
  /// is to none of them. `is_whole`: by now, so that nobody is asked for it.
  mender(std::uint64_t serial, std::function<bool(partition_key)> is_whole)
      : is_whole_(std::move(is_whole)), serial_(serial) {}

  /// A round is under way.
  bool is_at_work() const { return !lacks_.empty(); }
  bool may_begin(boot_time now) const { return !is_at_work() && now >= next_; }
  /// A round: for these partitions, among these nodes.
  void begin(const std::vector<lack>& lacks, std::vector<node_id> nodes);

  /// None: an answer is awaited, or the round is over.
  std::optional<plea> next(boot_time now);
  /// The state, if this was its last piece.
  std::optional<state_in_pieces> take(boot_time now, const gift& what);
  std::vector<partition_key> take_unmended() {
    return std::exchange(unmended_, {});
  }
  /// Rows behind those that were asked for, which others know to be kept. They
  /// may have nothing earlier any more.
  std::vector<lack> take_kept() { return std::exchange(kept_, {}); }

private:
  static constexpr boot_time first_pause = std::chrono::seconds{1};
  static constexpr boot_time first_patience = std::chrono::seconds{5};

  void turn_to(std::size_t node);
  void end_one(boot_time now);

  std::function<bool(partition_key)> is_whole_;
  std::deque<lack> lacks_;     // of this round; the first is asked for
  std::vector<node_id> nodes_; // who has given last comes first
  std::size_t asked_ = 0;      // of them
  std::uint64_t serial_;
  std::optional<boot_time> since_; // when the awaited piece was asked for
  std::string bytes_;
  std::vector<partition_key> unmended_;
  std::vector<lack> kept_;
  std::set<partition_key> given_; // in the last round
  bool any_unmended_ = false;     // in this round
  bool any_silent_ = false;       // the same
  boot_time next_{0};             // round
  boot_time pause_ = first_pause;
  boot_time patience_ = first_patience;
};

} // namespace troupe::keep
