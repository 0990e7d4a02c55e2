// The node's reports to a trace collector and to systemd.
#include <cerrno>

#include <troupe/runtime/boot_clock.hpp>
#include <troupe/runtime/logger.hpp>
#include <troupe/runtime/node/node_impl.hpp>
#include <troupe/runtime/version.hpp>

namespace troupe {

failure node::impl::open_telemetry() {
  add_log_node(identity_.name);
  if (options_.trace_endpoint.empty())
    return {};
  auto& exported = metrics_.count("troupe_spans_exported_total",
                                  "Spans that the trace collector accepted.");
  auto& dropped = metrics_.count(
      "troupe_spans_dropped_total",
      "Spans lost because the collector was absent, slow or refused them.");
  spans_.emplace(tracing::span_exporter::config{
      .collector = *tracing::read_collector_url(options_.trace_endpoint),
      .source = {options_.trace_service.empty() ? program_invocation_short_name
                                                : options_.trace_service,
                 identity_.name, std::string{version()}},
      .one_in = options_.trace_one_in,
      .on_exported = [&exported](std::size_t count) { exported.inc(count); },
      .on_dropped =
          [&dropped, name = identity_.name,
           logged = std::make_shared<complaints>()](std::size_t count,
                                                    const std::string& cause) {
            dropped.inc(count);
            if (logged->add("", "spans"))
              logger().warn("{}: spans are being dropped: {}", name, cause);
          }});
  member_->plane().set_tracer(&*spans_);
  return {};
}

service_state node::impl::state_for_systemd() const {
  using stage = service_state::stage;
  auto map = mirror_.state();
  bool is_alive = !map.stuck_for(boot_now(), options_.settings);
  if (phase_ > phase::started || stop_asked_ >= 0)
    return {stage::stopping, is_alive, "stopping"};
  if (phase_ == phase::started)
    return {stage::running, is_alive,
            map.lease_end > boot_now()
                ? "running"
                : "no majority of the voters is reachable"};
  std::unique_lock guard{mutex_};
  bool has_entry = entry_.has_value();
  guard.unlock();
  auto reason = has_entry ? entry_->waits_for().sentence : "";
  return {stage::starting, is_alive,
          "waiting for the cluster" + (reason.empty() ? "" : ": " + reason)};
}

} // namespace troupe
