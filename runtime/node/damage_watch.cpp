#include <troupe/runtime/node/damage_watch.hpp>

#include <algorithm>
#include <utility>

#include <troupe/cluster/text.hpp>
#include <troupe/runtime/boot_clock.hpp>
#include <troupe/runtime/logger.hpp>
#include <troupe/runtime/node/room_watch.hpp>

namespace troupe {

damage_watch::damage_watch(metrics::registry& metrics)
    : remains_(metrics.level(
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
                         disk_writer& disk, region_notes notes,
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
  notes_.emplace(std::move(notes));
  watch_.emplace(std::chrono::seconds{1});
  watch_->add([this] {
    read_some();
    look();
  });
}

void damage_watch::stop() {
  if (!watch_)
    return;
  watch_.reset();
  look();
}

std::string damage_watch::unmended() const {
  std::lock_guard guard{mutex_};
  for (auto& one : logs_)
    if (one.remains)
      return one.why;
  return {};
}

void damage_watch::read_some() {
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
  disk_->look_at_map(begins);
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

void damage_watch::look() {
  notes_->look();
  disk_->logged().look_at_files();
  std::array reports{disk_->logged().damage(), disk_->map_damage()};
  if (disk_->logged().is_full())
    for (auto& one : reports)
      one.needs_free = std::max(one.needs_free, room_watch::enough_bytes);
  std::unique_lock guard{mutex_};
  for (std::size_t i = 0; i < logs_.size(); ++i)
    tell(i, std::move(reports[i]));
  remains_.set(remains() ? 1 : 0);
  look_at_store();
  if (last_)
    age_.set(std::chrono::duration<double>{boot_now() - last_->first}.count());
  guard.unlock();
  if (unsaved_ && unsaved_->store(directory_))
    unsaved_.reset();
}

void damage_watch::remember(std::uint64_t count, const std::string& why) {
  if (count == 0)
    return;
  found_.inc(count);
  last_ = {boot_now(), why};
  unsaved_ = {wall_ms(), why};
}

void damage_watch::look_at_store() {
  auto* applier = disk_->logged().applier();
  if (!applier)
    return;
  auto known = std::exchange(store_, applier->damage());
  remember(store_.found - known.found, store_.why);
  if (store_.found == 0 && last_) // a repair continues after a restart
    store_.why = last_->second;
  bool is_new =
      store_.found > known.found || (store_.remains && !known.remains);
  if (is_new)
    logger().error("{}: repairing the entity store, which was damaged or "
                   "deleted: {}",
                   node_, store_.why);
  if ((is_new || known.remains) && !store_.remains)
    logger().info("{}: the entity store is repaired", node_);
}

void damage_watch::tell(std::size_t log, disk::damage_report now) {
  auto& known = logs_[log];
  remember(now.found - known.found, now.why);
  bool is_new = now.found > known.found && !known.remains;
  if (is_new)
    logger().error("{}: still running and repairing a corrupt file; it cannot "
                   "restart until that is done: {}",
                   node_, now.why);
  if ((is_new || known.remains) && !now.remains)
    logger().info("{}: its log of {} is repaired", node_,
                  log == 0 ? "events" : "the map");
  known = std::move(now);
}

std::vector<http::problem> damage_watch::problems() const {
  std::vector<http::problem> out;
  std::lock_guard guard{mutex_};
  for (auto& one : logs_)
    if (one.remains && one.needs_free > 0)
      out.push_back(
          {true,
           node_ + " has no disk space for a repair, and cannot restart: "
               + one.why,
           "do not stop it; make sure that its disk has "
               + std::to_string((one.needs_free >> 20U) + 1)
               + " MiB free or more"});
    else if (one.partitions > 0)
      out.push_back(
          {true,
           node_ + " cannot read " + std::to_string(one.partitions)
               + " of its replicas of durable partitions, and cannot restart: "
               + one.why,
           "do not stop any node: it restores them from other replicas or from "
           "its actors; if this persists, check that all nodes are running "
           "this release and that its disk has free space"});
    else if (one.remains)
      out.push_back({false, node_ + " cannot restart yet: " + one.why,
                     "keep it running: it rewrites the data of that file if "
                     "the disk has free space"});
  if (store_.remains)
    out.push_back({false,
                   node_ + " is repairing its entity store: " + store_.why,
                   "keep the other nodes running, and check the disk; the "
                   "repair needs as much free space as the store occupies"});
  if (out.empty() && last_
      && boot_now() - last_->first < std::chrono::hours{24})
    out.push_back(
        {false,
         node_
             + " has repaired corruption within the last day: " + last_->second,
         "check for a failing disk, or a program that modifies its files",
         true});
  return out;
}

} // namespace troupe
