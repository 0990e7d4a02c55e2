#include <troupe/runtime/node/disk/store_driver.hpp>

#include <troupe/actors/scheduling/thread_name.hpp>
#include <troupe/runtime/support/boot_clock.hpp>

namespace troupe {

store_driver::store_driver(const map_mirror& map, metrics::registry& metrics)
    : map_(map),
      disk_bytes_(metrics.level(
          "troupe_entity_store_bytes",
          "Size of the entity store's files, including replicas.")),
      lost_(metrics.level(
          "troupe_entity_store_lost_partitions",
          "Partitions that a damaged entity store has not restored yet.")),
      io_errors_(metrics.count("troupe_entity_store_errors_total",
                               "I/O errors of the entity store.")),
      write_stalls_(metrics.count(
          "troupe_entity_store_stalls_total",
          "Times that RocksDB slowed or stopped writes to catch up.")) {
}

failure store_driver::add_region(const std::string& name, opener open) {
  std::lock_guard guard{mutex_};
  regions_.insert(name);
  open_ = std::move(open);
  return open_if_ready();
}

failure store_driver::start(replica_storage& log, const std::string& data) {
  std::lock_guard guard{mutex_};
  log_ = &log;
  directory_ = data + "/entities";
  return open_if_ready();
}

failure store_driver::open_if_ready() try {
  if (!log_ || !open_ || thread_.joinable())
    return {};
  records_ = open_(directory_);
  log_->attach(records_, {boot_now, [this] { return region_ids(); }});
  is_open_ = true;
  thread_ = std::thread{
      [this, log = log_, stopped = stop_.get_future()] { run(*log, stopped); }};
  return {};
} catch (const storage::storage_error& error) {
  return {errc::data_directory, error.what(),
          "check the disk, its free space, the folder's permissions and ulimit "
          "-n, and "
          "use the build that wrote the store; if other nodes have replicas, "
          "you can instead move "
              + directory_ + " away"};
}

boot_time store_driver::read_age() const {
  return is_open_ ? records_->read_age() : boot_time{};
}

void store_driver::stop() {
  std::unique_lock guard{mutex_};
  log_ = nullptr;
  auto thread = std::move(thread_);
  guard.unlock();
  if (thread.joinable()) {
    stop_.set_value();
    thread.join();
  }
}

std::set<region_id> store_driver::region_ids() const {
  std::set<region_id> ids;
  std::lock_guard guard{mutex_};
  for (auto& name : regions_)
    if (auto region = map_.find(name))
      ids.insert(region->id);
  return ids;
}

void store_driver::measure(const storage::log_applier& applier) {
  auto now = applier.records().store().statistics();
  disk_bytes_.set(static_cast<double>(now.disk_bytes));
  lost_.set(static_cast<double>(applier.lost().size()));
  io_errors_.inc(now.io_errors - io_errors_.value());
  write_stalls_.inc(now.write_stalls - write_stalls_.value());
  is_failing_ = !applier.error().empty();
}

void store_driver::run(replica_storage& log, const std::future<void>& stopped) {
  name_thread("troupe.store");
  constexpr std::chrono::milliseconds period{100};
  while (stopped.wait_for(period) == std::future_status::timeout) {
    log.tick_store();
    measure(*log.applier());
  }
}

} // namespace troupe
