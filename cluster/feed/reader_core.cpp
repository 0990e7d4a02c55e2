#include <troupe/cluster/feed/reader_core.hpp>

#include <algorithm>

#include <troupe/cluster/text.hpp>

namespace troupe::feed {

using namespace std::chrono_literals;

namespace {

constexpr boot_time pause_min = 100ms; // of what fails, and of a lost stream
constexpr boot_time pause_max = 5s;
constexpr boot_time unreachable_min = 10ms;
constexpr boot_time unreachable_max = 500ms;
constexpr boot_time all_each = 250ms;  // are all queues looked at
constexpr boot_time answer_lost = 30s; // to ask again does no harm
// A partition that refused one since the one before it was not done.
constexpr std::uint16_t alone_for = 4096;

} // namespace

reader_core::reader_core(reader_settings settings, record from,
                         reader_ports& out)
    : settings_(settings),
      out_(out),
      queues_(settings.partitions),
      skipped_(from.skipped.begin(), from.skipped.end()),
      controls_(from.controls),
      created_(from.created),
      series_(from.series),
      witness_(from.witness),
      witness_stored_(from.witness_stored),
      open_since_(from.open_since) {
  at(lane::main).read = from.position;
  for (auto& one : queues_)
    one.begins = from.created == 0;
  // After splits, or with a multiple of the partitions, the keys of each
  // earlier partition are in several.
  bool has_grown =
      from.partitions > 0
      && (settings.base > 0 ? from.partitions >= settings.base
                            : settings.partitions % from.partitions == 0);
  auto before = has_grown ? key_layout{settings.base, from.partitions}
                          : settings.layout();
  for (auto one : from.behind)
    for (auto step = before.modulus_of(one.partition);
         one.partition < queues_.size(); one.partition += step)
      if (auto& to = queues_[one.partition]; !to.behind) {
        to.behind = missing{.from = one.from,
                            .stored = one.stored,
                            .backlog = std::exchange(one.backlog, 0),
                            .counted = from.witness};
        ++behind_;
        left_out_[one.partition] = one;
      }
}

void reader_core::start(boot_time now) {
  looked_ = now;
  open(lane::main);
}

void reader_core::stop() {
  close(lane::main);
  close(lane::late);
  again_.clear();
  for (auto& one : queues_)
    one.under_way = 0; // answers are none of ours any more
}

// -- the stream ---------------------------------------------------------------

void reader_core::open(lane by) {
  auto& w = at(by);
  w.state = way::state::looks;
  w.asked = false;
  w.brought = false;
  out_.look(by, witness_);
}

void reader_core::close(lane by) {
  auto& w = at(by);
  if (w.state == way::state::closed)
    return;
  w.state = way::state::closed;
  w.why.clear();
  out_.close(by);
}

// Its numbers mean what they meant. The time of creation alone does not deny
// that: NATS may name a later one after an edit and a restart. [INV-FEED-6]
bool reader_core::is_known(const found_stream& what) const {
  if (witness_ == 0)
    return what.created == created_;
  if (witness_ > what.last || what.before_witness > witness_stored_)
    return false;
  if (what.witness)
    return *what.witness == witness_stored_;
  if (what.created == created_)
    return true;
  if (what.before_witness != 0) // a series is named by the time of its creation
    return what.before_witness >= static_cast<stamp>(series_);
  return what.created > created_ && what.created <= witness_stored_;
}

void reader_core::found(lane by, const found_stream& what, boot_time now) {
  auto& w = at(by);
  if (w.state != way::state::looks)
    return;
  if (by == lane::late && !is_known(what)) { // the other one sees to it
    close(by);
    return open(lane::main);
  }
  w.state = way::state::reads;
  w.why.clear();
  queues_up_ = what.queue;
  partly_ = what.partly;
  first_ = what.first;
  if (by == lane::late)
    read_late(what, now);
  else
    read_main(what);
}

void reader_core::read_main(const found_stream& what) {
  auto& w = at(lane::main);
  if (created_ == 0) {
    series_ = static_cast<std::uint64_t>(std::max<stamp>(1, what.created));
    bool skips = settings_.only_new && !what.fresh && !what.queue;
    w.read = skips ? what.last : what.first - 1;
    if (skips && what.last > 0 && what.last_stored > 0)
      open_since_ = what.last_stored + 1; // should its numbers be doubted
    out_.read(lane::main, {w.read + 1, 0});
  } else if (!is_known(what)) {
    begin_anew(what);
  } else if (queues_up_) {
    read_queue_again();
  } else if (reads_by_time()) {
    if (witness_ > 0 && what.first > 1)
      out_.missed(1, what.first - 1, false);
    last_old_ = last_old_ > 0 ? last_old_ : what.last;
    out_.read(lane::main, {0, open_since_});
  } else {
    if (what.first > w.read + 1) {
      out_.missed(w.read + 1, what.first - 1, !what.partly);
      w.read = what.first - 1;
    }
    out_.read(lane::main, {w.read + 1, 0});
  }
  created_ = what.created;
  last_ = what.last;
  auto read = std::max(w.read, what.first - 1);
  auto numbers = last_ > read && !reads_by_time() ? last_ - read : 0;
  // With a filter, the earlier count is the better estimate.
  unread_ = partly_ && unread_ > 0 ? std::min(unread_, numbers) : numbers;
  pull(lane::main);
  catch_up();
}

// All that is not said to be done comes again, also to those that fell behind.
void reader_core::read_queue_again() {
  at(lane::main).read = 0;
  for (auto& one : queues_)
    if (one.behind && one.waiting.empty()) {
      open_since_ = std::min(open_since_, one.behind->stored);
      one.upto = one.behind->from - 1;
      one.behind.reset();
      --behind_;
    }
  out_.read(lane::main, {1, 0});
}

bool reader_core::has_done(queue& x, std::uint64_t number) {
  auto end = x.behind ? x.behind->from : x.upto + 1;
  if (!x.waiting.empty())
    end = std::min(end, x.waiting.front().what.number);
  return number < end;
}

// All of its messages that were stored earlier are done.
stamp reader_core::open_since(queue& of) const {
  if (!of.waiting.empty())
    return of.waiting.front().what.stored;
  return of.behind ? of.behind->stored : std::max(open_since_, of.done_before);
}

// What was open is read again, by its time, so that nothing is left
// out. A work queue has nothing else.
void reader_core::begin_anew(const found_stream& what) {
  auto oldest = now_at().open_since;
  close(lane::late);
  again_.clear();
  left_out_.clear();
  skipped_.clear();
  controls_ = {.paused = controls_.paused};
  failed_.clear();
  for (auto& one : queues_) {
    auto attempt = one.attempt + 1;
    auto since = what.queue || one.begins ? 0 : open_since(one);
    one = {};
    one.attempt = attempt;
    one.done_before = since;
  }
  open_since_ = oldest;
  last_old_ = what.last;
  for (auto& w : ways_)
    w.messages = w.bytes = w.read = 0;
  behind_ = 0;
  witness_ = 0;
  witness_stored_ = 0;
  series_ = std::max(series_ + 1, static_cast<std::uint64_t>(what.created));
  out_.began_anew();
  out_.read(lane::main, {0, open_since_});
}

void reader_core::broke(lane by, std::string why, boot_time now) {
  auto& w = at(by);
  if (w.state == way::state::closed)
    return;
  w.why = std::move(why);
  if (w.brought || w.why.empty()) {
    w.pause = {};
    return open(by);
  }
  w.pause = std::clamp(w.pause * 2, pause_min, pause_max);
  w.again = now + w.pause;
  w.state = way::state::pauses;
}

// -- messages -----------------------------------------------------------------

bool reader_core::takes(queue& to, const item& what, lane by) {
  if (auto* gap = to.behind.get(); gap && by == lane::main
                                   && what.number > gap->counted
                                   && what.number >= gap->from) {
    gap->counted = what.number;
    ++gap->backlog;
  }
  if (by == lane::main)
    return !to.behind && what.number > to.upto
           && (what.stored >= to.done_before || what.number > last_old_);
  if (!to.behind || !to.behind->catches_up || what.number < to.behind->from)
    return false;
  to.behind->from = what.number + 1;
  to.behind->stored = what.stored;
  if (to.behind->backlog > 0)
    --to.behind->backlog;
  return true;
}

void reader_core::came(lane by, std::vector<item>& items, boot_time now) {
  auto& w = at(by);
  if (w.state != way::state::reads)
    return;
  w.brought = true;
  w.last = now;
  for (auto& one : items) {
    if (one.number <= w.read || one.partition >= queues_.size())
      continue;
    if (auto next = std::max(w.read, one.passed) + 1;
        w.read > 0 && one.number > next && !partly_ && !queues_up_)
      out_.missed(next, one.number - 1, by == lane::main);
    w.read = one.number;
    if (by == lane::main)
      open_since_ = one.stored + 1;
    else if (one.number <= at(lane::main).read)
      open_since_ = std::max(open_since_, one.stored + 1);
    if (one.number > witness_) {
      witness_ = one.number;
      witness_stored_ = one.stored;
    }
    auto& to = queues_[one.partition];
    if (!takes(to, one, by) || skipped_.contains(one.number)) {
      if (queues_up_ && has_done(to, one.number))
        out_.done(one.number); // the word did not get there
      continue;
    }
    ++w.messages;
    w.bytes += one.bytes.size();
    to.upto = one.number;
    to.waiting.push_back({std::move(one), by, 0, now});
    if (to.waiting.size() == 1)
      send_first(to, now);
    else
      send_more(to);
  }
  level();
}

void reader_core::spent(lane by) {
  at(by).asked = false;
  pull(by);
}

void reader_core::set_backlog(std::uint64_t messages, std::uint64_t last) {
  unread_ = messages;
  last_ = std::max(last_, last);
}

bool reader_core::is_full(lane x) const {
  auto& w = at(x);
  auto share = x == lane::main ? 2 : 4;
  return w.messages > 0
         && (w.messages * static_cast<std::size_t>(share) > settings_.messages
             || w.bytes * static_cast<std::size_t>(share) > settings_.bytes);
}

// One request at a time, for what there is room for.
void reader_core::pull(lane by) {
  auto& w = at(by);
  if (w.state != way::state::reads || w.asked || is_full(by) || is_paused())
    return;
  w.asked = true;
  auto share = by == lane::main ? 1u : 2u;
  out_.ask(by,
           std::max<std::size_t>(1, settings_.messages / share - w.messages),
           settings_.bytes / share - w.bytes);
}

void reader_core::send_first(queue& from, boot_time now) {
  if (is_paused()) {
    from.under_way = 0;
    return;
  }
  if (from.since == boot_time{0})
    from.since = now;
  from.sent = now;
  auto& first = from.waiting.front();
  first.what.first = from.begins;
  first.what.after = 0;
  first.what.after_stored = 0;
  first.attempt = ++from.attempt;
  from.under_way = 1;
  out_.send(first.what, first.attempt);
}

// Behind the first, if that was not refused. [INV-FEED-1]
void reader_core::send_more(queue& from) {
  if (from.under_way == 0 || from.alone > 0 || from.trouble || is_paused())
    return;
  auto* all = from.waiting.begin();
  auto end = std::min<std::size_t>(from.waiting.size(), at_once_);
  for (; from.under_way < end; ++from.under_way) {
    auto& next = all[from.under_way];
    next.what.first = from.begins;
    next.what.after = all[from.under_way - 1].what.number;
    next.what.after_stored =
        next.what.after > 0 ? all[from.under_way - 1].what.stored : 0;
    next.attempt = ++from.attempt;
    out_.send(next.what, next.attempt);
  }
}

void reader_core::drop(const queued& what) {
  auto& w = at(what.by);
  --w.messages;
  w.bytes -= what.what.bytes.size();
}

// Its first message. A work queue forgets that by itself.
void reader_core::leave_out(partition_id p) {
  auto& what = queues_[p].waiting.front().what;
  if (!queues_up_ && what.number > 0)
    left_out_[p] = {p, what.number + 1, what.stored + 1};
}

void reader_core::forget_trouble(partition_id p, queue& of) {
  if (!of.trouble)
    return;
  again_.erase({of.trouble->again, p});
  of.trouble.reset();
}

void reader_core::pop(partition_id p, std::size_t count, boot_time now) {
  auto& q = queues_[p];
  forget_trouble(p, q);
  q.under_way -=
      static_cast<std::uint16_t>(std::min<std::size_t>(q.under_way, count));
  q.alone -= static_cast<std::uint16_t>(std::min<std::size_t>(q.alone, count));
  for (; count > 0; --count) {
    auto done = q.waiting.pop_front();
    drop(done);
    take_failures(p, done.what.number);
    if (queues_up_)
      out_.done(done.what.number);
  }
  q.since = q.under_way > 0 ? now : boot_time{0};
  q.sent = now;
  if (!q.waiting.empty() && q.under_way == 0)
    send_first(q, now);
  if (!q.waiting.empty())
    send_more(q);
  else if (q.behind && !q.behind->catches_up)
    catch_up();
  pull(lane::main);
  pull(lane::late);
}

void reader_core::answered(partition_id p, std::uint32_t attempt, outcome what,
                           std::string why, boot_time now) {
  if (p >= queues_.size())
    return;
  auto& q = queues_[p];
  auto* all = q.waiting.begin();
  auto* end = all + q.under_way;
  auto* it =
      std::find_if(all, end, [&](auto& one) { return one.attempt == attempt; });
  if (it == end)
    return;
  if (what == outcome::forgot)
    return replay(p);
  if (what == outcome::done) {
    bool aside = settings_.sets_aside && q.trouble
                 && q.trouble->tries >= settings_.tries;
    q.begins = q.begins && aside;
    if (aside && q.trouble->set_aside == attempt)
      return go_on_without_first(p, now);
    if (aside)
      leave_out(p);
    return pop(p, static_cast<std::size_t>(it - all) + 1, now);
  }
  if (it != all) { // it was not begun, as one before it is open
    q.under_way = static_cast<std::uint16_t>(it - all);
    q.alone = alone_for;
    return;
  }
  q.under_way = 1;
  bool failed = what == outcome::failed || what == outcome::rejected;
  if (failed && controls_.skips(all->what.number))
    return go_on_without_first(p, now);
  auto& t = q.trouble.own();
  if (t.again != boot_time{0})
    return;
  if (failed)
    count_failure(p, t);
  if (what == outcome::rejected && settings_.sets_aside)
    t.tries = std::max(t.tries, settings_.tries);
  if (failed && settings_.sets_aside && t.tries >= settings_.tries) {
    t.why = std::move(why);
    q.sent = now;
    t.set_aside = all->attempt = ++q.attempt;
    return out_.set_aside(all->what, all->attempt, t.tries, t.why);
  }
  // Else it could not be set aside.
  if (t.tries == settings_.tries && (failed || settings_.sets_aside))
    out_.fails(q.waiting.front().what, t.tries, why);
  bool stays = settings_.sets_aside && t.tries >= settings_.tries;
  bool long_ones = failed || stays;
  t.pause = std::clamp(t.pause * 2, long_ones ? pause_min : unreachable_min,
                       long_ones ? pause_max : unreachable_max);
  t.again = now + t.pause;
  if (!stays)
    t.why = std::move(why);
  else if (!t.why.contains(why))
    t.why += "; " + why;
  again_.insert({t.again, p});
}

void reader_core::began(partition_id p, boot_time now) {
  auto& q = queues_[p];
  if (q.begins || !q.waiting.empty())
    return;
  item question;
  question.partition = p;
  question.stored = open_since(q);
  ++at(lane::main).messages;
  q.waiting.push_back({std::move(question), lane::main});
  send_first(q, now);
}

// -- what stands still --------------------------------------------------------

void reader_core::tick(boot_time now) {
  while (!again_.empty() && again_.begin()->first <= now) {
    auto p = again_.begin()->second;
    again_.erase(again_.begin());
    auto& q = queues_[p];
    q.trouble->again = {};
    send_first(q, now);
  }
  for (auto by : {lane::main, lane::late})
    if (auto& w = at(by); w.state == way::state::pauses && now >= w.again)
      open(by);
  if (now - looked_ >= all_each && !is_paused())
    look_at_all(now);
}

void reader_core::look_at_all(boot_time now) {
  auto before = std::exchange(looked_, now);
  for (partition_id p = 0; p < queues_.size(); ++p) {
    auto& q = queues_[p];
    if (q.waiting.empty())
      continue;
    bool under_way = !q.trouble || q.trouble->again == boot_time{0};
    if (is_unanswered(q, now) && before - q.since < answer_lost)
      out_.fails(q.waiting.front().what, 0, "");
    if (under_way && now - q.sent >= answer_lost)
      send_first(q, now);
    make_room(q, now);
  }
  for (auto by : {lane::main, lane::late})
    pull(by);
  catch_up();
  give_up_late_lane(now);
}

// Its handler may never end, or has lost its promise; or nobody may run it.
bool reader_core::is_unanswered(queue& x, boot_time now) const {
  return !is_paused() && !x.waiting.empty()
         && x.waiting.begin()->what.number > 0
         && (!x.trouble || x.trouble->tries == 0)
         && now - x.since >= answer_lost;
}

} // namespace troupe::feed
