#include <troupe/runtime/node/telemetry/region_metrics.hpp>

#include <algorithm>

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

void add_region_metrics(metrics::registry& to, const region_plane& region) {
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
  if (!region.gateway)
    return;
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
  counter("troupe_entity_cache_hits_total",
          "Lookups of entity records that were answered from memory.",
          meter.cache_hits);
  counter("troupe_entity_cache_misses_total",
          "Lookups of entity records that read the entity store.",
          meter.cache_misses);
}

} // namespace troupe
