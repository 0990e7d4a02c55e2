#include <troupe/actors/plane/endpoint/ledger.hpp>

#include <algorithm>
#include <iterator>
#include <utility>

#include <troupe/cluster/in_place.hpp>

namespace troupe {

static auto name_of(const caf::actor_control_block* source,
                    caf::message_id mid) {
  return std::pair{mid.request_id().integer_value(), source};
}

TROUPE_IN_PLACE void ledger::count() {
  auto all = requests_.size() + (earlier_ ? earlier_->all.size() : 0);
  open_.store(static_cast<std::uint32_t>(all), std::memory_order_release);
}

[[gnu::noinline]] void ledger::put_aside() {
  auto& to = earlier_.own();
  for (auto& one : requests_) {
    auto name = name_of(one.source.get(), one.mid);
    to.all.emplace(name, backlog::entry{++to.turns, std::move(one)});
  }
  requests_.clear();
}

[[gnu::noinline]] auto ledger::take_earlier(const backlog::name& name)
    -> std::optional<request> {
  if (earlier_)
    if (auto found = earlier_->all.extract(name))
      return std::move(found.mapped().what);
  return std::nullopt;
}

TROUPE_IN_PLACE void ledger::begin(const caf::strong_actor_ptr& source,
                                   caf::message_id mid, std::uint32_t now) {
  std::lock_guard guard{mutex_};
  if (constexpr std::size_t searched_max = 64; requests_.size() >= searched_max)
    put_aside();
  requests_.push_back({source, mid, {}, now});
  count();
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
  auto take = [&](request& one) {
    out.found = true;
    out.path = std::move(one.path);
    out.source = std::move(one.source); // may end with it: not under the lock
  };
  if (i != requests_.rend()) {
    take(*i);
    requests_.erase(std::next(i).base());
  } else if (auto one = take_earlier(name_of(source, mid))) {
    take(*one);
  }
  count();
  out.last = out.found && awaited_ && open() == 0;
  return out;
}

bool ledger::has(const caf::actor_control_block* source, caf::message_id mid) {
  std::lock_guard guard{mutex_};
  if (earlier_ && earlier_->all.contains(name_of(source, mid)))
    return true;
  return std::any_of(requests_.begin(), requests_.end(), [&](auto& one) {
    return one.mid.request_id() == mid.request_id()
           && one.source.get() == source;
  });
}

bool ledger::has_more_since(std::uint32_t second, std::size_t count) {
  auto exceeds = [&](const request& one) {
    return one.began >= second && count-- == 0;
  };
  std::lock_guard guard{mutex_};
  return std::ranges::any_of(requests_, exceeds)
         || (earlier_ && std::ranges::any_of(earlier_->all, [&](auto& one) {
               return exceeds(one.second.what);
             }));
}

void ledger::wait_for_last(bool waits) {
  std::lock_guard guard{mutex_};
  awaited_ = waits;
}

auto ledger::take_open(std::uint32_t before) -> list<request> {
  list<request> out;
  std::lock_guard guard{mutex_};
  if (earlier_) {
    std::map<std::uint64_t, request> in_turn;
    auto& all = earlier_->all;
    for (auto next = all.begin(); next != all.end();)
      if (auto one = next++; one->second.what.began < before) {
        in_turn.emplace(one->second.turn, std::move(one->second.what));
        all.erase(one);
      }
    for (auto& [turn, one] : in_turn)
      out.push_back(std::move(one));
  }
  for (auto& one : std::exchange(requests_, {}))
    (one.began < before ? out : requests_).push_back(std::move(one));
  count();
  return out;
}

TROUPE_IN_PLACE auto ledger::done(const node_start& router, std::uint64_t bytes)
    -> counted {
  std::lock_guard guard{mutex_};
  bool first = tallies_.empty();
  auto i = tallies_.begin();
  while (i != tallies_.end() && i->router != router)
    ++i;
  if (i == tallies_.end()) [[unlikely]]
    i = tallies_.insert(i, {router, 0, 0});
  ++i->messages;
  i->bytes += bytes;
  return {*i, first};
}

auto ledger::take_tallies() -> list<tally> {
  std::lock_guard guard{mutex_};
  auto out = tallies_;
  tallies_.clear();
  return out;
}

} // namespace troupe
