#pragma once

#include <map>

#include <troupe/runtime/store/ordered_store.hpp>

namespace troupe::storage {

/// The store of a simulated node. It outlives the node's processes.
///
/// Threads: one at a time.
class memory_store : public ordered_store {
public:
  bool get(std::string_view key, std::string& value) const override {
    return current_->get(key, value);
  }
  void scan(std::string_view from, std::string_view until,
            const record_visitor& visit, scan_order order = {}) const override {
    snapshot()->scan(from, until, visit, order);
  }
  std::shared_ptr<const ordered_view> snapshot() const override {
    return current_;
  }

  void write(std::span<const change> changes) override {
    if (refuses_writes || has_failed)
      throw storage_error{refusal_text};
    if (current_.use_count() > 1)
      current_ = std::make_shared<version>(*current_);
    for (auto& one : changes)
      if (one.value)
        current_->records[one.key] = *one.value;
      else
        current_->records.erase(one.key);
  }
  void flush() override { flushed_ = current_; }
  void compact() override { flush(); }

  std::string damage() override {
    return current_->bad->is_found ? damage_text : "";
  }
  std::uint64_t scrub(std::uint64_t) override {
    current_->bad->is_found = !current_->bad->last.empty();
    return 0;
  }
  void reset(const switch_hook& before_switch) override {
    before_switch(version{});
    predecessors_.insert(predecessors_.begin(), flushed_);
    current_ = flushed_ = std::make_shared<version>();
  }
  void reopen(const switch_hook& before_switch) override {
    if (refuses_writes)
      throw storage_error{refusal_text};
    before_switch(*flushed_);
    close();
  }
  std::vector<std::shared_ptr<const ordered_view>> predecessors() override {
    return predecessors_;
  }
  void discard_predecessors() override { predecessors_.clear(); }
  /// Loses the writes since the last flush, as a crash may.
  void close() override {
    current_ = flushed_;
    has_failed = false;
  }

  // -- faults -----------------------------------------------------------------

  bool refuses_writes = false;
  bool has_failed = false; // it refuses writes until it is reopened
  /// Reads of the keys in [first, last] fail from now on.
  void corrupt(std::string first, std::string last) {
    *current_->bad = {std::move(first), std::move(last)};
  }

private:
  static constexpr auto refusal_text = "the simulated disk refuses writes";
  static constexpr auto damage_text = "the simulated store is corrupt";

  struct bad_range {
    void check(std::string_view key) {
      if (key < first || key > last)
        return;
      is_found = true;
      throw storage_error{damage_text};
    }
    std::string first, last;
    bool is_found = false;
  };

  struct version final : ordered_view {
    bool get(std::string_view key, std::string& value) const override {
      bad->check(key);
      auto found = records.find(key);
      if (found != records.end())
        value = found->second;
      return found != records.end();
    }
    void scan(std::string_view from, std::string_view until,
              const record_visitor& visit, scan_order order) const override {
      auto first = records.lower_bound(from);
      auto end = records.lower_bound(std::max(from, until));
      while (first != end) {
        auto next = order == scan_order::ascending ? first++ : --end;
        bad->check(next->first);
        if (!visit(next->first, next->second))
          break;
      }
    }
    std::map<std::string, std::string, std::less<>> records;
    std::shared_ptr<bad_range> bad = std::make_shared<bad_range>();
  };

  std::shared_ptr<version> current_ = std::make_shared<version>();
  std::shared_ptr<version> flushed_ = current_;
  std::vector<std::shared_ptr<const ordered_view>> predecessors_;
};

} // namespace troupe::storage
