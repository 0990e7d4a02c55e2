#include <troupe/cluster/entity/store/queue_table.hpp>

#include <troupe/cluster/assert.hpp>

namespace troupe::entities {

namespace {

std::string items_prefix(const queue& in) {
  return in.id.text() + 'i';
}

std::string item_key(const queue& in, item_position at) {
  return items_prefix(in) + ordered_key(at.at.count()) + ordered_key(at.number);
}

std::string name_key(const queue& in, std::string_view name) {
  return (in.id.text() + 'n').append(name);
}

std::string turn_key(const queue& x) {
  return joined_fields(x.line) + ordered_key(x.turn_at.count()) + x.id.text();
}

std::string total_key(const queue_id& id) {
  return joined_fields(id.kind, id.to.kind,
                       id.kind == queue_kind::timers ? std::string_view{}
                                                     : id.to.name);
}

std::string encode_queue(const queue& x) {
  return joined_fields(x.count, x.named_count, x.bytes, x.floor.at,
                       x.floor.number, x.line, x.turn_at, x.is_parked,
                       x.attempts, x.error, x.was_parked, x.failing_since);
}

queue decode_queue(std::string_view key, std::string_view value) {
  queue x{queue_id::from(key)};
  read_fields(value, x.count, x.named_count, x.bytes, x.floor.at,
              x.floor.number, x.line, x.turn_at, x.is_parked, x.attempts,
              x.error, x.was_parked, x.failing_since);
  return x;
}

std::string encode_item(const queue_item& x) {
  auto bytes = joined_fields(
      x.type, x.name.empty() ? x.payload : std::string_view{}, x.name, x.since,
      x.receiver, x.partition, x.failures, x.bytes, x.firing, x.trace.packed());
  if (x.is_undo)
    put_fields(bytes, x.is_undo);
  return bytes;
}

queue_item decode_item(std::string_view key, std::string_view value) {
  queue_item x;
  read_fields(value, x.type, x.payload, x.name, x.since, x.receiver,
              x.partition, x.failures, x.bytes, x.firing);
  x.trace = read_trace(value);
  read_added_fields(value, x.is_undo);
  key = key.substr(key.size() - 2 * ordered_number_bytes);
  x.position = {
      uptime{ordered_number<std::int64_t>(key)},
      ordered_number<std::uint64_t>(key.substr(ordered_number_bytes))};
  return x;
}

std::string_view take_line(std::string_view& place) {
  std::string_view line;
  read_fields(place, line);
  return line;
}

} // namespace

queue_table::queue_table(paged_table& queues, paged_table& queue_items,
                         paged_table& lines)
    : heads_(queues), items_(queue_items), turns_(lines) {
  heads_.on_change = [this](auto key, auto before, auto value) {
    if (value)
      count(decode_queue(key, *value), 1);
    if (before)
      count(decode_queue(key, *before), -1);
  };
  turns_.on_change = [this](auto key, auto, auto value) {
    if (auto rest = key; value) {
      auto& floor = lines_[std::string{take_line(rest)}];
      if (floor.empty() || key < floor)
        floor = key;
    }
  };
}

// -- queues -------------------------------------------------------------------

std::optional<queue> queue_table::find(const queue_id& id) {
  if (total_like(id).queues == 0)
    return std::nullopt;
  auto key = id.text();
  auto value = heads_.find(key);
  return value ? std::optional{decode_queue(key, *value)} : std::nullopt;
}

queue queue_table::get(queue_id id) {
  auto found = find(id);
  return found ? std::move(*found) : queue{std::move(id)};
}

void queue_table::save(const queue& changed) {
  auto key = changed.id.text(), bytes = encode_queue(changed);
  auto before = heads_.find(key);
  auto value = changed.count > 0 ? record_value{bytes} : std::nullopt;
  if (before == value)
    return;
  auto from = before ? turn_key(decode_queue(key, *before)) : "";
  auto to = value ? turn_key(changed) : "";
  if (before && from != to)
    turns_.replace(from, "", std::nullopt);
  if (value && from != to)
    turns_.replace(to, std::nullopt, "");
  heads_.replace(key, before, value);
  if (on_save)
    on_save(changed);
}

std::vector<queue> queue_table::list(std::string_view prefix,
                                     std::string_view from,
                                     std::size_t count_max) {
  std::vector<queue> found;
  if (!empty())
    heads_.scan(std::max(prefix, from), prefix_end(std::string{prefix}),
                [&](auto key, auto value) {
                  found.push_back(decode_queue(key, value));
                  return found.size() < count_max;
                });
  return found;
}

// -- items --------------------------------------------------------------------

void queue_table::add(queue& to, queue_item item) {
  item.bytes = to.id.key.size() + item.receiver.size() + item.type.size()
               + item.payload.size() + item_overhead_bytes;
  if (to.count++ == 0 || item.position < to.floor)
    to.floor = item.position;
  to.bytes += item.bytes;
  if (!item.name.empty()) {
    ++to.named_count;
    items_.replace(name_key(to, item.name), std::nullopt,
                   joined_fields(item.position.number, item.payload));
  }
  items_.replace(item_key(to, item.position), std::nullopt, encode_item(item));
}

void queue_table::remove(queue& from, const queue_item& item) {
  TROUPE_ASSERT(from.count > 0, "an item is removed from an empty queue");
  --from.count;
  from.bytes -= item.bytes;
  if (item.failures > 0 && item.since == from.failing_since)
    from.failing_since = {}; // the next failures set it again
  if (!item.name.empty()) {
    --from.named_count;
    items_.write(name_key(from, item.name), std::nullopt);
  }
  items_.replace(item_key(from, item.position), encode_item(item),
                 std::nullopt);
}

void queue_table::move(queue& in, queue_item item, uptime to) {
  items_.write(item_key(in, item.position), std::nullopt);
  item.position.at = to;
  in.floor = std::min(in.floor, item.position);
  items_.replace(item_key(in, item.position), std::nullopt, encode_item(item));
}

std::vector<queue_item> queue_table::read(queue& in, std::size_t count_max,
                                          item_position from) {
  std::vector<queue_item> found;
  std::size_t bytes = 0;
  if (in.count > 0)
    items_.scan(item_key(in, std::max(from, in.floor)),
                prefix_end(items_prefix(in)), [&](auto key, auto value) {
                  bytes += found.emplace_back(decode_item(key, value)).bytes;
                  return found.size()
                             < std::min<std::size_t>(count_max, in.count)
                         && bytes < batch_bytes_max;
                });
  if (from <= in.floor && !found.empty())
    in.floor = found.front().position;
  return found;
}

void queue_table::each(queue& in,
                       const std::function<bool(queue_item&)>& visit) {
  constexpr std::size_t page_items = 100;
  auto page = read(in, page_items);
  while (!page.empty() && std::ranges::all_of(page, visit))
    page = read(in, page_items, page.back().position.next());
}

std::optional<queue_item> queue_table::item_at(const queue& in,
                                               item_position at) {
  auto key = item_key(in, at);
  auto value = items_.find(key);
  return value ? std::optional{decode_item(key, *value)} : std::nullopt;
}

void queue_table::load(const queue& in, queue_item& item) {
  if (item.name.empty())
    return;
  auto value = items_.find(name_key(in, item.name)).value_or("");
  std::uint64_t number = 0;
  read_fields(value, number, item.payload);
}

text_map<std::uint64_t> queue_table::named(const queue& in,
                                           std::string_view name) {
  text_map<std::uint64_t> found;
  auto from = name_key(in, name);
  if (in.named_count > 0)
    items_.scan(from, name.empty() ? prefix_end(from) : from + '\0',
                [&](auto key, auto value) {
                  key.remove_prefix(from.size() - name.size());
                  read_fields(value, found[std::string{key}]);
                  return true;
                });
  return found;
}

// -- lines --------------------------------------------------------------------

void queue_table::start() {
  lines_.clear();
  std::string from;
  for (bool more = !empty(); std::exchange(more, false);)
    turns_.scan(std::string{from}, {}, [&](auto key, auto) {
      auto rest = key;
      auto line = take_line(rest);
      lines_.emplace(line, key);
      from = prefix_end(joined_fields(line));
      more = true;
      return false;
    });
}

uptime queue_table::first_turn(std::string_view floor) {
  take_line(floor);
  return uptime{ordered_number<std::int64_t>(floor)};
}

std::optional<queue> queue_table::first_in(const std::string& line,
                                           key_range own) {
  auto prefix = joined_fields(line);
  auto& floor = lines_.at(line);
  turns_.scan(std::exchange(floor, {}), prefix_end(prefix),
              [&](auto key, auto) {
                floor = key;
                return false;
              });
  if (floor.empty()) {
    lines_.erase(line);
    return std::nullopt;
  }
  auto id = queue_id::from(floor.substr(prefix.size() + ordered_number_bytes));
  if (!own.has(id.key)) { // the child has it [INV-SPLIT-1]
    turns_.replace(floor, "", std::nullopt);
    return std::nullopt;
  }
  auto found = find(id);
  if (!found)
    throw malformed_data{};
  return found;
}

// -- totals -------------------------------------------------------------------

void queue_table::count(const queue& one, int sign) {
  auto found = totals_.try_emplace(total_key(one.id)).first;
  auto& sum = found->second;
  sum.queues += sign;
  sum.items += sign * one.count;
  sum.bytes += sign * one.bytes;
  if (one.is_parked) {
    sum.parked_queues += sign;
    sum.parked_items += sign * one.count;
  }
  if (sum.queues == 0)
    totals_.erase(found);
}

auto queue_table::total_like(const queue_id& id) const -> total {
  auto found = totals_.find(total_key(id));
  return found == totals_.end() ? total{} : found->second;
}

auto queue_table::total_of(std::optional<queue_kind> kind,
                           std::optional<target_kind> to) const -> total {
  total sum;
  for (auto& [key, x] : totals_)
    if ((!kind || key[0] == static_cast<char>(*kind))
        && (!to || key[1] == static_cast<char>(*to)))
      sum = {sum.queues + x.queues, sum.items + x.items, sum.bytes + x.bytes,
             sum.parked_queues + x.parked_queues,
             sum.parked_items + x.parked_items};
  return sum;
}

std::string queue_table::encode_totals() const {
  std::string bytes;
  for (auto& [key, x] : totals_)
    put_fields(bytes, key, x.queues, x.items, x.bytes, x.parked_queues,
               x.parked_items);
  return bytes;
}

void queue_table::decode_totals(std::string_view bytes) {
  totals_.clear();
  while (!bytes.empty()) {
    std::string_view key;
    total x;
    read_fields(bytes, key, x.queues, x.items, x.bytes, x.parked_queues,
                x.parked_items);
    totals_.emplace(key, x);
  }
}

} // namespace troupe::entities
