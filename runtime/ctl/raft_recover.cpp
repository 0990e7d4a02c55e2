#include <troupe/runtime/ctl/raft_recover.hpp>

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <list>
#include <memory>
#include <set>

#include <troupe/cluster/map/codec.hpp>
#include <troupe/cluster/map/survivor.hpp>
#include <troupe/cluster/text.hpp>
#include <troupe/runtime/boot_clock.hpp>
#include <troupe/runtime/ctl/disk_refusals.hpp>
#include <troupe/runtime/ctl/other_disk.hpp>
#include <troupe/runtime/group/survivor.hpp>
#include <troupe/runtime/log/first_snapshot.hpp>
#include <troupe/runtime/log/identity_file.hpp>

namespace troupe::ctl {

namespace {

namespace fs = std::filesystem;

disk::store_settings settings_for(const disk::identity& who) {
  disk::store_settings out;
  out.cluster = who.cluster;
  out.node = who.node;
  out.self = who.self;
  out.background = false;
  return out;
}

[[noreturn]] void unreadable(const std::string& what) {
  throw failure{exit_code::refused, what + " cannot be read by this release",
                "use the nodes' own release of troupectl"};
}

// With all entries that the disk has: those that were not known to hold may
// have been acknowledged all the same.
shard_map newest_map(const disk::opened_store& opened) {
  auto reader = take(opened.store->open_snapshot());
  auto bytes = take(reader.read_all());
  shard_map map;
  proto::MapSnapshot snapshot;
  if (!snapshot.ParseFromString(bytes) || !map.restore(snapshot))
    unreadable("the map's snapshot");
  for (auto& one : opened.state.log) {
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

std::pair<raft::term, log_index> end_of(const disk::opened_store& opened) {
  auto& all = opened.state;
  return all.log.empty() ? std::pair{all.snapshot.term, all.snapshot.index}
                         : std::pair{all.log.back().term, all.log.back().index};
}

// Greater than every epoch that the lost nodes may have given.
log_index index_above(const disk::opened_store& opened) {
  return log_index{
      std::max(end_of(opened).second.value + 1'000'000, since_2025_ms())};
}

// A data directory of its own within the other one, until it is whole.
struct new_directory {
  new_directory(const fs::path& aside, disk::identity who)
      : lock(take(disk::directory_lock::acquire(disk::posix_file_system(),
                                                aside.string()))) {
    check(disk::identity_file{lock}.store(who));
    log = take(disk::raft_store::open(lock, settings_for(who), who)).store;
  }

  disk::directory_lock lock;
  std::unique_ptr<disk::raft_store> log;
};

template <class Pred>
std::size_t count_partitions(const shard_map& map, Pred pred) {
  std::size_t out = 0;
  for (auto& [id, region] : map.regions())
    out += static_cast<std::size_t>(std::count_if(
        region.partitions.begin(), region.partitions.end(), pred));
  return out;
}

// Only the newest map knows who kept a partition last.
std::list<other_disk> open_others(const std::vector<std::string>& directories,
                                  const disk::identity& who,
                                  const disk::opened_store& last) {
  std::list<other_disk> out;
  for (auto& directory : directories) {
    auto& one = out.emplace_back(directory);
    auto& cluster = one.who().cluster;
    if (cluster != who.cluster && cluster != who.events_cluster())
      throw failure{exit_code::refused,
                    directory + " belongs to another cluster",
                    "name that of another node of the same one"};
    auto settings = settings_for(one.who());
    settings.reserve_bytes = 0;
    if (cluster == who.cluster
        && end_of(take(disk::raft_store::open(one.lock(), settings)))
               > end_of(last))
      throw failure{exit_code::refused, directory + " has a newer log",
                    "recover that one, and name this one behind --with"};
  }
  return out;
}

// Not those whose ids others have by now.
std::set<node_id> ids_of(const std::list<other_disk>& others,
                         const shard_map& map) {
  std::set<node_id> out;
  for (auto& one : others) {
    auto& uuid = one.who().node_uuid;
    if (auto* node = map.node(one.who().node);
        node && node->uuid == std::string{uuid.begin(), uuid.end()})
      out.insert(node->id);
  }
  return out;
}

// Of durable partitions that wait for other disks than these. Empty: none does.
std::string warning_of(const shard_map& map, const std::set<node_id>& disks) {
  std::set<std::string> names;
  auto count = count_partitions(map, [&](const assignment& a) {
    if (!a.keepers || is_whole_on(a, disks))
      return false;
    for (auto id : a.keepers->nodes)
      names.insert(map.name_of(id));
    return true;
  });
  if (count == 0)
    return {};
  return std::to_string(count)
         + " durable partitions are whole on other disks only: "
         + list_of({names.begin(), names.end()})
         + ". If one of these is left, do not empty it: run this again with "
           "--with ITS_DIRECTORY. They go on from that copy once the loss is "
           "accepted for each.\n";
}

struct recovered_disk {
  std::string has;
  std::string lacks = {};
};

recovered_disk recover_node(const disk::opened_store& last,
                            const disk::identity& next,
                            const std::list<other_disk>& others,
                            new_directory& to) {
  auto newest = newest_map(last);
  auto disks = ids_of(others, newest);
  disks.insert(next.node);
  auto map = survivor_map(newest, next.node,
                          std::string{next.cluster.begin(), next.cluster.end()},
                          index_above(last), disks);
  proto::MapSnapshot snapshot;
  map.save(snapshot);
  raft::snapshot_meta meta{map.version(),
                           raft::term{last.state.hard.term.value + 1},
                           {{next.node}, {}, {}, {}}};
  check(disk::install_first_snapshot(*to.log, meta,
                                     snapshot.SerializeAsString()));
  auto saved =
      count_partitions(map, [](auto& a) { return a.awaits_restart(); });
  auto kept =
      count_partitions(newest, [&](auto& a) { return is_whole_on(a, disks); });
  auto* self = newest.node(next.node);
  std::string left = self && self->liveness == liveness::left
                         ? "It had left its cluster: what others did after "
                           "that is not on this disk.\n"
                         : "";
  return {"from the map at " + std::to_string(newest.version().value)
              + ", with the saved states of " + std::to_string(saved)
              + " partitions and the events of " + std::to_string(kept),
          left + warning_of(newest, disks)};
}

recovered_disk recover_member(const disk::opened_store& last,
                              const disk::identity& next, new_directory& to) {
  check(raft::begin_alone(last, next.node, *to.log, to.lock.fs(),
                          to.lock.directory()));
  return {"with all commands up to entry "
          + std::to_string(end_of(last).second.value)};
}

} // namespace

void recover(const std::string& directory,
             const std::vector<std::string>& others) {
  if (!fs::exists(fs::path{directory} / "identity"))
    throw failure{exit_code::refused, directory + " is no data directory",
                  "name that of a node, or of a member of a group"};
  auto lock =
      take(disk::directory_lock::acquire(disk::posix_file_system(), directory));
  auto who = take(disk::identity_file{lock}.load()).value();
  bool of_group = who.founding.starts_with("group");
  if (!who.has_log)
    throw failure{exit_code::refused, directory + " was never in a cluster",
                  "name the directory of a node that was"};
  if (of_group && !others.empty())
    throw failure{exit_code::usage, "a member of a group has all by itself",
                  "leave out --with"};
  fs::path root{directory}, aside = root / "recovering";
  fs::remove_all(aside); // of a try that did not come to its end
  auto next = who;
  next.cluster = disk::random_uuid();
  if (!of_group) // which has no log of events
    next.events_of = who.events_cluster();
  next.founding = of_group ? "group" : "";
  next.has_log = false;
  recovered_disk told;
  {
    auto last = take(disk::raft_store::open(lock, settings_for(who)));
    auto disks = open_others(others, who, last);
    if (!disks.empty()) {
      auto events = take(disk::event_log::open(lock, who, false));
      for (auto& one : disks)
        std::printf("%s had more of %zu partitions.\n", one.who().name.c_str(),
                    one.give_newer(*events));
    }
    new_directory to{aside, next};
    told = of_group ? recover_member(last, next, to)
                    : recover_node(last, next, disks, to);
  }
  auto before = root / ("before-recovery-" + std::to_string(wall_ms()));
  fs::create_directory(before);
  fs::copy_file(root / "identity", before / "identity");
  fs::rename(root / "raft", before / "raft");
  fs::rename(aside / "raft", root / "raft");
  fs::rename(aside / "identity", root / "identity");
  check(disk::sync_directory(lock.fs(), directory));
  fs::remove_all(aside);
  std::printf(
      "%s goes on alone, %s.\n"
      "Start it as before. The others %s with empty data directories; "
      "with their old ones they are refused, or go on as a second whole.\n"
      "What it had before is in %s.\n%s",
      who.name.empty() ? directory.c_str() : who.name.c_str(), told.has.c_str(),
      of_group ? "ask it to let them in (group_options::join)" : "join it",
      before.c_str(), told.lacks.c_str());
}

} // namespace troupe::ctl
