// How the next entry of the log is made.
#include <algorithm>

#include <troupe/cluster/coordinator/coordinator.hpp>

namespace troupe {

namespace {

// The map forgets first who left first, by the times of the entries: with a
// clock that is behind, that would be who leaves now.
void keep_leaves_in_order(proto::MapEntry& entry, const shard_map& map) {
  if (std::ranges::none_of(entry.commands(), &proto::MapCommand::has_node_left))
    return;
  std::vector<std::uint64_t> times;
  for (auto& [id, node] : map.nodes())
    if (node.liveness == liveness::left)
      times.push_back(node.since_us);
  std::ranges::sort(times);
  // A few may be of a clock that was ahead.
  if (std::ssize(times) >= shard_map::left_nodes_max / 2
      && entry.time_us() < times[times.size() / 2])
    entry.set_time_us(times.back() + 1);
}

// Owners repeat their wishes until the map shows them.
void drop_outdated(proto::Keep& wishes, const shard_map& map) {
  auto is_outdated = [&](auto& row) { return !map.subject_of(row); };
  auto& rows = *wishes.mutable_rows();
  rows.erase(std::remove_if(rows.begin(), rows.end(), is_outdated), rows.end());
}

constexpr boot_time move_patience = std::chrono::seconds{3};

} // namespace

std::optional<proposal> coordinator::next(boot_time now, std::uint64_t time_us,
                                          const shard_map& map,
                                          const raft::configuration& members) {
  if (!leading_)
    return std::nullopt;
  entry_builder b{now, map, members, {}, entry_max_, {}};
  b.out.entry.set_time_us(time_us);
  if (map.level() < map_level_oldest) { // [INV-UPGRADE-3]
    b.add().mutable_raise_level()->set_level(map_level_newest);
    return std::move(b.out);
  }
  membership_.add_removals(b);
  membership_.add_nodes(b);
  auto leaves = membership_.add_leaves(b);
  if (leaves.awaits_moves)
    ownership_.hurry(map);
  if (leaves.rest_changed)
    ownership_.wake();
  add_requests(b);
  ownership_.add_stages(b);
  replicas_.add_changes(b, [this] { return !has_work(); });
  if (!membership_.is_resting()) {
    ownership_.add_placement(b);
    splits_.add_splits(b);
  }
  if (b.out.entry.commands().empty())
    return std::nullopt;
  ownership_.mark_serving(b);
  keep_leaves_in_order(b.out.entry, map);
  return std::move(b.out);
}

// A move that somebody asks for waits for a copy, too, but not for so long that
// the asker gives up. For a large partition, the asker is answered, and the
// move goes on waiting.
bool coordinator::is_early(const entry_builder& b, queued_command& what) {
  if (!what.command.has_pause())
    return false;
  auto& row = what.command.pause().rows(0);
  auto* a = b.map.find(key_of(row));
  what.since = what.since.value_or(b.now);
  bool is_late = b.now - *what.since >= move_patience;
  if (!a || a->stage != stage::running || a->epoch.value != row.epoch())
    return false;
  if (!view_.has_link(b.now, a->owner, node_id{row.node()}))
    return true;
  if ((is_late && !replicas_.is_too_large_to_hand_over(b, key_of(row)))
      || !replicas_.awaits_replica(b, key_of(row), node_id{row.node()}))
    return false;
  if (is_late && what.from.id != 0) {
    commands_.answer(std::exchange(what.from, {}), errc::none, {}, {});
    commands_.answers.back().reply.set_index(b.map.version().value);
  }
  return true;
}

// An accepted move must not block others while its target gets no replica, or
// lacks a link.
static bool is_hopeless(const entry_builder& b, const queued_command& what,
                        const node_reports& reports) {
  if (!what.is_accepted_move())
    return false;
  auto& row = what.command.pause().rows(0);
  auto* a = b.map.find(key_of(row));
  auto* to = b.map.node(node_id{row.node()});
  return !a || !a->replicas || !to || !to->available()
         || (b.now - *what.since > std::chrono::minutes{1}
             && ((!a->replicas->has(to->id) && a->replicas->learner != to->id)
                 || reports.missing_link(b.map, key_of(row), to->id)));
}

// Its asker would give up soon, without learning the cause.
bool coordinator::refuses_for_link(const entry_builder& b,
                                   const queued_command& what) {
  if (!what.since || what.is_accepted_move()
      || b.now - *what.since < move_patience)
    return false;
  auto& row = what.command.pause().rows(0);
  auto* a = b.map.find(key_of(row));
  if (!a || a->stage != stage::running
      || view_.has_link(b.now, a->owner, node_id{row.node()}))
    return false;
  refuse_without_link(what.from, node_id{row.node()}, a->owner, b.map);
  return true;
}

void coordinator::refuse_without_link(command_origin from, node_id target,
                                      node_id other, const shard_map& map) {
  commands_.answer(
      from, errc::conflict,
      "'" + map.name_of(target) + "' has no link to '" + map.name_of(other)
          + "', and cannot run the partition without one",
      "choose another node, or check the logs of both nodes for the cause");
}

// Of two moves of one partition the first holds; a node that is about to leave
// gets nothing any more.
void coordinator::add_requests(entry_builder& b) {
  // The entry does, which the map does not show yet.
  bool deletes = false;
  bool loses_nodes = std::ranges::any_of(b.out.entry.commands(), [](auto& x) {
    return x.has_node_down() || x.has_node_left();
  });
  for (auto& one : std::exchange(commands_.waiting, {})) {
    if (is_hopeless(b, one, view_.reports) || refuses_for_link(b, one))
      continue;
    // A quarantined partition may have a state: who has it? It begins without
    // only if somebody says so.
    bool lost = false;
    auto has_sources = [&](proto::MapCommand& command) {
      if (!command.has_assign())
        return true;
      auto& row = *command.mutable_assign()->mutable_rows(0);
      auto* a = b.map.find(key_of(row));
      if (!a || row.state_lost())
        return true;
      bool known = ownership_.add_source(b, row, key_of(row), *a);
      lost = row.state_lost();
      return known;
    };
    // A lost replica causes many proposals, and its partitions need space too.
    bool is_crowded = one.command.has_keep() && 2 * b.unclaimed >= b.rows_max;
    if (one.bytes == 0)
      one.bytes = one.command.ByteSizeLong();
    auto bytes = one.bytes;
    bool is_large = b.bytes > 0 && b.bytes + bytes > entry_builder::bytes_max;
    if (b.full() || is_crowded || is_large || !has_sources(one.command)
        || is_early(b, one) || (one.of && deletes)
        || (one.command.has_admit_node() && loses_nodes)) {
      commands_.waiting.push_back(std::move(one));
      continue;
    }
    if (auto why = membership_.check_replacement(one.command, b.map)) {
      commands_.answer(one.from, why.code, why.detail, why.hint);
      continue;
    }
    if (one.of && b.map.is_deleted(one.of)) {
      commands_.answer(one.from, errc::unknown_region, "the region was deleted",
                       "nothing to do");
      continue;
    }
    deletes = deletes || one.command.has_delete_region();
    if (lost) {
      refuse_without_state(one.from, one.command.assign().rows(0), b.map);
      continue;
    }
    if (one.command.has_keep())
      drop_outdated(*one.command.mutable_keep(), b.map);
    bool fits = true;
    auto claim = [&](const auto& rows, stage from) {
      for (auto& row : rows) {
        auto* a = b.claim(key_of(row));
        fits = fits && a && a->stage == from && a->epoch.value == row.epoch()
               && !membership_.is_leaving(node_id{row.node()});
      }
    };
    claim(one.command.pause().rows(), stage::running);
    claim(one.command.assign().rows(), stage::unassigned);
    if (fits) {
      auto& region = one.command.announce_region().settings();
      if (one.command.has_announce_region() && !b.map.region(region.name()))
        b.unclaimed += region.partitions();
      b.unclaimed += one.command.keep().rows_size();
      b.bytes += bytes;
      b.add(one.from) = one.command;
      if (one.command.has_pause())
        ownership_.move_requested(one.command.pause());
    } else
      commands_.answer(one.from, errc::conflict,
                       "the partition is moving, or the node is about to leave",
                       "check the shard map, then try again if necessary");
  }
}

void coordinator::refuse_without_state(command_origin from,
                                       const proto::PartitionRow& row,
                                       const shard_map& map) {
  auto& region = map.region(region_id{row.region()})->settings.name;
  auto number = std::to_string(row.partition());
  auto had = map.name_of(map.find(key_of(row))->source);
  bool older = view_.reports.best_leftover(key_of(row)).has_value();
  commands_.answer(
      from, errc::conflict,
      "no node that is up has the state of partition " + number + " of '"
          + region + "'" + (had.empty() ? "" : "; " + had + " had it"),
      std::string{
          "start the node that has it, with its disk; or let the partition "}
          + (older ? "continue from an older replica" : "start empty")
          + ": troupectl move " + region + " " + number + " --to "
          + map.name_of(node_id{row.node()})
          + (older ? " --accept-loss" : " --empty"));
}

} // namespace troupe
