#include <troupe/cluster/entity/execution/backpressure.hpp>

#include <algorithm>
#include <cmath>

namespace troupe::entities {

namespace {

// The first letter of a backlog's name.
constexpr char remote_key = 'k';
constexpr char remote_type = 'p'; // in one partition
constexpr char own_inboxes = 'i';
constexpr char own_queue = 'q';
constexpr char own_target = 't'; // all queues for it

constexpr std::chrono::seconds mark_lifetime{10};

std::string key_backlog(const destination& to, std::string_view key) {
  return joined_fields(remote_key, to.name, key);
}

std::string type_backlog(const outgoing& entry) {
  return remote_type + entry.to.text() + entry.type;
}

std::uint8_t level_of(std::size_t bytes, std::size_t limit) {
  return static_cast<std::uint8_t>(std::min<std::size_t>(bytes / limit, 100));
}

std::string describe_work(const queue_id& id) {
  if (id.kind == queue_kind::inbox)
    return "incoming messages";
  if (id.to.kind == target_kind::job)
    return "unfinished jobs " + id.to.name;
  return id.to.kind == target_kind::effect
             ? "unfinished effects " + id.to.name
             : "undelivered messages to '" + id.to.name + "'";
}

void keep_higher(pressure& highest, pressure other, std::uint8_t distance = 0) {
  if (other.level <= highest.level + distance)
    return;
  highest = std::move(other);
  highest.level -= distance;
}

} // namespace

// -- measuring ----------------------------------------------------------------

bool backpressure::is_calm() {
  auto bytes = data_.queues().empty() ? 0 : data_.queues().total_of().bytes;
  return marks_.empty() && bytes < data_.backlog_bytes_max();
}

// The cause omits the key, which a caller may have no right to see.
pressure backpressure::of_queue(const queue& one) {
  pressure out{level_of(one.bytes, data_.backlog_bytes_max())};
  if (out.level == 0)
    return out;
  auto waits_for = kind_of(one.line);
  if (waits_for == line_kind::slowed)
    out.cause = of_backlog(one.line.substr(2)).cause;
  if (out.cause.empty())
    out.cause = "an entity in partition " + context_.source + " has too many "
                + describe_work(one.id)
                + (waits_for == line_kind::paused ? ", which are paused"
                   : one.is_parked                ? ", which are parked"
                                                  : "")
                + "; troupectl pending " + std::string{context_.type.name}
                + " shows its key";
  return out;
}

// The backlogs of several targets must not fill a partition that has a limit.
std::size_t backpressure::target_limit() const {
  auto limit = data_.limits.pending_bytes;
  return data_.queues().cache_bytes() > data_.bytes_max() / 2 ? limit / 16 + 1
                                                              : limit;
}

pressure backpressure::of_target(const queue_id& like, std::size_t bytes,
                                 std::size_t limit) const {
  if (bytes < limit)
    return {};
  return {level_of(bytes, limit), false,
          "partition " + context_.source + " has too many "
              + describe_work(like)};
}

pressure backpressure::of_backlog(std::string_view backlog) {
  auto& queues = data_.queues();
  auto detail = backlog.substr(1);
  if (backlog[0] == own_queue)
    return of_queue(queues.get(queue_id::from(detail)));
  if (backlog[0] == own_inboxes) { // the longer inboxes are charged first
    pressure out;
    keep_higher(out, of_target({}, queues.total_like({}).bytes, target_limit()),
                1);
    return out;
  }
  if (backlog[0] == own_target) {
    auto to = destination::from(detail);
    queue_id like{{}, kind_of(to), to};
    return of_target(like, queues.total_like(like).bytes, target_limit());
  }
  auto found = marks_.find(backlog);
  if (found == marks_.end())
    return {};
  marks_used_at_ = context_.now.steady;
  return {found->second.found.level, false, found->second.found.cause};
}

auto backpressure::check(std::string_view sender,
                         const std::vector<outgoing>& sends, bool is_new_work)
    -> excess {
  excess out;
  if (sends.empty() || is_calm())
    return out;
  std::uint8_t highest = 0;
  for (auto& entry : sends) {
    bool adds = false;
    auto consider = [&](std::string backlog) {
      auto level = of_backlog(backlog).level;
      adds = adds || level > 0;
      if (level > std::exchange(highest, std::max(highest, level)))
        out.backlog = std::move(backlog);
    };
    auto& to = entry.to;
    if (to.kind == target_kind::entity && !marks_.empty()) {
      consider(key_backlog(to, entry.key));
      consider(type_backlog(entry));
    }
    consider(own_queue + queue_for(sender, entry).text());
    if (to.is_performed() || !data_.window().has_room(to, flow_of(sender)))
      consider(own_target + to.text());
    if (auto* declared = context_.type.find_effect(entry.type);
        is_new_work && to.is_performed()
        && (!declared || !declared->result_type.empty())) {
      consider(own_queue + queue_id{std::string{sender}}.text());
      consider({own_inboxes});
    }
    out.count += adds;
    out.bytes += adds ? entry.bytes() : 0;
  }
  return out;
}

pressure backpressure::of_message(std::string_view key, std::string_view type) {
  pressure out;
  if (is_calm())
    return out;
  auto& queues = data_.queues();
  auto limit = target_limit();
  if (auto inbox = queues.inbox_of(key)) {
    out = of_queue(*inbox);
    if (auto all = queues.total_like({});
        2 * inbox->bytes * all.queues >= all.bytes)
      keep_higher(out, of_target({}, all.bytes, limit));
  }
  if (auto found = feeding_types_.find(type); found != feeding_types_.end()) {
    auto fed = of_backlog(found->second);
    fed.is_wide = true;
    bool is_remote = found->second[0] == remote_type;
    if (fed.level == 0)
      feeding_types_.erase(found);
    else if (fed.level >= out.level + is_remote)
      keep_higher(out = {}, std::move(fed), is_remote);
  }
  if (out.is_wide)
    return out;
  if (auto found = feeders_.find(key); found != feeders_.end()) {
    auto fed = of_backlog(found->second);
    if (fed.level == 0)
      feeders_.erase(found);
    keep_higher(out, std::move(fed), 1);
  }
  return out;
}

// -- slowing ------------------------------------------------------------------

void backpressure::set_feeder(std::string_view key, std::string_view type,
                              const std::string& backlog) {
  if (feeders_.size() >= data_.limits.pressure_marks && !feeders_.contains(key))
    feeders_.clear(); // those that matter return with their next message
  feeders_[std::string{key}] = backlog;
  if (backlog[0] == own_target || backlog[0] == remote_type)
    feeding_types_[std::string{type}] = backlog;
}

void backpressure::queued(std::string_view type) {
  if (std::string all{own_inboxes}; !is_calm() && of_backlog(all).level > 0)
    feeding_types_[std::string{type}] = all;
}

// The text is the level at which the message waits, and then the backlog.
auto backpressure::time_to_pass(std::string_view throttled) -> time {
  auto backlog = throttled.substr(1);
  auto found = passes_at_.find(backlog);
  return found == passes_at_.end() || of_backlog(backlog).level < throttled[0]
             ? time{}
             : found->second - context_.now.steady;
}

// Passing one message on only moves a backlog. That waits only for a much
// longer backlog than its own, so the longest one in a cycle always proceeds.
//
// Messages that wait still pass one by one, since the backlog may be waiting
// for them. Each further level takes eight times as long to fill.
// [INV-ENTITY-8]
std::string backpressure::throttle(const excess& output,
                                   std::size_t inbox_bytes) {
  auto level = output.count > 1
                   ? 1
                   : 3 + level_of(inbox_bytes, data_.backlog_bytes_max());
  if (of_backlog(output.backlog).level < level)
    return {};
  if (auto throttled = static_cast<char>(level) + output.backlog;
      time_to_pass(throttled) > time{})
    return throttled;
  auto now = context_.now.steady;
  std::erase_if(passes_at_, [&](auto& one) { return one.second <= now; });
  passes_at_[output.backlog] = now + pause_after(output);
  return {};
}

auto backpressure::pause_after(const excess& output) -> time {
  auto share = static_cast<double>(output.bytes)
               / static_cast<double>(data_.backlog_bytes_max());
  return std::chrono::ceil<time>(std::chrono::duration<double>{std::min(
      60.0, std::ldexp(8 * share, 3 * of_backlog(output.backlog).level))});
}

void backpressure::charge(std::string_view key, std::string_view type,
                          const excess& output) {
  auto now = context_.now.steady;
  std::erase_if(debts_, [&](auto& one) { return one.second.paid_at <= now; });
  auto& owed = debts_[joined_fields(key, type)];
  owed = {output.backlog, std::max(owed.paid_at, now) + pause_after(output)};
}

// With a little credit, an occasional excess refuses none of the other calls.
auto backpressure::find_debt(std::string_view key, std::string_view type)
    -> const debt* {
  constexpr std::chrono::milliseconds credit{100};
  auto found = debts_.find(joined_fields(key, type));
  if (found == debts_.end())
    return nullptr;
  auto left = found->second.paid_at - context_.now.steady;
  if (left > time{} && of_backlog(found->second.backlog).level > 0)
    return left > credit ? &found->second : nullptr;
  debts_.erase(found);
  return nullptr;
}

std::string backpressure::throttle(const debt& unpaid) {
  auto& at = passes_at_[unpaid.backlog];
  at = std::max(at, unpaid.paid_at);
  return '\1' + unpaid.backlog;
}

// -- other partitions ---------------------------------------------------------

void backpressure::reported(const outgoing& entry, pressure found) {
  auto& to = entry.to;
  auto backlog = key_backlog(to, entry.key), other = type_backlog(entry);
  if (found.is_wide)
    std::swap(backlog, other);
  // The higher pressure of a key hides that of the type.
  if (found.is_wide || found.level == 0 || entry.key.empty())
    marks_.erase(other);
  auto known = marks_.extract(backlog);
  if (found.level == 0
      || (!found.is_wide && marks_.size() >= data_.limits.pressure_marks))
    return;
  if (found.cause.empty())
    found.cause = "too many earlier messages to '" + to.name + "' are waiting";
  auto now = context_.now.steady;
  if (!known)
    marks_used_at_ = now;
  auto key = found.is_wide ? "" : entry.key;
  marks_[backlog] = {std::move(found),
                     std::make_shared<const outgoing>(
                         outgoing{.to = to, .key = key, .type = entry.type}),
                     now + probe_interval};
}

std::vector<outgoing_ptr> backpressure::take_probes() {
  auto now = context_.now.steady;
  if (marks_used_at_ + mark_lifetime < now)
    marks_.clear();
  std::vector<outgoing_ptr> probes;
  for (auto& [backlog, one] : marks_)
    if (one.probe_at <= now) {
      one.probe_at = time::max();
      probes.push_back(one.probe);
    }
  return probes;
}

} // namespace troupe::entities
