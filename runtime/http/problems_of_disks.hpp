#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include <troupe/runtime/http/api_types.hpp>

namespace troupe::http {

problem full_disk_of(const std::string& node);

/// Of a durable region: too few copies, or in one zone, and disks that answers
/// wait for. `level`: of the map. Returns whose full disks it has named.
std::set<std::string> add_problems_of_disks(std::vector<problem>& to,
                                            const region_view& region,
                                            const std::vector<node_row>& nodes,
                                            std::uint32_t level);

} // namespace troupe::http
