#pragma once

#include <troupe/actors/member/entity_service.hpp>
#include <troupe/runtime/health/condition.hpp>

namespace troupe::health {

/// Adds the conditions that follow from the work waiting on this node.
void check_backlog(const std::string& node,
                   const entities::entity_backlog& backlog, problems& found);

} // namespace troupe::health
