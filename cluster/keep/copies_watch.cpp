// What an owner finds when it looks at its partitions from time to time.
#include <troupe/cluster/keep/copies.hpp>

#include <algorithm>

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
  std::sort(all.begin(), all.end());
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
  auto is_missed = [&](const part& of, const copy& one) {
    if (!one.counts)
      return one.now == copy::stage::absent ? one.away < long_ago
                                            : is_silent(one.node, long_ago);
    if (paces_.is_slow(one.node) && !of.too_few)
      return true;
    if (one.kept >= of.on_disk)
      return false;
    return one.now == copy::stage::level ? is_silent(one.node, before)
                                         : one.away < before || gone(one.node);
  };
  if (paces_.look(now))
    for (auto& [key, part] : parts_)
      watch(key, part);
  std::vector<finding> out;
  parked_bytes_ = 0;
  each_watched([&](partition_key key, part& part) {
    for (auto& copy : part.copies)
      parked_bytes_ += copy.parked ? copy.parked->size() : 0;
    if (part.last.number == 0 || now - part.told < again)
      return;
    // An owner that starts from another's state may be its own learner.
    finding what{key, {}, part.learns && part.on_disk == part.last.number};
    what.of = part.last.epoch;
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
      if (is_missed(part, copy))
        what.missed.push_back(copy.node);
    }
    if (part.listed && what.missed.empty() && !what.level && !what.refuses)
      return;
    part.told = now;
    out.push_back(std::move(what));
  });
  return out;
}

} // namespace troupe::keep
