#include <troupe/cluster/entity/views/view_report.hpp>

#include <troupe/cluster/entity/format/mirror_batch.hpp>

namespace troupe::entities {

bool is_paused(const store& data, const view& one) {
  if (one.is_migration())
    return one.is_building()
           && (one.stored.rate() == 0
               || data.pauses().stops(queue_kind::timers, {},
                                      one.stored.definition().type()));
  return one.is_mirror() && !data.pauses().empty()
         && data.pauses().stops(queue_kind::external, {},
                                mirror_type(one.name()));
}

static bool is_undeclared(const view& one) {
  return !one.is_declared && !one.is_migration() && !one.is_dropping();
}

bool has_view_news(store& data) {
  return std::ranges::any_of(data.views().all(), [&](auto& entry) {
    auto& one = entry.second;
    return !one.is_complete() || is_undeclared(one)
           || (one.is_mirror() && data.views().count_of(one) > 0);
  });
}

proto::ViewReport report_views(store& data, wall_time now,
                               std::string_view name) {
  proto::ViewReport report;
  report.set_partitions(1);
  for (auto& [id, one] : data.views().all()) {
    if (!name.empty() && one.name() != name)
      continue;
    auto& status = *report.add_views();
    status.set_id(id);
    status.set_name(one.name());
    status.set_kind(one.kind());
    status.set_complete(one.is_complete());
    status.set_building(one.is_building());
    status.set_dropping(one.is_dropping());
    status.set_undeclared(is_undeclared(one));
    status.set_paused(is_paused(data, one));
    status.set_visited(one.stored.visited());
    status.set_rejected(one.stored.rejected());
    status.set_records(data.views().count_of(one));
    if (!one.is_mirror() || status.records() > 0) // a split may take all marks
      status.set_error(one.error);
    if (one.is_mirror() && !one.is_dropping() && status.records() > 0)
      status.set_lag_ms(std::max<std::int64_t>(
          0, now.time_since_epoch().count() - one.stored.behind_since_ms()));
  }
  return report;
}

} // namespace troupe::entities
