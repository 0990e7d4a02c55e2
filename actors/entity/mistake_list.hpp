#pragma once

#include <mutex>
#include <set>
#include <string>
#include <utility>

namespace troupe::entities {

/// The mistakes in the program that a node has noticed since its start. The
/// texts name types, but no data, so the program's size bounds their number.
///
/// Threads: any.
class mistake_list {
public:
  using entries = std::set<std::pair<std::string, std::string>>; // by region

  void add(std::string_view region, const std::string& text) {
    std::lock_guard guard{mutex_};
    entries_.emplace(region, text);
  }
  entries all() const {
    std::lock_guard guard{mutex_};
    return entries_;
  }

private:
  mutable std::mutex mutex_;
  entries entries_;
};

} // namespace troupe::entities
