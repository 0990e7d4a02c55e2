#pragma once

#include <string>

#include <troupe/cluster/entity/format/transaction_plan.hpp>
#include <troupe/cluster/entity/store/paged_table.hpp>

namespace troupe::entities {

/// The output of an entity's step, which waits for the transaction's outcome.
/// The views point into the decoded text.
struct hold {
  wall_time since{};
  std::size_t message_bytes = 0; // of its `prepare`
  std::string_view plan{}; // without calls and replies; `next` is its own step
  std::string_view
      caller{}; // of the first step: its `batch_item`, without the payload
  std::string_view output{};

  std::string text() const {
    return joined_fields(since, message_bytes, plan, caller, output);
  }
  static hold from(std::string_view text) {
    hold one;
    read_fields(text, one.since, one.message_bytes, one.plan, one.caller,
                one.output);
    return one;
  }
};

/// The holds of one partition. Their keys stay in memory, so that an ordinary
/// call reads no record to learn that its entity has none.
class hold_table {
public:
  struct summary {
    uptime seen_at{}; // by this owner
    std::size_t bytes = 0;
  };

  explicit hold_table(table_set& tables) : records(tables[table::holds]) {
    records.on_change = [this](auto key, auto, auto value) {
      if (auto found = keys_.find(key); found != keys_.end()) {
        bytes_ -= found->second.bytes;
        keys_.erase(found);
      }
      if (value)
        remember(key, *value);
    };
  }

  /// Finds the holds, after the table was loaded.
  void start() {
    keys_.clear();
    bytes_ = 0;
    records.scan({}, {}, [this](auto key, auto value) {
      remember(key, value);
      return true;
    });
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
    keys_.emplace(key, summary{now, bytes});
    bytes_ += bytes;
  }

  text_map<summary> keys_;
  text_map<uptime> reserved_until_;
  std::size_t bytes_ = 0;
};

} // namespace troupe::entities
