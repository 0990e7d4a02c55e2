#pragma once

#include <atomic>
#include <condition_variable>
#include <deque>

#include <troupe/actors/scheduling/job_batch.hpp>
#include <troupe/actors/scheduling/posix_semaphore.hpp>
#include <troupe/runtime/backup/storage_service.hpp>
#include <troupe/runtime/link/asio_transport.hpp>
#include <troupe/runtime/link/link_keys.hpp>
#include <troupe/runtime/log/file_system.hpp>
#include <troupe/runtime/node/backend/http_backend.hpp>
#include <troupe/runtime/node/checks/health_monitor.hpp>
#include <troupe/runtime/node/disk/disk_writer.hpp>
#include <troupe/runtime/node/disk/store_driver.hpp>
#include <troupe/runtime/node/disk/time_note.hpp>
#include <troupe/runtime/node/membership/cluster_entry.hpp>
#include <troupe/runtime/node/owned_system.hpp>
#include <troupe/runtime/node/process/crash_reporter.hpp>
#include <troupe/runtime/node/settings/live_options.hpp>
#include <troupe/runtime/node/telemetry/event_feed.hpp>
#include <troupe/runtime/node/telemetry/inquiries.hpp>
#include <troupe/runtime/node/telemetry/link_metrics.hpp>
#include <troupe/runtime/support/file_watch.hpp>
#include <troupe/runtime/trace/span_exporter.hpp>

namespace troupe {

inline double in_seconds(boot_time x) {
  return std::chrono::duration<double>{x}.count();
}

enum class node_phase { made, starting, started, stopping, stopped };

/// The parts of one node, and its phase. `node::impl` creates them in order.
struct node_parts {
  explicit node_parts(node_options from)
      : options(std::move(from)), live(options) {}

  const std::string& name() const { return identity.name; }
  void happened(const proto::Event& event);
  void log_all(const std::vector<log_line>& lines) const;

  void request_stop(node::stop_kind how) noexcept;
  /// The node must not continue.
  void give_up(const failure& why);
  /// The same, at the cluster's demand.
  void stop_process(const failure& why);
  /// Gives up if the data directory has disappeared.
  void check_directory();

  std::atomic<node_phase> phase{node_phase::made};
  mutable std::mutex mutex; // guards `broken`, and the creation of `entry`
  std::condition_variable changed;            // mirror, stop requests
  std::optional<link::identity> early_caller; // before this node had an id
  std::optional<failure> broken;
  std::vector<caf::actor> killed;  // by the coordinator, until it has ended
  std::atomic<int> stop_asked{-1}; // a node::stop_kind
  std::atomic<bool> reload_asked{false};
  /// The map on its disk was not at `map_level_oldest` when it started.
  std::atomic<bool> refuses_earlier_releases{false};
  posix_semaphore stop_signal;

  node_options options; // it was started with
  live_options live;
  std::optional<tracing::span_exporter> spans; // outlives all actors
  std::optional<owned_system> own_system;      // none: the program has one
  caf::actor_system* system = nullptr;
  std::optional<member> actors;
  coordinator::strategies strategies;
  std::deque<job_batch> arrivals; // of one read, by `link::loop_number`
  map_mirror mirror;
  metrics::registry metrics;
  event_feed events{metrics, options.settings.event_history};
  std::string identity_path; // absolute; empty: the directory is temporary
  std::string data;          // directory
  std::atomic<bool> temporary{false}; // regions may be spawned meanwhile
  std::unique_ptr<disk::directory_lock> directory;
  own_identity identity;
  std::string address;
  std::uint64_t boot_id = 0;
  std::unique_ptr<link::asio_transport> links;
  std::optional<link::link_keys> keys;
  std::optional<http_keys> https;
  std::optional<link_metrics> link_gauges;
  std::optional<cluster_entry> entry;
  std::unique_ptr<disk_writer> disk;
  store_driver store{mirror, metrics};
  std::optional<http_guests> guests;
  node_view view{{options, identity, address, data, mirror, entry, actors,
                  [this] { return http ? http->address() : ""; },
                  [this] { return phase > node_phase::started; }}};
  health_monitor health{view, {keys, https, guests}, metrics};
  std::optional<crash_reporter> crashes;
  std::optional<time_note> saved_time;
  std::optional<activity_recorder> activity;
  std::optional<inquiries> others;
  storage_service storage{
      [this](const std::string& why) { health.cut_failed(why); }};
  std::unique_ptr<http_backend> http;
  file_watch files{std::chrono::seconds{5}}; // last: it looks at the others
};

} // namespace troupe
