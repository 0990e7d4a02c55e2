#pragma once

#include <map>

#include <troupe/cluster/entity/store/write_list.hpp>

namespace troupe::entities {

/// The outbox entries that have a number and are on their way. They are in
/// memory, so destinations and senders get shares of a bounded space.
///
/// Invariants: [INV-ENTITY-15] in ../README.md.
class outbox_window {
public:
  outbox_window(write_list& log, const size_limits& limits)
      : log_(log), limits_(limits) {}

  const std::map<sequence, outgoing_ptr>& entries() const { return entries_; }
  bool empty() const { return entries_.empty(); }
  void put(outgoing entry);
  /// Null if there is no such entry.
  outgoing_ptr take(sequence number);

  /// Identifies the entries of one sender for one destination.
  static std::uint64_t flow_id(const destination& to, std::uint32_t flow);
  /// Valid after `has_room` has refused that sender.
  bool has_flow(std::uint64_t id) const { return flows_.contains(id); }
  /// For a sender that has no entry for this destination yet.
  bool has_room(const destination& to) const;
  bool has_room(const destination& to, std::uint32_t flow);

  std::size_t bytes_for(const destination& to) const {
    return usage_of(to).bytes;
  }
  /// Without the transfers of a split, which have their own limit.
  std::size_t memory() const { return total_.memory(); }
  /// The entries that are also in a queue, by their numbers there.
  const std::map<std::uint64_t, sequence>& queued() const { return queued_; }

private:
  struct usage {
    std::size_t count = 0;
    std::size_t bytes = 0;

    /// Includes the bookkeeping of the node's senders.
    std::size_t memory() const { return bytes + count * 512; }
  };

  usage usage_of(const destination& to) const;
  std::size_t memory_seen_by(const destination& to) const;
  bool has_enough_effects(const destination& to, std::size_t flows) const;
  void count(const outgoing& entry, int sign);

  write_list& log_;
  const size_limits& limits_;
  std::map<sequence, outgoing_ptr> entries_;
  usage total_;
  text_map<usage> targets_;
  std::map<destination, usage> destinations_;
  /// Empty until the window is full enough for shares to matter.
  std::map<std::uint64_t, usage> flows_;
  std::map<std::uint64_t, sequence> queued_;
};

} // namespace troupe::entities
