#include <troupe/cluster/keep/book.hpp>

#include <algorithm>

namespace troupe::keep {

void book::add(const row& what, place where) {
  if (what.is_state())
    return add_piece(entries_[what.key], what, where);
  auto* found = entries_.find(what.key);
  if (what.what == row::kind::events
      && (found || what.number == 1 || recovers_))
    return add_events(found ? *found : entries_[what.key], what, where);
  if (!found)
    return;
  auto& newest = found->loose ? *found->loose : found->chain;
  if (what.what == row::kind::kept) {
    if (newest.names.epoch_of(what.number) == what.epoch)
      newest.names.keep(what.number);
  } else if (what.what == row::kind::cut) {
    undo(found->chain, what.number);
    if (what.number <= newest.names.state_number() + 1)
      drop_loose(*found);
    else
      undo(newest, what.number);
  } else if (what.what == row::kind::gone
             && newest.names.last().epoch <= what.epoch) {
    drop_loose(*found);
    clear(found->chain);
    forget(found->next.state);
    entries_.erase(what.key);
  }
}

void book::add_events(entry& to, const row& what, place where) {
  auto fits = to.chain.names.check(what);
  if (to.loose && what.epoch < to.loose->names.last().epoch)
    return;
  if (to.loose && fits != fit::next && to.loose->names.check(what) == fit::next)
    return append(*to.loose, what, where);
  if (fits == fit::next) {
    // The rest of an earlier owner's state will not come, and its pieces would
    // keep their file for ever. What is read again may have been finished.
    if (!recovers_ && what.epoch > to.chain.names.last().epoch)
      give_up(to.next);
    drop_loose(to);
    return append(to.chain, what, where);
  }
  if (!recovers_ || fits != fit::missing)
    return;
  if (to.loose && to.loose->names.check(what) == fit::known)
    return;
  drop_loose(to);
  to.loose.own().names.begin_behind({what.before, what.number - 1});
  append(*to.loose, what, where);
}

void book::append(chain& to, const row& what, place where) {
  if (what.number <= to.names.state_number())
    clear(to); // it begins anew, from nothing
  cut(to, what.number - to.names.state_number() - 1);
  to.names.add(what);
  to.rows.push_back(where);
  to.rows_bytes += where.bytes;
  used_ += where.bytes;
}

// The last piece of a state replaces all that it holds. Rows behind it stay if
// they go on from it.
void book::add_piece(entry& to, const row& what, place where) {
  auto& next = to.next;
  row_name upto{what.epoch, what.number};
  if (what.offset == 0) {
    forget(next.state);
    next = {upto, what.total, {}};
  } else if (next.upto != upto || next.total != what.total
             || next.state.bytes != what.offset) {
    return;
  }
  next.state.pieces.push_back(where);
  next.state.bytes += where.bytes;
  used_ += where.bytes;
  if (next.state.bytes < next.total)
    return;
  auto& chain = to.chain;
  auto done = std::exchange(next, {});
  if (what.what == row::kind::anew) {
    drop_loose(to);
    clear(chain);
  } else if (to.loose && to.loose->names.add_state(upto)) {
    std::swap(chain, *to.loose);
    drop_loose(to);
  }
  if (!chain.names.add_state(upto))
    return forget(done.state);
  auto in_it = chain.rows.size() - (chain.names.last().number - upto.number);
  for (std::size_t i = 0; i < in_it; ++i) {
    used_ -= chain.rows[i].bytes;
    chain.rows_bytes -= chain.rows[i].bytes;
  }
  chain.rows.erase(chain.rows.begin(),
                   chain.rows.begin() + static_cast<std::ptrdiff_t>(in_it));
  forget(chain.state);
  chain.state = std::move(done.state);
}

// What is in a state was kept.
void book::undo(chain& in, std::uint64_t from_number) {
  auto begin = in.names.state_number();
  if (from_number <= begin)
    return;
  in.names.cut(from_number);
  cut(in, from_number - begin - 1);
}

void book::clear(chain& what) {
  forget(what.state);
  cut(what, 0);
  what = {};
}

void book::drop_loose(entry& of) {
  if (of.loose)
    clear(*of.loose);
  of.loose.reset();
}

// All rows but the first so many are of no use any more.
void book::cut(chain& from, std::size_t rows) {
  for (; from.rows.size() > rows; from.rows.pop_back()) {
    from.rows_bytes -= from.rows.back().bytes;
    used_ -= from.rows.back().bytes;
  }
}

void book::forget(chain::saved_state& what) {
  used_ -= what.bytes;
  what = {};
}

void book::give_up(unfinished& what) {
  forget(what.state);
  what = {};
}

const chain* book::find(partition_key key) const {
  auto* found = entries_.find(key);
  return found && found->chain.names.last().number > 0 ? &found->chain
                                                       : nullptr;
}

row_name book::last(partition_key key) const {
  auto* has = find(key);
  return has ? has->names.last() : row_name{};
}

std::vector<partition_key> book::partitions() const {
  std::vector<partition_key> out;
  for (auto& [key, one] : entries_)
    if (find(key)) // not just half a state
      out.push_back(key);
  return out;
}

bool book::end_recovery() {
  recovers_ = false;
  bool whole = true;
  for (auto& [key, one] : entries_) {
    give_up(one.next);
    whole = whole && !one.loose;
  }
  return whole;
}

std::uint64_t book::writes_state(partition_key key) const {
  auto* found = entries_.find(key);
  return found ? found->next.upto.number : 0;
}

void book::give_up_states(std::uint32_t file) {
  for (auto& [key, one] : entries_)
    if (auto& next = one.next;
        !next.state.pieces.empty() && next.state.pieces.back().file <= file
        && one.chain.names.epoch_of(next.upto.number) == next.upto.epoch)
      give_up(next);
}

void book::give_up_state(partition_key key) {
  if (auto* found = entries_.find(key))
    give_up(found->next);
}

bool book::is_in_files_through(partition_key key, std::uint32_t file) const {
  auto begins = [&](const std::vector<place>& places) {
    return !places.empty() && places.front().file <= file;
  };
  auto* one = entries_.find(key);
  return one
         && (begins(one->chain.state.pieces) || begins(one->chain.rows)
             || begins(one->next.state.pieces));
}

std::uint64_t book::largest() const {
  std::uint64_t out = 0;
  for (auto& [key, one] : entries_)
    out = std::max(out, one.chain.state.bytes + one.chain.rows_bytes);
  return out;
}

std::vector<partition_key> book::in_files_through(std::uint32_t file) const {
  std::vector<partition_key> out;
  for (auto& [key, one] : entries_)
    if (is_in_files_through(key, file))
      out.push_back(key);
  return out;
}

} // namespace troupe::keep
