#pragma once

#include <chrono>
#include <optional>
#include <span>
#include <vector>

#include <troupe/runtime/ctl/backup/cut_name.hpp>

namespace troupe::ctl {

/// A follower adds a cut at least this often, and tells the cluster.
inline constexpr std::chrono::milliseconds idle_interval =
    std::chrono::minutes{1};
/// Delays and differences between clocks up to this size are ordinary.
inline constexpr std::chrono::milliseconds time_tolerance =
    std::chrono::seconds{10};

/// A moment at which a follower has compared its chain with the cluster.
struct cluster_look {
  std::chrono::milliseconds own_time; // on a steady clock
  std::uint64_t cluster_time_ms;
};

/// Names the increment after `last`, for a follower that looks at this
/// interval. It has no previous look after its start.
cut_name next_increment(const cut_name& last,
                        std::optional<cluster_look> previous, cluster_look now,
                        std::chrono::milliseconds interval);

/// When the cuts of one chain were made. Their order decides: a stored time
/// counts only if it fits between those of the other cuts.
class timeline {
public:
  timeline(std::span<const cut_name> cuts, std::uint64_t now_ms);

  /// Otherwise the cut was made at an unknown time between its neighbours.
  bool is_dated(std::size_t index) const { return is_dated_[index]; }

  struct match {
    std::optional<std::size_t> last;  // that is certainly not after the time
    std::optional<std::size_t> later; // the first that is certainly after it
  };
  match find(std::uint64_t time_ms) const;

  /// The times of two successive dated cuts, between which the time has jumped.
  struct jump {
    std::uint64_t from_ms;
    std::uint64_t to_ms;
  };
  std::vector<jump> jumps() const;

private:
  void doubt_excursions();

  std::span<const cut_name> cuts_;
  std::vector<bool> is_dated_;
};

} // namespace troupe::ctl
