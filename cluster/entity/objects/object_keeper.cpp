#include <troupe/cluster/entity/objects/object_keeper.hpp>

#include <troupe/cluster/assert.hpp>
#include <troupe/cluster/text.hpp>

namespace troupe::entities {

void object_keeper::start() {
  tasks.cancel_all();
  awaits_commit_ = false;
  modulus_.reset();
  keep_only({.modulus = 0});
}

void object_keeper::keep_only(key_range own) {
  if (std::exchange(modulus_, own.modulus) == own.modulus)
    return;
  cache_.erase_if([&](auto& one) { return !own.has(one.key); });
  writer_.cancel_if([&](auto key) { return !own.has(key); });
  troubles_.keep_only(own);
  renewals_.clear();
}

// -- loading ------------------------------------------------------------------

bool object_keeper::prepare(std::string_view key) {
  TROUPE_ASSERT(!data_.holds().has(key),
                "[INV-OBJECT-1] the object of a held entity is prepared");
  if (auto* found = cache_.find(key)) {
    if (!found->is_ahead)
      return found->task == 0;
    ++data_.counts().object_rebuilds;
    if (found->is_large)
      troubles_.add(troubles_.rebuilt, key,
                    "it is loaded again and again, because handlers fail or "
                    "transactions abort after persist",
                    now_);
    cache_.erase(*found); // [INV-OBJECT-1]
  }
  if (unlogged_.contains(key))
    flush();
  if (!is_large(table_.head_of(key))
      || troubles_.recent(troubles_.unreadable, key, now_))
    return true;
  if (cache_.lent().size() < data_.limits.object_tasks)
    load_aside(key);
  return false;
}

// The keys that have no task yet share a line, so there are few lines.
std::string object_keeper::line_for(std::string_view key) const {
  return line_name(line_kind::object,
                   cache_.find(key) ? joined_fields(key) : "");
}

bool object_keeper::is_open(std::string_view line) const {
  std::string_view key, detail = line.substr(1);
  if (!take_fields(detail, key))
    return cache_.lent().size() < data_.limits.object_tasks;
  auto* found = cache_.find(key);
  return !found || found->task == 0;
}

// Null if the entity has been erased, replaced or moved since.
auto object_keeper::returned(const std::string& key, std::uint64_t task)
    -> entry* {
  auto* found = cache_.find(key);
  return found && found->task == task ? found : nullptr;
}

void object_keeper::load_aside(std::string_view key) {
  auto& added = cache_.add(key);
  cache_.lend(added, now_);
  tasks.read_aside(
      added.key,
      [make = make_object](stored_object stored) {
        return std::move(stored).build(make);
      },
      [this, key = added.key, task = added.task](auto built) {
        auto* one = returned(key, task);
        if (one && built) {
          cache_.take_back(*one, *std::move(built), now_);
          loaded(*one);
        } else if (one) {
          troubles_.add(troubles_.unreadable, key, for_people(built.error()),
                        now_);
          cache_.erase(*one);
        }
      });
}

void object_keeper::loaded(entry& one) {
  ++data_.counts().object_loads;
  troubles_.remove(troubles_.unreadable, one.key);
  measure(one, table_.head_of(one.key).bytes());
}

auto object_keeper::use(std::string_view key) -> entry& {
  auto* found = cache_.find(key);
  TROUPE_ASSERT(!found || (found->task == 0 && !found->is_ahead),
                "[INV-OBJECT-1] a handler gets an object that is not prepared");
  if (!found && !troubles_.recent(troubles_.unreadable, key, now_)) {
    TROUPE_ASSERT(!unlogged_.contains(key) && !is_large(table_.head_of(key)),
                  "[INV-OBJECT-4] a handler loads an object that is not "
                  "prepared");
    auto built = tasks.run_here(
        key, [&] { return table_.read(key).build(make_object); });
    if (built) {
      found = &cache_.add(key);
      found->value = *std::move(built);
      loaded(*found);
    } else {
      troubles_.add(troubles_.unreadable, key, for_people(built.error()), now_);
    }
  }
  if (!found)
    throw std::runtime_error{
        "this program cannot load the entity's object: "
        + *troubles_.recent(troubles_.unreadable, key, now_)};
  cache_.touch(*found, now_);
  return *found;
}

void object_keeper::measure(entry& one, std::size_t stored_bytes) {
  cache_.measure(one, stored_bytes);
  if (one.bytes <= environment_.counted_bytes_max)
    troubles_.remove(troubles_.oversized, one.key);
  else if (!troubles_.recent(troubles_.oversized, one.key, now_))
    troubles_.add(troubles_.oversized, one.key,
                  "it takes " + std::to_string(one.bytes >> 20)
                      + " MiB, which is too much for the node's entity_memory",
                  now_);
}

// -- events -------------------------------------------------------------------

// A slow `apply` counts as a large event, so that no replay takes much longer
// than its snapshot.
std::uint64_t object_keeper::unlogged::cost() const {
  constexpr std::size_t record_bytes = 48;
  constexpr std::chrono::nanoseconds time_per_byte{100};
  return std::max<std::uint64_t>(events.bytes.size() + record_bytes,
                                 spent / time_per_byte);
}

void object_keeper::log(std::string_view key, const unlogged& one) {
  if (!one.events.bytes.empty())
    table_.append(key, one.events.bytes, one.cost());
}

void object_keeper::flush() {
  for (auto& [key, one] : unlogged_)
    log(key, one);
  unlogged_.clear();
  unlogged_bytes_ = 0;
}

void object_keeper::commit(std::string_view key, std::string_view events) {
  auto* found = cache_.find(key);
  if (found && !std::exchange(found->is_ahead, false)) // it lacks them
    cache_.erase(*std::exchange(found, nullptr));
  auto at = unlogged_.find(key);
  if (at == unlogged_.end()) {
    at = unlogged_.emplace(key, unlogged{table_.head_of(key)}).first;
    unlogged_bytes_ +=
        key.size() + item_overhead_bytes + at->second.stored.snapshot.size();
  }
  auto& open = at->second;
  event_list::each(events, [&](auto type, auto event) {
    if (open.events.bytes.size() >= data_.limits.object_page_bytes) {
      log(key, open); // [INV-ENTITY-18]
      open = {table_.head_of(key)};
    }
    open.events.add(type, event);
  });
  unlogged_bytes_ += events.size();
  if (found) {
    open.spent += std::exchange(found->time_ahead, {});
    auto cost = open.stored.event_cost + open.cost();
    auto snapshot_bytes = open.stored.snapshot_bytes;
    found->is_large = snapshot_bytes + cost > data_.limits.small_object_bytes;
    measure(*found, open.stored.bytes() + open.events.bytes.size());
    if (environment_.check_replay)
      check_replay(*found, open, events.size());
    if ((cost >= 2 * snapshot_bytes
         || snapshot_bytes <= data_.limits.object_head_bytes)
        && may_save(*found))
      save(*found);
  }
  if (unlogged_bytes_ >= data_.limits.step_bytes / 16) // the budget sees writes
    flush();
}

// A large object is checked less often, so a simulation takes linear time.
void object_keeper::check_replay(entry& one, const unlogged& open,
                                 std::size_t added_bytes) {
  constexpr std::size_t bytes_per_event_byte = 64;
  bool is_first = one.unchecked_bytes == 0;
  one.unchecked_bytes += added_bytes;
  if (!is_first
      && one.unchecked_bytes * bytes_per_event_byte < open.stored.bytes())
    return;
  one.unchecked_bytes = 1;
  auto stored = table_.read(one.key);
  stored.events += open.events.bytes;
  environment_.check_replay(one.key, *one.value, [&] {
    return std::move(stored).build(make_object);
  });
}

void object_keeper::forget(std::string_view key) {
  if (auto* found = cache_.find(key))
    cache_.erase(*found);
  if (auto found = unlogged_.find(key); found != unlogged_.end())
    unlogged_.erase(found);
  writer_.cancel_if([&](auto other) { return other == key; });
  troubles_.forget(key);
}

void object_keeper::erase(std::string_view key) {
  forget(key);
  table_.erase(key);
}

// -- snapshots ----------------------------------------------------------------

bool object_keeper::may_save(const entry& one) const {
  return !writer_.has(one.key)
         && !troubles_.recent(troubles_.unsaved, one.key, now_)
         && (!one.is_large || cache_.lent().size() < data_.limits.object_tasks);
}

// After a failure the events stay, so nothing is lost.
bool object_keeper::is_saved(const std::string& key,
                             const or_failure<std::string>& result) {
  auto limit = data_.limits.snapshot_bytes;
  if (result && result->size() <= limit) {
    ++data_.counts().object_snapshots;
    troubles_.remove(troubles_.unsaved, key);
    return true;
  }
  troubles_.add(troubles_.unsaved, key,
                "its events pile up, because it cannot be saved: "
                    + (result ? limit_exceeded(errc::none, "its snapshot",
                                               result->size(), limit)
                                    .detail
                              : for_people(result.error())),
                now_);
  return false;
}

// The events so far get lower numbers than the snapshot. [INV-OBJECT-2]
object_head object_keeper::begin_snapshot(std::string_view key) {
  flush();
  auto covered = table_.head_of(key);
  if (covered.number == 0) { // a plain state
    table_.append(key, {}, 0);
    covered = table_.head_of(key);
  }
  covered.number = data_.next_item_number();
  return covered;
}

void object_keeper::save(entry& one) {
  if (one.is_large)
    return save_aside(one);
  auto saved = tasks.run_here(one.key, [&] { return one.value->save(); });
  if (!is_saved(one.key, saved))
    return;
  measure(one, saved->size());
  one.is_large = saved->size() > data_.limits.small_object_bytes;
  if (one.is_large)
    return writer_.add(one.key, begin_snapshot(one.key), *std::move(saved));
  unlogged_.erase(one.key);
  table_.replace(one.key, *saved);
}

void object_keeper::save_aside(entry& one) {
  auto covered = begin_snapshot(one.key);
  auto value = std::move(one.value);
  cache_.lend(one, now_);
  tasks.run_aside(
      one.key, covered.cost(), [value] { return value->save(); },
      [this, value, covered, key = one.key, task = one.task](auto saved) {
        auto* back = returned(key, task);
        if (!back)
          return;
        cache_.take_back(*back, value, now_);
        if (!is_saved(key, saved))
          return;
        measure(*back, saved->size());
        writer_.add(key, covered, *std::move(saved));
      });
}

// The commits of other keys wait behind these pages, and so behind few.
void object_keeper::write_pages() {
  flush();
  writer_.write(2 * data_.limits.object_page_bytes);
  awaits_commit_ = true;
  environment_.after_commit([this] { awaits_commit_ = false; });
}

or_failure<bool> object_keeper::renew(std::string_view key) try {
  if (!data_.has(capability::objects))
    return std::unexpected{objects_need_level};
  flush();
  auto began = renewals_.emplace(key, data_.next_item_number()).first;
  auto is_renewed = [&] {
    return table_.head_of(key).number > began->second && !writer_.has(key)
           && (!cache_.find(key) || cache_.find(key)->task == 0);
  };
  if (!is_renewed())
    if (auto& one = use(key); may_save(one))
      save(one);
  if (auto* cause = troubles_.recent(troubles_.unsaved, key, now_))
    return std::unexpected{*cause};
  return is_renewed() && (renewals_.erase(began), true);
} catch (const std::runtime_error& error) {
  data_.check_reads();
  return std::unexpected{error.what()};
}

// -- memory and reports -------------------------------------------------------

auto object_keeper::oldest_use() -> std::optional<time> {
  auto* one = cache_.oldest(now_);
  return one ? std::optional{one->used_at} : std::nullopt;
}

void object_keeper::evict_oldest() {
  auto& one = *cache_.oldest(now_);
  troubles_.remove(troubles_.oversized, one.key);
  cache_.erase(one);
}

object_report object_keeper::report() {
  constexpr std::chrono::seconds slow_after{30};
  troubles_.expire(now_);
  auto out = troubles_.report(now_);
  for (auto& one : cache_.lent())
    if (now_ - one.used_at > slow_after)
      out.degraded.merge({1, one.key, "its load or save has taken over 30 s"});
  return out;
}

} // namespace troupe::entities
