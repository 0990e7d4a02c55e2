#include <troupe/runtime/ctl/disk/raft_recover.hpp>

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <list>
#include <map>
#include <memory>
#include <set>

#include <troupe/cluster/map/survivor.hpp>
#include <troupe/cluster/text.hpp>
#include <troupe/runtime/ctl/disk/last_map.hpp>
#include <troupe/runtime/ctl/disk/merged_events.hpp>
#include <troupe/runtime/ctl/disk/node_logs.hpp>
#include <troupe/runtime/ctl/output/disk_refusals.hpp>
#include <troupe/runtime/group/survivor.hpp>
#include <troupe/runtime/log/copy_mark.hpp>
#include <troupe/runtime/log/first_snapshot.hpp>
#include <troupe/runtime/log/identity_file.hpp>

namespace troupe::ctl {

namespace {

namespace fs = std::filesystem;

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

// Partitions that are not durable, by where they have saved their states.
struct saved_states {
  std::size_t here = 0;
  std::size_t elsewhere = 0;
  std::set<std::string> nodes; // of the latter, whose disks were not given
};

// `was`: the map that `next` comes from.
saved_states count_saved(const shard_map& was, const shard_map& next,
                         const disk::partition_state_files& files,
                         const std::set<node_id>& given) {
  saved_states out;
  each_in_memory(next, [&](auto& region, partition_id p, epoch at) {
    auto& a = *was.find({region.id, p});
    auto on = a.stage == stage::pausing ? a.owner : a.source;
    if (at && files.has(region.settings.name, p, at)) {
      ++out.here;
    } else if (awaited_state(a)) {
      ++out.elsewhere;
      if (on && !given.contains(on))
        out.nodes.insert(was.name_of(on));
    }
  });
  return out;
}

std::string warning_of(const saved_states& saved) {
  if (saved.elsewhere == 0)
    return {};
  auto out = std::to_string(saved.elsewhere)
             + " non-durable partitions had stopped, and start empty: their "
               "snapshots are not here.";
  if (!saved.nodes.empty())
    out += " If the disk of "
           + list_of({saved.nodes.begin(), saved.nodes.end()})
           + " still exists, start no node: run this again with --with "
             "ITS_DIRECTORY.";
  return out + "\n";
}

// Durable partitions, by what the log of events has of them.
struct stock {
  std::size_t whole = 0;
  std::size_t behind = 0; // it has an earlier copy
  std::size_t missing = 0;
  std::map<partition_key, epoch> earlier; // they go on from that
  std::set<partition_key> kept;           // these, and the whole ones
  std::set<node_id> replicas;             // of the others
  std::vector<partition_key> not_whole;
};

// `was`: the map that `next` comes from.
stock take_stock(const shard_map& was, const shard_map& next,
                 const disk::event_log& events, bool accept_loss) {
  stock out;
  auto look_at = [&](partition_key key) {
    auto& a = *next.find(key);
    auto has = events.last(key).epoch;
    bool is_news = has && !a.epoch; // to a map that has lost its end
    bool is_whole = has >= awaited_state(a) && !is_news;
    if (has && (a.source_epoch || is_news) && (is_whole || accept_loss))
      out.kept.insert(key);
    if (is_whole) {
      out.whole += has ? 1 : 0;
      return;
    }
    ++(has ? out.behind : out.missing);
    out.not_whole.push_back(key);
    if (has && accept_loss)
      out.earlier[key] = has;
    else if (is_news) // no disk has that epoch: it waits
      out.earlier[key] = epoch{next.version().value};
    else if (auto& replicas = was.find(key)->replicas)
      out.replicas.insert(replicas->nodes.begin(), replicas->nodes.end());
  };
  for (auto& [id, region] : next.regions())
    if (region.settings.durable())
      for (partition_id p = 0; p < region.partitions.size(); ++p)
        look_at({id, p});
  return out;
}

// "bank: 0-3, 7", a line for each region.
std::string lines_of(const std::vector<partition_key>& all,
                     const shard_map& map) {
  std::string out;
  for (std::size_t i = 0, last = 0; i < all.size(); i = ++last) {
    auto [region, first] = all[i];
    while (last + 1 < all.size()
           && all[last + 1] == partition_key{region, all[last].partition + 1})
      ++last;
    out += i > 0 && all[i - 1].region == region
               ? ", "
               : "\n  " + map.regions().at(region).settings.name + ": ";
    out += std::to_string(first);
    if (last > i)
      out += '-' + std::to_string(all[last].partition);
  }
  return out + '\n';
}

std::string warning_of_unknown(const disk::event_log& events,
                               const shard_map& map) {
  auto count = std::ranges::count_if(events.partitions(), [&](auto key) {
    return !map.find(key) && !map.is_deleted(key.region);
  });
  if (count == 0)
    return {};
  return std::to_string(count)
         + " partitions belong to regions missing from this shard map log, and "
           "are lost. If another disk has a newer log, start no node: recover "
           "that disk.\n";
}

// Empty: no partition waits, and none loses anything.
std::string warning_of(const stock& found,
                       const std::set<std::string>& replicas, bool accept_loss,
                       bool for_damage) {
  auto behind = std::to_string(found.behind);
  std::string out;
  if (accept_loss && found.behind > 0)
    out = behind
          + " durable partitions resume from an older replica: any later "
            "events are lost.\n";
  auto wait = found.missing + (accept_loss ? 0 : found.behind);
  if (wait == 0)
    return out;
  if (for_damage && replicas.empty())
    out += std::to_string(wait)
           + " durable partitions are complete on none of these disks, and "
             "wait.\n";
  else
    out +=
        std::to_string(wait)
        + " durable partitions are complete on other disks only"
        + (replicas.empty()
               ? ""
               : ": " + list_of({replicas.begin(), replicas.end()}))
        + ". If such a disk still exists, do not empty it, and start no node: "
          "run this again with --with ITS_DIRECTORY.\n";
  if (!accept_loss && found.behind > 0)
    out += "With --accept-loss, " + behind
           + " of them resume from an older replica on these disks.\n";
  if (found.missing > 0)
    out += "For " + std::to_string(found.missing)
           + " of them there is no data here"
           + (for_damage
                  ? " that begins with a snapshot or their first event; start "
                    "each empty: troupectl move REGION PARTITION --to NODE "
                    "--empty\n"
                  : ". A node that was drained has deleted its replicas.\n");
  return out;
}

std::string warning_without_map(const stock& found, const merged_events& events,
                                const shard_map& map) {
  std::string out =
      "Without the shard map log, the in-sync replicas are unknown. Durable "
      "partitions resume from the newest readable replicas: they lose nothing "
      "if these are the disks of all nodes and their events are intact. Other "
      "partitions start empty, and all weights are reset to 1.\n";
  std::vector<partition_key> missing;
  std::vector<partition_key> unsure;
  for (auto key : found.not_whole)
    if (!found.kept.contains(key))
      missing.push_back(key);
    else if (events.all_may_lack(key))
      unsure.push_back(key);
  if (!unsure.empty())
    out += "These may lack their newest events:" + lines_of(unsure, map);
  if (!missing.empty())
    out += "These are on none of the disks, and wait for another --with, or "
           "for troupectl move REGION PARTITION --to NODE --empty:"
           + lines_of(missing, map);
  return out + warning_of_unknown(events.log(), map);
}

// A disk does not know what happened after its node had ended: also who was
// away then may have come back.
std::string warning_of_later(const shard_map& last,
                             const std::set<node_id>& disks) {
  std::vector<std::string> names;
  for (auto& [id, node] : last.nodes())
    if (node.is_member() && !disks.contains(id))
      names.push_back(node.name);
  if (names.empty())
    return {};
  return "This disk has no record of what these nodes did after its node "
         "stopped: "
         + list_of(names)
         + ". Events that they committed without it are lost. If such a disk "
           "still exists, do not empty it, and start no node: run this again "
           "with --with ITS_DIRECTORY.\n";
}

struct recovered_disk {
  std::string has;
  std::string lacks = {};
  std::set<node_id> disks = {}; // whose events it has
};

recovered_disk recover_node(const disk::directory_lock& lock,
                            const disk::identity& who,
                            const disk::identity& next, const recovery& wish,
                            const fs::path& aside) {
  recovered_disk out;
  node_logs logs{lock, who};
  const std::list<offline_disk> others{wish.others.begin(), wish.others.end()};
  last_map last{lock, who, logs, others};
  for (auto& one : others)
    if (logs.check(one, [&](log_end end) { return last.is_behind(end); }))
      out.lacks +=
          one.lock().directory()
          + " may have newer data than this node had at its previous recovery. "
            "Partitions that have run since then may lack events stored there, "
            "and will not receive them: keep that directory.\n";
  if (last.is_lost() && !wish.accept_loss)
    throw failure{exit_code::refused, last.why_lost,
                  "pass all other disks to --with; if none has a better shard "
                  "map log, add --accept-loss: durable partitions resume from "
                  "their newest replicas"};
  const auto& newest = last.map;
  merged_events events{lock, who, logs, aside, newest};
  auto& disks = out.disks;
  auto files = take(disk::partition_state_files::open(lock));
  std::set<node_id> given; // if only by a backup
  for (auto& one : others) {
    auto more = events.add(one);
    more += one.copy_saved_states(files, newest);
    std::printf("%s had newer data for %zu partitions.\n",
                one.who().name.c_str(), more);
    auto* node = node_of(one, newest);
    if (!node)
      continue;
    given.insert(node->id);
    if (one.who().self >= node->incarnation)
      disks.insert(node->id);
    else
      std::printf(
          "%s is from before the last start of %s: it may lack events.\n",
          one.lock().directory().c_str(), node->name.c_str());
  }
  if (!others.empty())
    std::printf(
        "Unless all these nodes stopped together, the partitions come from "
        "different moments: "
        "a transfer between two partitions may be lost or doubled, and feeds "
        "may skip or repeat "
        "messages. Only 'troupectl backup' takes one consistent cut.\n");
  events.close_holes();
  if (!events.is_new())
    disks.insert(logs.disks().begin(), logs.disks().end());
  disks.insert(next.node);
  auto index = last.index_above(events.log());
  auto map_with = [&](const stock& found) {
    return survivor_map(
        newest, next.node, {next.cluster.begin(), next.cluster.end()}, index,
        disks, found.earlier, found.kept, [&](node_id node, partition_key key) {
          return last.is_lost() || events.may_lack(node, key);
        });
  };
  auto found = take_stock(newest, map_with({}), events.log(), wish.accept_loss);
  auto map = map_with(found);
  proto::MapSnapshot snapshot;
  map.save(snapshot);
  raft::snapshot_meta meta{map.version(),
                           raft::term{last.term.value + 1},
                           {{next.node}, {}, {}, {}}};
  check(disk::install_first_snapshot(*new_directory{aside, next}.log, meta,
                                     snapshot.SerializeAsString()));
  if (last.is_lost())
    return {"with the events of " + std::to_string(found.behind)
                + " partitions",
            warning_without_map(found, events, newest) + out.lacks,
            events.damaged().contains(next.node) ? std::set<node_id>{}
                                                 : std::set{next.node}};
  given.insert(disks.begin(), disks.end());
  auto saved = count_saved(newest, map, files, given);
  out.has = "from the map at " + std::to_string(newest.version().value)
            + ", with the saved states of " + std::to_string(saved.here)
            + " partitions and the events of " + std::to_string(found.whole);
  if (auto* self = newest.node(next.node);
      self && self->liveness == liveness::left)
    out.lacks += "It had left its cluster: later changes by other nodes are "
                 "not on this disk.\n";
  std::set<std::string> replicas;
  for (auto id : found.replicas)
    if (!disks.contains(id))
      replicas.insert(newest.name_of(id));
  auto damaged = events.damaged();
  if (!damaged.empty() && !found.not_whole.empty())
    out.lacks += "These durable partitions may lack their newest events:"
                 + lines_of(found.not_whole, newest);
  out.lacks += warning_of(saved)
               + warning_of(found, replicas, wish.accept_loss, !damaged.empty())
               + warning_of_unknown(events.log(), newest);
  if (found.whole > 0)
    out.lacks += warning_of_later(newest, given);
  if (found.whole > 0 && !others.empty())
    out.lacks +=
        "Each directory is treated as its node's final state. If it is a disk "
        "snapshot taken while the node ran, later events are lost.\n";
  // A later run has to read those itself that have less than they should.
  for (auto key : found.not_whole)
    if (const auto& set = newest.find(key)->replicas; set && !damaged.empty())
      damaged.insert(set->nodes.begin(), set->nodes.end());
  for (auto id : damaged)
    disks.erase(id);
  return out;
}

recovered_disk recover_member(const disk::opened_store& last,
                              const disk::identity& next,
                              const fs::path& aside) {
  new_directory to{aside, next};
  check(raft::begin_alone(last, next.node, *to.log, to.lock.fs(),
                          to.lock.directory()));
  return {"with all commands up to entry "
          + std::to_string(end_of(last).second.value)};
}

// The new log and identity take the places of the old ones. That is several
// steps, so a mark says that it has begun, and where the old log goes.
void change_over(const disk::directory_lock& lock, const fs::path& aside) {
  fs::path root{lock.directory()};
  auto mark = disk::recovery_mark_in(lock.directory());
  auto before = root / take(disk::read_file(lock.fs(), mark));
  auto put_away = [&](const std::string& log) {
    for (const auto& name : {log + ".end", log})
      if (!fs::exists(before / log) && fs::exists(root / name))
        fs::rename(root / name, before / name);
  };
  put_away("raft");
  if (fs::exists(aside / "events"))
    put_away("events");
  check(disk::sync_directory(lock.fs(), before));
  for (const auto* name : {"events.end", "events", "raft", "identity"})
    if (fs::exists(aside / name))
      fs::rename(aside / name, root / name);
  fs::remove(disk::copy_mark_in(lock.directory()));
  check(disk::sync_directory(lock.fs(), lock.directory()));
  fs::remove(mark);
  check(disk::sync_directory(lock.fs(), lock.directory()));
}

} // namespace

void recover(const recovery& wish) {
  auto& directory = wish.directory;
  if (!fs::exists(fs::path{directory} / "identity"))
    throw failure{exit_code::refused, directory + " is not a data directory",
                  "name the directory of a node or of a group member"};
  auto lock =
      take(disk::directory_lock::acquire(disk::posix_file_system(), directory));
  fs::path aside = fs::path{directory} / "recovering";
  auto mark = disk::recovery_mark_in(directory);
  if (fs::exists(mark)) // of a try that ended in the middle of it
    change_over(lock, aside);
  auto who = take(disk::identity_file{lock}.load()).value();
  bool of_group = is_group_member(who);
  if (!who.has_log)
    throw failure{exit_code::refused, directory + " was never in a cluster",
                  "name the directory of a node that was a cluster member"};
  if (of_group && !wish.others.empty())
    throw failure{exit_code::usage,
                  "a group member needs no data from other disks",
                  "leave out --with"};
  fs::remove_all(aside); // of a try that did not come to its end
  auto next = who;
  next.cluster = disk::random_uuid();
  if (!of_group) // which has no log of events
    next.events_of = who.events_cluster();
  next.founding = of_group ? "group" : "";
  next.has_log = false;
  auto told = of_group ? recover_member(take(open_log(lock, who)), next, aside)
                       : recover_node(lock, who, next, wish, aside);
  auto before = set_aside(lock, told.disks);
  check(disk::replace_file(lock.fs(), mark, before.filename().string()));
  check(disk::sync_directory(lock.fs(), directory));
  change_over(lock, aside);
  fs::remove_all(aside);
  std::printf(
      "%s continues as the only member, %s.\n"
      "Start it as before. The others %s with empty data directories; with "
      "their old ones they are refused, or form a second cluster.\n"
      "The state from before is in %s.\n%s",
      who.name.empty() ? directory.c_str() : who.name.c_str(), told.has.c_str(),
      of_group ? "ask it to let them in (group_options::join)" : "join it",
      before.c_str(), told.lacks.c_str());
}

} // namespace troupe::ctl
