#include <troupe/cluster/entity/store/store.hpp>

#include <algorithm>
#include <ranges>
#include <utility>

namespace troupe::entities {

std::size_t store::bytes() const {
  return tables_.source ? tables_.stored_bytes
                        : cache_bytes() - clients_.cursors.cache_bytes();
}

void store::count_page() {
  auto& census = tables_.census;
  std::optional<std::string> next;
  std::size_t records = 0, bytes = 0;
  states().scan(census.uncounted_from.value(), {}, [&](auto key, auto state) {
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
  tables_.next_entry = next.index;
  if (std::exchange(tables_.drops_absent, false))
    for (auto& one : tables_.all)
      one.drop_absent();
  auto applied = tables_.source->applied();
  if (applied.epoch != next.epoch || applied.index <= tables_.applied_entry)
    return;
  tables_.source->require(tables_.required.emplace(applied));
  tables_.applied_entry = applied.index;
  for (auto& one : tables_.all)
    one.applied();
}

bool store::evict(std::size_t bytes) {
  auto before = cache_bytes();
  // Index entries go first. They are only scanned, and a scan reads the source
  // once any of them is missing, so the others save no read. A mirror's marks
  // are in the same table, and are read by key.
  if (std::ranges::none_of(views_.all() | std::views::values, &view::is_mirror))
    tables_[table::views].evict(bytes);
  if (auto held = cache_bytes(); held > 0 && before - held < bytes) {
    auto fraction = static_cast<double>(bytes - (before - held))
                    / static_cast<double>(held);
    for (auto& one : tables_.all)
      one.evict(static_cast<std::size_t>(
          fraction * static_cast<double>(one.cache_bytes())));
  }
  return before > 0 && before - cache_bytes() >= bytes / 2;
}

// -- pending work -------------------------------------------------------------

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
