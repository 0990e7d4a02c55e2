#pragma once

#include <troupe/proto/entity.pb.h>
#include <troupe/runtime/http/api/redaction.hpp>
#include <troupe/runtime/management/entities.hpp>

namespace troupe::http {

/// Takes an item whose payload is a Job. Keys, replies and errors of other
/// regions are hidden unless the caller may see their data.
job_view job_view_of(const caller& who, const proto::EntityDetails::Item& item);

} // namespace troupe::http
