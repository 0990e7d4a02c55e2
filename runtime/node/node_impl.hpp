#pragma once

#include <unistd.h>

#include <troupe/actors/scheduling/blocking_pool.hpp>
#include <troupe/runtime/node/graceful_shutdown.hpp>
#include <troupe/runtime/node/link_handler.hpp>
#include <troupe/runtime/node/node_observer.hpp>
#include <troupe/runtime/node/option_reloader.hpp>
#include <troupe/runtime/node/process/systemd_notifier.hpp>

namespace troupe {

/// Assembles a node's parts, starts and stops them, and registers its regions.
class node::impl {
public:
  /// Without a `borrowed` system, it makes its own.
  impl(caf::actor_system* borrowed, node_options options);

  bool is_forked() const { return ::getpid() != process_; }
  failure start();
  void stop(stop_kind how);
  /// Stops, and waits for all threads that run users' code. Returns false if
  /// one hangs; then this object must not be destroyed.
  bool finish();
  /// After `finish`, and before the destructor: ends all other threads, with
  /// the same result.
  bool dismantle();
  end wait();
  service_state state_for_systemd() const;

  region host(const std::string& name, region_options options,
              partition_factory make);
  void refuse_region(const std::string& name, const failure& why) {
    observer_.region_refused(name, why.detail + "; " + why.hint);
  }
  bool hosts(const std::string& region) const;
  void observe(std::function<void(const cluster_view&, const event&)> f);

  node_parts node_;
  option_reloader reloader_{node_};
  graceful_shutdown shutdown_{node_};

private:
  void end_function_observers();
  failure check_region(const hosted_region& region) const;
  failure check_regions() const;
  failure check_new_regions() const;
  failure check_late_region(const hosted_region& region) const;
  bool lacks_directory() const {
    return node_.temporary && !node_.options.temporary_data;
  }
  failure open_data();
  failure open_telemetry();
  void open_inquiries();
  failure open_links();
  failure open_http();
  failure listen_for_members();
  failure enter_cluster();
  failure open_core();
  failure wait_until_joined();
  void tell_of_waiting(boot_time so_far);

  // `dismantle` first ends the threads that call these two.
  node_observer observer_{node_};
  link_handler link_handler_{node_};
  std::once_flag finished_;
  const ::pid_t process_ = ::getpid();
  metrics::histogram& log_writes_ = node_.metrics.distribution(
      "troupe_log_write_seconds", "Time to write and sync the Raft log.",
      metrics::latency_bounds_s());
  metrics::histogram& event_writes_ = node_.metrics.distribution(
      "troupe_durable_write_seconds",
      "Time to write and sync events of durable partitions locally.",
      metrics::latency_bounds_s());
  metrics::counter& event_bytes_ = node_.metrics.count(
      "troupe_durable_bytes_total",
      "Bytes written for durable partitions, including replicas.");

  mutable std::mutex regions_mutex_; // guards the rest
  // Of regions whose handlers block.
  std::vector<std::unique_ptr<blocking_pool>> pools_;
  std::map<std::string, hosted_region> regions_; // as told before `start`
  std::map<std::string, failure> flaws_;         // of their options
  std::vector<caf::actor> function_observers_;
};

} // namespace troupe
