#pragma once

#include <troupe/cluster/entity/format/key_range.hpp>
#include <troupe/cluster/entity/format/records.hpp>
#include <troupe/cluster/entity/store/time_index.hpp>

namespace troupe::entities {

/// The replies to calls with idempotency keys, until they expire.
///
/// The space that each key uses is estimated: a reply counts as a whole number
/// of grains, rounded up or down by its hash. Most calls therefore write no
/// count.
class reply_table {
public:
  reply_table(table_set& tables, const size_limits& limits)
      : replies(tables[table::recorded]),
        expiries(tables[table::expiries], std::chrono::minutes{1}),
        usage(tables[table::reply_usage]),
        context_(tables),
        limits_(limits) {}

  /// After the tables were loaded.
  void start() {
    if (expiries.count == 0)
      for (auto* one : {&replies, &expiries.records})
        one->check_if_empty();
  }

  std::optional<recorded_reply> find(std::string_view id);
  static recorded_reply decode(std::string_view bytes);
  void put(std::string_view id, const recorded_reply& reply) {
    erase(id);
    add(id, reply);
  }
  /// The same without a read, for an id that is certainly new.
  void add(std::string_view id, const recorded_reply& reply);
  void erase(std::string_view id);
  /// Erases some expired replies. Returns whether more may be due.
  bool expire(wall_time now, uptime running, key_range own);
  /// Removes the keys and the content. The call stays deduplicated.
  void blank(std::string_view id);

  bool is_over_quota(std::string_view key, std::size_t quota) const;
  std::size_t keys_over_quota(key_range own, std::size_t quota) const;

  paged_table& replies;
  time_index expiries;
  paged_table& usage;

private:
  void erase(const time_index::item& expiry);
  void add_usage(std::string_view id, std::int64_t change);

  const table_context& context_;
  const size_limits& limits_;
  /// The usage of the keys that have over 1/64 of the partition's limit.
  std::map<std::uint64_t, std::uint64_t> heavy_;
};

} // namespace troupe::entities
