#pragma once

#include <unistd.h>

#include <atomic>
#include <condition_variable>
#include <map>
#include <mutex>
#include <semaphore>

#include <troupe/actors/member/shutdown_sequence.hpp>
#include <troupe/actors/scheduling/blocking_pool.hpp>
#include <troupe/actors/scheduling/job_batch.hpp>
#include <troupe/cluster/node/self_drain.hpp>
#include <troupe/runtime/backup/storage_service.hpp>
#include <troupe/runtime/file_watch.hpp>
#include <troupe/runtime/link/asio_transport.hpp>
#include <troupe/runtime/link/link_keys.hpp>
#include <troupe/runtime/log/file_system.hpp>
#include <troupe/runtime/node.hpp>
#include <troupe/runtime/node/cluster_entry.hpp>
#include <troupe/runtime/node/crash_reporter.hpp>
#include <troupe/runtime/node/disk_writer.hpp>
#include <troupe/runtime/node/event_feed.hpp>
#include <troupe/runtime/node/handler_failures.hpp>
#include <troupe/runtime/node/health_monitor.hpp>
#include <troupe/runtime/node/http_backend.hpp>
#include <troupe/runtime/node/inquiries.hpp>
#include <troupe/runtime/node/link_metrics.hpp>
#include <troupe/runtime/node/live_options.hpp>
#include <troupe/runtime/node/store_driver.hpp>
#include <troupe/runtime/node/systemd_notifier.hpp>
#include <troupe/runtime/node/time_note.hpp>
#include <troupe/runtime/trace/span_exporter.hpp>

