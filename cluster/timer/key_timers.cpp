#include <troupe/cluster/timer/key_timers.hpp>

#include <algorithm>
#include <utility>
#include <vector>

#include <troupe/cluster/assert.hpp>
#include <troupe/cluster/map/partitioning.hpp>

namespace troupe {

namespace {

constexpr std::uint32_t timer_failures_max = 10;

// From a second to about eight minutes.
std::chrono::milliseconds pause_after_failures(std::uint32_t failures) {
  return std::chrono::seconds{1 << (failures - 1)};
}

} // namespace

key_timer key_timers::entry::view() const {
  auto [key, name] = by_name::of(*this);
  auto data = std::string_view{bytes}.substr(key.size() + name.size());
  return {key, name, *type, data, due, period, failures};
}

auto key_timers::by_name::of(const entry& x) -> name {
  std::string_view bytes{x.bytes};
  return {bytes.substr(0, x.key_bytes),
          bytes.substr(x.key_bytes, x.name_bytes)};
}

std::size_t key_timers::by_name::operator()(const name& x) const {
  return hash_of(x.first) * 31 + hash_of(x.second);
}

// -- changes ------------------------------------------------------------------

std::optional<key_timer> key_timers::find(std::string_view key,
                                          std::string_view name) const {
  auto found = all_.find(by_name::name{key, name});
  return found == all_.end() ? std::nullopt : std::optional{found->view()};
}

void key_timers::set(const key_timer& next, time now) {
  if (next.type.empty() && !find(next.key, next.name))
    return;
  on_change(next); // first, because it may refuse
  load(next, now);
}

void key_timers::load(const key_timer& next, time now) {
  if (next.type.empty())
    return erase(next.key, next.name);
  entry one;
  one.bytes.reserve(next.key.size() + next.name.size() + next.data.size());
  one.bytes.append(next.key).append(next.name).append(next.data);
  one.key_bytes = static_cast<std::uint32_t>(next.key.size());
  one.name_bytes = static_cast<std::uint16_t>(next.name.size());
  auto type = types_.find(next.type);
  one.type = &*(type != types_.end() ? type : types_.emplace(next.type).first);
  one.period = next.period;
  one.due = next.period.count() > 0 ? std::min(next.due, now + next.period)
                                    : next.due;
  one.failures =
      static_cast<std::uint8_t>(std::min(next.failures, timer_failures_max));
  one.fires =
      one.failures > 0 ? now + pause_after_failures(one.failures) : one.due;
  auto [key, name] = by_name::of(one);
  erase(key, name);
  // Only the key and the name are the set's.
  schedule(const_cast<entry&>(*all_.insert(std::move(one)).first));
}

void key_timers::erase(std::string_view key, std::string_view name) {
  auto found = all_.find(by_name::name{key, name});
  if (found == all_.end())
    return;
  if (found->taken != 0)
    taken_.erase(found->taken); // [INV-TIMER-3]
  else
    waiting_.erase(waiting_.iterator_to(*found));
  all_.erase(found);
  if (all_.size() < all_.bucket_count() / 8 && all_.bucket_count() > 1024)
    all_.rehash(0);
}

// Saved timers arrive in order, and so do those with equal delays.
void key_timers::schedule(entry& one) {
  if (waiting_.empty() || waiting_.rbegin()->fires <= one.fires)
    waiting_.push_back(one);
  else
    waiting_.insert(one);
}

void key_timers::each(const visitor& visit) const {
  TROUPE_ASSERT(taken_.size() + waiting_.size() == all_.size(),
                "[INV-TIMER-1] {} timers are taken and {} wait, of {}",
                taken_.size(), waiting_.size(), all_.size());
  for (auto& [which, one] : taken_)
    visit(one->view());
  for (auto& one : waiting_)
    visit(one.view());
}

// -- firing -------------------------------------------------------------------

auto key_timers::next_due() const -> std::optional<time> {
  return waiting_.empty() ? std::nullopt
                          : std::optional{waiting_.begin()->fires};
}

auto key_timers::take_due(time now) -> std::optional<ticket> {
  if (waiting_.empty() || waiting_.begin()->fires > now)
    return std::nullopt;
  auto& one = *waiting_.begin();
  waiting_.erase(waiting_.begin());
  taken_[one.taken = ++last_ticket_] = &one;
  return one.taken;
}

auto key_timers::taken_by(ticket which) const -> entry* {
  auto found = taken_.find(which);
  return found == taken_.end() ? nullptr : found->second;
}

std::optional<key_timer> key_timers::find(ticket which) const {
  auto* one = taken_by(which);
  return one ? std::optional{one->view()} : std::nullopt;
}

// Periods that have passed meanwhile are left out, and the phase stays.
void key_timers::consume(ticket which, time now) {
  auto* one = taken_by(which);
  if (!one || std::exchange(one->is_consumed, true)) // [INV-TIMER-2]
    return;
  if (auto [key, name] = by_name::of(*one); one->period.count() == 0)
    return set({key, name}, now);
  auto late = std::max(now - one->due, std::chrono::milliseconds{0});
  one->due = std::min(one->due + (late / one->period + 1) * one->period,
                      now + one->period);
  one->fires = one->due;
  one->failures = 0;
  on_change(one->view());
}

void key_timers::fail(ticket which, time now) {
  auto* one = taken_by(which);
  if (!one || one->is_consumed)
    return;
  one->failures += one->failures < timer_failures_max;
  one->fires = now + pause_after_failures(one->failures);
  on_change(one->view());
}

void key_timers::release(ticket which) {
  auto* one = taken_by(which);
  if (!one)
    return;
  taken_.erase(std::exchange(one->taken, 0));
  one->is_consumed = false;
  schedule(*one);
}

void key_timers::limit_periods(time now) {
  std::vector<entry*> distant;
  for (auto& one : waiting_)
    if (one.period.count() > 0 && one.due > now + one.period)
      distant.push_back(&one);
  for (auto* one : distant) {
    waiting_.erase(waiting_.iterator_to(*one));
    one->fires = one->due = now + one->period;
    schedule(*one);
  }
}

} // namespace troupe
