#include <troupe/actors/plane/sender_table.hpp>

#include <array>
#include <atomic>
#include <memory>
#include <mutex>
#include <utility>

#include <caf/actor_system.hpp>

#include <troupe/actors/plain_actor.hpp>
#include <troupe/actors/plane/data_plane.hpp>
#include <troupe/actors/plane/remote_sender.hpp>

namespace troupe {

namespace {

constexpr std::size_t stand_ins_max = 1 << 12; // in each part

std::uint64_t next_serial() {
  static std::atomic<std::uint64_t> last{0};
  return ++last;
}

} // namespace

sender_table::sender_table() : serial_(next_serial()) {
}

caf::strong_actor_ptr sender_table::stand_in(caf::actor_system& sys,
                                             data_plane& plane,
                                             node_start origin,
                                             std::uint64_t sender) {
  auto& in = part_of(sender);
  // Those in use live on; others end unlocked.
  std::unique_ptr<decltype(in.stand_ins)> unlisted;
  stand_in_key key{origin, sender};
  std::lock_guard guard{in.mutex};
  if (in.last && in.last->first == key)
    return in.last->second;
  if (in.stand_ins.size() > stand_ins_max)
    unlisted = std::make_unique<decltype(in.stand_ins)>(
        std::exchange(in.stand_ins, {}));
  auto& found = *in.stand_ins.try_emplace(key).first;
  if (!found.second)
    found.second = make_plain_actor<remote_sender>(sys, plane, origin, sender);
  in.last = &found;
  return found.second;
}

void sender_table::remember(const caf::strong_actor_ptr& who) {
  // Neither actor ids nor our serials are used again: whom this thread has once
  // remembered it need not look up.
  thread_local std::array<std::pair<std::uint64_t, std::uint64_t>, 512>
      lately{};
  auto& last = lately[who->id() % lately.size()];
  if (last == std::pair{serial_, std::uint64_t{who->id()}})
    return;
  last = {serial_, who->id()};
  {
    auto& in = part_of(who->id());
    std::lock_guard guard{in.mutex};
    auto& known = in.senders[who->id()];
    if (known)
      return;
    known = caf::weak_actor_ptr{who->get()->ctrl()};
  }
  // Runs at once for an actor that is gone already: not under the lock.
  who->get()->attach_functor([weak = weak_from_this(), id = who->id()] {
    if (auto table = weak.lock()) {
      auto& in = table->part_of(id);
      std::lock_guard guard{in.mutex};
      in.senders.erase(id);
    }
  });
}

caf::strong_actor_ptr sender_table::find(std::uint64_t sender) {
  auto& in = part_of(sender);
  std::lock_guard guard{in.mutex};
  auto i = in.senders.find(sender);
  return i == in.senders.end() ? nullptr : i->second.lock();
}

} // namespace troupe
