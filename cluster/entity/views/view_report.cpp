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
    return !one.is_complete() || is_undeclared(one) || one.stored.is_stale()
           || one.stored.has_reload() || one.unchecked_since
           || (one.is_mirror()
               && data.views().count_of(one)
                          + data.views().count_of(one, refused_keys)
                      > 0);
  });
}

static void report_mirror(host_context& context, const view& mirror,
                          proto::ViewStatus& to) {
  auto& views = context.data.views();
  auto& stored = mirror.stored;
  auto set_lag = [&](std::int64_t since_ms) {
    to.set_error(mirror.error);
    to.set_lag_ms(std::max<std::int64_t>(
        to.lag_ms(), context.now.wall.time_since_epoch().count() - since_ms));
  };
  if (to.records() > 0) // a split may take all marks
    set_lag(stored.behind_since_ms());
  if (auto since = mirror.unchecked_since)
    set_lag(since->time_since_epoch().count());
  if (stored.has_erasure())
    *to.mutable_erasure() = stored.erasure();
  if (stored.has_erasure() && !stored.erasure().is_done())
    set_lag(stored.erasure().since_ms());
  to.set_refused(views.count_of(mirror, refused_keys));
  if (to.refused() > 0)
    views.each_mark(mirror, refused_keys, {}, [&](auto mark, auto error) {
      auto& row = *to.add_refused_rows();
      row.mutable_key()->assign(entity_in(mark));
      row.mutable_error()->assign(error);
      return to.refused_rows_size() < listed_refusals_max;
    });
  if (stored.is_stale())
    to.set_error(mirror.error);
  to.set_stale(stored.is_stale());
  to.set_unrepaired(stored.is_stale() && !stored.has_reload());
  to.set_awaiting_operator(stored.guard().awaits_operator());
  to.set_reloading(stored.has_reload());
  // The erasure would take the last good copy of a refused row. [INV-VIEW-10]
  to.set_reloaded(
      stored.has_reload() && mirror.is_complete() && to.refused() == 0
      && (to.records() == 0
          || (!mirror.may_have_keys[failed_keys]
              && stored.behind_since_ms() > stored.reload().marked_at_ms())));
  to.set_reload_min(stored.reload().version());
  to.set_reload_max(stored.reload().version());
}

proto::ViewReport report_views(host_context& context, std::string_view name) {
  auto& data = context.data;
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
    status.set_first_partition(context.partition);
    if (!one.is_mirror())
      status.set_error(one.error);
    else if (!one.is_dropping())
      report_mirror(context, one, status);
  }
  return report;
}

} // namespace troupe::entities
