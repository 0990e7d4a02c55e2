// How an owner sends a node the rows that it lacks.
#include <troupe/cluster/keep/copies.hpp>

#include <algorithm>

namespace troupe::keep {

// With more on its way to a node, gaps wait: new rows go behind it.
static constexpr std::size_t before_gap_bytes = 4u << 20;

bool copies::may_fill(const stream& to) {
  return !to.gaps.empty() && !to.fills && to.read.empty()
         && bytes_on_the_way(to) < before_gap_bytes;
}

// Null: it lacks other rows by now, or none.
copies::copy* copies::who_lacks(const gap& what) {
  auto* found = parts_.find(what.key);
  auto* copy = found ? find(*found, what.node) : nullptr;
  if (!copy || copy->now != copy::stage::lacks || copy->since != what.shipment)
    return nullptr;
  return copy;
}

// A gap ends with the newest row when its turn comes. That one may be far from
// the disk, behind a large first state: others pass it then. [INV-KEEP-7]
std::vector<gap> copies::take_gaps() {
  constexpr std::ptrdiff_t waiting_max = 8;
  std::vector<gap> out;
  for (auto& [node, to] : streams_)
    for (std::ptrdiff_t waiting = 0;
         may_fill(to)
         && waiting < std::min(waiting_max, std::ssize(to.gaps));) {
      auto next = to.gaps.begin() + waiting;
      if (auto* copy = who_lacks(*next)) {
        auto& part = *parts_.find(next->key);
        if (!copy->parked) {
          next->upto = part.last.number;
          if (waiting == 0 || part.on_disk >= next->upto)
            copy->parked.own();
        }
        if (part.on_disk < next->upto) {
          ++waiting;
          continue;
        }
        to.fills = true;
        out.push_back(std::move(*next));
      }
      to.gaps.erase(next);
    }
  return out;
}

void copies::fill(const gap& what,
                  std::optional<std::vector<std::string>> rows) {
  auto& to = streams_[what.node];
  to.fills = false;
  if (!rows) {
    if (auto* copy = who_lacks(what)) {
      leave(copy->away, *copy, copy::stage::unread);
      // An earlier copy of its disk has less than it has said.
      auto end = std::ranges::find(what.has, parts_.find(what.key)->last.epoch,
                                   &row_name::epoch);
      copy->kept =
          end == what.has.end() ? 0 : std::min(copy->kept, end->number);
    }
    return;
  }
  auto& all = to.read.emplace_back(filling{what, std::move(*rows)});
  for (auto& part : all.parts)
    all.bytes += part.size();
  pour(to);
}

bool copies::may_pour(const stream& to) {
  return !to.read.empty() && to.sent_bytes < before_gap_bytes;
}

// The copy lacks rows until the last ones have left. If it refuses some before,
// it refuses those too.
void copies::pour(stream& to) {
  // Also while the node takes nothing: they may be many.
  while (!to.read.empty() && !who_lacks(to.read.front().what))
    to.read.pop_front();
  if (!may_pour(to))
    return;
  auto& from = to.read.front();
  auto& what = from.what;
  auto* copy = who_lacks(what);
  if (from.bytes <= before_gap_bytes || from.next + 1 == from.parts.size()) {
    end_fill(from, *parts_.find(what.key), *copy);
    return to.read.pop_front();
  }
  for (auto bytes = to.sent_bytes;
       bytes < before_gap_bytes && from.next + 1 < from.parts.size();) {
    auto part = std::move(from.parts[from.next++]);
    put(what.node, what.key, 0, part);
    bytes += part.size();
    from.bytes -= part.size();
  }
}

void copies::end_fill(filling& from, part& of, copy& whom) {
  auto& what = from.what;
  whom.since = begin_shipment(streams_[what.node]);
  if (from.parts.empty() && (!whom.parked || whom.parked->empty()))
    return ask(what.key, of, whom);
  whom.now = copy::stage::level;
  // With a number it would count, and be waited for, while it lacks the rest.
  bool was_spared = !whom.parked && what.upto < of.last.number;
  for (auto i = from.next; i < from.parts.size(); ++i)
    put(what.node, what.key,
        i + 1 == from.parts.size() && !was_spared ? what.upto : 0,
        from.parts[i]);
  // Row by row: all of them may be more than a frame takes.
  if (whom.parked)
    each_row(*whom.parked, [&](const row& one, std::string_view bytes) {
      put(what.node, what.key, one.number, bytes);
    });
  else if (was_spared)
    ask(what.key, of, whom);
  whom.parked.reset();
}

} // namespace troupe::keep
