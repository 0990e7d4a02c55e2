#pragma once

#include <troupe/cluster/raft/random.hpp>

#include "deployment.hpp"

namespace firm {

/// An oracle has found a fault.
struct violation : std::runtime_error {
  violation(std::string_view oracle, std::string_view subject,
            const std::string& text)
      : runtime_error(std::string{oracle} + ", " + std::string{subject} + ": "
                      + text) {}
};

/// What keeps a piece of work from finishing.
enum class obstacle {
  none,
  broken_code,   // or a broken service
  ledger_stops,  // its receiver's partition is suspended
  coupon_stops,  // the same, in the region that only the new release has
  account_stops, // its own partition is suspended while it runs
};

/// A piece of work that the cluster has accepted.
struct piece {
  work_kind kind;
  Order order;
  std::string key; // of its account
  obstacle waits_for = obstacle::none;
  /// The obstacle was there first, so nothing of the work was in transit.
  bool began_behind_obstacle = true;
  /// An operator has given it up, or a part of it.
  bool is_excused = false;
  /// It must not take effect while this is so.
  bool is_paused = false;
  bool is_dropped = false;
  /// Of a transaction: it must end without a further decision.
  bool is_decided = false;

  std::uint64_t id() const { return order.book().id(); }
  std::string name() const;
  /// It starts while its obstacle arises, and nobody waits for the call.
  bool races() const {
    return kind == work_kind::transaction || order.form() == Order::UNDOES
           || waits_for == obstacle::account_stops;
  }
};

/// Starts work, and knows what must become of it. A copy belongs to a backup.
class workload {
public:
  /// The partition of each region that the obstacles suspend.
  static constexpr troupe::partition_id stopped = 0;

  std::vector<piece> pieces;

  piece& start(deployment& on, work_kind kind, obstacle waits_for,
               Order::Form form = Order::PLAIN, std::size_t ballast_bytes = 0);
  /// None if the partitions that would show it do not run.
  std::optional<bool> has_finished(deployment& on, const piece& one) const;
  bool has_booked(deployment& on, const piece& one) const;
  /// Throws unless the piece took effect once, or is excused and did not twice.
  void audit(deployment& on, const piece& one) const;
  /// Erases a purse in a transaction whose result is recorded at an account.
  /// Returns the text that only this purse had, unless that has failed.
  std::optional<std::string> empty_purse(deployment& on);
  /// The text that only the purse of this job contains.
  static std::string secret_of(const piece& job);

private:
  std::string key_in(troupe::partition_id partition);

  std::uint64_t last_id_ = 0;
  unsigned last_key_ = 0;
};

} // namespace firm
