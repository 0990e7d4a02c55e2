#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string_view>

#include <boost/intrusive/set.hpp>

#include <troupe/cluster/hash_index.hpp>

namespace troupe::entities {

/// Records in memory: hashed for calls, and ordered for scans and
/// snapshots. The hash order is never visible.
///
/// Cache misses dominate a lookup. Here there are two, the slot and the record,
/// and a batch can prefetch both.
class state_table {
public:
  /// For the `paged_table`. A `put` preserves them.
  struct marks {
    std::uint64_t changed_in = 0; // a log entry
    bool is_absent = false;       // the record says that there is no value
    bool is_used = false;
  };
  /// The key and the state follow in the same allocation.
  struct record
      : boost::intrusive::set_base_hook<boost::intrusive::optimize_size<true>>,
        marks {
    std::uint32_t capacity = 0;
    std::string_view first;  // the key
    std::string_view second; // the state
  };
  struct key_of {
    using type = std::string_view;
    const type& operator()(const record& x) const { return x.first; }
  };
  using ordered_view =
      boost::intrusive::set<record, boost::intrusive::key_of_value<key_of>>;

  state_table() = default;
  state_table(const state_table&) = delete;
  state_table& operator=(const state_table&) = delete;
  ~state_table();

  record* find(std::string_view key);
  record& put(std::string_view key, std::string_view state);
  bool erase(std::string_view key);

  /// Returns the argument for `prefetch_record`, which should follow later.
  std::size_t prefetch_slot(std::string_view key) const;
  void prefetch_record(std::size_t hash) const;

  ordered_view& ordered() { return ordered_; }
  std::size_t size() const { return ordered_.size(); }
  /// Of all keys and states.
  std::size_t bytes() const { return bytes_; }

private:
  record* find(std::string_view key, std::size_t hash) const;

  hash_index<record> hashed_;
  ordered_view ordered_;
  std::size_t bytes_ = 0;
};

} // namespace troupe::entities
