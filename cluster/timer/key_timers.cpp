#include <troupe/cluster/timer/key_timers.hpp>

#include <algorithm>
#include <new>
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

// The low bits of `hash_of` have chosen the partition, so its keys share them.
std::uint32_t hash_of_key(std::string_view key) {
  return static_cast<std::uint32_t>(hash_of(key) >> 32);
}

std::size_t hash_of_timer(std::string_view key, std::string_view name) {
  return hash_of_key(key) + hash_of(name);
}

} // namespace

auto key_timers::entry::make(const key_timer& from) -> entry& {
  auto size = from.key.size() + from.name.size() + from.data.size();
  auto* one = new (::operator new(sizeof(entry) + size)) entry;
  auto* text = reinterpret_cast<char*>(one + 1);
  for (auto part : {from.key, from.name, from.data})
    text += part.copy(text, part.size());
  one->key_bytes = static_cast<std::uint32_t>(from.key.size());
  one->name_bytes = static_cast<std::uint16_t>(from.name.size());
  one->data_bytes = static_cast<std::uint32_t>(from.data.size());
  return *one;
}

void key_timers::entry::destroy(entry* one) {
  one->~entry();
  ::operator delete(one);
}

key_timer key_timers::entry::view() const {
  std::string_view key{reinterpret_cast<const char*>(this + 1), key_bytes};
  std::string_view name{key.end(), name_bytes};
  return {key, name, *type, {name.end(), data_bytes}, due, period, failures};
}

key_timers::~key_timers() {
  waiting_.clear_and_dispose(entry::destroy);
  for (auto& [which, one] : taken_)
    entry::destroy(one);
}

// -- changes ------------------------------------------------------------------

auto key_timers::named(std::size_t hash, std::string_view key,
                       std::string_view name) const -> entry* {
  return all_.find(hash, [&](const entry& one) {
    return one.view().key == key && one.view().name == name;
  });
}

std::optional<key_timer> key_timers::find(std::string_view key,
                                          std::string_view name) const {
  auto* found = named(hash_of_timer(key, name), key, name);
  return found ? std::optional{found->view()} : std::nullopt;
}

void key_timers::set(const key_timer& next, time now) {
  if (next.type.empty() && !find(next.key, next.name))
    return;
  on_change(next); // first, because it may refuse
  load(next, now);
}

// `next` may point into the entry that it replaces.
void key_timers::load(const key_timer& next, time now) {
  auto hash = hash_of_timer(next.key, next.name);
  auto* before = named(hash, next.key, next.name);
  if (!next.type.empty()) {
    auto type = types_.find(next.type);
    if (type == types_.end())
      type = types_.emplace(next.type).first;
    auto& one = entry::make(next);
    one.type = &*type;
    one.period = next.period;
    one.due = next.period.count() > 0 ? std::min(next.due, now + next.period)
                                      : next.due;
    set_failures(one, next.failures);
    one.fires =
        one.failures > 0 ? now + pause_after_failures(one.failures) : one.due;
    schedule(one);
    all_.insert(hash, one);
  }
  if (before)
    erase(hash, *before);
}

void key_timers::erase(std::size_t hash, entry& one) {
  if (one.taken != 0)
    taken_.erase(one.taken); // [INV-TIMER-3]
  else
    waiting_.erase(waiting_.iterator_to(one));
  set_failures(one, 0);
  all_.erase(hash, one);
  entry::destroy(&one);
}

void key_timers::set_failures(entry& one, std::uint32_t count) {
  constexpr std::uint32_t many = 3;
  failing_ -= one.failures >= many;
  one.failures = static_cast<std::uint8_t>(std::min(count, timer_failures_max));
  failing_ += one.failures >= many;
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
  if (!busy_keys_.empty())
    return time{};
  return waiting_.empty() ? std::nullopt
                          : std::optional{waiting_.begin()->fires};
}

// The timers of busy keys are set aside, a limited number in each call.
auto key_timers::take_of_quiet_key(time now) -> std::optional<ticket> {
  for (int left = 256; left > 0; --left) {
    if (waiting_.empty() || waiting_.begin()->fires > now)
      break;
    auto& one = *waiting_.begin();
    waiting_.erase(waiting_.begin());
    taken_[one.taken = ++last_ticket_] = &one;
    auto key = one.view().key;
    auto hash = hash_of_key(key);
    auto busy = busy_keys_.find(key);
    if (busy == busy_keys_.end()) {
      if (std::exchange(recent_keys_[hash % recent_keys_.size()], hash) != hash)
        return one.taken;
      busy = busy_keys_.try_emplace(std::string{key}).first;
    }
    busy->second.push_back(ticket{one.taken});
  }
  return std::nullopt;
}

// Quiet keys alternate with busy ones. [INV-TIMER-5]
auto key_timers::take_due(time now) -> std::optional<ticket> {
  if (!std::exchange(is_busy_keys_turn_, false))
    if (auto next = take_of_quiet_key(now)) {
      is_busy_keys_turn_ = !busy_keys_.empty();
      return next;
    }
  if (busy_keys_.empty()) {
    recent_keys_ = {};
    return std::nullopt;
  }
  auto busy = busy_keys_.upper_bound(last_busy_key_);
  if (busy == busy_keys_.end())
    busy = busy_keys_.begin();
  last_busy_key_ = busy->first;
  auto next = busy->second.pop_front();
  if (busy->second.empty())
    busy_keys_.erase(busy);
  return next;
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
  if (one->period.count() == 0)
    return set({one->view().key, one->view().name}, now);
  auto late = std::max(now - one->due, std::chrono::milliseconds{0});
  one->due = std::min(one->due + (late / one->period + 1) * one->period,
                      now + one->period);
  one->fires = one->due;
  set_failures(*one, 0);
  on_change(one->view());
}

void key_timers::fail(ticket which, time now) {
  auto* one = taken_by(which);
  if (!one || one->is_consumed)
    return;
  set_failures(*one, one->failures + 1u);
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
