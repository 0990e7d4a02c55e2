#include <troupe/cluster/entity/store/paged_table.hpp>

#include <troupe/cluster/assert.hpp>

namespace troupe::entities {

static constexpr std::size_t gap_records_min = 32;

record_value paged_table::find(std::string_view key) {
  auto* cached = cache_.find(key);
  if (std::string value; !cached && !is_complete_) {
    cached = &remember(key, read(key, value));
  } else {
    context_.counts.cache_hits += has_entities_;
    if (cached)
      cached->is_used = true;
  }
  return cached && !cached->is_absent ? record_value{cached->second}
                                      : std::nullopt;
}

record_value paged_table::peek(std::string_view key, std::string& buffer) {
  return is_complete_ || cache_.find(key) ? find(key) : read(key, buffer);
}

record_value paged_table::read(std::string_view key, std::string& buffer) try {
  context_.counts.cache_misses += has_entities_;
  return context_.source->get(letter_, key, buffer) ? record_value{buffer}
                                                    : std::nullopt;
} catch (const storage_error&) {
  context_.read_error = std::current_exception();
  throw;
}

void paged_table::scan(std::string_view from, std::string_view until,
                       const record_visitor& visit, scan_order order) {
  std::size_t skipped = 0; // since `empty_from`
  if (order == scan_order::descending)
    return scan_down(from, std::string{until}, visit);
  std::string next{from}, empty_from{from};
  auto end_gap = [&](std::string_view key) {
    if (std::exchange(skipped, 0) >= gap_records_min)
      gaps_.add(empty_from, std::string{key});
  };
  auto watch = [&](std::string_view key, std::string_view value) {
    end_gap(key);
    empty_from.assign(key).push_back('\0');
    return visit(key, value);
  };
  for (auto gap = gaps_.next(next);
       gap && (until.empty() || gap->first < until); gap = gaps_.next(next)) {
    if (next < gap->first
        && !scan_range(next, gap->first, std::ref(watch), order, skipped))
      return;
    next = std::move(gap->second);
    skipped += gap_records_min;
  }
  if (scan_range(next, until, std::ref(watch), order, skipped))
    end_gap(until);
}

void paged_table::scan_down(std::string_view from, std::string until,
                            const record_visitor& visit) {
  std::size_t skipped = 0; // below `empty_until`
  auto empty_until = until;
  auto watch = [&](std::string_view key, std::string_view value) {
    if (std::exchange(skipped, 0) >= gap_records_min)
      gaps_.add(std::string{key} + '\0', empty_until);
    empty_until = key;
    return visit(key, value);
  };
  for (auto gap = gaps_.previous(until); gap && from < gap->second;
       gap = gaps_.previous(until)) {
    if (!scan_range(gap->second, until, std::ref(watch), scan_order::descending,
                    skipped)
        || gap->first <= from)
      return;
    until = std::move(gap->first);
    skipped += gap_records_min;
  }
  if (scan_range(from, until, std::ref(watch), scan_order::descending, skipped)
      && skipped >= gap_records_min)
    gaps_.add(std::string{from}, empty_until);
}

bool paged_table::scan_range(std::string_view from, std::string_view until,
                             const record_visitor& visit, scan_order order,
                             std::size_t& skipped) try {
  if (!until.empty() && until <= from)
    return true;
  auto& cached = cache_.ordered();
  auto first = cached.lower_bound(from);
  auto end = until.empty() ? cached.end() : cached.lower_bound(until);
  bool ascends = order == scan_order::ascending, continues = true;
  // Negative if the next cached record comes before this key.
  auto compare_next = [&](std::string_view key) {
    if (first == end)
      return 1;
    return ascends ? first->first.compare(key)
                   : key.compare(std::prev(end)->first);
  };
  auto visit_next = [&] {
    auto& next = ascends ? *first++ : *--end;
    skipped += next.is_absent;
    continues = next.is_absent || visit(next.first, next.second);
  };
  auto merge = [&](std::string_view key, std::string_view value) {
    while (continues && compare_next(key) < 0)
      visit_next();
    if (continues && compare_next(key) == 0)
      visit_next();
    else if (continues)
      continues = visit(key, value);
    return continues;
  };
  if (!is_complete_)
    context_.source->scan(letter_, from, until, std::ref(merge), order);
  while (continues && first != end)
    visit_next();
  return continues;
} catch (const storage_error&) {
  context_.read_error = std::current_exception();
  throw;
}

bool paged_table::check_if_empty() {
  bool is_empty = true;
  scan({}, {}, [&](auto, auto) { return is_empty = false; });
  is_complete_ = is_complete_ || is_empty;
  return is_empty;
}

void paged_table::copy_to(paged_table& other, std::string_view from,
                          std::string_view until) {
  // Only an entry of this owner proves that the source has its history.
  other.is_complete_ = is_complete_ && context_.applied_entry == 0;
  if (!other.is_complete_ && context_.required)
    other.context_.source->require(*context_.required);
  auto& cached = cache_.ordered();
  for (auto next = cached.lower_bound(from);
       next != cached.end() && next->first < until; ++next)
    if (!is_clean(*next))
      other.remember(next->first,
                     next->is_absent ? record_value{} : next->second);
}

void paged_table::replace_sized(std::string_view key,
                                std::optional<std::size_t> before,
                                record_value value) {
  if (!before && !value)
    return;
  TROUPE_ASSERT(context_.format >= since_,
                "table {} is written in a format that lacks it",
                static_cast<char>(letter_));
  if (context_.observer)
    context_.observer(letter_, key, value);
  if (has_entities_)
    context_.stored_bytes += (value ? bytes_of(key, *value) : 0)
                             - (before ? bytes_of(key, {}) + *before : 0);
  context_.insertions += !before && has_entities_;
  if (letter_ == table::states && context_.census.covers(key))
    context_.census.count += value.has_value() - before.has_value();
  if (value)
    context_.writes.put_record(letter_, key, *value, !before);
  else
    context_.writes.erase(letter_, key);
  replay(key, value);
}

void paged_table::replay(std::string_view key, record_value value) {
  if (value)
    gaps_.fill(key);
  if (value || !is_complete_ || needs_markers_) {
    remember(key, value).changed_in = context_.next_entry;
  } else if (auto* cached = cache_.find(key); cached && !cached->is_absent) {
    uncache(key);
    unmarked_until_ = context_.next_entry;
  }
}

auto paged_table::remember(std::string_view key, record_value value)
    -> record& {
  auto before = cache_bytes();
  auto& cached = cache_.put(key, value.value_or(""));
  context_.cache_bytes += cache_bytes() - before;
  absent_ -= cached.is_absent;
  cached.is_absent = !value;
  absent_ += cached.is_absent;
  return cached;
}

// -- eviction -----------------------------------------------------------------

std::size_t paged_table::cache_bytes() const {
  constexpr std::size_t record_overhead = 128; // header, hash slot, allocator
  return cache_.bytes() + cache_.size() * record_overhead;
}

void paged_table::forget(record& cached) {
  absent_ -= cached.is_absent;
  is_complete_ = is_complete_ && cached.is_absent;
  uncache(cached.first);
}

void paged_table::uncache(std::string_view key) {
  auto before = cache_bytes();
  cache_.erase(key);
  context_.cache_bytes -= before - cache_bytes();
}

void paged_table::evict(std::size_t bytes) {
  needs_markers_ = needs_markers_ || (bytes > 0 && context_.source);
  if (unmarked_until_ > context_.applied_entry)
    return;
  if (cache_bytes() <= unevictable_bytes_ + unevictable_bytes_ / 4)
    return; // another pass would cost more than it frees
  auto target = cache_bytes() - std::min(bytes, cache_bytes());
  auto& cached = cache_.ordered();
  auto next = cached.lower_bound(clock_hand_);
  for (auto left = 2 * cached.size(); left > 0 && cache_bytes() > target;
       --left) {
    if (next == cached.end())
      next = cached.begin();
    auto& candidate = *next++;
    if (!std::exchange(candidate.is_used, false) && is_clean(candidate))
      forget(candidate);
  }
  clock_hand_ = next == cached.end() ? "" : next->first;
  if (cache_bytes() > target)
    unevictable_bytes_ = cache_bytes();
}

void paged_table::applied() {
  unevictable_bytes_ = 0;
  if (!drop_from_ && 2 * absent_ > cache_.size())
    drop_from_.emplace();
  context_.drops_absent = context_.drops_absent || drop_from_;
}

void paged_table::drop_absent() {
  constexpr int page_records = 2048;
  if (!drop_from_)
    return;
  auto& cached = cache_.ordered();
  auto next = cached.lower_bound(*std::exchange(drop_from_, std::nullopt));
  for (int left = page_records; left > 0 && next != cached.end(); --left)
    if (auto& candidate = *next++; candidate.is_absent && is_clean(candidate))
      forget(candidate);
  if (next != cached.end())
    drop_from_ = next->first;
  context_.drops_absent = context_.drops_absent || drop_from_;
}

} // namespace troupe::entities
