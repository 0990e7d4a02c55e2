#include <troupe/actors/member/scribe.hpp>

#include <algorithm>
#include <iterator>
#include <utility>

#include <caf/send.hpp>

#include <troupe/actors/error.hpp>
#include <troupe/actors/partition/partition.hpp>
#include <troupe/actors/scheduling/job_batch.hpp>
#include <troupe/cluster/little_endian.hpp>

namespace troupe::keep {

namespace {

constexpr std::size_t small_bytes = 64u << 10; // of a frame, or a tray
constexpr std::size_t many_rows = 8;           // of a batch
constexpr std::size_t tray_rows = 1024;
// At all partitions that record, at most.
constexpr boot_time look_interval = std::chrono::milliseconds{25};

} // namespace

scribe::scribe(surroundings in)
    : in_(std::move(in)),
      mending_(
          {in_.disk, in_.now,
           [this](node_id to, frame_kind kind, std::string_view bytes) {
             if (!stopped_)
               send(to, kind, {&bytes, 1});
           },
           [this](partition_key key) { replace_rows(key); },
           [this](partition_key key, node_id by) { asked_in_vain(key, by); },
           [this](partition_key key, row_name upto) {
             later([=, this] { note_kept(key, upto); });
           }},
          first_shipment()),
      copies_(in_.unkept_bytes_max / 4),
      taker_([this](partition_key key) { return in_.disk.names(key); }) {
}

// -- turns --------------------------------------------------------------------

std::unique_lock<std::mutex> scribe::turn() {
  std::unique_lock guard{mutex_};
  do_brought();
  return guard;
}

void scribe::do_brought() {
  std::vector<std::function<void()>> all;
  {
    std::lock_guard guard{brought_mutex_};
    all.swap(brought_);
    std::swap(taken_, tray_);
    brought_any_ = false;
  }
  for (auto& f : all)
    f();
  record(taken_);
}

// If nobody has it, and nothing large is to be done in it.
std::unique_lock<std::mutex> scribe::free_turn(std::size_t bytes) {
  if (bytes > small_bytes || brought_any_.load())
    return {};
  std::unique_lock guard{mutex_, std::try_to_lock};
  if (guard && !states_.empty())
    guard.unlock();
  return guard;
}

// Whoever has the next turn does it: if nobody else, the disk's thread.
void scribe::later(std::function<void()> f) {
  if (stopped_)
    return;
  {
    std::lock_guard guard{brought_mutex_};
    if (!tray_.rows.empty())
      brought_.push_back(
          [this, rows = std::exchange(tray_, {})]() mutable { record(rows); });
    brought_.push_back(std::move(f));
    brought_any_ = true;
  }
  call_disk();
}

template <class F>
void scribe::at_once_or_later(F f) {
  auto guard = free_turn(0);
  if (!guard)
    return later(std::move(f));
  do_brought();
  f();
  go_on_elsewhere(std::move(guard));
}

// -- what goes to the disk ----------------------------------------------------

scribe::batch& scribe::next() {
  if (waiting_.empty() || waiting_.back().full())
    waiting_.emplace_back().room = last_bytes_ * 3 / 2;
  return waiting_.back();
}

void scribe::record(caf::strong_actor_ptr who, row what) {
  if (stopped_)
    return;
  what.kept = std::min(copies_.kept(what.key), what.number - 1);
  if (!taker_.record(in_.self, what)) {
    // Of another owner the map will tell.
    if (what.before != what.epoch && taker_.owner(what.key) == in_.self)
      caf::anon_send(
          caf::actor_cast<caf::actor>(std::move(who)),
          caf::exit_msg{
              {},
              make_error(
                  errc::conflict,
                  "this node's log has newer events than the state that the "
                  "partition was to begin with")});
    return;
  }
  owners_[what.key] = std::move(who);
  auto waits = behind_.find(what.key);
  auto& to = waits == behind_.end() ? next() : waits->second;
  auto bytes = to.put(what);
  to.own += bytes.size();
  copies_.add(what, bytes);
  to.parts.push_back({what.key, {what.epoch, what.number}});
}

void scribe::record(tray& from) {
  std::string_view bodies = from.bodies;
  each_warmed(
      from.rows,
      [&](tray::entry& one) {
        prefetch(one.who.get());
        owners_.warm(one.what.key);
        copies_.warm(one.what.key);
        taker_.warm(one.what.key);
      },
      [&](tray::entry& one) {
        one.what.body = bodies.substr(0, one.bytes);
        bodies.remove_prefix(one.bytes);
        record(std::move(one.who), one.what);
      });
  from.rows.clear();
  from.bodies.clear();
}

// While the disk is busy nothing would leave: the row is dealt with later,
// together with others, and partitions do not wait for each other here.
void scribe::write(caf::actor_control_block* who, const row& what) {
  if (std::lock_guard guard{brought_mutex_};
      busy_ && !stopped_ && tray_.rows.size() < tray_rows
      && tray_.bodies.size() + what.body.size() <= small_bytes) {
    tray_.rows.push_back({who, what, what.body.size()});
    tray_.bodies += what.body;
    return;
  }
  auto guard = turn();
  record(who, what);
  go_on(std::move(guard));
}

void scribe::after_all(std::function<void()> f) {
  auto guard = turn();
  next().then.push_back(std::move(f));
  go_on(std::move(guard));
}

void scribe::stop() {
  std::lock_guard guard{mutex_};
  stopped_ = true;
  {
    std::lock_guard guard{brought_mutex_};
    brought_.clear();
    tray_ = {};
  }
  waiting_.clear();
  under_way_ = {};
  states_.clear();
  behind_.clear();
  owners_.clear();
  followers_.clear();
}

// What is new leaves for the other nodes, and for the disk, one batch at a
// time; what comes meanwhile is the next one. Then partitions hear what is
// kept.
void scribe::go_on(std::unique_lock<std::mutex> guard) {
  if (stopped_)
    return;
  std::optional<std::vector<std::string>> rows;
  if ((!waiting_.empty() || has_piece()) && !busy_.exchange(true)) {
    if (!waiting_.empty()) {
      under_way_ = std::move(waiting_.front());
      waiting_.pop_front();
      ++begun_;
    }
    add_pieces(under_way_);
    rows = std::move(under_way_.rows);
    std::size_t bytes = 0;
    for (auto& part : *rows)
      bytes += part.size();
    under_way_.weight += static_cast<std::int64_t>(bytes / piece_bytes);
    if (rows->size() == 1)
      last_bytes_ = rows->front().size();
    began_ = rows->empty() ? boot_time{0} : in_.now();
  }
  // Those that wait for the disk take along what comes until then.
  if (rows || !busy_)
    leave(copies_.take_shipments(in_.now()));
  auto gaps = copies_.take_gaps();
  auto kept = take_kept();
  guard.unlock();
  ship();
  if (rows)
    in_.disk.write(std::move(*rows), [this] { done(); });
  for (auto& one : gaps)
    fill(one);
  tell(kept);
}

auto scribe::take_kept() -> std::vector<news> {
  auto all = copies_.take_kept();
  std::vector<news> out;
  out.reserve(all.size());
  for (auto& [key, number] : all) {
    owners_.warm(key);
    taker_.warm(key);
  }
  each_warmed(
      all,
      [&](auto& one) {
        if (auto* owner = owners_.find(one.first); owner && *owner)
          static_cast<partition*>((*owner)->get())->warm_to_be_told();
      },
      [&](auto& one) {
        auto* owner = owners_.find(one.first);
        if (owner && taker_.owner(one.first) == in_.self)
          out.push_back({*owner, one.second});
      });
  return out;
}

void scribe::tell(std::vector<news>& all) {
  auto of = [](news& x) { return static_cast<partition*>(x.who->get()); };
  if (all.empty())
    return;
  job_batch askers{of(all.front())->home_system(), 0}; // woken once, in the end
  for (auto& one : all)
    prefetch(&of(one)->aside_->events);
  each_warmed(
      all, [&](news& one) { of(one)->aside_->events->warm(); },
      [&](news& one) { of(one)->aside_->events->kept(one.kept, &askers); });
}

void scribe::leave(std::vector<shipment> some) {
  if (some.empty())
    return;
  std::lock_guard guard{leaving_mutex_};
  std::move(some.begin(), some.end(), std::back_inserter(leaving_));
}

// One thread at a time, so that they leave in the order of their numbers: a
// node that has one is taken to have all before it.
void scribe::ship() {
  std::unique_lock guard{leaving_mutex_};
  if (std::exchange(ships_, true))
    return;
  for (; !leaving_.empty(); guard.lock()) {
    auto one = std::move(leaving_.front());
    leaving_.pop_front();
    guard.unlock();
    char number[sizeof one.number];
    little_endian::put(number, first_shipment() + one.number);
    std::string_view parts[] = {{number, sizeof number}, one.rows};
    send(one.to, frame_kind::rows, parts);
  }
  ships_ = false;
}

void scribe::go_on_elsewhere(std::unique_lock<std::mutex> guard) {
  bool any = !waiting_.empty() || has_piece() || copies_.has_news();
  if (stopped_ || !any)
    return;
  guard.unlock();
  call_disk();
}

void scribe::call_disk() {
  if (!busy_.exchange(true))
    in_.disk.write({}, [this] { done(); });
}

void scribe::done() {
  std::unique_lock guard{mutex_};
  if (stopped_)
    return;
  auto written = std::exchange(under_way_, {});
  if (began_ != boot_time{0}) {
    // Who catches up writes much at once, and is not slow for that.
    took_ = (in_.now() - std::exchange(began_, boot_time{0})) / written.weight;
    copies_.wrote(in_.self, took_);
  }
  each_warmed(
      written.parts, [&](told& one) { copies_.warm(one.key); },
      [&](told& one) { copies_.written(one.key, one.last); });
  if (written.count > 0)
    rows_lately_ = (3 * rows_lately_ + written.count) / 4;
  auto lately = rows_lately_;
  bool gathers =
      written.count > 0 && lately >= many_rows && waiting_.size() < 2;
  busy_ = gathers; // before it looks for what was brought: see `later`
  do_brought();
  go_on(std::move(guard));
  for (auto& f : written.then)
    f();
  if (gathers)
    in_.disk.gather(lately, [this] { done(); });
}

// -- the map ------------------------------------------------------------------

void scribe::learn(partition_key key, const assignment& now,
                   disk_counts disks) {
  at_once_or_later([this, key, now, disks] {
    taker_.learn(key, now);
    if (now.owner == in_.self && now.stage != stage::unassigned) {
      copies_.assign(in_.now(), key, now.keepers ? *now.keepers : keeper_set{},
                     in_.self, now.stage == stage::running, disks);
      if (now.stage == stage::pausing)
        copies_.pauses(key);
      return;
    }
    if (auto end = copies_.unsaid_end(key)) // the next owner may never run
      note_kept(key, *end);
    copies_.drop(key);
    if (now.stage != stage::unassigned)
      owners_.erase(key);
  });
}

bool scribe::has_unkept() {
  std::lock_guard guard{mutex_};
  return brought_any_ || busy_ || !waiting_.empty()
         || copies_.unkept_bytes() > 0;
}

bool scribe::is_cramped(partition_key key) {
  if (!any_cramped_.load(std::memory_order_relaxed))
    return false;
  std::lock_guard guard{mutex_};
  return copies_.cramped().contains(key);
}

std::vector<finding> scribe::look(boot_time patience, room_of_nodes room,
                                  const std::function<bool(node_id)>& gone) {
  mending_.look();
  auto guard = free_turn(0);
  if (!guard && ++overlooked_ < 5)
    return {}; // the next time
  if (!guard)
    guard = turn();
  overlooked_ = 0;
  auto wait = under_way_.own;
  for (auto& one : waiting_)
    wait += one.own;
  wait = std::max(wait, copies_.unkept_bytes());
  crowded_ = wait >= in_.unkept_bytes_max / (is_crowded() ? 2 : 1);
  if (in_.now() - looked_ < std::min(patience / 10, look_interval))
    return {};
  looked_ = in_.now();
  for (auto& [key, last] : copies_.take_resting(in_.now())) {
    row row{row::kind::kept, key, last.epoch, last.number};
    (void)taker_.record(in_.self, row);
    copies_.add_piece(row, next().put(row));
  }
  if (std::ranges::binary_search(room.full, in_.self))
    room.full.clear(); // nothing is recorded here: all keepers may stay
  if (!std::ranges::binary_search(room.staying, in_.self))
    room.staying.clear(); // a full one may have to go on in its place
  copies_.lack_room(std::move(room));
  any_cramped_ = !copies_.cramped().empty();
  auto out = copies_.look(in_.now(), in_.now() - patience, gone);
  slow_disks_ = copies_.slow_disks();
  let_states_pass();
  give_up_half_states();
  bool has_room_again = open_ && !held_.empty() && !in_.disk.is_starved();
  go_on_elsewhere(std::move(guard));
  if (has_room_again)
    later([this] { take_held(); });
  return out;
}

// -- other nodes --------------------------------------------------------------

void scribe::follow(partition_key key, caf::strong_actor_ptr who) {
  at_once_or_later([this, key, who = std::move(who)] {
    if (!who) {
      followers_.erase(key);
      return;
    }
    followers_[key] = who;
    next().then.push_back(
        [who] { static_cast<partition*>(who->get())->stand_by(); });
  });
}

void scribe::receive(node_id from, frame_kind kind, std::string_view bytes) {
  if (kind == frame_kind::plea || kind == frame_kind::gift)
    return mending_.receive(from, kind, bytes);
  if (auto guard = free_turn(bytes.size())) {
    take_frame(from, kind, bytes);
    return go_on(std::move(guard));
  }
  later([this, from, kind, bytes = std::string{bytes}] {
    take_frame(from, kind, bytes);
  });
}

void scribe::connected(node_id peer) {
  mending_.connected(peer);
  at_once_or_later([this, peer] { copies_.connected(peer); });
}

void scribe::session_ended(node_id peer) {
  mending_.session_ended(peer);
  at_once_or_later([this, peer] {
    copies_.lost(in_.now(), peer);
    ++ended_[peer];
    std::erase_if(held_, [&](auto& one) { return one.from == peer; });
  });
}

} // namespace troupe::keep
