#include <troupe/runtime/node/checks/entity_checks.hpp>

#include <troupe/cluster/text.hpp>
#include <troupe/runtime/health/conditions.hpp>
#include <troupe/runtime/management/views.hpp>

namespace troupe::health {

static void check_totals(const std::string& node, const std::string& region,
                         const entities::entity_backlog& all, problems& found) {
  constexpr std::chrono::seconds overdue_after{30};
  auto& sum = all.regions.at(region);
  auto name_key = [&](problem& one) {
    if (sum.backlog_bytes == 0)
      return;
    // Hiding a bare key would also hide, and so reveal, it in other words.
    auto quote = "key '" + for_people(sum.backlog_key, 200) + "'";
    quoting(one, quote, region).what += "; largest backlog: " + quote;
  };
  if (auto quote = "key '" + for_people(sum.held_key, 200) + "'";
      sum.overdue_holds > 0)
    quoting(add<entities_held>(found, node, sum.overdue_holds, region), quote,
            region)
        .what += ", such as " + quote;
  if (auto quote = "key '" + for_people(sum.receipt_key, 200) + "'";
      sum.overdue_receipts > 0)
    quoting(add<receipts_overdue>(found, node, sum.overdue_receipts, region),
            quote, region)
        .what += ", such as at " + quote;
  auto name_object = [&](problem& one, const entities::troubled_objects& some) {
    auto quote = "key '" + for_people(some.key, 200) + "': " + some.cause;
    quoting(one, quote, region).what += ", such as " + quote;
  };
  if (auto& some = sum.objects.unreadable; some.count > 0)
    name_object(add<objects_unreadable>(found, node, some.count, region), some);
  if (auto& some = sum.objects.degraded; some.count > 0)
    name_object(add<objects_degraded>(found, node, some.count, region), some);
  if (sum.parked_entities > 0)
    add<messages_parked>(found, node, region, sum.parked_entities);
  if (sum.oldest_message > overdue_after)
    name_key(add<messages_overdue>(found, node, region,
                                   seconds_of(sum.oldest_message)));
  if (sum.oldest_timer > overdue_after)
    add<timers_overdue>(found, node, region, seconds_of(sum.oldest_timer));
  if (std::chrono::milliseconds idle(sum.job.idle_ms);
      idle > overdue_after || sum.job.has_changed) {
    auto& one = add<job_stalled>(found, node, sum.job.type, region,
                                 seconds_of(idle), sum.job.waits_for);
    if (!sum.job.error.empty())
      quoting(one, sum.job.error, sum.job.error_region).what +=
          ": " + sum.job.error;
  }
  if (sum.oldest_effect > overdue_after && all.effects.empty()
      && all.external_messages.empty())
    name_key(add<effects_overdue>(found, node, region,
                                  seconds_of(sum.oldest_effect)));
  // Under backpressure, a backlog hovers around its limit.
  if (sum.backlog_bytes > sum.backlog_bytes_max / 10 * 9)
    name_key(add<backlog_full>(found, node, region, sum.backlog_bytes >> 10,
                               sum.backlog_bytes_max >> 10));
  if (sum.congested_partitions > 0)
    name_key(add<partitions_congested>(found, node, region,
                                       sum.congested_partitions));
  if (sum.keys_over_quota > 0)
    add<reply_quota_reached>(found, node, region, sum.keys_over_quota);
  if (sum.paused_partitions > 0)
    add<work_paused>(found, node, region);
  if (sum.largest_bytes > sum.bytes_max / 10 * 9)
    add<partition_large>(found, node, region, sum.largest_bytes >> 20,
                         sum.bytes_max >> 20);
}

static void check_view(const std::string& node, const std::string& region,
                       const proto::ViewStatus& view, problems& found) {
  auto add_error = [&](problem& one) {
    if (!view.error().empty())
      quoting(one, view.error(), region).what += ": " + view.error();
  };
  std::chrono::milliseconds lag(view.lag_ms());
  bool is_loading = view.building() > 0 && view.error().empty();
  if (view.undeclared() > 0)
    add<view_undeclared>(found, node, region, view.name());
  if (view.stale() > 0)
    add_error(add<mirror_stale>(found, node, view.name(), region));
  if (view.refused() > 0) {
    auto& row = view.refused_rows(0);
    auto quote = "key '" + for_people(row.key(), 200) + "': " + row.error();
    quoting(add<mirror_rows_refused>(found, node, view.name(), region,
                                     view.refused()),
            quote, region)
        .what += ", such as " + quote;
  }
  if (view.paused() > 0)
    return;
  if (lag > std::chrono::seconds{30} && !is_loading)
    add_error(add<mirror_lagging>(found, node, view.name(), region,
                                  seconds_of(lag), view.records()));
  if (view.kind() == proto::ViewDefinition::KIND_MIGRATION
      && !view.error().empty())
    add_error(add<migration_stalled>(found, node, view.name(), region));
}

void check_backlog(const std::string& node,
                   const entities::entity_backlog& backlog, problems& found) {
  for (auto& [region, sum] : backlog.regions) {
    check_totals(node, region, backlog, found);
    for (auto& view : sum.views.views())
      check_view(node, region, view, found);
    for (auto& view : sum.missing_views)
      if (view.is_overdue)
        add<view_missing>(
            found, view.partitions, region,
            std::string{view_kinds[view.kind - 1]}, view.name,
            seconds_of(
                std::chrono::floor<std::chrono::milliseconds>(view.lag)));
  }
  std::map<std::string, std::string> mistakes;
  for (auto& [region, text] : backlog.mistakes)
    mistakes[region] += (mistakes[region].empty() ? "" : "; ") + text;
  for (auto& [region, texts] : mistakes)
    add<program_mistake>(found, node, region, texts);
  for (auto& [region, error] : backlog.messages)
    add<messages_stalled>(found, node, region, error);
  for (auto& target : backlog.effects)
    add<effect_unfinished>(found, node, target);
  for (auto& target : backlog.external_messages)
    add<message_unfinished>(found, node, target);
}

} // namespace troupe::health
