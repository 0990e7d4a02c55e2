#pragma once

#include <troupe/cluster/node/self_drain.hpp>
#include <troupe/runtime/node/membership/drain_watch.hpp>
#include <troupe/runtime/node/node_parts.hpp>
#include <troupe/runtime/node/telemetry/handler_failures.hpp>
#include <troupe/runtime/support/complaints.hpp>

namespace troupe {

/// Passes the news of the coordinator and the data plane on to the node's
/// parts.
class node_observer final : public plane_listener, public coordinator_ports {
public:
  explicit node_observer(node_parts& node) : node_(node) {}

  // -- plane_listener: in partitions' and senders' threads --------------------
  void lost_message(dead_letter letter) override;
  void handler_failed(handler_failure what) override;
  void feed_reported(const feed_report& news) override {
    node_.health.feeds.record(news);
  }
  void region_refused(const std::string& region,
                      const std::string& why) override;
  void callback_failed(const std::string& why) override;
  void local_only_type(const std::string& region,
                       const std::string& type) override;
  void plane_wakes() override;

  // -- coordinator_ports: on the coordinator's thread -------------------------
  void ticked(const node_core& core, boot_time late) override;
  bool rests() override {
    return !node_.http || node_.http->messages().rests();
  }
  void measure_memory(node_core& core) override {
    node_.health.memory.measure(core);
  }
  void was_busy(boot_time time) override { busy_.observe(in_seconds(time)); }
  void region_changed(const region_record& region) override;
  void region_deleted(region_id id) override { node_.mirror.erase(id); }
  void partition_changed(const region_record& region, partition_id p) override;
  void nodes_changed(const node_core& core) override;
  void happened(const proto::Event& event) override { node_.happened(event); }
  void had_happened(const proto::Event& event) override {
    node_.events.remember(event);
  }
  void missed_events(std::uint64_t count, std::uint64_t last_seq) override {
    node_.events.subscribers.skip(count, last_seq);
  }
  void command_done(const proto::CommandReply&) override {}
  void stop_process(const failure& why) override { node_.stop_process(why); }
  void has_killed(std::vector<caf::actor> all) override {
    node_.killed = std::move(all);
  }
  void handler_hangs(const hanging_handler& which, bool still) override {
    node_.mirror.handler_hangs(which, still, boot_now());
    node_.health.check_handlers();
  }
  void goes_on_leaving(const departing& what) override;

  void will_host(const std::string& region) { failures_.expect(region); }

private:
  void check_and_log(const node_core& core, boot_time now);
  void follow_storage(const node_core& core, boot_time now);
  void warn_if_founder(const shard_map& map);

  node_parts& node_;
  complaints failed_callbacks_;
  handler_failures failures_{node_.metrics};
  metrics::gauge& loading_ = node_.metrics.level(
      "troupe_standbys_loading",
      "Standbys or copies of large durable partitions that are still loading.");
  metrics::histogram& late_ = node_.metrics.distribution(
      "troupe_coordinator_late_seconds",
      "Delay of coordinator ticks; high values indicate a busy machine.",
      metrics::latency_bounds_s());
  metrics::histogram& busy_ = node_.metrics.distribution(
      "troupe_coordinator_busy_seconds",
      "Time the coordinator spent on one task while others waited.",
      metrics::latency_bounds_s());
  boot_time awake_since_{0};    // after a pause; coordinator's thread
  drain_watch drain_;           // the same
  self_drain self_drain_;       // the same
  boot_time hangs_until_{};     // the same
  bool warned_founder_ = false; // the same
};

} // namespace troupe
