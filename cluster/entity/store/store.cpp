#include <troupe/cluster/entity/store/store.hpp>

#include <algorithm>
#include <utility>

namespace troupe::entities {

std::size_t store::bytes() const {
  return context_.source ? context_.stored_bytes
                         : cache_bytes() - clients_.cursors.cache_bytes();
}

void store::count_page() {
  auto& census = context_.census;
  std::optional<std::string> next;
  std::size_t records = 0, bytes = 0;
  states_.scan(census.uncounted_from.value(), {}, [&](auto key, auto state) {
    if (records == limits.page_records || bytes >= batch_bytes_max)
      next = key;
    records += !next;
    bytes += state.size();
    return !next;
  });
  census = {census.count + records, std::move(next)};
}

// -- the cache ----------------------------------------------------------------

// Only an entry of this owner proves that the source has this owner's history.
void store::begin_entry(replication::entry_id next) {
  context_.next_entry = next.index;
  if (std::exchange(context_.drops_absent, false))
    for (auto* one : paged_)
      one->drop_absent();
  auto applied = context_.source->applied();
  if (applied.epoch != next.epoch || applied.index <= context_.applied_entry)
    return;
  context_.source->require(applied);
  context_.applied_entry = applied.index;
  for (auto* one : paged_)
    one->applied();
}

bool store::evict(std::size_t bytes) {
  auto before = cache_bytes();
  if (before == 0)
    return false;
  auto fraction = static_cast<double>(bytes) / static_cast<double>(before);
  for (auto* one : paged_)
    one->evict(static_cast<std::size_t>(
        fraction * static_cast<double>(one->cache_bytes())));
  return before - cache_bytes() >= bytes / 2;
}

// -- splits -------------------------------------------------------------------

paged_table& store::paged(table in) {
  return *paged_.at(std::ranges::find(paged_tables, in) - paged_tables.begin());
}

void store::replace_record(table in, std::string_view key, record_value before,
                           record_value value) {
  if (in == table::timers)
    timers_.schedule.replace(key, before, value);
  else if (in == table::expiries)
    recorded_.expiries.replace(key, before, value);
  else if (in == table::queues)
    queues_.replace_head(key, before, value);
  else if (in == table::lines)
    queues_.replace_turn(key, before, value);
  else if (in == table::views)
    views_.replace(key, before, value);
  else if (in == table::holds)
    holds_.replace(key, before, value);
  else
    paged(in).replace(key, before, value);
}

// -- pending work -------------------------------------------------------------

// A message keeps its number, and so its place.
void store::migrate_page(wall_time now) {
  auto from = resident_.list({}, {}, 1).at(0);
  auto to = queues_.get(from.id);
  to.is_parked = from.is_parked;
  to.was_parked = from.was_parked;
  for (auto& item : resident_.read(from, limits.page_records)) {
    resident_.load(from, item);
    resident_.remove(from, item);
    item.since = now;
    queues_.add(to, std::move(item));
  }
  resident_.save(from);
  queues_.save(to);
}

void store::each_resident(
    std::string from,
    const std::function<bool(queue&, const queue_item&)>& visit) {
  for (bool continues = true; continues;) {
    auto found = resident_.list({}, from, 1);
    if (found.empty())
      return;
    auto& inbox = found[0];
    from = inbox.id.text() + '\0';
    resident_.each(inbox, [&](queue_item& item) {
      resident_.load(inbox, item);
      return continues = visit(inbox, item);
    });
  }
}

void store::forget_waiting_timers(std::string_view key) {
  if (queues_.total_of(queue_kind::timers).queues == 0
      || std::ranges::any_of(
          timers_.of(key), [](auto& one) { return one.second == end_of_time; }))
    return;
  for (auto& one :
       queues_.list(joined_fields(key, queue_kind::timers), {}, SIZE_MAX)) {
    queues_.remove(one, queues_.read(one, 1).at(0));
    queues_.save(one);
  }
}

void store::set_pauses(pause_list next) {
  pauses_ = std::move(next);
  put_pauses(writes());
}

// -- channels -----------------------------------------------------------------

sequence store::last_from(std::string_view source) const {
  auto found = sources_.find(source);
  return found == sources_.end() ? sequence{} : found->second;
}

void store::put_source(std::string_view source, sequence last) {
  writes().put_source(source, last);
  if (auto found = sources_.find(source); found != sources_.end())
    found->second = last;
  else
    sources_.emplace(source, last);
}

} // namespace troupe::entities
