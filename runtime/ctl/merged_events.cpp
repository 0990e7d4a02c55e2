#include <troupe/runtime/ctl/merged_events.hpp>

#include <algorithm>
#include <filesystem>
#include <iostream>
#include <utility>

#include <troupe/cluster/keep/remnant.hpp>
#include <troupe/runtime/ctl/disk_refusals.hpp>

namespace troupe::ctl {

namespace {

// Null: it is damaged.
std::unique_ptr<disk::event_log> open(const disk::directory_lock& lock,
                                      const disk::identity& who) {
  auto out = disk::event_log::open(lock, who, false);
  if (out
      || (out.error().code != disk::errc::corrupt
          && out.error().code != disk::errc::io))
    return take(std::move(out));
  std::cout << out.error().cause() << ". What can be read of it is used.\n";
  return nullptr;
}

void give(partition_key key, const disk::event_log& from,
          const keep::outline& more, disk::event_log& to,
          const keep::outline& has) {
  auto ends = has.ends();
  std::string gone;
  if (more.common(ends) < has.state_number()) { // no row cuts into a state
    ends.clear();
    if (more.state_number() == 0)
      keep::write({keep::row::kind::gone, key, has.last().epoch}, gone);
  }
  for (auto& part : take(from.rows_behind(key, ends, more.last().number)))
    check(to.append(std::exchange(gone, {}) + part));
}

} // namespace

merged_events::merged_events(const disk::directory_lock& lock,
                             const disk::identity& who, const node_logs& logs,
                             const std::string& aside, const shard_map& map)
    : map_(map), log_(open(lock, who)), is_new_(!log_) {
  if (is_new_) {
    const auto& own = salvage(lock.directory(), who);
    check(disk::make_directory(lock.fs(), aside));
    log_ =
        take(disk::event_log::open(lock.fs(), aside + "/events",
                                   disk::event_log::settings_of(who, false)));
    take_newer(own);
  }
  add_replaced(logs, who);
}

std::size_t merged_events::add(const other_disk& other) {
  auto sound = open(other.lock(), other.who());
  add_replaced({other.lock(), other.who()}, other.who());
  return take_newer(sound ? *sound
                          : salvage(other.lock().directory(), other.who()));
}

const disk::event_log& merged_events::salvage(const std::string& directory,
                                              const disk::identity& who) {
  remains_.push_back(
      {who.node, take(disk::event_remains::read(
                     disk::posix_file_system(), directory + "/events",
                     disk::event_log::settings_of(who, false)))});
  return remains_.back().events.log();
}

// The log that an earlier run has made of a damaged one looks sound.
void merged_events::add_replaced(const node_logs& logs,
                                 const disk::identity& who) {
  for (const auto& before : logs.since_start())
    if (std::filesystem::exists(before + "/events"))
      salvage(before, who);
}

std::size_t merged_events::take_newer(const disk::event_log& from) {
  std::size_t out = 0;
  for (auto key : from.partitions()) {
    if (map_.is_deleted(key.region))
      continue;
    auto has = log_->names(key);
    auto more = from.names(key);
    auto theirs = keep::remnant::of(more);
    if (theirs.last != has.last() && theirs.is_better(keep::remnant::of(has))) {
      give(key, from, more, *log_, has);
      ++out;
    }
    // No row says so of the last one, and the next disk is judged by it.
    if (auto kept = theirs.kept; kept.number > log_->names(key).kept()) {
      std::string row;
      keep::write({keep::row::kind::kept, key, kept.epoch, kept.number}, row);
      check(log_->append(row));
    }
  }
  return out;
}

void merged_events::close_holes() {
  for (bool again = true; std::exchange(again, false);)
    for (const auto& one : remains_)
      again = take(one.events.extend(*log_)) || again;
}

std::set<node_id> merged_events::damaged() const {
  std::set<node_id> out;
  for (const auto& one : remains_)
    if (one.events.ends().any_hole())
      out.insert(one.of);
  return out;
}

bool merged_events::may_lack(node_id node, partition_key key) const {
  return std::ranges::any_of(remains_, [&](auto& one) {
    return one.of == node && one.events.ends().may_lack(key, log_->names(key));
  });
}

} // namespace troupe::ctl
