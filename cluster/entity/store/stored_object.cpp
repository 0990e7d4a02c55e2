#include <troupe/cluster/entity/store/stored_object.hpp>

#include <utility>

namespace troupe::entities {

// In several scans, because each keeps files of the node's store open.
static std::string read_range(paged_table& records, std::string from,
                              const std::string& until, std::size_t expected) {
  std::string all;
  all.reserve(expected);
  for (bool has_more = expected > 0; has_more;) {
    has_more = false;
    auto pause_at = all.size() + value_bytes_max;
    records.scan(std::string{from}, until, [&](auto key, auto value) {
      all += value;
      from.assign(key).push_back('\0');
      has_more = all.size() >= pause_at;
      return !has_more;
    });
  }
  if (all.size() != expected)
    throw malformed_data{"records of the object are missing"};
  return all;
}

stored_object::stored_object(std::string_view entity, object_head head,
                             paged_table& records)
    : key(entity) {
  if (head.has_pages())
    snapshot = read_range(records, pages_key(key, head.number),
                          pages_key(key, head.number + 1), head.snapshot_bytes);
  else if (head.has_snapshot)
    snapshot = std::move(head.snapshot);
  if (head.event_bytes > 0)
    events = read_range(records, events_key(key, head.first_event),
                        events_key(key, head.last_event + 1), head.event_bytes);
}

std::unique_ptr<object> stored_object::build(object_factory make) && {
  auto built = make();
  if (auto bytes = std::exchange(snapshot, std::nullopt))
    built->load(*bytes);
  event_list::each(
      events, [&](auto type, auto event) { built->apply(key, type, event); });
  return built;
}

std::string stored_object::saved_form(object_factory make) && {
  if (snapshot && events.empty())
    return *std::move(snapshot);
  return std::move(*this).build(make)->save();
}

object_reader::object_reader(std::string_view entity, object_head head,
                             paged_table& records,
                             std::unique_ptr<record_source> source)
    : key_(entity), head_(std::move(head)), source_(std::move(source)) {
  records.copy_to(records_, pages_key(key_, head_.number),
                  pages_key(key_, head_.number + 1));
  records.copy_to(records_, events_key(key_, head_.first_event),
                  events_key(key_, head_.last_event + 1));
}

} // namespace troupe::entities
