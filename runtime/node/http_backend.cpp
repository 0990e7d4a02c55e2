// What this node knows, and can say without waiting.
#include <troupe/runtime/node/http_backend.hpp>

#include <algorithm>
#include <filesystem>
#include <limits>

#include <troupe/cluster/map/unmet_wishes.hpp>
#include <troupe/cluster/text.hpp>
#include <troupe/runtime/boot_clock.hpp>
#include <troupe/runtime/http/problems.hpp>
#include <troupe/runtime/logger.hpp>
#include <troupe/runtime/node/backup_age.hpp>
#include <troupe/runtime/node/process_metrics.hpp>
#include <troupe/runtime/node/quorum_watch.hpp>
#include <troupe/runtime/version.hpp>

namespace troupe {

namespace {

http::region_settings to_api(const region_settings& from) {
  return {from.partitions,
          from.strategy,
          from.roles,
          from.keep_running,
          std::string{to_string(from.overrun)},
          from.strategy_options,
          std::string{to_string(from.durability)},
          to_texts(from.wants),
          spill_text(from.spill),
          from.copies_min,
          from.entities ? std::optional{from.grows_to} : std::nullopt};
}

http::message_counts to_api(const plane_counters& from) {
  http::message_counts out;
  // What is done is read first: it was accepted before.
  out.settled = from.settled();
  out.unknown = from.unknown;
  out.accepted = from.accepted;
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

http_backend::http_backend(parts node, http::http_settings settings)
    : node_(node),
      started_at_(boot_now()),
      gauges_(node.metrics, node.actors.plane().counters(), node.map,
              node.self),
      process_(process_metrics(node.metrics, node.data)),
      server_(std::move(settings), *this, node.metrics) {
}

std::string http_backend::address() const {
  auto listens = server_.address();
  auto port = listens.substr(listens.rfind(':'));
  auto& told = node_.options.http_advertise;
  if (!told.empty())
    return told.ends_with(":0") ? told.substr(0, told.size() - 2) + port : told;
  // Nobody can ask for a wildcard: then HTTP is where the links are.
  if (listens.starts_with("0.0.0.0:") || listens.starts_with("[::]:"))
    return node_.address.substr(0, node_.address.rfind(':')) + port;
  return listens;
}

std::string http_backend::url() const {
  auto url = server_.url();
  return url.substr(0, url.find("//") + 2) + address() + '/';
}

// -- queries ------------------------------------------------------------------

http::node_state http_backend::state_of(const node_record& node,
                                        const map_mirror::summary& now) const {
  using http::node_state;
  switch (node.liveness) {
  case liveness::joining:
    return node_state::joining;
  case liveness::down:
    return node.intent == intent::restart ? node_state::restarting
           : node.stopped                 ? node_state::stopped
                                          : node_state::down;
  case liveness::left:
  case liveness::removed:
    return node_state::left;
  case liveness::up:
    break;
  }
  if (node.intent == intent::drain)
    return node_.map.is_needed(node.id) ? node_state::draining
                                        : node_state::drained;
  if (node.intent == intent::restart)
    return node_state::restarting;
  auto& suspects = now.suspected;
  bool suspected =
      std::find(suspects.begin(), suspects.end(), node.id) != suspects.end();
  return suspected ? node_state::suspected : node_state::up;
}

http::node_status http_backend::status() {
  auto now = node_.map.state();
  auto id = node_.self.copy();
  http::node_status out;
  out.cluster_id = disk::to_string(id.cluster);
  out.leader = node_.map.name_of(now.leadership.leader);
  out.term = now.leadership.term.value;
  out.map_version = now.version.value;
  out.map_level = now.level;
  out.map_level_newest = map_level_newest;
  out.id = id.node;
  out.name = id.name;
  out.incarnation = id.self;
  out.address = node_.address;
  out.http = address();
  auto is_voter = [&](node_id who) {
    auto& voters = now.members.voters;
    return std::binary_search(voters.begin(), voters.end(), who);
  };
  out.role = !is_voter(id.node)
                 ? "learner"
                 : std::string{raft::to_string(now.leadership.role)};
  if (auto node = node_.map.node(id.node))
    out.state = state_of(*node, now);
  out.roles = node_.options.roles;
  out.labels = node_.options.labels;
  out.weight = node_.options.weight;
  for (auto voter : now.members.voters)
    out.voters.push_back(node_.map.name_of(voter));
  for (auto learner : now.members.learners)
    out.learners.push_back(node_.map.name_of(learner));
  out.quorum = now.lease_end > boot_now() && now.leadership.leader;
  using ms = std::chrono::duration<double, std::milli>;
  out.lease_ms = std::max(0.0, ms{now.lease_end - boot_now()}.count());
  out.uptime_s =
      std::chrono::duration<double>{boot_now() - started_at_}.count();
  out.version = version();
  out.messages = to_api(node_.actors.plane().counters());
  for (auto& [region, one] : node_.map.degraded())
    out.degraded.push_back(
        {region, one.level,
         std::chrono::duration<double>{boot_now() - one.since}.count()});
  return out;
}

std::vector<http::node_row> http_backend::nodes() {
  auto now = node_.map.state();
  std::vector<http::node_row> out;
  auto owned = node_.map.owned();
  for (auto& [id, node] : node_.map.nodes()) {
    if (node.liveness == liveness::removed)
      continue;
    http::node_row row;
    row.id = id;
    row.name = node.name;
    row.incarnation = node.incarnation;
    row.address = node.address;
    row.http = node.http_address;
    row.roles = node.roles;
    row.labels = node.labels;
    row.weight = node.weight;
    row.state = state_of(node, now);
    auto among = [id = id](const std::vector<node_id>& members) {
      return std::binary_search(members.begin(), members.end(), id);
    };
    if (among(now.members.voters))
      row.member = http::member_kind::voter;
    else if (among(now.members.learners))
      row.member = http::member_kind::learner;
    row.partitions = owned[id];
    row.version = node.version;
    row.reserved = node.reserved;
    row.is_to_vote = among(now.awaited_voters);
    row.is_full = among(now.full_nodes);
    for (auto& one : now.starts_that_failed)
      if (one.node == id)
        row.failed_starts.push_back({node_.map.name_of(one.region),
                                     one.partitions, one.failure,
                                     one.others_start});
    out.push_back(std::move(row));
  }
  return out;
}

std::vector<http::region_row> http_backend::regions() {
  std::vector<http::region_row> out;
  auto nodes = node_.map.nodes();
  auto other_keys = node_.map.state().other_keys;
  for (auto& one : node_.map.regions()) {
    http::region_row row;
    row.other_keys = other_keys.contains(one.id);
    row.region = one.settings.name;
    row.settings = to_api(one.settings);
    for (auto& a : one.partitions) {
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

std::vector<std::string> http_backend::region_names() {
  std::vector<std::string> names;
  for (auto& one : node_.map.regions())
    names.push_back(one.settings.name);
  std::ranges::sort(names);
  return names;
}

std::vector<http::partition_row>
http_backend::partition_rows(const region_record& region, partition_id first,
                             std::size_t count) const {
  std::map<node_id, std::string> names;
  auto name_of = [&](node_id id) -> const std::string& {
    auto [i, is_new] = names.try_emplace(id);
    if (is_new)
      i->second = node_.map.name_of(id);
    return i->second;
  };
  auto nodes = node_.map.nodes();
  unmet_wishes wishes{region, nodes};
  std::vector<http::partition_row> out;
  for (auto p = first; out.size() < count; ++p) {
    auto& a = region.partitions[p];
    http::partition_row row;
    row.partition = p;
    row.wants = wanted_by(region.settings.wants, p);
    row.unmet = wishes.of(p);
    row.parked = a.parked;
    row.owner = name_of(a.owner);
    row.epoch = a.epoch;
    row.stage = static_cast<http::partition_stage>(
        static_cast<int>(a.stage) - static_cast<int>(stage::unassigned));
    if (a.stage == stage::pausing)
      row.next = name_of(a.target);
    row.weight = a.weight;
    row.quarantined = a.quarantined;
    if (a.containment) {
      row.suspension = a.containment->suspension;
      for (auto& crash : a.containment->crashes)
        if (a.containment->blocks(crash.message))
          row.blocked = crash.text + ", last on " + name_of(crash.node);
    }
    bool waits = region.settings.durable() && a.stage == stage::unassigned;
    if ((a.is_set_aside() || waits) && a.source_epoch)
      row.state_on = name_of(a.source);
    if (a.keepers) {
      for (auto node : a.keepers->nodes) {
        row.keepers.push_back(name_of(node));
        if (!is_member(nodes, node))
          row.keepers_left.push_back(name_of(node));
      }
      row.learner = name_of(a.keepers->learner);
    }
    if (a.failure)
      row.failure = *a.failure;
    out.push_back(std::move(row));
  }
  return out;
}

std::optional<http::region_view> http_backend::region(std::string_view name) {
  auto found = node_.map.find(name);
  if (!found)
    return std::nullopt;
  http::region_view out;
  out.region = found->settings.name;
  out.version = found->version.value;
  out.settings = to_api(found->settings);
  if (found->settings.entities && found->growth.is_growing()) {
    out.split_so_far = found->growth.child();
    out.split_target = found->growth.target;
  }
  for (auto host : found->hosts)
    if (auto node = node_.map.node(host); node && node->is_member())
      out.hosts.push_back(node->name);
  auto other_keys = node_.map.state().other_keys;
  for (auto node : other_keys[found->id])
    out.other_keys.push_back(node_.map.name_of(node));
  out.partitions = partition_rows(*found, 0, found->partitions.size());
  return out;
}

std::optional<http::partition_row>
http_backend::partition(std::string_view region, std::uint64_t number) {
  auto found = node_.map.find(region);
  if (!found || number >= found->partitions.size())
    return std::nullopt;
  return partition_rows(*found, static_cast<partition_id>(number), 1).front();
}

std::optional<std::uint32_t>
http_backend::partition_count(std::string_view region) {
  return node_.map.partition_count(region);
}

std::vector<http::setting_row> http_backend::settings() {
  std::vector<http::setting_row> out;
  for (auto& s : node_.live.rows())
    out.push_back({s.name, s.value, s.unit, s.standard, s.description,
                   s.applies, s.from, s.next});
  return out;
}

std::optional<http::api_error> http_backend::cut_off() const {
  auto now = boot_now();
  if (now < node_.actors.plane().lease_end())
    return std::nullopt;
  auto state = node_.map.state();
  auto since = state.silent_since(now);
  if (since == boot_time{0}
      || now - since < quorum_patience(node_.options.settings))
    return std::nullopt;
  return http::api_error{http::api_errc::no_quorum,
                         "no majority of the voters has been reachable "
                             + std::string{state.lease_end == boot_time{0}
                                               ? "since this node started, "
                                               : "for "}
                             + seconds_of(now - since)
                             + (state.lease_end == boot_time{0} ? " ago" : ""),
                         node_.entry.way_out()};
}

std::optional<http::api_error>
http_backend::cut_off(const std::string& region) const {
  auto lost = cut_off();
  if (lost)
    if (auto known = node_.map.find(region);
        known && known->settings.keep_running)
      return std::nullopt;
  return lost;
}

http::health http_backend::health() {
  auto now = node_.map.state();
  http::health out;
  out.ready = now.joined && now.lease_end > boot_now();
  out.has_map = now.version != log_index{};
  out.quorum = now.lease_end > boot_now() && now.leadership.leader;
  // Confirmed last when the heartbeat was sent that the lease runs from; before
  // the first lease by nobody since this process began.
  out.never_heard = now.lease_end == boot_time{0};
  auto confirmed = out.never_heard
                       ? started_at_
                       : now.lease_end - node_.options.settings.lease;
  out.age = std::chrono::duration_cast<std::chrono::milliseconds>(
      std::max(boot_time{0}, boot_now() - confirmed));
  out.little_room = node_.little_room;
  out.is_stopping = node_.is_stopping();
  out.own = node_.problems();
  if (auto backup = backup_status(now.backup_time_ms, time_ms(),
                                  node_.options.settings.backup_age_max);
      backup && now.joined)
    out.own.push_back(*backup);
  out.unannounced = now.unannounced;
  if (!now.joined) {
    auto why = node_.entry.waits_for();
    out.reason = "not yet a member of the cluster"
                 + (why.sentence.empty() ? "" : ": " + why.sentence);
    out.step = why.hint;
  } else if (!out.ready)
    out.reason =
        "no quorum of the coordinator group was reachable within the lease";
  // A lost quorum is no reason for a restart, but a stuck coordinator is.
  if (auto silence = now.stuck_for(boot_now(), node_.options.settings)) {
    out.live = false;
    out.reason =
        "the coordinator thread has been stuck for " + seconds_of(*silence);
    out.own.push_back({true, out.reason,
                       "look for a blocking call in a placement strategy, and "
                       "restart the node"});
  }
  if (out.has_map && !out.quorum)
    out.step =
        node_.entry.way_out(std::filesystem::absolute(node_.data).string());
  return out;
}

// One that is taken for lost may know why. Its silence is no news.
void http_backend::ask_others(
    std::chrono::milliseconds within,
    std::function<void(std::vector<http::problem>)> done) {
  auto now = node_.map.state();
  std::vector<node_id> whom;
  std::map<node_id, std::string> up;
  for (auto& [id, node] : node_.map.nodes()) {
    if (node.is_member())
      whom.push_back(id);
    if (state_of(node, now) == http::node_state::up)
      up[id] = node.name;
  }
  auto tell = [up, done = std::move(done)](const inquiries::findings& found) {
    std::vector<http::problem> all;
    std::vector<std::string> silent;
    for (auto& [id, said] : found)
      if (said)
        all.insert(all.end(), said->begin(), said->end());
      else if (up.contains(id))
        silent.push_back(up.at(id));
    if (!silent.empty())
      all.push_back(http::silence_of(silent));
    done(std::move(all));
  };
  node_.others.ask(whom, within, std::move(tell));
}

void http_backend::judged(const http::judgement& what) {
  if (what.refused)
    node_.metrics
        .count("troupe_http_refused_total",
               "HTTP requests rejected by access control.",
               {{"reason", std::string{http::to_string(what.refused->code)}}})
        .inc();
  if (auto line = callers_.add(what, boot_now()))
    logger().log(line->level, "{}: {}", node_.self.name, line->text);
}

// -- events -------------------------------------------------------------------

http::event_page http_backend::events(http::event_sequence sequence,
                                      std::uint64_t since,
                                      std::size_t count_max) {
  auto& ring = node_.events.ring(sequence);
  return sequence == http::event_sequence::local
             ? ring.after_start(since, count_max)
             : ring.after(since, count_max);
}

std::shared_ptr<void> http_backend::on_events(http::event_sequence sequence,
                                              std::function<void()> wake) {
  return node_.events.ring(sequence).on_change(std::move(wake));
}

} // namespace troupe
