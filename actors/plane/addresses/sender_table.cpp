#include <troupe/actors/plane/addresses/sender_table.hpp>

#include <algorithm>
#include <array>
#include <atomic>
#include <memory>
#include <mutex>
#include <utility>

#include <caf/actor_system.hpp>

#include <troupe/actors/plain_actor.hpp>
#include <troupe/actors/plane/addresses/remote_sender.hpp>
#include <troupe/actors/plane/slots/slot_driver.hpp>
#include <troupe/cluster/in_place.hpp>

namespace troupe {

namespace {

constexpr std::size_t stand_ins_max = 1 << 12; // unused ones, in each part

std::uint64_t next_serial() {
  static std::atomic<std::uint64_t> last{0};
  return ++last;
}

} // namespace

// They are to end without the lock.
template <class F>
void sender_table::part::take_out(std::vector<caf::strong_actor_ptr>& to,
                                  F which) {
  last = nullptr;
  for (auto one = stand_ins.begin(); one != stand_ins.end();)
    if (which(one->first, *one->second)) {
      to.push_back(std::move(one->second));
      one = stand_ins.erase(one);
    } else {
      ++one;
    }
}

sender_table::sender_table() : serial_(next_serial()) {
}

TROUPE_IN_PLACE caf::strong_actor_ptr
sender_table::stand_in(slot_driver& slots, address_book& addresses,
                       node_start origin, std::uint64_t sender) {
  auto& in = part_of(sender);
  std::vector<caf::strong_actor_ptr> unused;
  stand_in_key key{origin, sender};
  std::lock_guard guard{in.mutex};
  if (in.last && in.last->first == key)
    return in.last->second;
  if (in.stand_ins.size() > stand_ins_max + 2 * in.in_use) {
    in.take_out(unused, [](auto&, auto& one) {
      return one.strong_refs == 1
             && !static_cast<remote_sender*>(one.get())->is_monitored();
    });
    in.in_use = in.stand_ins.size();
  }
  auto& found = *in.stand_ins.try_emplace(key).first;
  if (!found.second)
    found.second = make_plain_actor<remote_sender>(slots.node.system(), slots,
                                                   addresses, origin, sender);
  in.last = &found;
  return found.second;
}

void sender_table::end_stand_ins(node_id node, incarnation upto) {
  std::vector<caf::strong_actor_ptr> ended;
  for (auto& in : parts_) {
    std::lock_guard guard{in.mutex};
    in.take_out(ended, [&](const stand_in_key& key, auto&) {
      return key.origin.node == node && key.origin.started <= upto;
    });
  }
  for (auto& one : ended)
    static_cast<remote_sender*>(one->get())
        ->cleanup(caf::exit_reason::remote_link_unreachable, nullptr);
}

void sender_table::end_stand_in(node_start origin, std::uint64_t sender,
                                caf::error reason) {
  auto& in = part_of(sender);
  std::unique_lock guard{in.mutex};
  in.last = nullptr;
  auto ended = in.stand_ins.extract({origin, sender});
  guard.unlock();
  if (ended)
    static_cast<remote_sender*>(ended.mapped()->get())
        ->cleanup(std::move(reason), nullptr);
}

// They are sorted, so that a simulation repeats.
std::vector<std::pair<node_start, std::uint64_t>>
sender_table::monitored_stand_ins() {
  std::vector<std::pair<node_start, std::uint64_t>> all;
  for (auto& in : parts_) {
    std::lock_guard guard{in.mutex};
    for (auto& [key, one] : in.stand_ins)
      if (remote_sender::of(one)->is_monitored())
        all.emplace_back(key.origin, key.sender);
  }
  std::ranges::sort(all);
  return all;
}

TROUPE_IN_PLACE std::uint64_t
sender_table::remember(const caf::actor_system& ours,
                       const caf::strong_actor_ptr& who) {
  // Each actor system counts for itself. A proxy of the middleman lives in
  // ours.
  std::uint64_t id = who->id();
  if (who->home_system != &ours || who->node() != ours.node())
    id |= std::uint64_t{1} << 63
          | std::hash<std::string>{}(to_string(who->node())) << 44;
  // Neither actor ids nor our serials are used again: whom this thread has once
  // remembered it need not look up.
  thread_local std::array<std::pair<std::uint64_t, std::uint64_t>, 512>
      lately{};
  auto& last = lately[id % lately.size()];
  if (last == std::pair{serial_, id})
    return id;
  last = {serial_, id};
  {
    auto& in = part_of(id);
    std::lock_guard guard{in.mutex};
    auto& known = in.senders[id].actor;
    if (known)
      return id;
    known = caf::weak_actor_ptr{who->get()->ctrl()};
  }
  // Runs at once for an actor that is gone already: not under the lock.
  who->get()->attach_functor(
      [weak = weak_from_this(), id](const caf::error& reason) {
        if (auto table = weak.lock())
          table->forget(id, reason);
      });
  return id;
}

void sender_table::forget(std::uint64_t sender, const caf::error& reason) {
  auto& in = part_of(sender);
  std::unique_lock guard{in.mutex};
  auto ended = in.senders.extract(sender);
  guard.unlock();
  if (ended && (ended.mapped().nodes || ended.mapped().is_subscriber))
    on_exit_(sender, ended.mapped(), reason);
}

bool sender_table::add_watcher(std::uint64_t sender, node_start node) {
  auto& in = part_of(sender);
  std::lock_guard guard{in.mutex};
  auto found = in.senders.find(sender);
  if (found == in.senders.end())
    return false;
  auto& nodes = found->second.nodes.own();
  std::erase_if(nodes, [&](node_start one) { return one.node == node.node; });
  nodes.push_back(node);
  return true;
}

bool sender_table::mark_subscriber(std::uint64_t sender) {
  auto& in = part_of(sender);
  std::lock_guard guard{in.mutex};
  auto found = in.senders.find(sender);
  if (found != in.senders.end())
    found->second.is_subscriber = true;
  return found != in.senders.end();
}

caf::strong_actor_ptr sender_table::find(std::uint64_t sender) {
  auto& in = part_of(sender);
  std::lock_guard guard{in.mutex};
  auto i = in.senders.find(sender);
  return i == in.senders.end() ? nullptr : i->second.actor.lock();
}

} // namespace troupe
