#include <troupe/runtime/node/membership/node_view.hpp>

#include <algorithm>
#include <filesystem>

#include <troupe/cluster/map/unmet_wishes.hpp>
#include <troupe/cluster/text.hpp>
#include <troupe/runtime/support/boot_clock.hpp>
#include <troupe/runtime/version.hpp>

namespace troupe {

namespace {

management::settings_view to_api(const region_settings& from) {
  return {from.partitions,
          from.strategy,
          from.strategy_options,
          from.roles,
          from.keep_running,
          std::string{to_string(from.overrun)},
          std::string{to_string(from.durability)},
          to_texts(from.wants),
          spill_text(from.spill),
          from.copies_min,
          from.entities ? std::optional{from.grows_to} : std::nullopt};
}

management::message_counts to_api(const plane_counters& from) {
  management::message_counts out;
  // What is done is read first: it was accepted before.
  out.settled = from.settled();
  out.unknown = from.unknown;
  out.accepted = from.accepted;
  out.under_way =
      out.accepted - std::min(out.accepted, out.settled + out.unknown);
  out.delivered = from.delivered;
  out.processed = from.processed;
  out.answered = from.answered;
  out.sent = from.sent;
  out.returned = from.returned;
  out.held = from.held;
  out.held_bytes = from.held_bytes;
  for (std::size_t i = 0; i < from.dropped.size(); ++i)
    if (auto n = from.dropped[i].load())
      out.dropped[std::string{to_string(static_cast<errc>(i))}] = n;
  return out;
}

} // namespace

management::node_state
node_view::state_of(const node_record& record,
                    const map_mirror::summary& now) const {
  using management::node_state;
  switch (record.liveness) {
  case liveness::joining:
    return node_state::joining;
  case liveness::down:
    return record.intent == intent::restart ? node_state::restarting
           : record.stopped                 ? node_state::stopped
                                            : node_state::down;
  case liveness::left:
  case liveness::removed:
    return node_state::left;
  case liveness::up:
    break;
  }
  if (record.intent == intent::drain)
    return node.map.is_needed(record.id) ? node_state::draining
                                         : node_state::drained;
  if (record.intent == intent::restart)
    return node_state::restarting;
  auto& suspects = now.suspected;
  bool suspected = std::ranges::contains(suspects, record.id);
  return suspected ? node_state::suspected : node_state::up;
}

management::node_status node_view::status() {
  auto now = node.map.state();
  auto id = node.self.copy();
  management::node_status out;
  out.cluster_id = disk::to_string(id.cluster);
  out.leader = node.map.name_of(now.leadership.leader);
  out.term = now.leadership.term.value;
  out.map_version = now.version.value;
  out.map_level = now.level;
  out.map_level_newest = map_level_newest;
  out.node.id = id.node;
  out.node.name = id.name;
  out.node.incarnation = id.self;
  out.node.address = node.address;
  out.node.http = node.http_address();
  auto is_voter = [&](node_id who) {
    auto& voters = now.members.voters;
    return std::binary_search(voters.begin(), voters.end(), who);
  };
  out.node.role = !is_voter(id.node)
                      ? "learner"
                      : std::string{raft::to_string(now.leadership.role)};
  if (auto record = node.map.node(id.node))
    out.node.state = state_of(*record, now);
  out.node.roles = node.options.roles;
  out.node.labels = labels_of(node.options);
  out.node.weight = node.options.weight;
  for (auto voter : now.members.voters)
    out.voters.push_back(node.map.name_of(voter));
  for (auto learner : now.members.learners)
    out.learners.push_back(node.map.name_of(learner));
  out.quorum = now.lease_end > boot_now() && now.leadership.leader;
  using ms = std::chrono::duration<double, std::milli>;
  out.lease_ms = std::max(0.0, ms{now.lease_end - boot_now()}.count());
  out.node.uptime_s =
      std::chrono::duration<double>{boot_now() - started_at}.count();
  out.version = version();
  out.messages = to_api(plane().counters());
  for (auto& [region, one] : node.map.degraded())
    out.degraded.push_back(
        {region, one.level,
         std::chrono::duration<double>{boot_now() - one.since}.count()});
  return out;
}

std::vector<management::node_row> node_view::nodes() {
  auto now = node.map.state();
  std::vector<management::node_row> out;
  auto owned = node.map.owned();
  for (auto& [id, record] : node.map.nodes()) {
    if (record.liveness == liveness::removed)
      continue;
    management::node_row row;
    row.id = id;
    row.name = record.name;
    row.incarnation = record.incarnation;
    row.address = record.address;
    row.http = record.http_address;
    row.roles = record.roles;
    row.labels = record.labels;
    row.weight = record.weight;
    row.state = state_of(record, now);
    auto among = [id = id](const std::vector<node_id>& members) {
      return std::binary_search(members.begin(), members.end(), id);
    };
    if (among(now.members.voters))
      row.member = management::member_kind::voter;
    else if (among(now.members.learners))
      row.member = management::member_kind::learner;
    row.partitions = owned[id];
    row.version = record.version;
    row.release = record.release;
    row.reserved = record.reserved;
    row.is_to_vote = among(now.awaited_voters);
    row.is_full = among(now.full_nodes);
    for (auto& one : now.starts_that_failed)
      if (one.node == id)
        row.failed_starts.push_back(
            {node.map.name_of(one.region), one.partitions, one.failure,
             one.others_start, assignment::is_unreadable(one.failure)});
    out.push_back(std::move(row));
  }
  return out;
}

static management::growth_view growth_of(const region_record& region) {
  if (!region.settings.entities || !region.growth.is_growing())
    return {};
  return {region.growth.child(), region.growth.target};
}

std::vector<management::region_row> node_view::regions() {
  std::vector<management::region_row> out;
  auto nodes = node.map.nodes();
  auto other_keys = node.map.state().other_keys;
  for (auto& one : node.map.regions()) {
    management::region_row row;
    row.other_keys = other_keys.contains(one.id);
    row.region = one.settings.name;
    row.settings = to_api(one.settings);
    row.growing = growth_of(one);
    auto is_up = [&](node_id id) {
      auto found = nodes.find(id);
      return found != nodes.end() && found->second.liveness == liveness::up;
    };
    auto is_member = [&](node_id id) {
      return nodes.contains(id) && nodes.at(id).is_member()
             && nodes.at(id).weight > 0;
    };
    auto wanted = std::min<std::ptrdiff_t>(
        region_settings::copies, std::ranges::count_if(one.hosts, is_member));
    for (auto& a : one.partitions) {
      row.under_replicated +=
          one.settings.durable()
          && (a.replicas ? std::ranges::count_if(a.replicas->nodes, is_up) : 0)
                 < wanted;
      row.unassigned += a.stage == stage::unassigned;
      row.starting += a.stage == stage::starting;
      row.running += a.stage == stage::running;
      row.pausing += a.stage == stage::pausing;
      row.parked += a.parked;
      row.has_crashes = row.has_crashes || a.containment;
    }
    unmet_wishes wishes{one, nodes};
    for (partition_id p = 0; p < one.partitions.size(); ++p)
      row.unmet += !wishes.of(p).empty();
    out.push_back(std::move(row));
  }
  std::sort(out.begin(), out.end(),
            [](auto& a, auto& b) { return a.region < b.region; });
  return out;
}

std::vector<std::string> node_view::region_names() {
  std::vector<std::string> names;
  for (auto& one : node.map.regions())
    names.push_back(one.settings.name);
  std::ranges::sort(names);
  return names;
}

std::vector<management::partition_row>
node_view::partition_rows(const region_record& region, partition_id first,
                          std::size_t count) const {
  std::map<node_id, std::string> names;
  auto name_of = [&](node_id id) -> const std::string& {
    auto [i, is_first] = names.try_emplace(id);
    if (is_first)
      i->second = node.map.name_of(id);
    return i->second;
  };
  auto nodes = node.map.nodes();
  unmet_wishes wishes{region, nodes};
  auto first_new = node.map.first_new(region.id, boot_now());
  std::vector<management::partition_row> out;
  for (auto p = first; out.size() < count; ++p) {
    auto& a = region.partitions[p];
    management::partition_row row;
    row.partition = p;
    row.wants = wanted_by(region.settings.wants, p);
    row.unmet = wishes.of(p);
    row.parked = a.parked;
    row.owner = name_of(a.owner);
    row.epoch = a.epoch;
    row.stage = static_cast<management::partition_stage>(
        static_cast<int>(a.stage) - static_cast<int>(stage::unassigned));
    if (a.stage == stage::pausing)
      row.next = name_of(a.target);
    row.weight = a.weight;
    row.quarantined = a.quarantined;
    row.awaits_restore = a.awaits_restore();
    row.was_unreadable = a.was_unreadable();
    row.is_new = first_new && p >= first_new;
    if (a.containment) {
      row.suspended = a.containment->suspension;
      for (auto& crash : a.containment->crashes)
        if (a.containment->blocks(crash.message))
          row.blocked = crash.text + ", last on " + name_of(crash.node);
    }
    bool waits = region.settings.durable() && a.stage == stage::unassigned;
    if ((a.is_set_aside() || waits) && a.source_epoch)
      row.state_on = name_of(a.source);
    if (a.replicas) {
      for (auto record : a.replicas->nodes) {
        row.replicas.push_back(name_of(record));
        if (!nodes.contains(record) || !nodes.at(record).is_member())
          row.replicas_left.push_back(name_of(record));
      }
      row.learner = name_of(a.replicas->learner);
    }
    if (a.failure)
      row.failure = *a.failure;
    out.push_back(std::move(row));
  }
  return out;
}

std::optional<management::region_view>
node_view::region(std::string_view name) {
  auto found = node.map.find(name);
  if (!found)
    return std::nullopt;
  management::region_view out;
  out.region = found->settings.name;
  out.version = found->version.value;
  out.settings = to_api(found->settings);
  out.growing = growth_of(*found);
  for (auto host : found->hosts)
    if (auto record = node.map.node(host); record && record->is_member())
      out.hosts.push_back(record->name);
  auto other_keys = node.map.state().other_keys;
  for (auto record : other_keys[found->id])
    out.other_keys.push_back(node.map.name_of(record));
  out.partitions = partition_rows(*found, 0, found->partitions.size());
  return out;
}

std::optional<management::partition_row>
node_view::partition(std::string_view region, std::uint64_t number) {
  auto found = node.map.find(region);
  if (!found || number >= found->partitions.size())
    return std::nullopt;
  return partition_rows(*found, static_cast<partition_id>(number), 1).front();
}

std::optional<std::uint32_t>
node_view::partition_count(std::string_view region) {
  return node.map.partition_count(region);
}

bool node_view::is_stranded() const {
  auto end = plane().clock().lease_end();
  return end == boot_time{0}
         || boot_now() - node.options.settings.election_max >= end;
}

std::optional<http::api_error> node_view::cut_off() const {
  auto now = boot_now();
  if (now < plane().clock().lease_end())
    return std::nullopt;
  auto state = node.map.state();
  auto since = state.silent_since(now);
  if (since == boot_time{0}
      || now - since < quorum_timeout(node.options.settings))
    return std::nullopt;
  return http::api_error{http::api_errc::no_quorum,
                         "no majority of the voters has been reachable "
                             + std::string{state.lease_end == boot_time{0}
                                               ? "since this node started, "
                                               : "for "}
                             + seconds_of(now - since)
                             + (state.lease_end == boot_time{0} ? " ago" : ""),
                         node.entry->way_out()};
}

management::node_health node_view::health() {
  auto now = node.map.state();
  management::node_health out;
  out.ready = now.joined && now.lease_end > boot_now();
  out.awaits_election =
      now.joined && !out.ready && now.lease_end != boot_time{0} && !cut_off();
  out.awaited_at_start = now.awaited_at_start;
  out.has_map = now.version != log_index{};
  out.quorum = now.lease_end > boot_now() && now.leadership.leader;
  // Confirmed last when the heartbeat was sent that the lease runs from; before
  // the first lease by nobody since this process began.
  out.never_heard = now.lease_end == boot_time{0};
  auto confirmed = out.never_heard
                       ? started_at
                       : now.lease_end - node.options.settings.lease;
  out.age = std::chrono::duration_cast<std::chrono::milliseconds>(
      std::max(boot_time{0}, boot_now() - confirmed));
  out.is_stopping = node.is_stopping();
  out.unannounced = now.unannounced;
  if (!now.joined) {
    auto why = node.entry->waits_for();
    out.reason = "not yet a member of the cluster";
    out.detail = why.sentence;
    out.step = why.hint;
  } else if (!out.ready)
    out.reason =
        "no quorum of the coordinator group was reachable within the lease";
  // A lost quorum is no reason for a restart, but a stuck coordinator is.
  if (auto silence = now.stuck_for(boot_now(), node.options.settings)) {
    out.live = false;
    out.reason =
        "the coordinator thread has been stuck for " + seconds_of(*silence);
  }
  if (out.has_map && !out.quorum)
    out.step =
        node.entry->way_out(std::filesystem::absolute(node.data).string());
  return out;
}

std::uint64_t node_view::time_ms() const {
  return plane().is_attached() ? plane().clock().time_ms(boot_now())
                               : wall_ms();
}

// The stored time may come from a false future.
std::optional<boot_time> node_view::backup_age() const {
  auto state = node.map.state();
  auto made_ms = state.backup_time_ms;
  if (made_ms == 0)
    return std::nullopt;
  return std::max<boot_time>(
      std::chrono::milliseconds{std::max(time_ms(), made_ms) - made_ms},
      boot_now() - state.backup_seen_at);
}

} // namespace troupe
