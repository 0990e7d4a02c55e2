#include <troupe/cluster/entity/timer_table.hpp>

namespace troupe::entities {

static timer decode_timer(std::string_view bytes) {
  timer value;
  read_fields(bytes, value.due, value.period, value.type, value.payload);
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
  schedule.add(
      fires_at, joined_fields(key, name),
      joined_fields(value.due, value.period, value.type, value.payload));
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

std::optional<named_timer> timer_table::first_due(wall_time now) {
  auto item = schedule.first_due(now);
  if (!item)
    return std::nullopt;
  named_timer due{{}, {}, decode_timer(item->value), item->at};
  std::string_view id = item->id;
  read_fields(id, due.key, due.name);
  return due;
}

} // namespace troupe::entities
