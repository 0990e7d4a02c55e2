#pragma once

#include <memory>
#include <string>

#include <troupe/cluster/replication/entry_log.hpp>
#include <troupe/cluster/replication/state_store.hpp>
#include <troupe/runtime/log/event_log.hpp>
#include <troupe/runtime/store/log_applier.hpp>
#include <troupe/runtime/store/partition_image.hpp>

namespace troupe {

/// The event log as both log and state store: snapshots are records in its
/// files, or checkpoints that refer to the entity store. Derived classes
/// perform the appends.
class replica_storage : public replication::entry_log,
                        public replication::state_store {
public:
  void discard_partial_snapshot(partition_key key) override;
  std::vector<partition_key> partitions() const override;
  replication::entry_id last(partition_key key) const override;
  replication::log_summary summary_of(partition_key key) const override;
  std::uint64_t bytes(partition_key key) const override;
  std::optional<std::vector<std::string>>
  read_missing(replication::gap& missing) const override;
  state_on_disk load(partition_key key) const override;
  state_on_disk reference(partition_key key) const override;
  state_on_disk resolve(partition_key key) const override;
  bool seems_intact(partition_key key) const override;
  bool has_lost(partition_key key) const override;
  bool is_damaged() const override;
  bool is_repairing() const override {
    return applier() && applier()->damage().remains;
  }
  std::vector<partition_key> loading() const override;
  bool has_unreadable() const override;
  std::vector<replication::repair_need> unreadable() const override;
  replication::state_stream
  export_snapshot(const replication::repair_need& need) const override;
  void import_snapshot(replication::chunked_snapshot snapshot) override;
  std::size_t queued_import_bytes() const override;

  /// These three as in `event_log`.
  disk::damage_report damage() const;
  std::uint64_t check(std::uint64_t from) const;
  void check_files();

  /// Adds the entity store. The caller then runs `tick_store` regularly.
  void attach(std::shared_ptr<storage::record_store> records,
              storage::log_applier::dependencies deps);
  void tick_store();
  /// Null unless a store is attached.
  storage::log_applier* applier() const { return applier_; }
  /// Throws `storage_error`.
  storage::partition_image image_of(partition_key key) const;
  disk::event_log& events() { return *events_; }
  /// Schedules a compaction step even if nothing is appended.
  virtual void request_compaction() = 0;

protected:
  explicit replica_storage(std::unique_ptr<disk::event_log> log)
      : events_(std::move(log)) {}

  void detach();

  std::unique_ptr<disk::event_log> events_; // null until a log exists

private:
  storage::partition_image loaded_image_of(partition_key key) const;
  bool store_has_lost(partition_key key) const {
    return applier() && applier()->has_lost(key);
  }
  bool store_has_lost_any() const {
    return applier() && applier()->has_lost_any();
  }

  std::unique_ptr<storage::log_applier> applier_owner_;
  std::atomic<storage::log_applier*> applier_{nullptr};
};

} // namespace troupe