namespace troupe {

inline double in_seconds(boot_time x) {
  return std::chrono::duration<double>{x}.count();
}

/// The parts of one process, and what passes between them.
class node::impl final : public plane_listener,
                         public coordinator_ports,
                         public shutdown_sequence::ports,
                         public link::transport_handler {
public:
  explicit impl(node_options options);
  ~impl() override;

  // -- life (node_start.cpp, node_reload.cpp, node_stop.cpp) ------------------
  bool is_forked() const { return ::getpid() != process_; }
  failure start();
  void stop(stop_kind how);
  failure left_behind() const;
  void request_stop(stop_kind how) noexcept;
  reloaded reload();
  void request_reload() noexcept;
  end wait();
  service_state state_for_systemd() const;

  region host(const std::string& name, region_options options,
              partition_factory make);
  void refuse_region(const std::string& name, const failure& why);

  // -- plane_listener: in partitions' and senders' threads --------------------
  void lost_message(dead_letter letter) override;
  void handler_failed(handler_failure what) override;
  void feed_reported(const feed_report& news) override {
    health_.feeds.take(news);
  }
  void plane_wakes() override;

  // -- coordinator_ports: on the coordinator's thread -------------------------
  void ticked(const node_core& core, boot_time late) override;
  bool rests() override { return !http_ || http_->rests(); }
  void measure_memory(node_core& core) override {
    health_.memory.measure(core);
  }
  void was_busy(boot_time time) override { busy_.observe(in_seconds(time)); }
  void region_changed(const region_record& region) override;
  void region_deleted(region_id id) override { mirror_.erase(id); }
  void partition_changed(const region_record& region, partition_id p) override;
  void nodes_changed(const node_core& core) override;
  void happened(const proto::Event& event) override;
  void had_happened(const proto::Event& event) override {
    events_.remember(event);
  }
  void command_done(const proto::CommandReply&) override {}
  void stop_process(const failure& why) override;
  void has_killed(std::vector<caf::actor> all) override {
    killed_ = std::move(all);
  }
  void handler_hangs(const hanging_handler& which, bool still) override {
    health_.handler_hangs(which, still);
  }
  void goes_on_leaving(const departing& what) override;

  // -- shutdown_sequence::ports: on the thread that stops the node ------------
  bool is_alone() override;
  void begin_repair_wait() override;
  bool has_damage() override { return !health_.damage.unmended().empty(); }
  void stop_serving_clients() override;

  // -- transport_handler: on the transport's thread ---------------------------
  void on_frame(node_id peer, link::lane way, std::uint8_t kind,
                std::string_view payload) override;
  link::deferred_work* on_pause() override;
  void on_connected(const link::identity& peer) override;
  void on_disconnected(node_id peer, link::close_reason why) override;
  void on_session_ended(const link::session_end& end) override;
  std::optional<link::refusal> on_hello(const link::hello& from) override;
  bool runs(const link::identity& who) override;
  bool is_up() override { return mirror_.state().joined; }
  void on_refused(const link::refused_link& what) override;
  void on_restored(const link::identity& peer) override;
  void on_malformed(std::string_view remote,
                    link::malformed_reason why) override;
  void on_introduction(std::string request, std::string remote,
                       introduction_reply reply) override;

  // -- parts ------------------------------------------------------------------
  node_options options_; // it was started with
  live_options live_;
  std::optional<tracing::span_exporter> spans_; // outlives all actors
  caf::actor_system_config config_;
  std::unique_ptr<caf::actor_system> system_;
  std::optional<member> member_;
  coordinator::strategies strategies_;
  mutable std::mutex regions_mutex_; // guards the next three
  // Of regions whose handlers block.
  std::vector<std::unique_ptr<blocking_pool>> pools_;
  std::map<std::string, hosted_region> regions_; // as told before `start`
  std::map<std::string, failure> flaws_;         // of their options
  map_mirror mirror_;
  metrics::registry metrics_;
  event_feed events_{metrics_, options_.settings.event_history};
  handler_failures failures_{metrics_};
  metrics::gauge& loading_ = metrics_.level(
      "troupe_standbys_loading",
      "Standbys of large durable partitions that are still loading.");
  metrics::histogram& late_ = metrics_.distribution(
      "troupe_coordinator_late_seconds",
      "Delay of coordinator ticks; high values indicate a busy machine.",
      metrics::latency_bounds_s());
  metrics::histogram& busy_ = metrics_.distribution(
      "troupe_coordinator_busy_seconds",
      "Time the coordinator spent on one task while others waited.",
      metrics::latency_bounds_s());
  metrics::histogram& log_writes_ = metrics_.distribution(
      "troupe_log_write_seconds", "Time to write and sync the Raft log.",
      metrics::latency_bounds_s());
  metrics::histogram& event_writes_ = metrics_.distribution(
      "troupe_durable_write_seconds",
      "Time to write and sync events of durable partitions locally.",
      metrics::latency_bounds_s());
  metrics::counter& event_bytes_ = metrics_.count(
      "troupe_durable_bytes_total",
      "Bytes written for durable partitions, including replicas.");

  const ::pid_t process_ = ::getpid();
  std::string identity_path_; // absolute; empty: the directory is temporary
  std::string data_;          // directory
  std::atomic<bool> temporary_{false}; // regions may be spawned meanwhile
  std::unique_ptr<disk::directory_lock> lock_;
  own_identity identity_;
  std::string address_;
  std::uint64_t boot_id_ = 0;
  std::unique_ptr<link::asio_transport> links_;
  std::optional<link::link_keys> keys_;
  std::optional<http_keys> http_keys_;
  std::optional<link_metrics> link_metrics_;
  std::optional<cluster_entry> entry_;
  std::unique_ptr<disk_writer> disk_;
  store_driver store_{mirror_, metrics_};
  std::optional<http_guests> guests_;
  health_monitor health_{
      {identity_, data_, mirror_, member_, keys_, http_keys_, guests_, store_},
      metrics_};
  std::optional<crash_reporter> crashes_;
  std::optional<time_note> time_note_;
  std::optional<activity_recorder> activity_;
  std::optional<inquiries> inquiries_;
  storage_service storage_;
  std::unique_ptr<http_backend> http_;
  file_watch files_{std::chrono::seconds{5}}; // last: it looks at the others

private:
  failure check_region(const hosted_region& region) const;
  failure check_regions() const;
  void expect_reloads();
  void expect_safety_reloads();
  failure take_new_keys(const node_options& options, bool changed);
  void reload_if_asked();
  void give_up(const failure& why);
  failure open_directory();
  failure open_telemetry();
  failure find_open_ports();
  failure refuse_open_ports(const node_options& options) const;
  void open_inquiries();
  void open_storage_service();
  failure open_links();
  failure enter_cluster();
  failure begin_as_founder(disk::raft_store& store, raft::recovered& found);
  failure open_core();
  failure open_http();
  failure wait_until_joined();
  void tell_of_waiting(boot_time so_far);
  void say_goodbye();
  void stop_core();
  void await_actors();
  void tell_of(const node_core& core, boot_time now);
  void follow_store(const node_core& core, boot_time now);
  void log_all(const std::vector<log_line>& lines) const;
  void warn_if_founder(const shard_map& map);
  void tell_of_keys(const std::optional<link::link_keys::news>& x) const;
  void look_at_directory();
  bool leave(stop_kind how);
  void warn_of_broken_quorum() const;
  void tell_of_saved(const departing& end) const;
  void tell_of_unsaved(const departing& end) const;

  enum class phase { made, starting, started, stopping, stopped };
  std::atomic<phase> phase_{phase::made};
  mutable std::mutex mutex_;
  std::condition_variable changed_; // mirror, stop requests
  std::optional<failure> broken_;
  std::vector<caf::actor> killed_;  // by the coordinator, until it has ended
  std::atomic<int> stop_asked_{-1}; // a stop_kind
  std::atomic<bool> reload_asked_{false};
  std::mutex reloading_;
  std::counting_semaphore<> stop_signal_{0};
  boot_time refused_since_{0};        // while it starts; transport's thread
  std::optional<job_batch> arrivals_; // of this burst; transport's thread
  boot_time awake_since_{0};          // after a pause; coordinator's thread
  self_drain self_drain_;             // the same
  bool warned_founder_ = false;       // the same
};

/// Who speaks it reads maps of level 2; who does not is let in only below that.
inline constexpr std::uint32_t protocol_of_level_2 = 3;

} // namespace troupe
