#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>

#include <troupe/actors/member/member.hpp>
#include <troupe/actors/member/shutdown_sequence.hpp>
#include <troupe/cluster/node/shutdown_checks.hpp>
#include <troupe/runtime/testing/memory_disk.hpp>
#include <troupe/runtime/testing/memory_network.hpp>
#include <troupe/runtime/testing/virtual_scheduler.hpp>

namespace troupe::testing {

/// What a process tells the cluster it is in.
class process_listener {
public:
  virtual ~process_listener() = default;
  virtual void happened(std::size_t node, const proto::Event& event) = 0;
  virtual void lost_message(std::size_t node, dead_letter letter) = 0;
  virtual void broken(std::size_t node, const failure& why) = 0;
  virtual void region_refused(const std::string& text) = 0;
  /// A durable partition has handled a message.
  virtual void handled(std::size_t node, partition_endpoint& actor) = 0;
};

/// One start of a node: the real actor system, data plane and coordinator, on
/// virtual time, an in-memory link and an in-memory disk. Does what
/// `node::impl` does around them.
///
/// Threads: one at a time; driven by `testing::cluster`.
class process final : public plane_listener,
                      public coordinator_ports,
                      public disk_port,
                      public shutdown_sequence::ports,
                      public link::transport_handler {
public:
  struct config {
    std::size_t index = 0; // in the cluster
    node_config node;
    std::string uuid;
    std::string cluster;
    std::vector<node_id> first_peers;
    std::function<void(caf::actor_system_config&)> configure_caf;
    bool saves_at_once = false;
    bool checks_local_messages = false;
  };

  process(config what, timeline& time, memory_network& net, memory_disk& disk,
          process_listener& listener);
  ~process() override;

  // -- life -------------------------------------------------------------------

  void start(const std::map<std::string, hosted_region>& regions,
             node_recovered recovered);
  memory_disk& disk() { return disk_; }
  void host(const hosted_region& region) { member_->host(region); }
  /// Ends at once. Said goodbye to or not, it is silent from here on; its
  /// routers refuse.
  void end(bool in_order);
  bool ended() const { return ended_; }
  /// As SIGSTOP and SIGCONT: what comes meanwhile waits.
  void pause() { paused_ = true; }
  void resume();
  bool paused() const { return paused_; }

  // -- running ----------------------------------------------------------------

  std::size_t ready() const;
  caf::actor_id run_one(std::size_t which);
  std::optional<boot_time> next_timeout();
  void set_time(boot_time now);

  // -- what it has ------------------------------------------------------------

  caf::actor_system& system() { return *system_; }
  member& actors() { return *member_; }
  data_plane& plane() { return member_->plane(); }
  const node_core& core() const { return *core_; }
  bool has_unkept() { return member_->has_unkept(); }
  memory_link& links() { return *links_; }
  /// Runs `f` in the coordinator, soon.
  void post(std::function<void(coordinator_actor&)> f) {
    member_->post(std::move(f));
  }
  void subscribe(const caf::actor& who) { subscribers_.add(who); }
  /// Whoever sends plain messages for the test.
  const caf::actor& sender() const { return sender_; }

  // -- plane_listener ---------------------------------------------------------
  void lost_message(dead_letter letter) override;
  void handler_failed(handler_failure what) override;
  void region_refused(const std::string& region,
                      const std::string& why) override {
    listener_.region_refused("region '" + region + "': " + why);
  }
  void callback_failed(const std::string& why) override;
  void plane_wakes() override;

  // -- disk_port --------------------------------------------------------------
  void perform(const persist& what) override;
  void perform(const save_snapshot& what) override;
  void perform(const store_snapshot& what) override;
  void perform(const keep_on_disk& what, const std::string& region) override;
  void perform(const drop_from_disk& what, const std::string& region) override;
  void perform(const read_from_disk& what, const std::string& region) override;
  bool has_state(partition_key key, const std::string& region,
                 epoch at) const override;
  replication::entry_log& log() override { return disk_; }
  replication::state_store& store() override { return disk_; }

  // -- coordinator_ports ------------------------------------------------------
  void ticked(const node_core& core, boot_time) override {
    if (time_.now() < core.lease_end())
      disk_.last_time_ms = core.clock().time_us(time_.now()) / 1000;
  }
  void region_changed(const region_record&) override {}
  void partition_changed(const region_record&, partition_id) override {}
  void nodes_changed(const node_core&) override {}
  void happened(const proto::Event& event) override;
  void missed_events(std::uint64_t count, std::uint64_t last_seq) override {
    subscribers_.skip(count, last_seq);
  }
  void had_happened(const proto::Event& event) override;
  void command_done(const proto::CommandReply&) override {}
  void stop_process(const failure& why) override;
  void goes_on_leaving(const departing& what) override;

  // -- shutdown_sequence::ports -----------------------------------------------
  bool is_alone() override { return shutdown_checks::is_alone(*core_); }

  // -- transport_handler ------------------------------------------------------
  void on_frame(node_id peer, link::lane way, std::uint8_t kind,
                std::string_view payload) override;
  void on_connected(const link::identity& peer) override;
  void on_disconnected(node_id peer, link::close_reason why) override;
  void on_session_ended(const link::session_end& end) override;
  std::optional<link::refusal> on_hello(const link::hello& from) override;
  bool is_up() override { return core_ && core_->joined(); }
  void on_refused(const link::refused_link&) override {}
  void on_malformed(std::string_view, link::malformed_reason) override {}
  void on_introduction(std::string, std::string, introduction_reply) override {}

private:
  std::uint64_t wall_ms() const {
    return time_.wall_ms()
           + static_cast<std::uint64_t>(time_.clock_errors[index_].count());
  }
  std::function<void()> later(std::function<void()> f);

  const std::size_t index_;
  config what_;
  timeline& time_;
  memory_disk& disk_;
  process_listener& listener_;
  memory_link* links_;
  caf::actor_system_config caf_config_;
  std::unique_ptr<caf::actor_system> system_;
  std::optional<member> member_;
  caf::actor sender_;
  const node_core* core_ = nullptr; // the coordinator's
  event_receivers subscribers_;
  bool ended_ = false;
  bool paused_ = false;
  std::deque<std::function<void()>> backlog_;
};

} // namespace troupe::testing
