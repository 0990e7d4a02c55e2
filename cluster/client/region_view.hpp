#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <troupe/cluster/client/ports.hpp>

namespace troupe::clients {

/// A client's knowledge of one region. Outdated owners cost a hop, and an
/// outdated layout costs a retry.
struct region_view {
  std::string_view name{};
  key_layout layout{0, 0}; // a count of 0: the region is not described yet
  std::uint64_t map_version = 0;
  std::vector<std::uint64_t> owners{};
  std::map<std::uint64_t, std::string> hosts{}; // addresses by node id
  std::set<std::string, std::less<>> procedures{};
  time used_at{};

  bool is_known() const { return layout.count > 0; }
  bool has_entities() const { return layout.base > 0; }
  std::uint64_t owner_of(partition_id p) const {
    return p < owners.size() ? owners[p] : 0;
  }
};

} // namespace troupe::clients
