#pragma once

#include <vector>

#include <troupe/cluster/entity/format/key_range.hpp>
#include <troupe/cluster/entity/format/queue.hpp>
#include <troupe/cluster/entity/store/paged_table.hpp>

namespace troupe::entities {

/// The pending work of one partition: queues of items, stored under their
/// entities, and the lines in which the queues wait. Only the totals by target
/// and the start of each line stay in memory. [INV-ENTITY-15]
///
/// A caller takes a `queue`, changes it and its items, and then saves it.
class queue_table {
public:
  struct total {
    std::uint64_t queues = 0;
    std::uint64_t items = 0;
    std::uint64_t bytes = 0;
    std::uint64_t parked_queues = 0;
    std::uint64_t parked_items = 0;
  };

  queue_table(paged_table& queues, paged_table& queue_items,
              paged_table& lines);

  /// If set, follows each `save` that changes a queue.
  std::function<void(const queue&)> on_save;

  // -- queues -----------------------------------------------------------------

  bool empty() const { return totals_.empty(); }
  /// An empty queue if none is stored.
  queue get(queue_id id);
  std::optional<queue> inbox_of(std::string_view key) {
    return empty() ? std::nullopt : find({std::string{key}});
  }
  std::optional<queue> find(const queue_id& id);
  void save(const queue& changed);
  /// In the order of the ids' texts, which begin with `joined_fields(key)`.
  std::vector<queue> list(std::string_view prefix, std::string_view from,
                          std::size_t count_max);

  // -- items ------------------------------------------------------------------

  void add(queue& to, queue_item item);
  void remove(queue& from, const queue_item& item);
  /// Gives a named item another time, and stores its `failures`.
  void move(queue& in, queue_item item, uptime to);
  /// Returns fewer items if they are large.
  std::vector<queue_item> read(queue& in, std::size_t count_max,
                               item_position from = {});
  /// Until the visitor returns false. It may remove its item.
  void each(queue& in, const std::function<bool(queue_item&)>& visit);
  std::optional<queue_item> item_at(const queue& in, item_position at);
  /// Reads the payload if the item has a name.
  void load(const queue& in, queue_item& item);
  /// The numbers of the items that have this name, or any if it is empty.
  text_map<std::uint64_t> named(const queue& in, std::string_view name = {});

  // -- lines ------------------------------------------------------------------

  /// Finds the lines, after the tables were loaded.
  void start();
  /// By name: no key in `table::lines` is less. A line may have become empty.
  const text_map<std::string>& lines() const { return lines_; }
  /// No turn in the line that has this floor is earlier.
  static uptime first_turn(std::string_view floor);
  /// None if the line has ended, or began with another partition's queue.
  std::optional<queue> first_in(const std::string& line, key_range own);

  // -- totals -----------------------------------------------------------------

  /// Of all queues with the kind and target of this one.
  total total_like(const queue_id& id) const;
  /// Without a kind, of all queues.
  total total_of(std::optional<queue_kind> kind = {},
                 std::optional<target_kind> to = {}) const;
  bool has_total_of(std::size_t bytes) const {
    return std::ranges::any_of(
        totals_, [&](auto& one) { return one.second.bytes >= bytes; });
  }
  std::size_t cache_bytes() const {
    return heads_.cache_bytes() + items_.cache_bytes() + turns_.cache_bytes();
  }
  /// For `table::meta`.
  std::string encode_totals() const;
  void decode_totals(std::string_view bytes);

private:
  void count(const queue& one, int sign);

  paged_table& heads_;
  paged_table& items_;
  paged_table& turns_;
  text_map<total> totals_;
  text_map<std::string> lines_;
};

} // namespace troupe::entities
