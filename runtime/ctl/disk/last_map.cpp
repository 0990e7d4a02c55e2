#include <troupe/runtime/ctl/disk/last_map.hpp>

#include <algorithm>

#include <troupe/cluster/map/codec.hpp>
#include <troupe/cluster/map/region_list.hpp>
#include <troupe/cluster/raft/configuration_changer.hpp>
#include <troupe/runtime/ctl/output/disk_refusals.hpp>
#include <troupe/runtime/log/regions_file.hpp>
#include <troupe/runtime/support/boot_clock.hpp>

namespace troupe::ctl {

namespace {

[[noreturn]] void unreadable(const std::string& what) {
  throw failure{exit_code::refused, what + " cannot be read by this release",
                "use the nodes' own release of troupectl"};
}

// Applies all entries on the disk, because even those not known to be committed
// may have been acknowledged.
shard_map newest_map(const disk::opened_store& opened) {
  auto reader = take(opened.store->open_snapshot());
  auto bytes = take(reader.read_all());
  shard_map map;
  proto::MapSnapshot snapshot;
  if (!snapshot.ParseFromString(bytes) || !map.restore(snapshot))
    unreadable("the map's snapshot");
  auto members = opened.state.snapshot.conf;
  for (auto& one : opened.state.log) {
    // A membership change frees node ids, which later entries may reuse.
    if (auto* change = std::get_if<raft::configuration_change>(&one.body)) {
      members = raft::changed(members, *change).value_or(members);
      (void)map.apply_members(one.index, members);
    }
    auto* command = std::get_if<raft::payload>(&one.body);
    if (!command || one.index <= map.version())
      continue;
    proto::MapEntry entry;
    if (!entry.ParseFromString(**command) || !unknown_part(entry).empty())
      unreadable("entry " + std::to_string(one.index.value));
    (void)map.apply(one.index, entry);
  }
  return map;
}

bool knows_more(const proto::MapSnapshot& list, const shard_map& than) {
  return list.index() > than.version().value
         && std::any_of(
             list.regions().begin(), list.regions().end(), [&](auto& one) {
               auto* known = than.region(region_id{one.id()});
               bool has_split =
                   known && known->settings.entities
                   && one.settings().partitions() > known->settings.partitions;
               return (has_split || one.id() >= than.next_region().value)
                      && one.settings().durability() != 0;
             });
}

node_record record_of(const disk::identity& who) {
  node_record out;
  out.id = who.node;
  out.uuid = {who.node_uuid.begin(), who.node_uuid.end()};
  out.name = who.name;
  out.incarnation = who.self;
  return out;
}

} // namespace

last_map::last_map(const disk::directory_lock& lock, const disk::identity& who,
                   const node_logs& logs,
                   const std::list<offline_disk>& others) {
  auto list = disk::load_regions(lock, who);
  for (const auto& one : others)
    if (auto theirs = disk::load_regions(one.lock(), who);
        theirs && (!list || theirs->index() > list->index()))
      list = std::move(theirs);
  if (auto opened = logs.open_last()) {
    map = newest_map(*opened);
    end = end_of(*opened);
    term = opened->state.hard.term;
    if (!list || !knows_more(*list, map))
      return;
    why_lost =
        lock.directory() + ": its shard map log is older than a durable region";
  } else if (list && is_damage(opened.error())) {
    why_lost = opened.error().cause();
  } else {
    refuse(opened.error());
  }
  auto made = map_of_regions(std::move(*list), record_of(who));
  if (!made)
    unreadable("the list of regions");
  map = std::move(*made);
}

log_index last_map::index_above(const disk::event_log& events) const {
  auto known = std::max(end.second, map.version()).value;
  for (auto key : events.partitions())
    known = std::max(known, events.last(key).epoch.value);
  return log_index{std::max(known + 1'000'000, since_2025_ms())};
}

} // namespace troupe::ctl
