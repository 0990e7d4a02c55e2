#include <troupe/cluster/entity/store/timer_table.hpp>

namespace troupe::entities {

static timer decode_timer(std::string_view bytes) {
  timer value;
  read_fields(bytes, value.due, value.period, value.type, value.payload);
  read_added_fields(bytes, value.is_skipped, value.seed);
  value.trace = read_trace(bytes);
  return value;
}

text_map<wall_time> timer_table::of(std::string_view key) {
  return decode_names(schedule.count == 0 ? "" : names.find(key).value_or(""));
}

text_map<wall_time> timer_table::decode_names(std::string_view rest) {
  text_map<wall_time> all;
  while (!rest.empty()) {
    std::string_view name;
    wall_time fires_at;
    read_fields(rest, name, fires_at);
    all.emplace(name, fires_at);
  }
  return all;
}

timer timer_table::get(std::string_view key, std::string_view name,
                       wall_time fires_at) {
  auto at = time_index::key_of(fires_at, joined_fields(key, name));
  return decode_timer(schedule.records.find(at).value_or(""));
}

void timer_table::put(std::string_view key, std::string_view name,
                      const timer& value, wall_time fires_at) {
  auto all = of(key);
  unschedule(key, name, all);
  all.emplace(name, fires_at);
  write_names(key, all);
  auto bytes =
      joined_fields(value.due, value.period, value.type, value.payload);
  if (value.is_skipped || value.seed != 0 || value.trace)
    put_fields(bytes, value.is_skipped, value.seed);
  if (value.trace)
    put_fields(bytes, value.trace.packed());
  schedule.add(fires_at, joined_fields(key, name), bytes);
}

void timer_table::mark_skipped(std::string_view key, std::string_view name) {
  auto all = of(key);
  if (auto found = all.find(name); found != all.end()) {
    auto value = get(key, name, found->second);
    value.is_skipped = true;
    put(key, name, value, found->second);
  }
}

void timer_table::erase(std::string_view key, std::string_view name) {
  if (auto all = of(key); unschedule(key, name, all))
    write_names(key, all);
}

bool timer_table::unschedule(std::string_view key, std::string_view name,
                             text_map<wall_time>& all) {
  auto found = all.find(name);
  if (found == all.end())
    return false;
  schedule.erase(found->second, joined_fields(key, name));
  all.erase(found);
  return true;
}

void timer_table::write_names(std::string_view key,
                              const text_map<wall_time>& all) {
  std::string bytes;
  for (auto& [name, fires_at] : all)
    put_fields(bytes, name, fires_at);
  names.write(key, all.empty() ? std::nullopt : record_value{bytes});
}

static named_timer timer_in(const time_index::item& item) {
  named_timer found{{}, {}, decode_timer(item.value), item.at};
  std::string_view id = item.id;
  read_fields(id, found.key, found.name);
  return found;
}

std::optional<named_timer> timer_table::first_due(wall_time now,
                                                  key_range own) {
  auto items = schedule.due(now, 1);
  if (items.empty())
    return std::nullopt;
  auto first = timer_in(items[0]);
  if (!own.has(first.key))
    return first;
  // Overdue timers of one entity fire in the order of their due times.
  for (auto& [name, fires_at] : of(first.key))
    if (fires_at == first.fires_at && name != first.name)
      if (auto other = get(first.key, name, fires_at);
          other.due < first.value.due)
        first = {first.key, name, std::move(other), fires_at};
  return first;
}

// -- when the time goes back --------------------------------------------------

// Whole seconds keep the stored value from changing with each step. Steps of
// under a second, as between two owners, are not worth a pass.
void timer_table::set_time(wall_time now) {
  wall_time second = std::chrono::ceil<std::chrono::seconds>(now);
  auto& seen = rewind_ ? rewind_->latest_time : latest_time;
  if (second + std::chrono::seconds{1} < seen)
    rewind_ = {second, time_index::key_of(second, {})};
  else
    seen = std::max(seen, second);
  latest_time = std::max(latest_time, second);
}

void timer_table::rewind_page(wall_time now, key_range own) {
  std::vector<named_timer> moved;
  std::optional<std::string> next;
  std::size_t bytes = 0;
  schedule.records.scan(rewind_->next_key, {}, [&](auto key, auto value) {
    if (bytes >= batch_bytes_max / 8) {
      next = key;
      return false;
    }
    bytes += value.size() + item_overhead_bytes;
    auto one = timer_in(time_index::item_of(key, value));
    auto at = one.value.due;
    // An imported timer may begin more than a period ahead on purpose.
    if (auto period = one.value.period;
        period.count() > 0
        && std::min(at, one.fires_at) - period <= latest_time)
      at = std::min(at, now + period);
    if (at < std::exchange(one.fires_at, at) && own.has(one.key))
      moved.push_back(std::move(one));
    return true;
  });
  for (auto& one : moved)
    put(one.key, one.name, one.value, one.fires_at);
  if (next)
    rewind_->next_key = std::move(*next);
  else
    latest_time = std::exchange(rewind_, std::nullopt)->latest_time;
}

} // namespace troupe::entities
