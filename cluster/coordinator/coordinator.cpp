// What the leader hears, and what became of its entries and of the map.
#include <troupe/cluster/coordinator/coordinator.hpp>

#include <algorithm>

namespace troupe {

coordinator::coordinator(cluster_settings settings, strategies own)
    : view_(settings),
      entry_max_(settings.entry_partitions_max),
      membership_(view_, commands_),
      replicas_(view_),
      ownership_(view_, membership_, replicas_, std::move(own)) {
}

void coordinator::adjust(const cluster_settings& next) {
  view_.settings = adjusted(view_.settings, next);
  view_.detector.adjust(view_.settings);
  ownership_.drop_idle_times();
}

// -- leadership ---------------------------------------------------------------

void coordinator::lead(boot_time now, boot_time base, const shard_map& map) {
  leading_ = true;
  view_.named_keys.clear();
  view_.led_since = now;
  view_.detector.lead(base, now);
  look_at_all(now, map);
}

void coordinator::retire() {
  leading_ = false;
  for (auto& one : std::exchange(commands_.waiting, {}))
    commands_.answer(one.from, errc::not_leader,
                     "leadership was lost before the command started",
                     "try again");
  membership_.retire();
  replicas_.retire();
  view_.reports = {};
}

// -- what nodes say -----------------------------------------------------------

void coordinator::heard(boot_time now, node_id from, incarnation started,
                        log_index applied, const proto::Facts& facts,
                        const shard_map& map) {
  auto* node = map.node(from);
  if (!leading_ || !node || node->incarnation != started)
    return;
  view_.detector.heard(from, now);
  if (node->liveness != liveness::up)
    return;
  replicas_.heard(now, from, facts);
  if (auto& last = view_.reports.of(from);
      last.full != facts.full() || (last.stays_tight && !facts.little_room()))
    for (auto& [id, region] : map.regions())
      if (region.settings.durable() && region.has_host(from))
        ownership_.replan(id, now);
  note_memory(from, facts, map);
  if (view_.reports.heard(from, applied, facts, map))
    ownership_.drop_idle_times();
}

void coordinator::link_checked(boot_time now, link_checks::pair ends,
                               boot_time asked_at) {
  view_.links.passed(now, ends, asked_at);
  ownership_.drop_idle_times();
}

// Now it may have partitions of these.
void coordinator::names_keys(node_id from, named_keys::fingerprints keys) {
  for (auto region : view_.named_keys.heard(from, std::move(keys)))
    ownership_.replan(region);
}

void coordinator::measured(boot_time now, node_id from,
                           const proto::NodeLoad& load, const shard_map& map) {
  if (!leading_ || !map.is_up(from))
    return;
  view_.load.add(now, from, load, map);
  ownership_.load_reported(now, map);
}

void coordinator::told(node_id from, const proto::Facts& facts,
                       const shard_map& map) {
  if (!leading_)
    return;
  if (facts.has_memory())
    note_memory(from, facts, map);
  view_.reports.told(from, facts, map);
}

void coordinator::took(boot_time time, std::size_t rows) {
  constexpr std::size_t least = 64;
  boot_time limit = view_.settings.lease / 20;
  if (time > limit && rows > least)
    entry_max_ = std::max(least, std::min(entry_max_, rows) / 2);
  else if (time < limit / 4 && rows >= entry_max_ / 2)
    entry_max_ = std::min<std::size_t>(entry_max_ * 2,
                                       view_.settings.entry_partitions_max);
}

// -- what there is to do ------------------------------------------------------

std::set<node_id> coordinator::expected_back(boot_time now,
                                             const shard_map& map) const {
  std::set<node_id> out;
  for (auto [id, since] : view_.away.down)
    if (auto* node = map.node(id);
        node && now - since < view_.settings.voter_grace
        && !(node->stopped && node->intent == intent::drain))
      out.insert(id);
  return out;
}

bool coordinator::has_work() const {
  return !commands_.waiting.empty() || membership_.has_work()
         || ownership_.has_work();
}

// -- what became of entries ---------------------------------------------------

void coordinator::done(const proposal& what, log_index at,
                       const std::vector<command_result>& results) {
  for (std::size_t i = 0; i < results.size() && i < what.origins.size(); ++i) {
    if (what.origins[i].id == 0)
      continue;
    auto& result = results[i];
    auto& refused = result.refused;
    commands_.answer(what.origins[i], refused.code, refused.detail,
                     refused.hint);
    auto& reply = commands_.answers.back().reply;
    reply.set_node(result.node.value);
    reply.set_incarnation(result.next_incarnation.value);
    reply.set_index(at.value);
  }
}

void coordinator::failed(const proposal& what, errc code) {
  for (auto& origin : what.origins)
    if (code == errc::outcome_unknown)
      commands_.answer(
          origin, code,
          "the leader was lost before the command was known to be committed",
          may_still_hold);
    else
      commands_.answer(origin, code, "the command was not accepted",
                       "try again");
  ownership_.proposal_failed(what.entry);
}

// -- what the map became ------------------------------------------------------

void coordinator::applied(boot_time now, const troupe::applied& what,
                          const shard_map& map) {
  ownership_.partitions_changed(now, what, map);
  for (auto id : what.regions) {
    if (map.region(id))
      view_.regions_changed = now;
    else
      view_.load.forget(id);
    splits_.regions_changed();
  }
  for (auto id : what.lost) {
    view_.reports.lost(id);
    // A node that has restarted since it asked to leave stays.
    if (map.is_up(id))
      membership_.forget_leave(id);
  }
  if (!what.nodes)
    return;
  view_.under_way.open_all();
  look_at_nodes(now, map);
  for (auto& event : what.events) {
    view_.stopped.on_event(event, map);
    auto kind = event.kind();
    if (kind == proto::EVENT_KIND_NODE_UP)
      view_.came_up = view_.nodes_changed = now;
    if (kind == proto::EVENT_KIND_NODE_LEFT)
      view_.nodes_changed = now;
    if (kind != proto::EVENT_KIND_NODE_INTENT)
      continue;
    ownership_.hurry(map);
    // It asks again when its partitions are on its disk.
    if (auto* node = map.node(node_id{event.node()});
        node && node->intent == intent::restart)
      membership_.forget_leave(node->id);
  }
}

void coordinator::restored(boot_time now, const shard_map& map) {
  ownership_.forget_history();
  look_at_all(now, map);
}

void coordinator::look_at_all(boot_time now, const shard_map& map) {
  view_.under_way = partitions_under_way{view_.settings.move_step};
  view_.away = {};
  ownership_.restart(now, map);
  view_.nodes_changed = now;
  look_at_nodes(now, map);
}

void coordinator::look_at_nodes(boot_time now, const shard_map& map) {
  view_.update_nodes(now, map);
  membership_.nodes_changed(map);
  replicas_.nodes_changed(map);
}

} // namespace troupe
