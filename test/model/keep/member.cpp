#include "member.hpp"

#include <algorithm>

#include "fields.hpp"

namespace troupe::model {

namespace {

using keep::row;

// There is no clock: whoever waits may have waited for long.
constexpr boot_time now_{std::chrono::seconds{1}};
constexpr boot_time later{std::chrono::seconds{10}};
constexpr boot_time patience{std::chrono::seconds{5}};

} // namespace

// -- frames -------------------------------------------------------------------

digest digest_of(const frame& x) {
  digester d;
  d.add(x.number, x.rows.has_value());
  if (x.rows)
    d.add(std::string_view{*x.rows});
  for (auto& one : x.misfits) {
    d.add(one.late, one.has.size());
    for (auto& name : one.has)
      add(d, name);
  }
  return d.get();
}

std::string to_text(const frame& x) {
  auto name = [](troupe::epoch epoch, std::uint64_t number) {
    return std::to_string(epoch.value) + "." + std::to_string(number);
  };
  auto out = "#" + std::to_string(x.number);
  if (!x.rows) {
    out += " kept";
    for (auto& one : x.misfits) {
      out += one.late ? ", but it is late" : ", but has";
      for (auto& end : one.has)
        out += " " + name(end.epoch, end.number);
    }
    return out;
  }
  std::string_view rows = *x.rows;
  while (auto row = keep::take_row(rows)) {
    constexpr const char* kinds[] = {"?",   "row", "state", "gone",
                                     "ask", "cut", "anew",  "kept"};
    out += std::string{" "} + kinds[static_cast<std::size_t>(row->what)] + " "
           + name(row->epoch, row->number);
    if (!row->body.empty())
      out += "=" + std::string{row->body};
  }
  return out;
}

// -- the actor ----------------------------------------------------------------

std::string member::journal::upto(std::uint64_t number) const {
  auto out = loaded;
  for (std::size_t i = 0; i < rows.size() && first + i <= number; ++i)
    if (rows[i] != '-')
      out += rows[i];
  return out;
}

void member::write_row(outputs& out, char letter) {
  auto& a = *actor_;
  a.rows += letter;
  row what{row::kind::events, the_key, a.at, a.last()};
  what.before = a.last() == a.first ? a.before : a.at;
  what.body = letter == '-' ? std::string_view{} : std::string_view{&letter, 1};
  what.kept = std::min(copies_.kept(the_key), what.number - 1);
  if (!record(what))
    return;
  auto begin = next_.rows.size();
  keep::write(what, next_.rows);
  copies_.add(what, std::string_view{next_.rows}.substr(begin));
  next_.parts.push_back({what.epoch, what.number});
  go_on(out);
}

bool member::record(const row& what) {
  field<taker_on_disk>(taker_) = [this](auto) { return disk_.names(); };
  bool written = taker_.record(self_, what);
  field<taker_on_disk>(taker_) = {};
  return written;
}

void member::record(outputs& out, char letter) {
  write_row(out, letter);
}

void member::kept(outputs& out, std::uint64_t number) {
  if (!actor_ || taker_.owner(the_key) != self_)
    return;
  actor_->on_disk = std::max(actor_->on_disk, number);
  release(out);
}

void member::release(outputs& out) {
  auto& a = *actor_;
  if (!a.owns || a.on_disk < a.first || a.free == a.on_disk)
    return;
  a.free = a.on_disk;
  out.notes.push_back({note::kind::answered, a.at, a.upto(a.free)});
  write_state();
}

void member::write_state() {
  auto& a = *actor_;
  if (a.saves == 0 || a.free < a.saves)
    return;
  auto state = a.upto(a.saves);
  row what{row::kind::state, the_key, a.at, std::exchange(a.saves, 0)};
  what.total = state.size();
  what.body = state;
  keep::write(what, states_.emplace_back());
}

void member::save(outputs& out) {
  actor_->saves = actor_->last();
  write_state();
  go_on(out);
}

// -- the disk -----------------------------------------------------------------

void member::go_on(outputs& out) {
  bool writes = !busy_ && !(next_.empty() && states_.empty());
  if (writes) {
    busy_ = true;
    under_way_ = std::exchange(next_, {});
    for (auto& state : std::exchange(states_, {})) {
      std::string_view bytes = state;
      copies_.add_piece(*keep::take_row(bytes), state);
      under_way_.rows += state;
    }
  }
  if (writes || !busy_)
    for (auto& one : copies_.take_shipments(now_))
      out.frames.push_back({one.to, {one.number, std::move(one.rows), {}}});
  for (auto& gap : copies_.take_gaps()) {
    next_.then.push_back(read{gap, disk_.behind(gap.has, gap.upto)});
    go_on(out);
  }
  for (auto& [key, number] : copies_.take_kept())
    kept(out, number);
  if (!states_.empty() && !busy_)
    go_on(out);
}

void member::disk_done(outputs& out) {
  auto had = disk_.saved();
  disk_.write(under_way_.rows);
  if (auto has = disk_.events(); !has.starts_with(had) && !has.empty())
    out.notes.push_back({note::kind::undone, {}, had + " by " + has});
  busy_ = false;
  auto written = std::exchange(under_way_, {});
  for (auto& last : written.parts)
    copies_.written(the_key, last);
  go_on(out);
  for (auto& one : written.then)
    std::visit([&](auto& x) { perform(out, x); }, one);
}

member member::restarted(std::uint64_t lacks) const {
  auto disk = disk_;
  if (auto last = disk.names().last(); lacks > 0) {
    std::string cut;
    keep::write({row::kind::cut, the_key, last.epoch, last.number + 1 - lacks},
                cut);
    disk.write(cut);
  }
  return {self_, incarnation{started_.value + 1}, std::move(disk), wanted_,
          gives_way_};
}

void member::clean() {
  disk_.write(disk_.cleaned());
}

void member::perform(outputs& out, const answer& x) {
  out.frames.push_back({x.to, x.what});
}

void member::perform(outputs& out, const read& x) {
  std::optional<std::vector<std::string>> rows;
  if (taker_.owner(the_key) == self_)
    rows = {x.rows};
  copies_.fill(x.gap, rows);
  go_on(out);
}

void member::perform(outputs& out, const start& x) {
  if (starts_ != x.epoch)
    return; // it is another's by now
  starts_ = {};
  auto last = disk_.names().last();
  actor_ = journal{x.epoch, last.epoch, disk_.events(), last.number + 1, {}};
  out.notes.push_back({note::kind::began, x.epoch, actor_->loaded});
  write_row(out, '-');
}

void member::rest(outputs& out) {
  (void)copies_.take_resting(now_);
  for (auto& [key, last] : copies_.take_resting(later)) {
    auto begin = next_.rows.size();
    row what{row::kind::kept, key, last.epoch, last.number};
    (void)record(what);
    keep::write(what, next_.rows);
    copies_.add_piece(what, std::string_view{next_.rows}.substr(begin));
  }
  go_on(out);
}

// -- the map ------------------------------------------------------------------

void member::learn(outputs& out, const assignment& now) {
  keep_events(out, now);
  host(out, now);
}

void member::open(outputs& out, const assignment& now) {
  open_ = true;
  if (disk_.book().find(the_key) && keep::is_spare(now, self_, wanted_)) {
    keep::write({row::kind::gone, the_key, disk_.names().last().epoch},
                next_.rows);
    field<taker_on_disk>(taker_) = [this](auto) { return disk_.names(); };
    taker_.gone(the_key);
    field<taker_on_disk>(taker_) = {};
  }
  for (auto& [from, what] : std::exchange(early_, {}))
    take(out, from, what);
  go_on(out);
  learn(out, now);
}

void member::keep_events(outputs& out, const assignment& now) {
  auto told = now;
  told.failures = gives_way_ ? 0 : 2;
  taker_.learn(the_key, told);
  if (now.stage == stage::unassigned) {
    copies_.drop(the_key);
    return;
  }
  if (now.owner != self_) {
    copies_.drop(the_key);
  } else {
    copies_.assign(now_, the_key, now.keepers ? *now.keepers : keeper_set{},
                   self_, now.stage == stage::running, {.wanted = wanted_});
  }
  go_on(out);
  if (now.stage == stage::running && now.owner == self_ && actor_
      && actor_->at == now.epoch) {
    actor_->owns = true;
    release(out);
    go_on(out);
  }
}

void member::host(outputs& out, const assignment& now) {
  bool mine = now.owner == self_ && now.owner_incarnation == started_;
  if (!mine || (actor_ && actor_->at != now.epoch))
    actor_.reset();
  if (!mine || starts_ != now.epoch)
    starts_ = {};
  if (!mine || now.stage != stage::starting || actor_ || starts_)
    return;
  starts_ = now.epoch;
  next_.then.emplace_back(start{now.epoch});
  go_on(out);
}

// -- other nodes --------------------------------------------------------------

void member::take(outputs& out, node_id from, const frame& what) {
  field<taker_on_disk>(taker_) = [this](auto) { return disk_.names(); };
  auto misfits = taker_.take(from, *what.rows, next_.rows);
  field<taker_on_disk>(taker_) = {};
  if (!misfits)
    return out.notes.push_back({note::kind::senseless, {}, to_text(what)});
  next_.then.push_back(answer{from, {what.number, {}, std::move(*misfits)}});
}

void member::receive(outputs& out, node_id from, const frame& what) {
  if (!what.rows) {
    auto misfits = what.misfits;
    for (auto& one : misfits)
      one.ahead = taker_.is_ahead(from, one);
    copies_.kept(now_, from, what.number, misfits);
  } else if (open_) {
    take(out, from, what);
  } else {
    early_.emplace_back(from, what);
  }
  go_on(out);
}

void member::offered(outputs& out, node_id by) {
  copies_.has_spare(the_key, by);
  go_on(out);
}

void member::connected(outputs& out, node_id peer) {
  copies_.connected(peer);
  go_on(out);
}

void member::session_ended(node_id peer) {
  copies_.lost(now_, peer);
  std::erase_if(early_, [&](auto& one) { return one.first == peer; });
  for (auto* batch : {&next_, &under_way_})
    std::erase_if(batch->then, [&](auto& one) {
      auto* said = std::get_if<answer>(&one);
      return said && said->to == peer;
    });
}

std::optional<keep::finding> member::look() const {
  auto copies = copies_;
  auto found = copies.look(later, patience, [](node_id) { return false; });
  return found.empty() ? std::nullopt : std::optional{std::move(found.front())};
}

// -- what it is ---------------------------------------------------------------

digest member::digest_of() const {
  digester d;
  auto add_batch = [&](const batch& x) {
    d.add(std::string_view{x.rows}, x.parts.size(), x.then.size());
    for (auto& last : x.parts)
      model::add(d, last);
    for (auto& one : x.then) {
      d.add(one.index());
      if (auto* said = std::get_if<answer>(&one))
        d.add(said->to, model::digest_of(said->what));
      else if (auto* begins = std::get_if<start>(&one))
        d.add(begins->epoch);
      else if (auto* found = std::get_if<read>(&one)) {
        add(d, found->gap);
        d.add(std::string_view{found->rows});
      }
    }
  };
  d.add(self_, started_, open_, busy_, starts_, early_.size(), states_.size());
  disk_.add_to(d);
  for (auto& [from, what] : early_)
    d.add(from, model::digest_of(what));
  for (auto& state : states_)
    d.add(std::string_view{state});
  add_batch(next_);
  add_batch(under_way_);
  add(d, copies_);
  add(d, taker_);
  d.add(actor_.has_value());
  if (actor_)
    d.add(actor_->at, actor_->before, std::string_view{actor_->loaded},
          actor_->first, std::string_view{actor_->rows}, actor_->on_disk,
          actor_->free, actor_->owns, actor_->saves);
  return d.get();
}

} // namespace troupe::model
