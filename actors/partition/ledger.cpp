#include <troupe/actors/partition/ledger.hpp>

#include <algorithm>
#include <iterator>
#include <utility>

#include <troupe/cluster/in_place.hpp>

namespace troupe {

TROUPE_IN_PLACE void ledger::begin(const caf::strong_actor_ptr& source,
                                   caf::message_id mid, std::uint32_t now) {
  std::lock_guard guard{mutex_};
  requests_.push_back({source, mid, {}, now});
  open_.store(static_cast<std::uint32_t>(requests_.size()),
              std::memory_order_release);
}

TROUPE_IN_PLACE auto ledger::end(const caf::actor_control_block* source,
                                 caf::message_id mid) -> ended {
  ended out;
  std::lock_guard guard{mutex_};
  // From the back: most requests are answered before the next one begins.
  auto i = std::find_if(requests_.rbegin(), requests_.rend(), [&](auto& one) {
    return one.mid.request_id() == mid.request_id()
           && one.source.get() == source;
  });
  if (i == requests_.rend())
    return out;
  out.found = true;
  out.path = std::move(i->path);
  out.source = std::move(i->source); // may end with it: not with the lock held
  requests_.erase(std::next(i).base());
  open_.store(static_cast<std::uint32_t>(requests_.size()),
              std::memory_order_release);
  out.last = awaited_ && requests_.empty();
  return out;
}

bool ledger::has(const caf::actor_control_block* source, caf::message_id mid) {
  std::lock_guard guard{mutex_};
  return std::any_of(requests_.begin(), requests_.end(), [&](auto& one) {
    return one.mid.request_id() == mid.request_id()
           && one.source.get() == source;
  });
}

void ledger::wait_for_last(bool waits) {
  std::lock_guard guard{mutex_};
  awaited_ = waits;
}

auto ledger::take_open(std::uint32_t before) -> list<request> {
  list<request> out;
  std::lock_guard guard{mutex_};
  for (auto& one : std::exchange(requests_, {}))
    (one.began < before ? out : requests_).push_back(std::move(one));
  open_.store(static_cast<std::uint32_t>(requests_.size()),
              std::memory_order_release);
  return out;
}

TROUPE_IN_PLACE auto ledger::done(const node_start& router, std::uint64_t bytes)
    -> counted {
  std::lock_guard guard{mutex_};
  bool first = tallies_.empty();
  auto i = std::find_if(tallies_.begin(), tallies_.end(),
                        [&](auto& one) { return one.router == router; });
  if (i == tallies_.end())
    i = tallies_.insert(i, {router, 0, 0});
  ++i->messages;
  i->bytes += bytes;
  return {*i, first};
}

auto ledger::take_tallies() -> list<tally> {
  std::lock_guard guard{mutex_};
  return std::exchange(tallies_, {});
}

} // namespace troupe
