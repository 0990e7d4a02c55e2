#include <troupe/runtime/ctl/disk/merged_events.hpp>

#include <algorithm>
#include <filesystem>
#include <iostream>
#include <utility>

#include <troupe/cluster/replication/leftover_replica.hpp>
#include <troupe/runtime/ctl/disk/merged_stores.hpp>
#include <troupe/runtime/ctl/output/disk_refusals.hpp>

namespace troupe::ctl {

namespace {

// Returns null if the log is damaged.
std::unique_ptr<disk::event_log> open(const disk::directory_lock& lock,
                                      const disk::identity& who) {
  auto out = disk::event_log::open(lock, who, false);
  if (out || !is_damage(out.error()))
    return take(std::move(out));
  std::cout << out.error().cause() << ". Its readable part is used.\n";
  return nullptr;
}

void copy_missing(partition_key key, const disk::event_log& from,
                  const replication::log_summary& source, disk::event_log& to,
                  const replication::log_summary& target) {
  auto ends = target.epoch_ends();
  std::string gone;
  // A truncation cannot reach into a snapshot.
  if (source.common_index(ends) < target.snapshot_index()) {
    ends.clear();
    if (source.snapshot_index() == 0)
      replication::write(
          {replication::log_record::kind::erase, key, target.last().epoch},
          gone);
  }
  for (auto& part : take(from.missing_records(key, ends, source.last().index)))
    check(to.append(std::exchange(gone, {}) + part));
}

} // namespace

merged_events::merged_events(const disk::directory_lock& lock,
                             const disk::identity& who, const node_logs& logs,
                             const std::string& aside, const shard_map& map)
    : map_(map),
      log_(open(lock, who)),
      is_new_(!log_),
      directories_{lock.directory()} {
  if (is_new_) {
    const auto& own = salvage(lock.directory(), who, who.node);
    check(disk::make_directory(lock.fs(), aside));
    log_ =
        take(disk::event_log::open(lock.fs(), aside + "/events",
                                   disk::event_log::settings_of(who, false)));
    take_newer(own);
  } else {
    note_ends(who.node, *log_);
  }
  add_replaced(logs, who, who.node);
}

std::size_t merged_events::add(const offline_disk& other) {
  const auto& who = other.who();
  directories_.push_back(other.lock().directory());
  auto intact = open(other.lock(), who);
  // The id of a replaced node is reused.
  bool is_taken =
      map_.node(who.node) != nullptr && node_of(other, map_) == nullptr;
  auto node = is_taken ? node_id{} : who.node;
  add_replaced({other.lock(), who}, who, node);
  if (!intact)
    return take_newer(salvage(other.lock().directory(), who, node));
  check_store(*intact, other.lock().directory());
  note_ends(node, *intact);
  return take_newer(*intact);
}

const disk::event_log& merged_events::salvage(const std::string& directory,
                                              const disk::identity& who,
                                              node_id node) {
  salvaged_.push_back(
      {node, take(disk::salvaged_log::read(
                 disk::posix_file_system(), directory + "/events",
                 disk::event_log::settings_of(who, false)))});
  return salvaged_.back().events.log();
}

void merged_events::note_ends(node_id node, const disk::event_log& intact) {
  auto& ends = intact_ends_[node];
  for (auto key : intact.partitions())
    ends[key] = std::max(ends[key], intact.last(key));
}

// A log that an earlier recovery rebuilt looks intact, so read the damaged
// original too. If the original was deleted, all of it counts as a hole.
void merged_events::add_replaced(const node_logs& logs,
                                 const disk::identity& who, node_id node) {
  bool is_missing =
      !logs.since_start().empty() && !logs.disks().contains(who.node);
  for (const auto& one : logs.earlier()) {
    const auto& before = one.lock().directory();
    if (!std::filesystem::exists(before + "/events"))
      continue;
    bool counts = logs.since_start().contains(&one);
    salvage(before, who, counts ? node : node_id{});
    is_missing = is_missing && !counts;
  }
  if (is_missing)
    salvage((*logs.since_start().begin())->lock().directory(), who, node);
}

std::size_t merged_events::take_newer(const disk::event_log& from) {
  std::size_t out = 0;
  for (auto key : from.partitions()) {
    if (map_.is_deleted(key.region))
      continue;
    auto target = log_->summary_of(key);
    auto source = from.summary_of(key);
    auto theirs = replication::leftover_replica::of(source);
    if (theirs.last != target.last()
        && theirs.is_better(replication::leftover_replica::of(target))) {
      copy_missing(key, from, source, *log_, target);
      ++out;
    }
    // No entry carries the last commit, and the next disk is compared with it.
    if (auto committed = theirs.committed;
        committed.index > log_->summary_of(key).committed()) {
      std::string record;
      replication::write({replication::log_record::kind::commit, key,
                          committed.epoch, committed.index},
                         record);
      check(log_->append(record));
    }
  }
  return out;
}

void merged_events::close_holes() {
  merge_stores(*log_, directories_, map_);
  for (bool again = true; std::exchange(again, false);)
    for (const auto& one : salvaged_)
      again = take(one.events.extend(*log_)) || again;
}

std::set<node_id> merged_events::damaged() const {
  std::set<node_id> out;
  for (const auto& one : salvaged_)
    if (one.events.ends().any_hole())
      out.insert(one.node);
  return out;
}

// A log may look intact although it was emptied, truncated, or removed from the
// replica set unnoticed. Such a log must not override a damaged one.
bool merged_events::may_lack(node_id node, partition_key key) const {
  auto summary = log_->summary_of(key);
  if (auto intact = intact_ends_.find(node); intact != intact_ends_.end()) {
    auto end = intact->second.find(key);
    if (end == intact->second.end()
        || (!salvaged_.empty()
            && end->second
                   < replication::leftover_replica::of(summary).committed))
      return true;
  }
  return std::ranges::any_of(salvaged_, [&](auto& one) {
    const auto& ends = one.events.ends();
    return ends.goes_beyond(key, summary.last())
           || (one.node == node && ends.may_lack(key, summary));
  });
}

bool merged_events::all_may_lack(partition_key key) const {
  auto lacks = [&](node_id node) { return !node || may_lack(node, key); };
  return std::ranges::all_of(intact_ends_, lacks,
                             [](auto& one) { return one.first; })
         && std::ranges::all_of(salvaged_, lacks, &salvaged::node);
}

} // namespace troupe::ctl
