#pragma once

#include <troupe/cluster/entity/store/queue_table.hpp>

namespace troupe::entities {

/// The inboxes of a partition without `capability::paged_queues`. They stay in
/// memory, and each message is logged as a record of `table::parked`.
class resident_inboxes {
  table_context memory_{.source = nullptr, .format = capability::paged_queues};
  paged_table heads_{table::queues, memory_};
  paged_table items_{table::queue_items, memory_};
  paged_table turns_{table::lines, memory_};

public:
  explicit resident_inboxes(write_list& log)
      : queues(heads_, items_, turns_, &log) {}

  /// Repeats a logged change of `table::parked`.
  void apply(std::string_view key, record_value value);
  /// Visits the messages, from this inbox on, until it gets false.
  void each(std::string from,
            const std::function<bool(queue&, const queue_item&)>& visit);
  /// Moves some messages of the first inbox, which must exist.
  void move_page(queue_table& paged, std::size_t count_max, wall_time now);

  queue_table queues;
};

} // namespace troupe::entities
