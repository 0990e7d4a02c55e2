#pragma once

#include <chrono>
#include <cstdint>
#include <optional>

#include <troupe/cluster/link/settings.hpp>

namespace troupe::link {

/// Chooses the path of one link: direct, or through another member.
///
/// A link changes its path only after the new one has carried a round trip
/// while the old one has not. So a peer that is dead or paused causes no
/// detour.
///
/// Threads: none of its own.
class path_finder {
public:
  using time = std::chrono::nanoseconds;

  enum class step : std::uint8_t {
    none,
    probe,        // through other members; then `answered`
    take_detour,  // connect through `relay()`
    check_direct, // then `checked`
    take_direct,
  };

  explicit path_finder(const settings& times) : times_(times) {}

  /// `heard` is when anything last arrived. `expects_reply`: there is no
  /// connection, or frames were sent that a working peer reacts to.
  step tick(time now, time heard, bool expects_reply);
  void answered(time now, node_id via, time probed_at);
  void checked(time now, bool works);
  /// The direct path is needed, so its last check is proof enough.
  void end_probation() { is_direct_stable_ = works_since_.has_value(); }
  /// Either end may have made the connection.
  void connected(time now, node_id via);

  node_id relay() const { return relay_; }
  time check_timeout() const { return 5 * times_.detour_after; }

private:
  struct search {
    time since;
    time next_probe;
    std::optional<time> answered_at = {};
  };

  bool is_silent(time now) const;
  step seek_detour(time now);
  step seek_direct(time now);

  const settings& times_;
  time heard_{};
  std::optional<time> expected_since_;
  std::optional<search> search_;
  node_id relay_; // of the first answer
  time next_detour_{};

  node_id via_;                      // of the last connection
  std::optional<time> direct_since_; // none: the last connection was not direct
  time probation_{}; // of the direct path; it grows if that flaps
  std::optional<time> works_since_;
  time next_check_{}; // max: one is under way
  bool is_direct_stable_ = false;
};

} // namespace troupe::link
