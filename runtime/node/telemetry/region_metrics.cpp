#include <troupe/runtime/node/telemetry/region_metrics.hpp>

#include <algorithm>

#include <troupe/actors/router/outlet.hpp>

namespace troupe {

static void add_region_errors(metrics::registry& to,
                              const region_plane& region) {
  // A rate misses the first error unless its series exists before.
  constexpr std::array usual{errc::handler_failed, errc::overloaded,
                             errc::expired, errc::outcome_unknown,
                             errc::no_quorum};
  auto& errors = region.meter->errors;
  for (std::size_t i = 0; i < errors.size(); ++i)
    if (auto reason = static_cast<errc>(i);
        errors[i] > 0 || std::ranges::count(usual, reason) > 0)
      to.count("troupe_errors_total",
               "Failed calls, lost messages and failed handlers. Rejections by "
               "the application do not count.",
               {{"region", region.name},
                {"reason", std::string{to_string(reason)}}})
          .inc(errors[i]);
}

static void
add_backlog_metrics(metrics::registry& to, const region_plane& region,
                    const entities::entity_backlog::totals& backlog) {
  auto gauge = [&](const char* name, const char* help, const auto& value) {
    to.level(name, help, {{"region", region.name}})
        .set(static_cast<double>(value));
  };
  constexpr std::chrono::duration<double> second{1};
  auto& meter = *region.meter;
  gauge("troupe_entity_inbox_messages",
        "Messages in the inboxes of local entities, including parked ones.",
        meter.inbox_messages);
  gauge("troupe_entity_waiting_timer_keys",
        "Local entities whose timers are paused or under backpressure.",
        meter.waiting_timers);
  gauge("troupe_entity_pending_bytes",
        "Size of all queues of local entities; on disk in a durable region.",
        meter.pending_bytes);
  gauge("troupe_entity_window_bytes",
        "Size of the outbox entries that are in memory.", meter.window_bytes);
  if (meter.uncounted == 0)
    gauge("troupe_entities",
          "Entities with a stored state in local partitions.", meter.entities);
  gauge("troupe_entity_cache_bytes",
        "Size of cached entity records, including clients' stored replies.",
        meter.cache_bytes);
  gauge("troupe_entity_objects",
        "Objects of local entities that are in memory.", meter.objects);
  gauge("troupe_entity_object_bytes",
        "Their size, as it counts towards entity_memory.", meter.object_bytes);
  gauge("troupe_entity_unreadable_objects",
        "Local entities whose object this program has failed to load.",
        backlog.objects.unreadable.count);
  gauge("troupe_entity_oldest_message_seconds",
        "Age of the oldest waiting or unsent message that is not paused.",
        backlog.oldest_message / second);
  gauge("troupe_entity_oldest_effect_seconds",
        "Age of the oldest unfinished effect that is not paused. A job counts "
        "from its latest reply.",
        std::max(backlog.oldest_effect,
                 std::chrono::milliseconds(backlog.job.idle_ms))
            / second);
  gauge("troupe_entity_oldest_timer_seconds",
        "Delay of the most overdue timer that is not paused.",
        backlog.oldest_timer / second);
  gauge("troupe_entity_largest_backlog_bytes",
        "Size of the largest backlog of one local entity.",
        backlog.backlog_bytes);
  gauge("troupe_entity_backlog_limit_bytes",
        "Size at which a backlog causes backpressure; 0 while no work is "
        "pending.",
        backlog.backlog_bytes_max);
  gauge("troupe_entity_congested_partitions",
        "Local partitions whose backlogs together cause backpressure.",
        backlog.congested_partitions);
  gauge("troupe_entity_keys_over_quota",
        "Local entities whose recorded replies have reached their quota.",
        backlog.keys_over_quota);
  gauge("troupe_entity_overdue_holds",
        "Local entities that a transaction has held for over 5 s.",
        backlog.overdue_holds);
  gauge("troupe_entity_overdue_receipts",
        "Steps with an undo at local entities that have waited over 5 s for "
        "their transaction's outcome.",
        backlog.overdue_receipts);
  to.sum("troupe_entity_hold_wait_seconds_total",
         "Time that calls, transactions and messages have waited behind the "
         "holds of local entities.",
         {{"region", region.name}})
      .set(std::chrono::nanoseconds(meter.hold_wait_ns.load()) / second);
  std::size_t missing = 0;
  for (auto& one : backlog.missing_views)
    missing += one.partitions;
  gauge("troupe_entity_missing_views",
        "Indexes, mirrors and migrations that a partition lacks although "
        "another has them. One node counts each view for the whole region.",
        missing);
  gauge("troupe_entity_paused_partitions",
        "Local partitions that have a pause of pending work.",
        backlog.paused_partitions);
}

static void
add_mirror_metrics(metrics::registry& to, const std::string& region,
                   const std::string& mirror,
                   const entities::entity_backlog::totals& backlog) {
  proto::ViewStatus status;
  for (auto& one : backlog.views.views())
    if (one.name() == mirror
        && one.kind() == proto::ViewDefinition::KIND_MIRROR)
      status = one;
  std::chrono::duration<double> lag =
      std::chrono::milliseconds(status.lag_ms());
  for (auto& one : backlog.missing_views)
    if (one.name == mirror && one.kind == proto::ViewDefinition::KIND_MIRROR)
      lag = std::max<decltype(lag)>(lag, one.lag);
  to.level("troupe_mirror_lag_seconds",
           "No change of a local entity that the mirror lacks is older. On one "
           "node, also the time for which any partition has lacked the mirror.",
           {{"region", region}, {"mirror", mirror}})
      .set(lag.count());
  to.level("troupe_mirror_refused_keys",
           "Local entities whose state the mirror's destination refuses.",
           {{"region", region}, {"mirror", mirror}})
      .set(static_cast<double>(status.refused()));
  to.level("troupe_mirror_unsent_keys",
           "Local entities whose latest state the mirror lacks.",
           {{"region", region}, {"mirror", mirror}})
      .set(static_cast<double>(status.records()));
}

static bool has_subscriptions(const region_plane& region) {
  if (auto* entities = region.gateway.load())
    return entities->has_subscriptions();
  auto* api = region.api.load();
  return api && !api->subscriptions.empty();
}

static void add_subscription_metrics(metrics::registry& to,
                                     const region_plane& region) {
  auto counter = [&](const char* name, const char* help, std::uint64_t value) {
    to.count(name, help, {{"region", region.name}}).inc(value);
  };
  auto gauge = [&](const char* name, const char* help, std::uint64_t value) {
    to.level(name, help, {{"region", region.name}})
        .set(static_cast<double>(value));
  };
  auto& meter = *region.meter;
  counter("troupe_publications_total",
          "Publications of local partitions that had a subscriber.",
          meter.publications);
  gauge("troupe_subscribers", "Subscribers of local partitions, on any node.",
        meter.subscribers);
  gauge("troupe_publication_queue_bytes",
        "Size of local partitions' publications that a subscriber's node has "
        "not acknowledged.",
        meter.publication_bytes);
  gauge("troupe_subscriptions",
        "Subscriptions of this node's actors, clients and browsers.",
        meter.subscriptions);
  counter("troupe_deliveries_total",
          "Welcomes and publications that have reached this node, once for "
          "each subscriber.",
          meter.deliveries);
  counter("troupe_subscription_gaps_total",
          "Gaps reported to this node's subscribers.", meter.gaps);
  gauge("troupe_subscription_stalled_partitions",
        "Partitions that have subscribers on this node, and have not answered "
        "it for 8 s.",
        meter.stalled_sessions + meter.stalled_partition_sessions);
}

void add_region_metrics(metrics::registry& to, const region_plane& region,
                        const entities::entity_backlog::totals& backlog) {
  auto counter = [&](const char* name, const char* help, std::uint64_t value) {
    to.count(name, help, {{"region", region.name}}).inc(value);
  };
  auto gauge = [&](const char* name, const char* help, std::uint64_t value) {
    to.level(name, help, {{"region", region.name}})
        .set(static_cast<double>(value));
  };
  auto latency = [&](const char* name, const char* help, const auto& from) {
    to.distribution(name, help, latency_bucket_bounds,
                    {{"region", region.name}})
        .add(from.counts(), from.seconds());
  };
  auto& meter = *region.meter;
  latency("troupe_request_seconds",
          "Time from a request's arrival at this node until its reply.",
          meter.request.histogram);
  latency("troupe_queue_seconds",
          "Time that a message or batch waited in a local partition's mailbox.",
          meter.queue.histogram);
  latency("troupe_handler_seconds", "Time in a handler of a local partition.",
          meter.handler);
  if (region.durable)
    latency("troupe_commit_seconds",
            "Time from a local partition's log entry until it is committed.",
            meter.commit.histogram);
  counter("troupe_calls_total",
          "Calls and messages handled by local partitions; for entities, also "
          "timers.",
          region.calls());
  add_region_errors(to, region);
  gauge("troupe_region_mailbox_messages",
        "Messages or batches that local partitions have not finished.",
        meter.mailbox_messages());
  gauge("troupe_region_held_messages",
        "Messages or batches that wait on this node for an owner or for "
        "capacity.",
        meter.held);
  if (has_subscriptions(region))
    add_subscription_metrics(to, region);
  if (!region.gateway) {
    gauge("troupe_partition_timers",
          "Pending timers of local partition actors.", meter.pending_timers);
    gauge("troupe_partition_outputs",
          "Stored messages of local partition actors that wait for an outlet.",
          meter.pending_outputs);
    return;
  }
  add_backlog_metrics(to, region, backlog);
  for (auto& mirror : backlog.mirrors)
    add_mirror_metrics(to, region.name, mirror, backlog);
  gauge("troupe_entity_outbox_messages",
        "Unacknowledged messages and unfinished effects of local entities.",
        meter.outbox_messages);
  gauge("troupe_entity_parked_messages",
        "Messages of local entities that are parked behind a failing handler.",
        meter.parked_messages);
  counter("troupe_entity_timers_total", "Timers of local entities that fired.",
          meter.timers);
  counter("troupe_entity_late_timers_total",
          "Timers that fired more than a second after their due time.",
          meter.late_timers);
  counter("troupe_entity_object_loads_total",
          "Objects that were built from their snapshots and events.",
          meter.object_loads);
  counter("troupe_entity_object_rebuilds_total",
          "Objects that were dropped, because a handler or transaction did not "
          "commit after persist.",
          meter.object_rebuilds);
  counter("troupe_entity_object_snapshots_total", "Snapshots of objects.",
          meter.object_snapshots);
  counter("troupe_entity_cache_hits_total",
          "Lookups of entity records that were answered from memory.",
          meter.cache_hits);
  counter("troupe_entity_cache_misses_total",
          "Lookups of entity records that read the entity store.",
          meter.cache_misses);
}

} // namespace troupe
