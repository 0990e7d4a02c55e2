// Converts the data of a partition from format 14. See
// cluster/upgrade/README.md.
#include <troupe/cluster/entity/host/duty.hpp>

namespace troupe::entities {

using namespace std::chrono_literals;

// The message keeps its number, and so its place. It is retried at once.
static void convert_message(host_parts& host, std::string_view key,
                            std::string_view value) {
  host.data.writes().erase(table::old_inboxes, key);
  queue_id id;
  queue_item item{.since = host.context.now.wall};
  auto fields = key;
  read_fields(fields, id.key, item.position.number);
  // An interrupted seal may have sent the beginning of this inbox in that form.
  if (host.splits.add_to_seal(id.key, table::old_inboxes, key, value))
    return;
  read_fields(value, item.type, item.payload, item.name);
  item.trace = read_trace(value);
  auto& queues = host.data.queues();
  auto inbox = queues.get(std::move(id));
  inbox.is_parked = true;
  queues.add(inbox, std::move(item));
  queues.save(inbox);
}

// The child of a split waits for its seal, because the parent's copy of a queue
// would overwrite its own. [INV-UPGRADE-4]
duty convert_inboxes(host_parts& host) {
  auto& data = host.data;
  return {[&] {
            return data.is_upgrading() && data.split.modulus > 0 ? 0ns
                                                                 : duty::never;
          },
          [&] {
            auto& old = data.old_inboxes;
            for (std::size_t count = 0, bytes = 0;
                 !old.empty() && count < data.limits.page_records
                 && bytes < batch_bytes_max;
                 ++count) {
              auto record = old.extract(old.begin());
              convert_message(host, record.key(), record.mapped());
              bytes += record.mapped().size();
            }
            return data.is_upgrading();
          }};
}

duty count_states(host_parts& host) {
  auto& now = host.context.now.steady;
  auto next_page = std::make_shared<duty::time>();
  return {[&, next_page] {
            return host.data.census().uncounted_from ? *next_page - now
                                                     : duty::never;
          },
          [&, next_page] {
            host.data.count_page();
            *next_page = now + 20ms;
            return false;
          }};
}

} // namespace troupe::entities
