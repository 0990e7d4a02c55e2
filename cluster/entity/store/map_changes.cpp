#include <troupe/cluster/entity/store/map_changes.hpp>

namespace troupe::entities {

static text_map<map_summary> decode_summaries(std::string_view rest) {
  text_map<map_summary> all;
  while (!rest.empty()) {
    std::string_view name;
    map_summary one;
    read_fields(rest, name, one.keys, one.value_type, one.size, one.key_bytes,
                one.floor);
    all.emplace(name, std::move(one));
  }
  return all;
}

text_map<map_summary> maps_of(store& data, std::string_view entity) {
  return decode_summaries(data.maps().find(entity).value_or(""));
}

map_summary& map_changes::summary_of(const map_type& map) {
  check_limit(errc::key_too_long, "the map's name", map.name.size(),
              key_bytes_max);
  auto& summary = summaries_[std::string{map.name}];
  if (summary.size == 0)
    summary = {map.keys, std::string{map.value_type}};
  if (summary.keys != map.keys || summary.value_type != map.value_type)
    throw std::logic_error{
        "the map '" + std::string{map.name}
        + "' is stored with another key or value type; its values are "
        + summary.value_type};
  return summary;
}

record_value map_changes::get(const map_type& map, std::string_view key) {
  if (size(map) == 0)
    return std::nullopt;
  auto stored_key = prefix_of(map.name).append(key);
  auto changed = changes_.find(stored_key);
  return changed == changes_.end() ? data_.map_entries().find(stored_key)
                                   : record_value{changed->second};
}

auto map_changes::range(const map_type& map, const map_range& keys,
                        std::size_t count_max) -> entries {
  entries found;
  if (size(map) == 0)
    return found;
  auto prefix = prefix_of(map.name);
  auto& floor = summary_of(map).floor;
  auto first = prefix + std::max(floor, keys.from);
  auto end = keys.until.empty() ? prefix_end(prefix) : prefix + keys.until;
  if (end <= first)
    return found;
  std::size_t bytes = 0;
  auto add = [&](std::string_view key, record_value value) {
    if (!value || found.size() == count_max)
      return;
    bytes += key.size() + value->size();
    check_limit(errc::message_too_large, "the range", bytes, output_bytes_max);
    found.emplace_back(key.substr(prefix.size()), *value);
  };
  auto low = changes_.lower_bound(first), high = changes_.lower_bound(end);
  auto add_changes_up_to = [&](std::string_view key) {
    while (found.size() < count_max && low != high
           && (keys.descends ? std::prev(high)->first >= key
                             : low->first <= key)) {
      auto& changed = keys.descends ? *--high : *low++;
      add(changed.first, changed.second);
    }
  };
  auto merge = [&](std::string_view key, std::string_view value) {
    add_changes_up_to(key);
    if (!changes_.contains(key))
      add(key, value);
    return found.size() < count_max;
  };
  data_.map_entries().scan(first, end, merge,
                           keys.descends ? scan_order::descending
                                         : scan_order::ascending);
  add_changes_up_to(keys.descends ? first : end);
  if (!keys.descends && keys.from <= floor && !found.empty())
    floor = found.front().first;
  return found;
}

void map_changes::put(const map_type& map, std::string_view key,
                      std::optional<std::string> value) {
  constexpr std::size_t entry_overhead_bytes = 32;
  check_limit(errc::key_too_long, "the entry's key", key.size(), key_bytes_max);
  auto stored_key = prefix_of(map.name).append(key);
  auto key_bytes = stored_key.size() + entry_overhead_bytes;
  auto before = get(map, key);
  auto& summary = summary_of(map);
  if (value) {
    output_bytes_ += key_bytes + value->size();
    check_limit(errc::message_too_large, "the output of the handler",
                output_bytes_, output_bytes_max);
    grows_ = grows_ || !before || value->size() > before->size();
    if (summary.size == 0 || key < summary.floor)
      summary.floor = key;
    ++summary.size;
    summary.key_bytes += key_bytes;
  }
  if (before) {
    --summary.size;
    summary.key_bytes -= key_bytes;
  }
  changes_[std::move(stored_key)] = std::move(value);
}

void map_changes::clear_named(const std::string& name) {
  auto prefix = prefix_of(name);
  auto end = prefix_end(prefix);
  changes_.erase(changes_.lower_bound(prefix), changes_.lower_bound(end));
  data_.map_entries().scan(prefix, end, [&](auto key, auto) {
    changes_.emplace(key, std::nullopt);
    return true;
  });
  summaries_[name] = {};
}

void map_changes::clear_all() {
  for (auto& [name, summary] : summaries_)
    clear_named(name);
}

void map_changes::check_limits() const {
  std::size_t count = 0, key_bytes = 0;
  for (auto& [name, summary] : summaries_) {
    count += summary.size > 0;
    key_bytes += summary.key_bytes;
  }
  check_limit(errc::message_too_large, "the index of the entity's maps",
              key_bytes, map_key_bytes_max);
  if (count > maps_max)
    throw handler_refusal{{errc::message_too_large,
                           "the entity would have " + std::to_string(count)
                               + " maps, the limit is "
                               + std::to_string(maps_max),
                           {}}};
}

std::string map_changes::encode_summaries() const {
  std::string bytes;
  for (auto& [name, one] : summaries_)
    if (one.size > 0)
      put_fields(bytes, name, one.keys, one.value_type, one.size, one.key_bytes,
                 one.floor);
  return bytes;
}

void map_changes::save(std::string& out) const {
  put_fields(out, encode_summaries());
  for (auto& [key, value] : changes_)
    put_fields(out, key, value.has_value(), record_value{value}.value_or(""));
}

void map_changes::load(std::string_view saved) {
  std::string_view summaries, key, value;
  read_fields(saved, summaries);
  summaries_ = decode_summaries(summaries);
  for (bool exists = false; !saved.empty();) {
    read_fields(saved, key, exists, value);
    changes_.emplace(key, exists ? record_value{value} : std::nullopt);
  }
}

bool map_changes::commit() {
  if (changes_.empty())
    return false;
  for (auto& [key, value] : changes_)
    data_.map_entries().write(key, value);
  auto bytes = encode_summaries();
  if (bytes.empty())
    data_.maps().write(entity_, std::nullopt);
  else if (data_.maps().find(entity_) != bytes)
    data_.maps().write(entity_, bytes);
  return !bytes.empty();
}

} // namespace troupe::entities
