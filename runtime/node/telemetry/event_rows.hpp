#pragma once

#include <troupe/proto/map.pb.h>
#include <troupe/runtime/management/events.hpp>

namespace troupe {

/// An event as HTTP shows it.
management::event_row to_row(const proto::Event& event);

} // namespace troupe
