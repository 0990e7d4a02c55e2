#pragma once

#include <troupe/cluster/entity/store/store.hpp>

namespace troupe::entities {

/// One partition's answer to an IndexQuery. [INV-VIEW-3]
failure read_index(store& data, key_range own, std::string_view request,
                   std::string& reply);

} // namespace troupe::entities
