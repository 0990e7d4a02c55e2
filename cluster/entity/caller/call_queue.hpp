#pragma once

#include <deque>
#include <optional>
#include <span>
#include <vector>

#include <troupe/cluster/entity/caller/queued_item.hpp>
#include <troupe/cluster/entity/format/batch.hpp>

namespace troupe::entities {

/// The calls of one channel that have certainly not run. Those of each key stay
/// in order. A key that holds up the others becomes busy: busy keys take turns,
/// in every second batch. A key whose records are being read is set aside.
/// [INV-ENTITY-14]
class call_queue {
public:
  /// Both ignore the calls that are set aside.
  bool empty() const { return size_ == 0; }
  std::size_t size() const { return size_; }
  bool has_calls_aside() const { return !aside_.empty(); }
  /// Other keys are holding up the channel.
  bool is_bystander(std::string_view key) const {
    return !(busy_.empty() && aside_.empty()) && !busy_.contains(key)
           && !aside_.contains(key);
  }

  void push(queued_item_ptr item) {
    if (auto found = aside_.find(item->request.key); found != aside_.end())
      return found->second.push_back(std::move(item));
    ++size_;
    arrived_.push_back(std::move(item));
  }

  /// Returns a call that was taken, the last one first.
  void give_back(queued_item_ptr item);
  /// Appends the calls of one batch, at least one if `bytes` is not zero.
  void take(std::size_t bytes, std::deque<queued_item_ptr>& to);
  /// A batch was answered, and this key, if any, has used it up.
  void end_batch(const std::string* busy_key);

  /// The calls of these keys, and later ones, are not taken until `resume`.
  /// Returns the first call of each key that has any.
  std::vector<const queued_item*> set_aside(std::span<const unread_key> keys);
  void resume(std::string_view key, bool is_read);
  void resume_all();

  /// The visitor may take the calls.
  template <class F>
  void each(F visit) {
    auto visit_all = [&](std::deque<queued_item_ptr>& items) {
      for (auto& item : items)
        visit(item);
      return std::erase(items, nullptr);
    };
    for (auto& [key, items] : aside_)
      visit_all(items);
    for (auto& [key, items] : busy_)
      size_ -= visit_all(items);
    size_ -= visit_all(arrived_);
  }

  bool has_order_up_to(std::uint64_t order) const;

private:
  void take_ordinary(std::size_t bytes, std::deque<queued_item_ptr>& to);
  void take_busy(std::size_t bytes, std::deque<queued_item_ptr>& to);

  std::deque<queued_item_ptr> arrived_;
  text_map<std::deque<queued_item_ptr>> busy_; // before the key's arrived calls
  text_map<std::deque<queued_item_ptr>> aside_; // all calls of each key
  std::string last_busy_;
  /// By the last batch. Its calls may still be among the arrived ones.
  std::optional<std::string> marked_;
  bool took_busy_ = true;
  std::size_t size_ = 0;
};

} // namespace troupe::entities
