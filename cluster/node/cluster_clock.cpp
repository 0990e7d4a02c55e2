#include <troupe/cluster/node/cluster_clock.hpp>

#include <algorithm>
#include <functional>

namespace troupe {

namespace {

// No sum of a few such values overflows.
clock_offset received_offset(std::int64_t us) {
  constexpr std::int64_t limit = std::int64_t{1} << 60;
  return clock_offset{std::clamp(us, -limit, limit)};
}

} // namespace

void cluster_clock::set_own(boot_time now, std::uint64_t wall_ms) {
  constexpr std::chrono::milliseconds noise{20}; // of reading two clocks
  auto read = offset_of(std::chrono::milliseconds(wall_ms), now);
  if (std::chrono::abs(read - own_) > noise)
    own_ = read;
}

void cluster_clock::write(proto::ClockReading& to) const {
  to.set_wall_us(own_.count());
  if (cluster_)
    to.set_cluster_us(cluster_->count());
}

// The leader read its clock between the heartbeat's departure and now. A slow
// echo only widens that interval, so it does not move the time.
void cluster_clock::follow(boot_time now, const proto::Echo& echo) {
  boot_time sent{echo.sent_ns()};
  if (sent < last_echoed_ || sent > now)
    return;
  last_echoed_ = sent;
  auto time = received_offset(echo.cluster_time_us());
  auto least = offset_of(time, now), most = offset_of(time, sent);
  if (!echo.has_cluster_time_us())
    cluster_.reset();
  else if (!cluster_ || *cluster_ < least || *cluster_ > most)
    cluster_ = least;
}

void cluster_clock::heard(boot_time now, node_id from,
                          const proto::Heartbeat& beat) {
  if (!beat.has_clock())
    return;
  auto& other = others_[from];
  if (other.incarnation != beat.incarnation())
    other = {beat.incarnation()};
  if (now >= other.period_end) {
    other.period_end = now + std::chrono::seconds{1};
    other.leads[1] = std::exchange(other.leads[0], clock_offset::min());
  }
  other.leads[0] = std::max(
      other.leads[0], offset_of(clock_offset{beat.sent_ns() / 1000}, now));
  other.heard_at = now;
  other.reading = beat.clock();
}

// Other nodes stand in while there are too few voters to outvote one clock.
std::vector<node_id> cluster_clock::electors(std::vector<node_id> voters,
                                             const shard_map& map) const {
  for (auto next = map.nodes().begin();
       voters.size() < 3 && next != map.nodes().end(); ++next)
    if (map.is_up(next->first) && std::ranges::count(voters, next->first) == 0)
      voters.push_back(next->first);
  return voters;
}

void cluster_clock::decide(boot_time now, const std::vector<node_id>& voters,
                           const shard_map& map) {
  auto all = electors(voters, map);
  std::vector<clock_offset> clocks;
  for (auto id : all) {
    auto found = others_.find(id);
    if (id == self_) {
      clocks.push_back(own_);
    } else if (found != others_.end()
               && now - found->second.heard_at <= lifetime_) {
      auto& reading = found->second.reading;
      auto lead = found->second.lead();
      clocks.push_back(received_offset(reading.wall_us()) + lead);
      if (!cluster_ && reading.has_cluster_us())
        cluster_ = received_offset(reading.cluster_us()) + lead;
    }
  }
  std::ranges::sort(clocks);
  // If a cluster starts with clocks that disagree, it takes the earliest one
  // that is not before its last run, because that one expires the least.
  if (!cluster_ && clocks.size() > std::min(all.size(), voters.size()) / 2) {
    clock_offset floor = last_time_.count() > 0
                             ? last_time_ - clock_tolerance
                             : std::chrono::milliseconds(year_2025_ms);
    auto found = std::ranges::lower_bound(clocks, offset_of(floor, now));
    cluster_ = found != clocks.end() ? *found : clocks.front();
  }
  // The time moves only as far as a majority of all electors is on one side of
  // it. With all of an odd number heard, that is their median. [INV-TIME-1]
  if (auto majority = all.size() / 2 + 1; clocks.size() >= majority)
    cluster_ = std::clamp(*cluster_, clocks[clocks.size() - majority],
                          clocks[majority - 1]);
}

} // namespace troupe
