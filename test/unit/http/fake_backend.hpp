#pragma once

#include <troupe/runtime/http/api/api_backend.hpp>
#include <troupe/runtime/http/api/event_ring.hpp>
#include <troupe/runtime/metrics/registry.hpp>

#include <atomic>
#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <vector>

namespace troupe::http {

/// A cluster of three nodes and one that left, in memory, for tests: region
/// "counter" with four partitions, "proxied" with none.
///
/// What tests want otherwise they say in `on_send` and `fail`. Commands take
/// effect at once, so that whoever waits for them sees them done.
class fake_backend : public api_backend,
                     public status_source,
                     public message_backend,
                     public command_backend {
public:
  fake_backend();

  status_source& view() override { return *this; }
  message_backend& messages() override { return *this; }
  command_backend& commands() override { return *this; }
  std::uint64_t map_version() override { return health().has_map ? 100 : 0; }
  std::vector<problem> problems() override;
  node_status status() override;
  std::vector<node_row> nodes() override;
  std::vector<region_row> regions() override;
  std::vector<std::string> region_names() override;
  std::optional<region_view> region(std::string_view name) override;
  std::optional<partition_row> partition(std::string_view region,
                                         std::uint64_t number) override;
  std::optional<std::uint32_t>
  partition_count(std::string_view region) override;
  std::vector<setting_row> settings() override;
  http::node_health health() override;
  void ask_others(std::chrono::milliseconds,
                  std::function<void(std::vector<problem>)> done) override {
    done(of_others);
  }
  std::string metrics_text() override;
  void ping(send_request request, callback<ping_reply> done) override;
  void send(send_request request, callback<send_reply> done) override;
  void control_entity(send_request, callback<send_reply> done) override {
    done(api_error{api_errc::unknown_region, "there is no such entity type"});
  }
  void try_drain(std::string node, callback<plan_view> done) override {
    done(plan_view{
        100, {"", {{"counter", 3, node, "n2"}, {"other", 0, node, "n2"}}}});
  }
  void activity(const proto::ActivityQuery&, std::chrono::milliseconds,
                std::function<void(activity_by_node)> done) override {
    done({});
  }
  void submit(const caller& by, proto::CommandRequest request,
              callback<proto::CommandReply> done) override;
  void move(const caller& by, proto::MoveRequest request, bool empty,
            callback<move_view> done) override;
  void try_region(proto::ConfigureRegion change,
                  callback<region_reply> done) override;
  void command_node(const caller& by, std::string node, node_command command,
                    callback<node_command_accepted> done) override;
  result<options_reloaded> reload(const std::string& node) override;
  event_page events(event_sequence sequence, std::uint64_t since,
                    std::size_t count_max) override;
  event_position last_event(event_sequence sequence) override;
  void set_history(std::string name, std::chrono::nanoseconds complete_until);
  std::shared_ptr<void> on_events(event_sequence sequence,
                                  std::function<void()> wake) override;
  void judged(const judgement& what) override;
  void out_of_descriptors() override { ++waits_for_descriptors; }

  // -- what tests turn -------------------------------------------------------

  /// Every command fails with this from now on.
  void fail(std::optional<api_error> error);

  void set_health(http::node_health x);

  /// Moves show this many readings of the map later; zero: at once.
  void delay_moves(int readings);

  /// A node's new state shows this many readings later, as on a node that
  /// learns it after the leader.
  void delay_states(int readings);

  /// The node dies, and what it owned starts on `heir`. With `back` it is up
  /// again by the next reading, as a new incarnation.
  void crash(const std::string& node, const std::string& heir, bool back);

  /// Whose disks have the first partition.
  void set_keepers(std::vector<std::string> nodes);

  /// What is wrong with this node.
  std::function<std::vector<problem>()> own_problems;

  /// What other nodes say is wrong with them.
  std::vector<problem> of_others;

  /// What plans wait for.
  std::string waiting_for;

  /// What the map may hold, of two.
  std::uint32_t level = 1;

  std::atomic<int> waits_for_descriptors{0};

  /// The last change of a region.
  proto::ConfigureRegion changed;
  proto::DeleteRegion deleted;

  /// Who gave the last command.
  std::string asked_by;

  /// Those that were told since the last call.
  std::vector<judgement> judgements();

  /// "counter" gets messages from the stream ORDERS; `on_send` is its reader.
  std::atomic<bool> fed{false};

  /// No region runs on without a lease.
  bool sound = false;

  /// Called before the status is given.
  std::function<void()> on_status;

  /// Takes the place of the echo that `send` is.
  std::function<void(send_request, callback<send_reply>)> on_send;

  event_ring cluster_events{100};
  event_ring local_events{100};
  metrics::registry metrics;

private:
  struct pending_move {
    move_view move;
    int readings = 0;
  };

  std::string owner_of_key(const target& to, partition_id& partition);
  void start_move(const move_view& move);
  void progress();
  void assign(const move_view& move);
  std::uint32_t owned(const std::string& node);
  void set_state(const std::string& node, node_state state,
                 callback<node_command_accepted> done, bool away);

  template <class T>
  bool failed(callback<T>& done);

  std::mutex mutex_;
  std::vector<judgement> judgements_;
  std::string history_;
  std::chrono::nanoseconds complete_until_{};
  std::optional<api_error> error_;
  http::node_health health_{true, true, ""};
  std::vector<node_row> nodes_;
  region_view counter_;
  std::vector<pending_move> moves_;
  int delay_ = 0;
  int state_delay_ = 0;
  std::string late_node_; // whose state is not shown yet
  node_state late_state_ = node_state::up;
  int late_readings_ = 0;
  bool copying_ = false;
  std::uint64_t version_ = 100;
};

} // namespace troupe::http
