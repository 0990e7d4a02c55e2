#include <troupe/runtime/http/to_json.hpp>

#include <cmath>

namespace troupe::http {

std::string_view to_string(member_kind x) {
  switch (x) {
  case member_kind::none:
    break;
  case member_kind::voter:
    return "voter";
  case member_kind::learner:
    return "learner";
  }
  return "";
}

std::string_view to_string(node_state x) {
  switch (x) {
  case node_state::joining:
    return "joining";
  case node_state::up:
    return "up";
  case node_state::draining:
    return "draining";
  case node_state::drained:
    return "drained";
  case node_state::restarting:
    return "restarting";
  case node_state::suspected:
    return "suspected";
  case node_state::down:
    return "down";
  case node_state::stopped:
    return "stopped";
  case node_state::left:
    return "left";
  }
  return "?";
}

std::string_view to_string(partition_stage x) {
  switch (x) {
  case partition_stage::unassigned:
    return "unassigned";
  case partition_stage::starting:
    return "starting";
  case partition_stage::running:
    return "running";
  case partition_stage::pausing:
    return "pausing";
  }
  return "?";
}

json name_json(const std::string& x) {
  return x.empty() ? json(nullptr) : json(x);
}

json epoch_json(troupe::epoch x) {
  return x ? json(x.value) : json(nullptr);
}

json to_json(const message_counts& x) {
  return {{"accepted", x.accepted},     {"settled", x.settled},
          {"unknown", x.unknown},       {"under_way", x.under_way()},
          {"delivered", x.delivered},   {"processed", x.processed},
          {"answered", x.answered},     {"sent", x.sent},
          {"returned", x.returned},     {"held", x.held},
          {"held_bytes", x.held_bytes}, {"dropped", x.dropped}};
}

json to_json(const degraded_row& x) {
  return {{"region", x.region}, {"level", x.level}, {"seconds", x.seconds}};
}

json to_json(const node_status& x) {
  json node{{"id", x.id.value},
            {"name", x.name},
            {"incarnation", x.incarnation.value},
            {"address", x.address},
            {"http", x.http},
            {"role", x.role},
            {"status", to_string(x.state)},
            {"roles", x.roles},
            {"labels", x.labels},
            {"weight", x.weight},
            {"uptime_s", x.uptime_s}};
  auto degraded = json::array();
  for (auto& row : x.degraded)
    degraded.push_back(to_json(row));
  return {{"cluster_id", x.cluster_id},
          {"leader", name_json(x.leader)},
          {"term", x.term},
          {"map_version", x.map_version},
          {"map_level", x.map_level},
          {"map_level_newest", x.map_level_newest},
          {"quorum", x.quorum},
          {"voters", x.voters},
          {"learners", x.learners},
          {"lease_ms", x.lease_ms},
          {"version", x.version},
          {"node", std::move(node)},
          {"messages", to_json(x.messages)},
          {"degraded", std::move(degraded)}};
}

json to_json(const node_row& x) {
  json out{{"id", x.id.value},
           {"name", x.name},
           {"incarnation", x.incarnation.value},
           {"address", x.address},
           {"http", x.http},
           {"roles", x.roles},
           {"labels", x.labels},
           {"weight", x.weight},
           {"status", to_string(x.state)},
           {"member", name_json(std::string{to_string(x.member)})},
           {"partitions", x.partitions},
           {"version", x.version},
           {"reserved", x.reserved}};
  for (auto& one : x.failed_starts)
    out["failed_starts"].push_back({{"region", one.region},
                                    {"partitions", one.partitions},
                                    {"failure", one.failure}});
  return out;
}

json to_json(const region_settings& x) {
  json out{{"partitions", x.partitions},
           {"strategy", x.strategy},
           {"strategy_options", x.strategy_options},
           {"roles", x.roles},
           {"keep_running", x.keep_running},
           {"overrun", x.overrun},
           {"durability", x.durability},
           {"wants", x.wants},
           {"spill", x.spill},
           {"copies_min", x.copies_min}};
  if (x.grows_to)
    out["grows_to"] = *x.grows_to;
  return out;
}

json to_json(const region_row& x) {
  return {{"region", x.region},         {"settings", to_json(x.settings)},
          {"unassigned", x.unassigned}, {"starting", x.starting},
          {"running", x.running},       {"pausing", x.pausing},
          {"parked", x.parked}};
}

json to_json(const partition_row& p) {
  json row{{"partition", p.partition},
           {"owner", name_json(p.owner)},
           {"epoch", epoch_json(p.epoch)},
           {"stage", to_string(p.stage)}};
  if (!p.next.empty())
    row["next"] = p.next;
  if (p.weight != 1)
    row["weight"] = p.weight;
  if (p.quarantined)
    row["quarantined"] = true;
  if (!p.suspension.empty())
    row["suspended"] = p.suspension;
  if (!p.blocked.empty())
    row["blocked"] = p.blocked;
  if (!p.failure.empty())
    row["failure"] = p.failure;
  if (!p.state_on.empty())
    row["state_on"] = p.state_on;
  if (!p.keepers.empty())
    row["keepers"] = p.keepers;
  if (!p.keepers_left.empty())
    row["keepers_left"] = p.keepers_left;
  if (!p.learner.empty())
    row["learner"] = p.learner;
  if (!p.wants.empty())
    row["wants"] = p.wants;
  if (!p.unmet.empty())
    row["unmet"] = p.unmet;
  if (p.parked)
    row["parked"] = true;
  return row;
}

json to_json(const region_view& x) {
  auto partitions = json::array();
  for (auto& p : x.partitions)
    partitions.push_back(to_json(p));
  json out{{"region", x.region},
           {"version", x.version},
           {"settings", to_json(x.settings)},
           {"hosts", x.hosts},
           {"partitions", std::move(partitions)}};
  if (!x.other_keys.empty())
    out["other_keys"] = x.other_keys;
  if (x.split_target > 0)
    out["growing"] = {{"partitions", x.split_so_far},
                      {"target", x.split_target}};
  return out;
}

json to_json(const setting_row& x) {
  return {{"name", x.name},
          {"value", x.value},
          {"unit", x.unit},
          {"default", x.default_value},
          {"description", x.description},
          {"applies", name_json(x.applies)},
          {"from", name_json(x.from)},
          {"next", name_json(x.next)}};
}

json to_json(const ping_reply& x) {
  return {{"partition", x.partition},
          {"node", x.node},
          {"epoch", epoch_json(x.epoch)},
          {"hops", x.hops},
          {"path", x.path}};
}

json to_json(const planned_move& x) {
  json out{{"region", x.region},
           {"partition", x.partition},
           {"from", name_json(x.from)},
           {"to", name_json(x.to)}};
  if (!x.reason.empty())
    out["reason"] = x.reason;
  return out;
}

json to_json(const load_view& x) {
  auto rows_of = [](const std::vector<load_row>& all) {
    auto rows = json::array();
    for (auto& one : all) {
      json row{{"node", name_json(one.node)},
               {"calls_per_second", std::round(one.calls_per_second * 10) / 10},
               {"busy", std::round(one.busy * 1e4) / 1e4}};
      if (!one.region.empty())
        row.update({{"region", one.region}, {"partition", one.partition}});
      if (one.key.empty())
        row["stored_bytes"] = one.stored_bytes;
      else
        row["key"] = one.key;
      rows.push_back(std::move(row));
    }
    return rows;
  };
  return {{"nodes", rows_of(x.nodes)},
          {"partitions", rows_of(x.partitions)},
          {"keys", rows_of(x.keys)}};
}

json to_json(const plan_view& x) {
  auto moves = json::array();
  for (auto& m : x.moves)
    moves.push_back(to_json(m));
  return {{"map_version", x.map_version},
          {"waiting_for", name_json(x.waiting_for)},
          {"moves", std::move(moves)}};
}

json to_json(const move_accepted& x) {
  auto out = to_json(x.move);
  out["epoch"] = epoch_json(x.epoch);
  return out;
}

json to_json(const region_changed& x) {
  return {{"region", x.region}, {"map_version", x.map_version}};
}

json to_json(const region_trial& x) {
  json out{{"region", x.region}, {"dry_run", true}, {"change", x.change}};
  out.update(to_json(x.plan));
  return out;
}

json to_json(const upgrade_finished& x) {
  return {{"map_version", x.map_version}};
}

json to_json(const options_reloaded& x) {
  return {{"node", x.node}, {"taken", x.taken}, {"waiting", x.waiting}};
}

json to_json(const node_command_accepted& x) {
  json out{{"node", x.node},
           {"status", to_string(x.state)},
           {"partitions", x.partitions}};
  if (x.begin_empty > 0)
    out["begin_empty"] = x.begin_empty;
  if (x.last_copies > 0)
    out["last_copies"] = x.last_copies;
  return out;
}

json to_json(const event_row& x) {
  json out{{"seq", x.seq}, {"event", x.kind}, {"time_ms", x.time_ms}};
  auto put = [&](const char* name, const std::string& value) {
    if (!value.empty())
      out[name] = value;
  };
  put("region", x.region);
  if (x.partition)
    out["partition"] = *x.partition;
  if (x.epoch)
    out["epoch"] = x.epoch.value;
  put("node", x.node);
  put("from", x.from);
  put("to", x.to);
  put("cause", x.cause);
  if (x.duration_ms)
    out["duration_ms"] = *x.duration_ms;
  if (x.move_ms)
    out["move_ms"] = *x.move_ms;
  put("detail", x.detail);
  for (auto& [name, value] : x.more)
    if (!out.contains(name))
      out[name] = value;
  return out;
}

json to_json(const event_gap& x) {
  if (x.anew)
    return {{"seq", x.last},
            {"event", "gap"},
            {"cause", "the node was started again, and counts from 1"}};
  return {{"seq", x.last},
          {"event", "gap"},
          {"first", x.first},
          {"last", x.last},
          {"lost", x.last - x.first + 1}};
}

json to_json(const problem& x) {
  return {{"urgent", x.urgent},
          {"what", x.what},
          {"step", x.step},
          {"remark", x.remark}};
}

json with_age(json view, const health& x) {
  view["quorum"] = x.quorum;
  view["age_ms"] = x.age.count();
  if (!x.has_map)
    view["has_map"] = false;
  return view;
}

json to_json(const api_error& x) {
  return {
      {"error", to_string(x.code)},
      {"detail", x.detail},
      {"hint", x.hint.empty() ? std::string(default_hint(x.code)) : x.hint}};
}

std::string to_line(const json& x) {
  return x.dump(-1, ' ', false, json::error_handler_t::replace) + '\n';
}

std::string to_lines(const event_page& page) {
  std::string out;
  if (page.gap)
    out += to_line(to_json(*page.gap));
  for (auto& event : page.events)
    out += to_line(to_json(event));
  return out;
}

} // namespace troupe::http
