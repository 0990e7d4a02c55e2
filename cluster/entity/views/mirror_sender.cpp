#include <troupe/cluster/entity/views/mirror_sender.hpp>

#include <troupe/cluster/assert.hpp>
#include <troupe/cluster/entity/format/mirror_batch.hpp>
#include <troupe/cluster/entity/views/view_report.hpp>
#include <troupe/cluster/text.hpp>

namespace troupe::entities {

// Changes within this time share a batch.
static constexpr std::chrono::milliseconds sweep_pause{50};

auto mirror_sender::time_to_send(const view& mirror) -> time {
  if (!mirror.is_mirror() || !mirror.is_declared || mirror.is_dropping()
      || views_.count_of(mirror) == 0 || is_paused(data_, mirror))
    return time::max();
  auto& at = mirrors_[mirror.id];
  if (data_.window().entries().contains(at.number)) // [INV-VIEW-5]
    return time::max();
  bool retries =
      at.may_have_failed_keys
      && at.lanes[failed_keys].rests_until < at.lanes[changed_keys].rests_until;
  at.in = retries ? failed_keys : changed_keys;
  return at.lanes[at.in].rests_until - context_.now.steady;
}

auto mirror_sender::time_to_work() -> time {
  auto wait = time::max();
  for (auto& [id, one] : views_.all())
    wait = std::min(wait, time_to_send(one));
  return wait;
}

void mirror_sender::work() {
  for (auto& [id, one] : views_.all())
    if (time_to_send(one) <= time{})
      send_batch(one, mirrors_[id]);
}

std::string mirror_sender::read_rows(view& mirror, progress& at) {
  auto& current = at.lanes[at.in];
  auto prefix = mirror.id + static_cast<char>(at.in);
  auto bytes_max = std::min(batch_bytes_max, data_.limits.window_bytes / 4);
  std::string rows;
  std::size_t marks = 0;
  at.next.clear();
  mirror.unchanged.clear();
  views_.records.scan(
      std::max(prefix, current.from),
      current.until.empty() ? prefix_end(prefix) : current.until,
      [&](auto mark, auto) {
        if (marks++ == current.rows_max || rows.size() >= bytes_max) {
          at.next = mark;
          return false;
        }
        if (auto key = entity_in(mark);
            context_.own().has(key)) { // [INV-VIEW-4]
          auto state = data_.states().find(key);
          mirror_row{key, state.has_value(), state.value_or("")}.write(rows);
          mirror.unchanged.emplace(key);
        }
        return true;
      });
  if (marks == 0 && at.in == failed_keys && current.from.empty())
    at.may_have_failed_keys = false;
  // Otherwise new keys that ascend would prolong the sweep. [INV-VIEW-5]
  if (!at.next.empty() && current.until.empty())
    views_.records.scan(
        at.next, prefix_end(prefix),
        [&](auto mark, auto) {
          current.until.assign(mark).push_back('\0');
          return false;
        },
        scan_order::descending);
  return rows;
}

// The time keeps versions rising after a restore, too. [INV-VIEW-6]
void mirror_sender::send_batch(view& mirror, progress& at) {
  auto now = context_.now.wall;
  if (at.lanes[at.in].from.empty())
    at.lanes[at.in].sweep_began = now;
  auto rows = read_rows(mirror, at);
  at.rows = mirror.unchanged.size();
  if (at.rows == 0)
    return advance(mirror, at);
  at.first_key = *mirror.unchanged.begin();
  auto version = std::max<std::uint64_t>(mirror.stored.version() + 1,
                                         1000 * now.time_since_epoch().count());
  auto type = mirror_type(mirror.name());
  for (auto& key : mirror.unchanged)
    TROUPE_ASSERT(context_.own().has(key),
                  "[INV-VIEW-4] a batch has a key of another partition");
  destination to{target_kind::effect, 0, type};
  TROUPE_ASSERT(data_.window().bytes_for(to) == 0,
                "[INV-VIEW-5] a mirror has two batches");
  TROUPE_ASSERT(version > mirror.sent_version,
                "[INV-VIEW-6] the version does not rise");
  mirror.sent_version = version;
  mirror.stored.set_version(version);
  views_.save(mirror);
  at.number = outbox_.enqueue(
      {.to = std::move(to),
       .type = type,
       .payload = joined_fields(version) + rows,
       .queued_at = item_position{{}, data_.next_item_number()}});
}

void mirror_sender::finished(sequence number,
                             std::optional<std::string_view> error) {
  auto found = std::ranges::find(mirrors_, number,
                                 [](auto& one) { return one.second.number; });
  auto& [id, at] = *found;
  auto& mirror = views_.all().at(id);
  if (error)
    return failed(mirror, at, *error);
  for (auto& key : std::exchange(mirror.unchanged, {}))
    views_.set_mark(mirror, at.in, key, false);
  auto& current = at.lanes[at.in];
  current.failures = 0;
  current.rows_max = std::min<std::size_t>(2 * current.rows_max, page_keys_max);
  advance(mirror, at);
}

void mirror_sender::failed(view& mirror, progress& at, std::string_view error) {
  auto& current = at.lanes[at.in];
  auto& key = at.first_key;
  mirror.unchanged.clear();
  mirror.error = for_people(error);
  current.rows_max = (at.rows + 1) / 2;
  // An outage looks like a long run of refused keys. Within a sweep, a region
  // therefore goes on trying 50 keys per second.
  time longest = std::chrono::seconds{10};
  if (at.in == changed_keys || at.rows > 1 || !at.next.empty())
    longest = std::min<time>(longest, std::chrono::milliseconds{20}
                                          * data_.split.modulus);
  auto pause =
      backoff(++current.failures, std::chrono::milliseconds{1}, longest);
  if (at.rows == 1) {
    mirror.error = "key '" + for_people(key, 200) + "': " + mirror.error;
    at.may_have_failed_keys = true;
    if (context_.own().has(key)) {
      views_.set_mark(mirror, failed_keys, key, true);
      views_.set_mark(mirror, changed_keys, key, false);
    }
    advance(mirror, at);
  }
  current.rests_until =
      std::max(current.rests_until, context_.now.steady + pause);
}

// The next batch continues after this one, so no key starves. [INV-VIEW-5]
void mirror_sender::advance(view& mirror, progress& at) {
  auto& current = at.lanes[at.in];
  current.from = at.next;
  current.rests_until = context_.now.steady;
  if (!current.from.empty())
    return;
  current.until.clear();
  current.rests_until += at.rows > 0 ? sweep_pause : 10 * sweep_pause;
  if (!at.may_have_failed_keys || views_.count_of(mirror) == 0)
    mirror.error.clear();
  if (!at.may_have_failed_keys && at.in == changed_keys) {
    mirror.stored.set_behind_since_ms(
        current.sweep_began.time_since_epoch().count());
    views_.save(mirror);
  }
}

} // namespace troupe::entities
