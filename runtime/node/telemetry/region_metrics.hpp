#pragma once

#include <troupe/actors/member/entity_service.hpp>
#include <troupe/actors/plane/slots/region_table.hpp>
#include <troupe/runtime/metrics/registry.hpp>

namespace troupe {

/// Copies a region's measurements into the registry of one scrape.
void add_region_metrics(metrics::registry& to, const region_plane& region,
                        const entities::entity_backlog::totals& backlog);

} // namespace troupe
