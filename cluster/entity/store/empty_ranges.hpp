#pragma once

#include <optional>

#include <troupe/cluster/entity/format/records.hpp>

namespace troupe::entities {

/// Ranges of a table that hold only erased records. Scans jump over them, so
/// that each erased record slows down one scan at most.
class empty_ranges {
public:
  using range = std::pair<std::string, std::string>; // [first, second)

  /// The first one that ends after this key.
  std::optional<range> next(std::string_view key) const {
    auto found = by_end_.upper_bound(key);
    if (found == by_end_.end())
      return std::nullopt;
    return range{found->second, found->first};
  }

  /// The last one that begins before this key.
  std::optional<range> previous(std::string_view key) const {
    auto found = by_end_.lower_bound(key);
    if (found == by_end_.end() || key <= found->second) {
      if (found == by_end_.begin())
        return std::nullopt;
      --found;
    }
    return range{found->second, found->first};
  }

  void add(std::string from, std::string until) {
    if (from >= until)
      return;
    for (auto next = by_end_.lower_bound(from);
         next != by_end_.end() && next->second <= until;
         next = by_end_.erase(next)) {
      from = std::min(from, next->second);
      until = std::max(until, next->first);
    }
    if (by_end_.size() == count_max)
      by_end_.clear(); // those in use return
    by_end_.emplace(std::move(until), std::move(from));
  }

  /// A record with this key exists now.
  void fill(std::string_view key) {
    auto found = by_end_.upper_bound(key);
    if (found == by_end_.end() || key < found->second)
      return;
    auto old = by_end_.extract(found);
    add(std::move(old.mapped()), std::string{key});
    add(std::string{key} + '\0', std::move(old.key()));
  }

private:
  static constexpr std::size_t count_max = 64;

  text_map<std::string> by_end_;
};

} // namespace troupe::entities
