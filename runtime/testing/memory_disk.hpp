#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <troupe/cluster/node/node_core.hpp>
#include <troupe/runtime/log/overlay_file_system.hpp>
#include <troupe/runtime/store/memory_store.hpp>
#include <troupe/runtime/store/replica_storage.hpp>
#include <troupe/runtime/testing/timeline.hpp>

namespace troupe::testing {

/// A node's data directory, in memory: the raft log, the snapshot of the map,
/// and what partitions saved for an announced restart. Writes become durable in
/// order, each a little later; a crash loses those under way.
///
/// Threads: one at a time.
class memory_disk final : public replica_storage {
public:
  using done = std::function<void()>;
  /// What a process makes of the end of a write: later, or nothing.
  using listener = std::function<done(done)>;

  memory_disk(timeline& time, boot_time delay_max)
      : replica_storage(nullptr), time_(time), delay_max_(delay_max) {}

  /// A founder's first content: the map that all founders know.
  void found(raft::snapshot_meta meta, std::string map);
  /// A newcomer's: it votes for nobody else in the term that let it in.
  void admit(raft::hard_state hard) { hard_ = hard; }

  /// Who hears of writes from now on.
  void attend(listener process) { process_ = std::move(process); }

  void write(raft::persist_batch batch, done then);
  void save(raft::snapshot_meta meta, std::shared_ptr<const std::string> bytes,
            done then);
  void store(raft::snapshot_meta meta, std::shared_ptr<const std::string> bytes,
             done then);

  using state_name = std::pair<std::string, partition_id>; // region, partition
  void keep(state_name name, epoch at, partition_state state, done then);
  void drop(state_name name);
  std::optional<partition_state> find(const state_name& name, epoch at) const;

  void append(std::vector<std::string> rows, done then) override;
  void in_background(done f) override;
  bool is_full() const override { return full_; }
  bool is_starved() const override { return full_; }
  void fill(bool full) { full_ = full; }

  /// The files of events that it has now are gone, until the next `recover`.
  void lose_files();

  void slow_down(boot_time more) { slowness_ = more; }

  /// Attaches the entity store for the current process.
  std::shared_ptr<storage::record_store>
  open_store(std::function<std::set<region_id>()> regions);
  storage::memory_store& entity_store() { return *store_; }

  std::uint64_t last_time_ms = 0; // as in `node_config`

  void crash();
  node_recovered recover();

  /// Of all that is written now, as a snapshot of a volume is.
  void copy();
  /// Back to the last copy, while nothing runs. False: there is none.
  bool restore();

private:
  struct operation {
    std::uint64_t number;
    std::function<void()> effect;
    done then;
  };
  struct kept {
    epoch at;
    partition_state state;
  };

  struct content {
    raft::hard_state hard;
    std::map<log_index, raft::entry> log;
    raft::snapshot_meta snapshot;
    std::shared_ptr<const std::string> snapshot_bytes;
    std::map<state_name, kept> states;
    std::map<std::string, std::string> files;
    storage::memory_store store;
  };

  void enqueue(std::function<void()> effect, done then);
  void apply(const raft::persist_batch& batch);
  void open_rows();
  void clean();
  void request_compaction() override;
  void look_at_damage();
  void run_store();
  std::vector<std::string> files_in(const std::string& directory) const;

  timeline& time_;
  boot_time delay_max_;
  boot_time slowness_{0};
  listener process_;
  boot_time busy_until_{0};
  std::deque<operation> pending_;
  std::uint64_t next_ = 1;
  std::uint64_t cleaning_ = 0; // the last of them that only cleans

  raft::hard_state hard_;
  std::map<log_index, raft::entry> log_;
  raft::snapshot_meta snapshot_;
  std::shared_ptr<const std::string> snapshot_bytes_;
  raft::snapshot_meta stored_; // durable, without effect yet
  std::shared_ptr<const std::string> stored_bytes_;
  std::map<state_name, kept> states_;
  std::unique_ptr<disk::file_system> files_;
  bool full_ = false;
  std::shared_ptr<storage::memory_store> store_ =
      std::make_shared<storage::memory_store>();
  std::optional<content> copy_;
};

} // namespace troupe::testing
