#pragma once

#include <optional>
#include <string>

#include <troupe/cluster/entity/store/store.hpp>

namespace troupe::entities {

/// A copy of the hold or receipt that an entity has of one transaction.
class open_step {
public:
  /// Without the `number` of the step, a hold comes before a receipt.
  open_step(store& data, std::string_view entity, std::string_view transaction,
            std::optional<std::uint32_t> number = {}) {
    if (data.holds().has(entity)
        && load(data.holds(), std::string{entity}, transaction, number))
      return;
    if (auto key = receipt_key(entity, transaction); data.receipts().has(key))
      load(data.receipts(), std::move(key), transaction, number);
  }
  open_step(hold_table& in, std::string record_key) {
    load(in, std::move(record_key), {}, {});
  }
  open_step(const open_step&) = delete;
  open_step& operator=(const open_step&) = delete;

  /// False if the entity has no such step. Nothing else is valid then.
  explicit operator bool() const { return table_ != nullptr; }
  std::string_view entity() const { return table_->entity_of(key_); }

  /// Each may be called once, and only one of them.
  void save() { table_->records.replace(key_, bytes_, record.text()); }
  void erase() { table_->records.replace(key_, bytes_, std::nullopt); }

  hold record;
  transaction_plan plan;

private:
  bool load(hold_table& in, std::string key,
            std::optional<std::string_view> transaction,
            std::optional<std::uint32_t> number) {
    key_ = std::move(key);
    bytes_ = in.records.find(key_).value();
    record = hold::from(bytes_);
    plan = transaction_plan::from(record.plan);
    bool is_meant =
        plan.id == transaction.value_or(plan.id)
        && (plan.undoable == 0 || plan.next == number.value_or(plan.next));
    table_ = is_meant ? &in : nullptr;
    return is_meant;
  }

  hold_table* table_ = nullptr;
  std::string key_;
  std::string bytes_;
};

} // namespace troupe::entities
