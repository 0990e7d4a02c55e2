#pragma once

#include <troupe/runtime/entity/access.hpp>
#include <troupe/runtime/region.hpp>

namespace troupe::entities {

inline region_options region_options_of(const entity_options& options) {
  bool is_automatic = options.partitions == 0;
  return {.partitions = is_automatic ? 16 : options.partitions,
          .strategy = options.strategy,
          .strategy_options = options.strategy_options,
          .roles = options.roles,
          .durability = options.durability,
          .copies_min = options.copies_min,
          .entities_grow_to =
              is_automatic && options.grows_to == 0 ? 1024 : options.grows_to};
}

} // namespace troupe::entities
