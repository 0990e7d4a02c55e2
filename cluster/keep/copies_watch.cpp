// What an owner finds when it looks at its partitions from time to time.
#include <troupe/cluster/keep/copies.hpp>

#include <algorithm>
#include <set>

namespace troupe::keep {

void copies::watch(partition_key key, part& of) {
  if (!std::exchange(of.watched, true))
    watched_.push_back(key);
}

// Nothing is to be said of it before it records again, or the map changes.
bool copies::is_quiet(const part& of) {
  return of.said && of.listed && !of.learner
         && std::all_of(of.copies.begin(), of.copies.end(), [&](auto& one) {
              return one.kept >= of.last.number && !one.parked;
            });
}

template <class F>
void copies::each_watched(F f) {
  auto all = std::exchange(watched_, {});
  // One that was dropped and is back stands there twice.
  auto added = std::is_sorted_until(all.begin(), all.end());
  std::sort(added, all.end());
  std::inplace_merge(all.begin(), added, all.end());
  all.erase(std::unique(all.begin(), all.end()), all.end());
  each_warmed(
      all, [&](partition_key key) { warm(key); },
      [&](partition_key key) {
        auto* found = parts_.find(key);
        if (!found)
          return;
        f(key, *found);
        found->watched = false;
        if (!is_quiet(*found))
          watch(key, *found);
      });
}

auto copies::take_resting(boot_time now)
    -> std::vector<std::pair<partition_key, row_name>> {
  constexpr boot_time long_enough = std::chrono::seconds{1};
  std::vector<std::pair<partition_key, row_name>> out;
  each_watched([&](partition_key key, part& part) {
    if (part.said || kept(key) < part.last.number)
      return;
    if (part.rests == boot_time{0}) {
      part.rests = now;
    } else if (now - part.rests >= long_enough) {
      part.said = true;
      out.emplace_back(key, part.last);
    }
  });
  return out;
}

std::optional<row_name> copies::unsaid_end(partition_key key) const {
  auto* of = parts_.find(key);
  if (!of || of->runs || of->said || kept(key) < of->last.number)
    return std::nullopt;
  return of->last;
}

void copies::say_again(partition_key key) {
  if (auto* found = parts_.find(key); found && found->last.number > 0) {
    found->said = false;
    watch(key, *found);
  }
}

bool copies::is_flooded(const stream& to) const {
  return to.spared && to.sent_bytes + to.parked_bytes > spared_max_;
}

// Else the partitions here would go no faster than that disk.
void copies::spare(boot_time now, partition_key key, part& of) {
  for (auto& copy : of.copies) {
    bool needed = copy.counts || of.too_few;
    // Nobody else can take its place, and the log may be read by now.
    bool again = copy.now == copy::stage::unread && of.too_few
                 && now - copy.away > std::chrono::seconds{5};
    if (needed && copy.now != copy::stage::behind && !again)
      continue;
    auto& to = streams_.at(copy.node);
    if (copy.now == copy::stage::behind || again) {
      if (!copy.counts && to.sent_bytes >= spared_max_ / 4)
        continue;
      copy.since = begin_shipment(to);
      ask(key, of, copy);
    } else if (copy.now != copy::stage::absent && is_flooded(to)) {
      // A large state would begin anew each time. The node is asked for the
      // rest.
      if (!to.read.empty() && to.read.front().what.key == key)
        copy.parked.reset();
      else
        leave(now, copy, copy::stage::behind);
    } else if (copy.parked && copy.parked->size() > spared_max_) {
      copy.parked.reset(); // a long copy of a busy partition
    }
  }
}

// Rows that are not kept are neither mended nor replaced by a state. Others
// are, within the time that is given here as a rule.
std::vector<node_id> copies::heirs(boot_time now, const part& of) {
  auto lacks_for_good = [&](const copy& one) {
    return one.now == copy::stage::unread
           && now - one.away > std::chrono::seconds{3};
  };
  std::vector<node_id> out;
  if (of.too_few && std::ranges::any_of(of.copies, lacks_for_good))
    for (auto& one : of.copies)
      if (one.node != of.learner && one.kept > 0 && one.kept >= of.kept
          && (one.now == copy::stage::level || one.now == copy::stage::unread))
        out.push_back(one.node);
  return out;
}

bool copies::is_full(node_id node) const {
  return std::ranges::binary_search(room_.full, node);
}

std::ptrdiff_t copies::full_keepers(const part& of) const {
  return std::ranges::count_if(of.copies, [&](auto& one) {
    return one.node != of.learner && is_full(one.node);
  });
}

void copies::look_at_room(partition_key key, const part& of) {
  if (full_keepers(of) > std::max<std::ptrdiff_t>(of.extra, 0))
    cramped_.insert(key);
  else
    cramped_.erase(key);
}

void copies::lack_room(room_of_nodes now) {
  auto before = std::exchange(room_, std::move(now));
  if (before.full == room_.full)
    return;
  for (auto& [key, part] : parts_)
    look_at_room(key, part);
}

std::vector<finding> copies::look(boot_time now, boot_time before,
                                  const std::function<bool(node_id)>& gone) {
  constexpr boot_time again = std::chrono::seconds{1};
  // One that is behind but goes on has much to do, as others would.
  auto is_silent = [&](node_id node, boot_time since) {
    auto& to = streams_.at(node);
    return !to.sent.empty() && std::max(to.sent.front().sent, to.heard) < since;
  };
  // Nothing waits for a learner that lacks much, but it holds the only place.
  auto long_ago = now - 10 * (now - before);
  auto holds_up = [&](const part& of, const copy& one) {
    if (!one.counts || one.kept >= of.on_disk) // [INV-KEEP-17]
      return false;
    return one.now == copy::stage::level ? is_silent(one.node, before)
                                         : one.away < before || gone(one.node);
  };
  auto is_missed = [&](const part& of, const copy& one, bool spares_slow) {
    if (!one.counts)
      return one.now == copy::stage::absent || one.now == copy::stage::unread
                 ? one.away < long_ago
                 : is_silent(one.node, long_ago);
    return (spares_slow && paces_.is_slow(one.node)) || holds_up(of, one);
  };
  // A slow disk is better than one whose node waits for it to go.
  auto going_beside_slow = [&](const part& of) -> std::ptrdiff_t {
    if (std::ranges::none_of(of.copies, [&](auto& one) {
          return paces_.is_slow(one.node) && !gone(one.node);
        }))
      return 0;
    return std::ranges::count_if(of.copies, [&](auto& one) {
      return one.node != of.learner && !holds_up(of, one)
             && !paces_.is_slow(one.node) && gone(one.node);
    });
  };
  // It would take rows until its node finds no room for anything else.
  auto is_to_be_relieved = [&](const part& of, const copy& one) {
    auto is_unfit = [&](const copy& x) {
      return x.node != of.learner
             && (is_full(x.node) || x.now != copy::stage::level
                 || !std::ranges::binary_search(room_.staying, x.node));
    };
    return is_full(one.node) && !room_.staying.empty()
           && (one.node == of.learner || (of.runs && !of.said))
           && std::ranges::count_if(of.copies, is_unfit) <= of.extra;
  };
  if (paces_.look(now) && now >= all_watched_at_) {
    all_watched_at_ = now + again;
    for (auto& [key, part] : parts_)
      watch(key, part);
  }
  std::vector<finding> out;
  std::map<node_id, std::size_t> parked;
  std::set<node_id> awaited;
  each_watched([&](partition_key key, part& part) {
    // A slow disk is better than one that says nothing.
    auto stuck = std::ranges::count_if(part.copies, [&](auto& one) {
      return one.node != part.learner && holds_up(part, one);
    });
    auto going = going_beside_slow(part);
    part.too_few = stuck + going > part.extra;
    spare(now, key, part);
    for (auto& copy : part.copies) {
      if (copy.parked)
        parked[copy.node] += copy.parked->size();
      if ((copy.counts || part.too_few) && copy.kept < part.last.number)
        awaited.insert(copy.node);
    }
    if (part.last.number == 0 || now - part.told < again)
      return;
    // An owner that starts from another's state may be its own learner.
    finding what{key, {}, part.learns && part.on_disk == part.last.number};
    what.of = part.last.epoch;
    bool spares_slow =
        !part.too_few && stuck + going == 0 && full_keepers(part) == 0;
    for (auto& copy : part.copies) {
      bool level = copy.now == copy::stage::level;
      // It was not waited for while its disk was slow.
      if (level && copy.kept > 0
          && (part.too_few || !paces_.is_slow(copy.node)))
        copy.counts = true;
      if (copy.node == part.learner)
        what.level = level && copy.counts && copy.kept >= part.kept;
      if (copy.counts && copy.now == copy::stage::absent
          && streams_.at(copy.node).connected && !what.ahead) {
        what.refuses = copy.node;
        what.ahead = copy.ahead;
      }
      if (is_missed(part, copy, spares_slow)
          || (stuck == 0 && is_to_be_relieved(part, copy)))
        what.missed.push_back(copy.node);
    }
    if (part.listed && what.missed.empty() && !what.level && !what.refuses)
      return;
    part.told = now;
    if (stuck > 0)
      what.heirs = heirs(now, part);
    out.push_back(std::move(what));
  });
  for (auto& [node, to] : streams_) {
    to.parked_bytes = parked[node];
    to.spared = !awaited.contains(node)
                && (paces_.is_slow(node) || is_silent(node, before));
  }
  return out;
}

} // namespace troupe::keep
