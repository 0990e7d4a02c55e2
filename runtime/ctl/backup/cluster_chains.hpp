#pragma once

#include <chrono>

#include <troupe/runtime/ctl/backup/backup_chain.hpp>
#include <troupe/runtime/ctl/backup/timeline.hpp>

namespace troupe::ctl {

/// All chains of one cluster in a folder. Cuts of different chains are ordered
/// by the version of the shard map, which no clock affects.
///
/// Errors: throws `failure`, naming the file.
class cluster_chains {
public:
  struct position {
    const backup_chain* chain;
    std::size_t at;

    const cut_name& name() const { return chain->cuts[at]; }
    saved_cut open() const { return chain->open(at); }
  };

  /// Takes those of `all` that belong to the cluster with this `cluster_tag`.
  cluster_chains(const std::vector<backup_chain>& all,
                 const std::string& cluster);

  const std::vector<const backup_chain*>& chains() const { return chains_; }
  timeline times_of(const backup_chain& chain) const {
    return {chain.cuts, now_ms_};
  }

  /// There must be a chain.
  position latest() const;
  /// The last cut that is certainly not after this time.
  std::optional<position> find(std::uint64_t time_ms) const;
  /// Why the data at this time may differ from that cut's; empty: it does not,
  /// apart from the follower's interval.
  std::string doubt(position found, std::uint64_t time_ms) const;
  /// The latest time that counts.
  std::uint64_t latest_time_ms() const;
  /// The time this long before it. What the clock has skipped does not count.
  std::uint64_t time_before_latest(std::chrono::milliseconds span) const;

  /// The files that a restore needs neither for this time nor for a later one.
  std::vector<stored_file> needless_before(position kept,
                                           std::uint64_t time_ms) const;

private:
  using order = std::pair<std::uint64_t, std::uint64_t>;
  order order_of(position cut) const;

  std::vector<const backup_chain*> chains_;
  std::uint64_t now_ms_;
};

} // namespace troupe::ctl
