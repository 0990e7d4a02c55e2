#include <troupe/runtime/node/checks/damage_watch.hpp>

#include <algorithm>
#include <utility>

#include <troupe/cluster/text.hpp>
#include <troupe/runtime/logger.hpp>
#include <troupe/runtime/support/boot_clock.hpp>
#include <troupe/runtime/support/disk_space.hpp>

namespace troupe {

damage_watch::damage_watch(metrics::registry& metrics,
                           health::condition_table& table)
    : table_(table),
      remains_(metrics.level(
          "troupe_durable_log_damaged",
          "1 while an unrepaired corrupt file would prevent a restart.")),
      age_(metrics.level(
          "troupe_damage_age_seconds",
          "Time since a corrupt file was last found, also before a restart; "
          "-1 if none was.")),
      found_(metrics.count(
          "troupe_damaged_files_total",
          "Corrupt log and entity store files found on this node.")),
      checks_(metrics.count(
          "troupe_file_checks_total",
          "Completed corruption scans of the logs and the entity store.")) {
  age_.set(-1);
}

void damage_watch::start(std::string node, std::string directory,
                         disk_writer& disk, regions_file_writer regions,
                         std::chrono::milliseconds checks_every) {
  std::lock_guard guard{mutex_};
  node_ = std::move(node);
  directory_ = std::move(directory);
  if (auto note = disk::damage_note::load(directory_)) {
    auto age_ms = std::max(wall_ms(), note->time_ms) - note->time_ms;
    last_ = {boot_now() - std::chrono::milliseconds(age_ms), note->why};
  }
  checks_every_ = checks_every;
  check_at_ = boot_now() + checks_every_; // the start has read all
  disk_ = &disk;
  regions_.emplace(std::move(regions));
  watch_.emplace(std::chrono::seconds{1});
  watch_->add([this] {
    scrub_some();
    maintain();
  });
}

void damage_watch::stop() {
  if (!watch_)
    return;
  watch_.reset();
  maintain();
  std::lock_guard guard{mutex_};
  disk_ = nullptr;
}

std::string damage_watch::unrepaired() const {
  std::lock_guard guard{mutex_};
  for (auto& one : logs_)
    if (one.remains)
      return one.why;
  return {};
}

void damage_watch::scrub_some() {
  constexpr boot_time reads_for = std::chrono::milliseconds{100};
  auto now = boot_now();
  auto is_scrubbing = [this] {
    return next_file_ > 0 || (next_table_ > 0 && disk_->logged().applier());
  };
  bool begins = !is_scrubbing() && now >= check_at_;
  if (begins) {
    check_at_ = now + checks_every_;
    next_file_ = 1;
    next_table_ = storage::ordered_store::scrub_start;
  }
  disk_->request_map_check(begins);
  while (is_scrubbing() && boot_now() < now + reads_for) {
    if (next_file_ > 0)
      next_file_ = disk_->logged().check(next_file_);
    else if (!scrub_store())
      return;
    if (!is_scrubbing())
      checks_.inc();
  }
}

// The applier repairs damage. Any error ends the pass, and brings on the next.
bool damage_watch::scrub_store() try {
  next_table_ = disk_->logged().applier()->records().store().scrub(next_table_);
  return true;
} catch (const storage::storage_error& error) {
  logger().warn("{}: the scrub has stopped: {}", node_, error.what());
  next_table_ = 0;
  check_at_ = std::min(check_at_, boot_now() + std::chrono::minutes{10});
  return false;
}

void damage_watch::maintain() {
  regions_->update();
  disk_->logged().check_files();
  check();
  std::unique_lock guard{mutex_};
  auto note = std::exchange(unsaved_, std::nullopt);
  guard.unlock();
  if (!note || note->store(directory_))
    return;
  guard.lock();
  unsaved_ = unsaved_.value_or(*note);
}

// A repair may end before any check sees it, so the log gets the event too.
void damage_watch::update(disk::damage_report& known, disk::damage_report now) {
  if (now.found > known.found) {
    found_.inc(now.found - known.found);
    last_ = {boot_now(), now.why};
    unsaved_ = {wall_ms(), now.why};
    logger().error("{}: a file was damaged or deleted: {}", node_, now.why);
  }
  known = std::move(now);
}

void damage_watch::check() {
  std::lock_guard guard{mutex_};
  if (!disk_)
    return;
  update(logs_[0], disk_->logged().damage());
  update(logs_[1], disk_->map_damage());
  remains_.set(logs_[0].remains || logs_[1].remains ? 1 : 0);
  if (auto* applier = disk_->logged().applier()) {
    auto lost = applier->lost().size(); // first, so that its damage is counted
    update(store_, applier->damage());
    store_.partitions = lost;
    if (store_.found == 0 && last_) // a repair continues after a restart
      store_.why = last_->second;
  }
  if (last_)
    age_.set(std::chrono::duration<double>{boot_now() - last_->first}.count());
  table_.set("node storage", findings());
}

health::problems damage_watch::findings() const {
  using namespace health;
  problems found;
  auto reserve = disk_->logged().is_full() ? disk_space::enough_bytes : 0;
  for (auto& log : logs_)
    if (auto bytes = std::max(log.needs_free, reserve);
        log.remains && bytes > 0)
      add<repair_needs_space>(found, node_, log.why, (bytes >> 20) + 1);
    else if (log.partitions > 0)
      add<replicas_unreadable>(found, node_, log.partitions, log.why);
    else if (log.remains)
      add<log_damaged>(found, node_, log.why);
  if (store_.remains)
    add<store_repairing>(found, node_, store_.why);
  if (found.empty() && last_
      && boot_now() - last_->first < std::chrono::days{1})
    add<damage_repaired>(found, node_, last_->second);
  if (auto* applier = disk_->logged().applier();
      applier && applier->records().is_stalled(boot_now())) {
    auto error = applier->error();
    add<store_stalled>(found, node_,
                       error.empty() ? "the store cannot keep up" : error,
                       directory_);
  }
  if (store_.partitions > 0)
    add<store_incomplete>(found, node_, store_.partitions);
  return found;
}

} // namespace troupe
