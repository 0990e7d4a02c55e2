// Real hosts and dispatchers on a model of the log and the network. The log
// commits late and loses its uncommitted tail in a crash. The network loses,
// delays and reorders. Each node learns of splits from the map at its own pace.
#pragma once

#include <array>
#include <deque>
#include <functional>
#include <memory>
#include <set>
#include <vector>

#include <test/entity_ledger.hpp>
#include <troupe/cluster/backup/cut_participant.hpp>
#include <troupe/cluster/entity/caller/dispatcher.hpp>
#include <troupe/cluster/entity/format/mirror_batch.hpp>
#include <troupe/cluster/entity/host/host.hpp>

namespace probe {

using troupe::entities::partition_format;

/// The key with this index among those of one initial partition.
std::string key_in(unsigned partition, unsigned index = 0);

/// The time that handlers have spent. A slow one adds to it.
inline std::chrono::nanoseconds handler_time{};

/// Limits that a few messages reach.
inline constexpr troupe::entities::size_limits tiny_limits{
    .partition_bytes = 1u << 20,
    .backlog_bytes = 1000,
    .pending_bytes = 3000,
    .window_bytes = 3000,
    .flow_bytes = 600,
    .window_reserve_bytes = 2000,
    .step_bytes = 1000,
    .page_records = 2,
    .pressure_marks = 2};

struct world_options {
  troupe::entities::splitter::limits split{};
  troupe::entities::size_limits sizes{.backlog_bytes = 4u << 20};
  std::size_t batch_bytes = troupe::entities::batch_bytes_max;
  partition_format format = partition_format::newest; // until `raise_level`
  bool reads_slowly = false; // a partition's patience always ends first
  bool has_objects = false;  // instead of plain states
};

/// Objects then have pages and events, and soon are large.
constexpr auto with_small_objects(troupe::entities::size_limits sizes) {
  sizes.small_object_bytes = 120;
  sizes.object_tasks = 2;
  sizes.object_head_bytes = 12;
  sizes.object_page_bytes = 30;
  sizes.exported_object_bytes = 500;
  return sizes;
}

enum class effect_fate { succeeds, fails, hangs };

class world : public troupe::entities::caller_access<world>,
              private troupe::entities::call_port {
public:
  static constexpr unsigned initial_partitions = 3;
  static constexpr unsigned nodes = 2;

  explicit world(std::uint64_t seed, world_options options = {});
  ~world() override;

  troupe::raft::random_engine random;
  unsigned calling_node = 0;
  /// Of all partitions. With 0, they write the journals of version 0.3.
  std::uint32_t executable = 1;
  unsigned hurry = 4; // one in so many looks at the clock ends a step
  /// For owners that start from now on.
  std::size_t idle_cursors = troupe::entities::idle_cursors_max;
  /// Decides on each running attempt, whenever time passes.
  std::function<effect_fate(const troupe::entities::outgoing&)> service =
      [](auto&) { return effect_fate::succeeds; };
  /// Of a mirror's batch that succeeds.
  std::function<std::string(std::string_view)> mirror_result = [](auto) {
    return result_text(troupe::entities::mirror_result::stored);
  };
  /// What jobs learn about the partitions, which keep running anyway.
  std::map<troupe::partition_id, troupe::entities::receiver_state> states;
  /// The reads of these keys do not end.
  std::set<std::string> hung_reads;
  bool evicts_objects = true;     // at random
  bool holds_object_work = false; // their threads stand still
  /// Sees the store after each step, and its log entry, which may be empty.
  std::function<void(troupe::entities::store&, std::string_view)> observer;
  /// Sees each new owner before it starts.
  std::function<void(troupe::entities::host&,
                     const troupe::entities::entity_type&)>
      prepare = [](auto&, auto&) {};

  troupe::entities::call_port& entity_port() { return *this; }

  // Single steps.
  void send_batches();
  void deliver_any();
  void commit_one(unsigned partition);
  void pass_time(std::chrono::milliseconds span);
  /// One background step of each partition, and one hop of each packet.
  void run_round(std::chrono::milliseconds span);
  /// Runs without faults for that time.
  void run_for(std::chrono::milliseconds span);

  /// As a node's `open_requests`: `done` runs once, after 10 s at most.
  void request(troupe::partition_id partition,
               troupe::entities::request_kind kind, std::string bytes,
               troupe::entities::completion done);
  troupe::entities::moment now() const { return now_; }
  troupe::entities::dispatcher::directory& map_of(unsigned node) {
    return node_maps_[node];
  }
  std::size_t map_version_of(unsigned node) const {
    return node_maps_[node].applied + 1;
  }

  // Splits.
  const troupe::region_growth& growth() const { return map_.back(); }
  unsigned partitions() const { return growth().partitions(); }
  /// Does nothing during a split.
  void begin_split();
  /// The node applies its next entry of the map.
  void apply_map(unsigned node);
  /// The child of a copy starts empty, as after the loss of all its disks.
  void lose_copy();

  /// The operator aborts a copy.
  void abort_copy();

  // Backups.
  using partition_log = std::vector<std::pair<troupe::epoch, std::string>>;
  static constexpr troupe::region_id region{1};
  /// Whether a node's partitions must not release their output.
  std::function<bool(unsigned node)> holds = [](unsigned) { return false; };
  /// Puts a packet on the network.
  void post(std::function<void()> arrive);
  troupe::backup::ownerships owned_by(unsigned node) const;
  /// With its uncommitted tail.
  const partition_log& log_of(unsigned partition) const;
  const troupe::region_growth& growth_on(unsigned node) const {
    return node_maps_[node].growth;
  }
  /// Replaces the partitions of a new world.
  void restore(troupe::region_growth saved,
               const std::vector<partition_log>& logs);

  /// The node learns of the newest map level.
  void raise_level(unsigned node) {
    node_maps_[node].format = partition_format::newest;
  }

  // Faults.
  void lose_any();
  /// The packet's sender gets an error, and the packet stays for
  /// `deliver_late`.
  void delay_any();
  void deliver_late();
  void refuse_any();
  void restart(unsigned partition);
  void restart_node(unsigned node);
  void set_writable(unsigned partition, bool writable);
  void set_lagging(unsigned partition, bool lagging);
  void shift_wall_clock(std::chrono::milliseconds by) { now_.wall += by; }
  /// Time passes for the partitions, while callers and the network stand still.
  void stall(std::chrono::milliseconds span);
  /// Restarts all partitions with another release of the entity.
  void deploy(const troupe::entities::entity_type& type);

  /// Only for owners that start from now on.
  void set_type(const troupe::entities::entity_type& type) { type_ = &type; }
  /// The partition starts empty, as after an accepted loss of its data.
  void lose_data(unsigned partition);
  /// The same from an earlier state of its log.
  void rewind(unsigned partition, const partition_log& earlier);

  unsigned node_of(unsigned partition) const;
  bool is_quiet() const;
  Record record_of(const std::string& key);
  /// When it is quiet: objects have no records but those that their heads name.
  void check_object_records();
  troupe::entities::host& host_of(const std::string& key);

private:
  class replica;
  struct node_map final : troupe::entities::dispatcher::directory {
    troupe::key_layout layout_of(std::string_view) override {
      return growth.layout;
    }
    bool is_durable(std::string_view) override { return true; }
    std::size_t applied = 0;
    partition_format format = partition_format::oldest;
    troupe::region_growth growth;
  };
  struct packet {
    std::function<void()> arrive;
    std::function<void(troupe::errc)> fail;
    bool is_request;
  };

  troupe::errc start(troupe::entities::call&& request) override;
  void start_and_wait(troupe::entities::call&& request) override;
  void advance_split(const troupe::region_growth& seen, troupe::epoch parent);
  void check_single_owners() const;
  void send_reply(const troupe::entities::completion& to, troupe::errc code,
                  std::string bytes);
  std::optional<packet> take_any();
  void read_ahead(const std::shared_ptr<troupe::entities::dispatcher>& from);
  void receive(const std::shared_ptr<troupe::entities::dispatcher>& from,
               const troupe::entities::dispatcher::batch& batch);

  const troupe::entities::entity_type* type_;
  troupe::entities::moment now_;
  std::chrono::nanoseconds stalled_{};
  world_options options_;
  std::uint64_t starts_ = 0;
  std::vector<troupe::region_growth> map_{
      {{initial_partitions, initial_partitions}, initial_partitions}};
  std::array<node_map, nodes> node_maps_;
  std::vector<std::shared_ptr<troupe::entities::dispatcher>> dispatchers_;
  std::vector<std::unique_ptr<replica>> replicas_;
  std::vector<packet> network_;
  std::vector<packet> delayed_;
  std::deque<std::pair<std::chrono::nanoseconds, troupe::entities::completion>>
      timeouts_;
};

inline void run_until_quiet(world& w, int seconds_max = 100) {
  for (int rounds = 0; !w.is_quiet(); ++rounds) {
    REQUIRE(rounds < seconds_max);
    w.run_for(std::chrono::seconds{1});
  }
}

} // namespace probe
