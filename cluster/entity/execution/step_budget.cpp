#include <troupe/cluster/entity/execution/step_budget.hpp>

#include <algorithm>

namespace troupe::entities {

namespace {

// Running a faster handler costs little more than queueing its message.
constexpr std::chrono::microseconds slow_handler{100};
constexpr int shares = 64; // each user may have one share of the time
constexpr std::chrono::milliseconds burst{2};
constexpr int slow_score = 16;
constexpr std::size_t users_max = 256;

} // namespace

void step_budget::begin(time now) {
  now_ = now;
  items_ = excess_ = 0;
  is_spent_ = false;
  is_timing_ = now < timing_until_;
  std::erase_if(users_, [&](auto& one) {
    return one.second.paid_until + shares * burst < now;
  });
}

void step_budget::check_time() {
  if (!environment_.is_out_of_time())
    return;
  is_spent_ = true;
  timing_until_ = environment_.read_clock() + std::chrono::seconds{1};
}

bool step_budget::charge(std::string_view key, std::uint32_t flow) {
  auto used = environment_.read_clock() - began_;
  if (flow != 0)
    charge(flow, used);
  charge(hash_of(key), used);
  return used >= slow_handler;
}

void step_budget::charge(std::uint64_t id, time used) {
  auto found = users_.find(id);
  if (used < slow_handler) {
    if (found != users_.end() && --found->second.score == 0)
      users_.erase(found);
    return;
  }
  if (found == users_.end() && users_.size() == users_max)
    users_.erase(std::ranges::min_element(
        users_, {}, [](auto& one) { return one.second.paid_until; }));
  auto& one = users_[id];
  one.score = std::min(one.score + slow_score, 4 * slow_score);
  one.paid_until =
      std::clamp<time>(one.paid_until, now_, now_ + 2 * shares * burst)
      + shares * used;
}

bool step_budget::is_over(std::uint64_t id) const {
  auto found = users_.find(id);
  return found != users_.end() && found->second.score > 2 * slow_score
         && found->second.paid_until > now_ + shares * burst;
}

} // namespace troupe::entities
