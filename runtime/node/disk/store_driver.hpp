#pragma once

#include <future>
#include <mutex>
#include <set>
#include <thread>

#include <troupe/runtime/metrics/registry.hpp>
#include <troupe/runtime/node/membership/map_mirror.hpp>
#include <troupe/runtime/store/replica_storage.hpp>

namespace troupe {

/// Opens a node's entity store once the node has a data directory and hosts
/// durable entities, in either order, and runs the applier on its own thread.
///
/// Threads: any.
class store_driver {
public:
  using opener = std::function<std::shared_ptr<storage::record_store>(
      const std::string& directory)>;

  store_driver(const map_mirror& map, metrics::registry& metrics);
  ~store_driver() { stop(); }

  failure add_region(const std::string& name, opener open);
  failure start(replica_storage& log, const std::string& data);
  void stop();

  /// The last work of the applier has failed.
  bool is_failing() const { return is_failing_; }
  /// As `record_store::read_age`. It does not wait for the disk.
  boot_time read_age() const;

private:
  failure open_if_ready();
  std::set<region_id> region_ids() const;
  void measure(const storage::log_applier& applier);
  void run(replica_storage& log, const std::future<void>& stopped);

  const map_mirror& map_;
  metrics::gauge& disk_bytes_;
  metrics::gauge& lost_;
  metrics::counter& io_errors_;
  metrics::counter& write_stalls_;
  std::atomic<bool> is_failing_{false};
  std::shared_ptr<storage::record_store> records_; // constant once it is open
  std::atomic<bool> is_open_{false};
  std::promise<void> stop_;
  mutable std::mutex mutex_; // guards the rest
  std::set<std::string> regions_;
  opener open_;
  replica_storage* log_ = nullptr;
  std::string directory_;
  std::thread thread_;
};

} // namespace troupe
