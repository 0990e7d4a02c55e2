// How a scribe writes states: in pieces, with rows between them.
#include <troupe/actors/member/scribe.hpp>

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

namespace troupe::keep {

static constexpr std::size_t pieces_at_once = 1u << 20; // bytes

void scribe::write_state(partition_key key, row_name upto,
                         std::shared_ptr<const std::string> bytes, bool first) {
  if (!first)
    return later([this, key, upto, bytes = std::move(bytes)] {
      states_.push_back({{key, upto, bytes}, false, begun_ + waiting_.size()});
      states_looked_at_ = std::min(states_looked_at_, states_.size());
      if (states_.size() > 2 * states_looked_at_)
        drop_replaced_states();
    });
  auto guard = turn();
  // It has loaded for long, and would end a state that the next owner sends.
  if (auto owner = taker_.owner(key); owner && owner != in_.self)
    return;
  // What an earlier actor had not finished is of no use.
  std::erase_if(states_, [&](auto& one) { return one.bytes.key() == key; });
  behind_.erase(key);
  bool anew = taker_.begins_anew(in_.self, key, upto);
  if (anew)
    taker_.gone(key);
  if (!taker_.begin(key, upto))
    return; // nor does its first row fit
  behind_[key] = {};
  states_.insert(
      std::ranges::find(states_, false, &state::first),
      {{key, upto, std::move(bytes), anew}, true, begun_ + waiting_.size()});
  go_on(std::move(guard));
}

// While rows never let them have their turn, actors save again.
void scribe::drop_replaced_states() {
  std::map<partition_key, std::uint64_t> newest;
  for (auto& one : states_)
    newest[one.bytes.key()] = one.bytes.upto().number;
  std::erase_if(states_, [&](auto& one) {
    return !one.first && !one.bytes.begun()
           && one.bytes.upto().number < newest[one.bytes.key()];
  });
  states_looked_at_ = states_.size();
}

// Who sent the beginning may be gone, or have other learners by now. The log
// could not drop the file with it, nor any later one, nor mend the partition.
void scribe::give_up_half_states() {
  std::chrono::seconds interval{in_.disk.is_damaged() ? 3 : 60};
  if (in_.now() - halves_looked_at_ < interval)
    return;
  halves_looked_at_ = in_.now();
  auto keys = taker_.standing_states();
  std::erase_if(keys, [&](auto key) { // an own one may have taken its place
    return std::ranges::any_of(
        states_, [&](auto& one) { return one.bytes.key() == key; });
  });
  if (keys.empty())
    return;
  for (auto key : keys)
    taker_.give_up_state(key);
  next().then.push_back([this, keys] {
    for (auto key : keys)
      in_.disk.give_up_state(key);
  });
  waiting_.emplace_back(); // states that begin from now on come behind that
}

// Those that wait for a keeper's disk hold up no others. One that has begun
// gets its place back: half a state is given up after a while.
void scribe::let_states_pass() {
  auto may_go = [this](const state& one) {
    return one.first || copies_.has_room_for_piece(one.bytes.key());
  };
  if (!states_.empty() && !may_go(states_.front()))
    std::stable_partition(states_.begin(), states_.end(), may_go);
  std::stable_partition(states_.begin(), states_.end(), [&](auto& one) {
    return one.first || (one.bytes.begun() && may_go(one));
  });
}

bool scribe::has_piece() const {
  if (states_.empty())
    return false;
  auto& next = states_.front();
  return next.batch <= begun_
         && (next.first || copies_.has_room_for_piece(next.bytes.key()));
}

void scribe::add_pieces(batch& to) {
  std::size_t bytes = 0;
  while (has_piece() && bytes < pieces_at_once) {
    auto& from = states_.front();
    // Its first piece would end a state that the next owner sends just now.
    if (!from.first && !from.bytes.begun()
        && taker_.owner(from.bytes.key()) != in_.self) {
      states_.pop_front();
      continue;
    }
    auto piece = from.bytes.take();
    auto written = to.put(piece);
    if (!from.first)
      copies_.add_piece(piece, written);
    bytes += piece.body.size();
    if (!from.bytes.done())
      continue;
    if (from.first)
      add_rows_behind(piece.key, to);
    states_.pop_front();
  }
}

void scribe::add_rows_behind(partition_key key, batch& to) {
  auto rows = std::move(behind_.extract(key).mapped());
  std::move(rows.rows.begin(), rows.rows.end(), std::back_inserter(to.rows));
  std::move(rows.parts.begin(), rows.parts.end(), std::back_inserter(to.parts));
}

// A start here has failed, and a later owner's row comes. The taker counts on
// the state of that start, so all of it goes to the log first. [INV-KEEP-10]
void scribe::end_first_state(const row& before) {
  if (!behind_.contains(before.key))
    return;
  auto open = std::find_if(states_.begin(), states_.end(), [&](auto& one) {
    return one.first && one.bytes.key() == before.key;
  });
  if (open == states_.end() || before.epoch <= open->bytes.upto().epoch)
    return;
  do
    next().put(open->bytes.take());
  while (!open->bytes.done());
  add_rows_behind(before.key, next());
  states_.erase(open);
}

} // namespace troupe::keep
