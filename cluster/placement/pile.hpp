#pragma once

#include <cstddef>
#include <limits>
#include <map>
#include <span>
#include <utility>
#include <vector>

#include <troupe/cluster/ids.hpp>

namespace troupe {

/// Partitions of which any one will do. A node takes the last of those that it
/// keeps, else the last.
class pile {
public:
  bool empty() const { return all_.empty(); }
  std::size_t last() const { return all_.back(); }

  void add(std::size_t partition, std::span<const node_id> keepers) {
    for (auto id : keepers)
      kept_[id].emplace_back(all_.size(), partition);
    all_.push_back(partition);
  }

  /// Of one that is not empty.
  std::size_t take(node_id taker) {
    auto out = std::exchange(all_[place_for(taker)], taken);
    while (!all_.empty() && all_.back() == taken)
      all_.pop_back();
    return out;
  }

private:
  static constexpr auto taken = std::numeric_limits<std::size_t>::max();

  std::size_t place_for(node_id taker) {
    auto kept = kept_.find(taker);
    while (kept != kept_.end() && !kept->second.empty()) {
      auto [place, partition] = kept->second.back();
      kept->second.pop_back();
      if (place < all_.size() && all_[place] == partition)
        return place;
    }
    return all_.size() - 1;
  }

  std::vector<std::size_t> all_; // the last one is not `taken`
  // (place in `all_`, partition), also of those that others have taken.
  std::map<node_id, std::vector<std::pair<std::size_t, std::size_t>>> kept_;
};

} // namespace troupe
