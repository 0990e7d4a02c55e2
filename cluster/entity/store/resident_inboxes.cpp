#include <troupe/cluster/entity/store/resident_inboxes.hpp>

namespace troupe::entities {

// A message keeps its number, and so its place.
void resident_inboxes::move_page(queue_table& paged, std::size_t count_max,
                                 wall_time now) {
  auto from = queues.list({}, {}, 1).at(0);
  auto to = paged.get(from.id);
  to.is_parked = from.is_parked;
  to.was_parked = from.was_parked;
  for (auto& item : queues.read(from, count_max)) {
    queues.load(from, item);
    queues.remove(from, item);
    item.since = now;
    paged.add(to, std::move(item));
  }
  queues.save(from);
  paged.save(to);
}

void resident_inboxes::each(
    std::string from,
    const std::function<bool(queue&, const queue_item&)>& visit) {
  for (bool continues = true; continues;) {
    auto found = queues.list({}, from, 1);
    if (found.empty())
      return;
    auto& inbox = found[0];
    from = inbox.id.text() + '\0';
    queues.each(inbox, [&](queue_item& item) {
      queues.load(inbox, item);
      return continues = visit(inbox, item);
    });
  }
}

// The message counts as parked, and is retried at once.
void resident_inboxes::apply(std::string_view key, record_value value) {
  queue_id id;
  queue_item item;
  read_fields(key, id.key, item.position.number);
  auto inbox = queues.get(std::move(id));
  if (auto before = queues.item_at(inbox, item.position))
    queues.remove(inbox, *before);
  if (value) {
    read_fields(*value, item.type, item.payload, item.name);
    item.trace = read_trace(*value);
    queues.add(inbox, std::move(item));
  }
  inbox.is_parked = true;
  queues.save(inbox);
}

} // namespace troupe::entities
