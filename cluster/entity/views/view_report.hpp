#pragma once

#include <string_view>

#include <troupe/cluster/entity/execution/host_context.hpp>

namespace troupe::entities {

/// A mirror obeys a pause of all effects, and a migration a pause of all timers
/// or a rate of 0.
bool is_paused(const store& data, const view& one);

/// An operator may want to know more than that the views exist.
bool has_view_news(store& data);
/// Without a name, of all views.
proto::ViewReport report_views(host_context& context,
                               std::string_view name = {});

} // namespace troupe::entities
