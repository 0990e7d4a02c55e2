#pragma once

#include <string>

#include <troupe/cluster/entity/format/transaction_plan.hpp>
#include <troupe/cluster/entity/store/paged_table.hpp>

namespace troupe::entities {

/// What an operator has decided about a transaction. The numbers are stored.
enum class decision : std::uint8_t { none = 0, abort = 1, commit = 2 };

/// A step that waits for its transaction's outcome: a hold, whose output is not
/// applied yet, or a receipt, whose output is the list of its undos.
/// The views point into the decoded text.
struct hold {
  wall_time since{};
  std::size_t message_bytes = 0; // of a hold's `prepare`
  /// Without calls and replies; `next` is its own step. A later receipt names
  /// only its own entity, its neighbours, the first and the last one.
  std::string_view plan{};
  std::string_view
      caller{}; // of the first step: its `batch_item`, without the payload
  std::string_view output{};
  decision decided = decision::none;
  std::string_view trace{}; // of a receipt

  std::string text() const {
    return joined_fields(since, message_bytes, plan, caller, output, decided,
                         trace);
  }
  static hold from(std::string_view text) {
    hold one;
    read_fields(text, one.since, one.message_bytes, one.plan, one.caller,
                one.output);
    read_added_fields(text, one.decided, one.trace);
    return one;
  }
};

inline std::string receipt_key(std::string_view entity,
                               std::string_view transaction) {
  return joined_fields(entity, transaction);
}

/// The holds of one partition, or its receipts. Their keys stay in memory, so
/// that an ordinary call reads no record to learn that its entity has none.
class hold_table {
public:
  struct summary {
    uptime seen_at{}; // by this owner
    std::size_t bytes = 0;
    bool is_decided = false;
  };

  hold_table(table_set& tables, table in)
      : records(tables[in]), has_receipts_(in == table::receipts) {
    records.on_change = [this](auto key, auto, auto value) {
      if (value)
        return remember(key, *value);
      if (auto found = keys_.find(key); found != keys_.end()) {
        bytes_ -= found->second.bytes;
        keys_.erase(found);
      }
    };
  }

  std::string_view entity_of(std::string_view record_key) const {
    auto entity = record_key;
    if (has_receipts_)
      read_fields(record_key, entity);
    return entity;
  }

  /// Finds the records, after the table was loaded.
  void start() {
    keys_.clear();
    bytes_ = 0;
    records.scan({}, {}, [this](auto key, auto value) {
      remember(key, value);
      return true;
    });
    if (keys_.empty())
      records.check_if_empty();
  }

  bool has(std::string_view key) const {
    return !keys_.empty() && keys_.contains(key);
  }
  bool is_overdue(const summary& one) const {
    return now - one.seen_at >= hold_patience;
  }
  const text_map<summary>& keys() const { return keys_; }
  std::size_t bytes() const { return bytes_; }

  /// For feeds and migrations, which try again instead of queueing. If the
  /// entity is busy, it takes no new transaction for a while. Returns whether
  /// it is free.
  bool reserve(std::string_view key, bool is_busy) {
    std::erase_if(reserved_until_, [&](auto& one) {
      return one.first == key || one.second <= now;
    });
    if (is_busy)
      reserved_until_.emplace(key, now + std::chrono::seconds{1});
    return !is_busy;
  }
  bool is_reserved(std::string_view key) const {
    auto found = reserved_until_.find(key);
    return found != reserved_until_.end() && now < found->second;
  }

  paged_table& records;
  uptime now{}; // the monotonic clock

private:
  void remember(std::string_view key, std::string_view value) {
    constexpr std::size_t overhead_bytes = 1024; // mostly in the outbox
    auto one = hold::from(value);
    auto bytes = value.size() + one.message_bytes + overhead_bytes;
    auto& known = keys_.emplace(key, summary{now}).first->second;
    bytes_ += bytes - std::exchange(known.bytes, bytes);
    known.is_decided = one.decided != decision::none;
  }

  bool has_receipts_;
  text_map<summary> keys_;
  text_map<uptime> reserved_until_;
  std::size_t bytes_ = 0;
};

} // namespace troupe::entities
