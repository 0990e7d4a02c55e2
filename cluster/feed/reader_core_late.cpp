// How partitions fall behind the stream, and get what they have missed.
#include <troupe/cluster/feed/reader_core.hpp>

#include <algorithm>
#include <limits>

namespace troupe::feed {

// An idle partition lacks only a few messages, and the lane does not get there.
bool reader_core::late_lane_starves_one() const {
  return std::ranges::any_of(queues_, [&](const queue& x) {
    return x.behind && x.behind->catches_up && x.waiting.empty()
           && x.behind->backlog > 0
           && x.behind->backlog <= settings_.messages / 4;
  });
}

// A partition gives up its part of a full window if it is stuck, or much slower
// than its share of the stream demands. [INV-FEED-5]
void reader_core::make_room(queue& of, boot_time now) {
  constexpr boot_time stuck_after = std::chrono::seconds{1};
  constexpr boot_time slow_after = std::chrono::milliseconds{200};
  auto count = of.waiting.size();
  if (count < 2)
    return;
  auto by = of.waiting.begin()[count - 1].by;
  if (!is_full(by))
    return;
  std::size_t bytes = 0;
  for (auto& one : of.waiting)
    bytes += one.what.bytes.size();
  auto holds = [&](std::size_t parts, std::size_t whole) {
    return count * whole >= at(by).messages * parts
           || bytes * whole > at(by).bytes * parts;
  };
  auto partitions = settings_.single_partition ? 1 : queues_.size();
  if (now - of.since >= stuck_after && holds(1, partitions))
    fall_behind(of, 1);
  else if (partitions > 1 && now - of.waiting.front().arrived >= slow_after
           && (holds(4, partitions) || holds(3, 4))
           && (by == lane::main || late_lane_starves_one()))
    fall_behind(of, (count + 3) / 4);
}

// The dropped messages are read again once the kept ones are done.
void reader_core::fall_behind(queue& who, std::size_t keep) {
  auto all = std::exchange(who.waiting, {});
  while (who.waiting.size() < keep)
    who.waiting.push_back(all.pop_front());
  for (auto& one : all)
    drop(one);
  who.under_way =
      static_cast<std::uint16_t>(std::min<std::size_t>(who.under_way, keep));
  if (!who.behind)
    ++behind_;
  auto& gap = who.behind.own();
  gap = {.from = all.front().what.number,
         .stored = all.front().what.stored,
         .backlog = gap.backlog + all.size(),
         .counted = std::max(gap.counted, all.end()[-1].what.number)};
}

// The stream is its log: it gets all that is left of it, from the first
// message.
void reader_core::replay(partition_id p) {
  auto& q = queues_[p];
  if (q.trouble && q.trouble->tries > 0)
    failed_[p] = {q.waiting.front().what.number, q.trouble->tries,
                  q.trouble->pause};
  forget_trouble(p, q);
  left_out_.erase(p);
  while (!q.waiting.empty())
    drop(q.waiting.pop_front());
  if (!q.behind)
    ++behind_;
  q.behind = missing{first_, witness_stored_, false, ++losses_};
  q.begins = true;
  q.done_before = 0;
  q.since = {};
  q.under_way = 0;
}

// Those of this message before its partition began to replay.
auto reader_core::take_failures(partition_id p, std::uint64_t number)
    -> std::optional<failed_before> {
  auto found = failed_.find(p);
  if (found == failed_.end() || found->second.number != number)
    return std::nullopt;
  return failed_.extract(found).mapped();
}

// A message may end its actor each time, and come again with all the others.
void reader_core::count_failure(partition_id p, trouble_of& t) {
  if (auto before = take_failures(p, queues_[p].waiting.front().what.number)) {
    t.tries = before->tries;
    t.pause = before->pause;
  }
  ++t.tries;
}

void reader_core::go_on_without_first(partition_id p, boot_time now) {
  constexpr std::size_t most = 1024; // each record has them all
  auto number = queues_[p].waiting.front().what.number;
  leave_out(p);
  pop(p, 1, now);
  if (!settings_.replays || queues_up_ || number == 0)
    return;
  skipped_.insert(number);
  if (skipped_.size() > most)
    skipped_.erase(skipped_.begin());
  began(p, now); // the message may have ended its actor
}

void reader_core::recorded(std::uint64_t losses) {
  recorded_ = losses;
  for (auto& one : queues_)
    if (one.behind && one.behind->loss <= losses)
      one.behind->loss = 0;
  catch_up();
}

// Reads for those that answer again what they have missed.
void reader_core::catch_up() {
  auto& late = at(lane::late);
  if (behind_ == 0 || at(lane::main).state != way::state::reads)
    return;
  bool reads = late.state == way::state::reads;
  bool any = false; // needs messages that the late lane is not going to read
  for (auto& one : queues_)
    if (is_ready(one) && !one.behind->catches_up) {
      one.behind->catches_up = reads && one.behind->from > late.read;
      any = any || !one.behind->catches_up;
    }
  // A full lane waits for a slow partition, and may never reach the end.
  if (any && queues_up_)
    open(lane::main);
  else if (any
           && (late.state == way::state::closed
               || (reads && is_full(lane::late))))
    open(lane::late);
}

void reader_core::read_late(const found_stream& what, boot_time now) {
  at(lane::late).last = now;
  auto lowest = std::numeric_limits<std::uint64_t>::max();
  for (auto& one : queues_)
    if (is_ready(one)) {
      one.behind->catches_up = true;
      lowest = std::min(lowest, one.behind->from);
    }
  if (lowest == std::numeric_limits<std::uint64_t>::max())
    return close(lane::late);
  if (what.first > lowest) {
    out_.missed(lowest, what.first - 1, !what.partly);
    lowest = what.first;
  }
  at(lane::late).read = lowest - 1;
  out_.read(lane::late, {lowest, 0});
  pull(lane::late);
  level();
}

// Once all that the main lane has read came by the other one, too, they need
// that no more.
void reader_core::level() {
  auto& late = at(lane::late);
  if (late.state != way::state::reads
      || late.read < (reads_by_time() ? last_old_ : at(lane::main).read))
    return;
  for (auto& one : queues_)
    if (one.behind && one.behind->catches_up) {
      one.upto = std::max(one.behind->from - 1, late.read);
      one.behind.reset();
      --behind_;
    }
  close(lane::late);
  catch_up();
}

// The last messages of the stream are gone, and the lanes will never meet. Or
// the server is slow: so the main lane goes on from there.
void reader_core::give_up_late_lane(boot_time now) {
  constexpr boot_time quiet = std::chrono::seconds{2};
  auto& late = at(lane::late);
  if (late.state != way::state::reads || !late.asked || late.messages > 0
      || now - late.last < quiet || late.read >= at(lane::main).read)
    return;
  at(lane::main).read = late.read;
  for (auto& one : queues_)
    if (one.behind && one.behind->catches_up)
      open_since_ = std::min(open_since_, one.behind->stored);
  if (late.read == 0)
    open_since_ = 0; // by numbers: a replay knows no time
  open(lane::main);
  level();
}

} // namespace troupe::feed
