#include <troupe/runtime/ctl/backup/timeline.hpp>

#include <algorithm>
#include <utility>

namespace troupe::ctl {

cut_name next_increment(const cut_name& last,
                        std::optional<cluster_look> previous, cluster_look now,
                        std::chrono::milliseconds interval) {
  std::chrono::milliseconds by_cluster{static_cast<std::int64_t>(
      now.cluster_time_ms
      - (previous ? previous->cluster_time_ms : last.time_ms))};
  auto elapsed = previous ? now.own_time - previous->own_time : by_cluster;
  bool has_jumped =
      previous
      && (by_cluster.count() < 0
          || std::chrono::abs(by_cluster - elapsed) > time_tolerance);
  return {.chain = last.chain,
          .number = last.number + 1,
          .time_ms = now.cluster_time_ms,
          .follows_gap = elapsed > 2 * interval + time_tolerance,
          .expected_ms =
              has_jumped ? previous->cluster_time_ms + elapsed.count() : 0};
}

// A time that goes back could also mean that all earlier ones were too late.
// But a restore would then have changes from after the time that was asked for.
timeline::timeline(std::span<const cut_name> cuts, std::uint64_t now_ms)
    : cuts_(cuts) {
  constexpr std::uint64_t hour_ms = 3'600'000;
  for (auto& one : cuts)
    is_dated_.push_back(one.time_ms > 0 && one.time_ms <= now_ms + hour_ms);
  doubt_excursions();
  std::uint64_t latest = 0;
  for (std::size_t i = 0; i < cuts.size(); ++i) {
    // An idle cluster's clock may have shown times that no cut has.
    if (i > 0 && is_dated_[i - 1] && cuts[i].time_ms < cuts[i].expected_ms)
      latest = std::max(latest, cuts[i].expected_ms);
    is_dated_[i] = is_dated_[i] && cuts[i].time_ms >= latest;
    latest = is_dated_[i] ? cuts[i].time_ms : latest;
  }
}

// A jump ahead was false if the time has returned to where it came from.
void timeline::doubt_excursions() {
  std::uint64_t latest = 0;
  for (std::size_t i = 0; i < cuts_.size(); ++i) {
    if (i > 0 && cuts_[i].follows_jump() && cuts_[i - 1].time_ms == latest
        && cuts_[i].time_ms > latest) {
      auto end = i + 1;
      std::uint64_t stay_ms = 0;
      for (; end < cuts_.size() && cuts_[end].time_ms >= cuts_[end - 1].time_ms;
           ++end)
        if (!cuts_[end].follows_jump())
          stay_ms += cuts_[end].time_ms - cuts_[end - 1].time_ms;
      auto slack_ms = static_cast<std::uint64_t>(
          (2 * idle_interval + time_tolerance).count());
      if (end < cuts_.size() && cuts_[end].time_ms >= latest
          && cuts_[end].time_ms <= latest + stay_ms + slack_ms)
        while (i < end)
          is_dated_[i++] = false;
    }
    if (is_dated_[i])
      latest = std::max(latest, cuts_[i].time_ms);
  }
}

auto timeline::jumps() const -> std::vector<jump> {
  std::vector<jump> all;
  std::uint64_t latest = 0;
  bool has_jumped = false;
  for (std::size_t i = 0; i < cuts_.size(); ++i) {
    has_jumped = has_jumped || cuts_[i].follows_jump();
    if (!is_dated_[i])
      continue;
    if (std::exchange(has_jumped, false) && latest > 0)
      all.push_back({latest, cuts_[i].time_ms});
    latest = cuts_[i].time_ms;
  }
  return all;
}

auto timeline::find(std::uint64_t time_ms) const -> match {
  match found;
  for (std::size_t i = 0; i < cuts_.size() && !found.later; ++i)
    if (is_dated_[i])
      (cuts_[i].time_ms <= time_ms ? found.last : found.later) = i;
  if (!found.last || !found.later || !cuts_[*found.later].follows_jump())
    return found;
  // The time has skipped this moment for good. An earlier jump that went as far
  // and came back may then have been right.
  for (std::size_t i = 1; i < *found.last; ++i)
    if (cuts_[i].time_ms > cuts_[*found.last].time_ms
        && cuts_[i].time_ms <= cuts_[*found.later].time_ms) {
      while (cuts_[i].time_ms <= time_ms
             && cuts_[i].time_ms >= cuts_[i - 1].time_ms)
        ++i;
      return {i - 1, i};
    }
  return found;
}

} // namespace troupe::ctl
