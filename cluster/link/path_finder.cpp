#include <troupe/cluster/link/path_finder.hpp>

#include <algorithm>
#include <utility>

namespace troupe::link {

auto path_finder::tick(time now, time heard, bool expects_reply) -> step {
  if (heard > heard_) {
    heard_ = heard;
    expected_since_.reset();
  } else if (expects_reply && !expected_since_) {
    expected_since_ = now;
  }
  if (is_silent(now))
    end_probation();
  else
    search_.reset();
  if (auto next = via_ ? seek_direct(now) : step::none; next != step::none)
    return next;
  return is_silent(now) ? seek_detour(now) : step::none;
}

// An idle peer pings, up to a fifth of the interval late.
bool path_finder::is_silent(time now) const {
  auto due = expected_since_.value_or(time::max());
  if (heard_ != time{})
    due = std::min<time>(due, heard_ + times_.ping_interval * 6 / 5);
  return now - times_.detour_after >= due;
}

auto path_finder::seek_detour(time now) -> step {
  if (!search_)
    search_ = {now, now};
  auto lasted = now - search_->since;
  time patience = times_.detour_after;
  if (search_->answered_at) {
    // A probed peer also pings on the current path, which gets time to deliver.
    if (now - *search_->answered_at < patience / 4)
      return step::none;
    search_->answered_at.reset();
    search_->next_probe = next_detour_ =
        now + std::clamp(lasted, 2 * patience, 20 * patience);
    return step::take_detour;
  }
  if (now < search_->next_probe)
    return step::none;
  search_->next_probe = now + std::min(lasted / 4, 5 * patience);
  return step::probe;
}

void path_finder::answered(time now, node_id via, time probed_at) {
  if (!search_ || search_->answered_at
      || probed_at < std::max(search_->since, next_detour_))
    return;
  search_->answered_at = now;
  relay_ = via;
}

auto path_finder::seek_direct(time now) -> step {
  if (std::exchange(is_direct_stable_, false)) {
    works_since_.reset();
    return step::take_direct;
  }
  if (now < next_check_)
    return step::none;
  next_check_ = time::max();
  return step::check_direct;
}

void path_finder::checked(time now, bool works) {
  next_check_ = now + times_.direct_after / 5;
  works_since_ =
      works ? std::optional{works_since_.value_or(now)} : std::nullopt;
  is_direct_stable_ = works_since_ && now - *works_since_ >= probation_;
}

void path_finder::connected(time now, node_id via) {
  time least = times_.direct_after;
  if (via && direct_since_)
    probation_ = now - *direct_since_ > 60 * least
                     ? least
                     : std::clamp(2 * probation_, least, 12 * least);
  direct_since_ =
      via ? std::nullopt : std::optional{direct_since_.value_or(now)};
  via_ = via;
  heard_ = now;
  next_detour_ = now;
  expected_since_.reset();
  search_.reset();
  works_since_.reset();
  is_direct_stable_ = false;
}

} // namespace troupe::link
