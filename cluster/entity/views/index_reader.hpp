#pragma once

#include <troupe/cluster/entity/store/store.hpp>

namespace troupe::entities {

/// One partition's answer to an IndexQuery. [INV-VIEW-3]
failure read_index(store& data, key_range own, std::string_view request,
                   std::string& reply);
/// Up to `count` states that `read_index` would read from the source.
std::set<record_name> uncached_states(store& data, std::string_view request,
                                      std::size_t count);

} // namespace troupe::entities
