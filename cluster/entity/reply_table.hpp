#pragma once

#include <troupe/cluster/entity/records.hpp>
#include <troupe/cluster/entity/time_index.hpp>

namespace troupe::entities {

/// The replies to calls with idempotency keys, until they expire.
class reply_table {
public:
  explicit reply_table(table_context& context)
      : replies(table::recorded, context),
        expiries(table::expiries, context, std::chrono::minutes{1}) {}

  /// A hash, so that a call stays deduplicated after its key has been erased.
  /// It begins with the key's own hash, which determines its partition.
  static std::string id_of(const batch_item& call);

  std::optional<recorded_reply> find(std::string_view id);
  void put(std::string_view id, const recorded_reply& reply);
  /// Erases some expired replies. Returns whether more may be due.
  bool expire(wall_time now, uptime running);
  /// Removes the keys and contents of replies from entities without a state.
  /// Works on one page, and returns the start of the next; empty at the end.
  std::string scrub(std::string_view from, paged_table& states);

  paged_table replies;
  time_index expiries;
};

} // namespace troupe::entities
