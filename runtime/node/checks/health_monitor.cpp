#include <troupe/runtime/node/checks/health_monitor.hpp>

#include <troupe/cluster/text.hpp>
#include <troupe/runtime/health/cluster_checks.hpp>
#include <troupe/runtime/health/key_checks.hpp>
#include <troupe/runtime/logger.hpp>
#include <troupe/runtime/node/checks/entity_checks.hpp>
#include <troupe/runtime/support/disk_space.hpp>

namespace troupe {

using health::add;

health_monitor::health_monitor(node_view& view, credentials files,
                               metrics::registry& metrics)
    : table(boot_now,
            [this](health::severity level, const std::string& line) {
              logger().log(level == health::severity::urgent
                               ? spdlog::level::err
                               : spdlog::level::warn,
                           "{}: {}", name(), line);
            }),
      feeds(metrics),
      damage(metrics, table),
      memory(metrics, table),
      clock(metrics, table),
      view_(view),
      node_(view.node),
      credentials_(files),
      metrics_(metrics) {
}

void health_monitor::start() {
  thread_.emplace(std::chrono::seconds{5});
  thread_->add([this] {
    recent_problems();
    table.tick();
  });
}

// The cluster's checks read every partition, so they get 0.5 % of the time.
health::problems health_monitor::recent_problems() {
  constexpr boot_time pause_max = std::chrono::minutes{1};
  check_node();
  if (auto began = boot_now(); began >= next_cluster_check_.load()) {
    next_cluster_check_ = began + pause_max;
    check_cluster();
    auto took = boot_now() - began; // a single stall does not count
    auto cost = std::min(took, cluster_check_took_.exchange(took));
    next_cluster_check_ = began + std::min(200 * cost, pause_max);
  }
  return table.all();
}

health::problems health_monitor::all_problems() {
  check_node();
  check_cluster();
  return table.all();
}

health::problems health_monitor::node_problems() {
  constexpr std::size_t count_max = 20;
  check_node();
  return health::most_severe(table.all(health::scope::node), count_max, name());
}

// -- the cluster --------------------------------------------------------------

void health_monitor::set_quorum_lost(bool is_lost) {
  if (has_lost_quorum_.exchange(is_lost) != is_lost)
    check_quorum();
}

// A lost quorum is logged at once, but the wait after a start or a pause is
// not.
void health_monitor::check_quorum() {
  std::lock_guard guard{quick_checks_};
  table.set("cluster", health::check_quorum(view_),
            has_lost_quorum_ ? health::scope::local : health::scope::cluster);
}

void health_monitor::check_cluster() {
  check_quorum();
  std::lock_guard guard{cluster_checks_};
  auto found = health::check_cluster(view_);
  if (node_.self.copy().events_of != disk::uuid{})
    health::check_recovery(view_, node_.options.expect, found);
  check_links(found);
  if (has_lost_quorum_) // this node may be the one that is cut off
    std::erase_if(found, [](auto& one) {
      return one.id == health::commits_blocked.id
             || one.id == health::replies_blocked.id;
    });
  auto state = node_.map.state();
  auto& settings = node_.options.settings;
  if (state.joined)
    health::check_backup(view_.backup_age(), settings.backup_age_max, found);
  if (auto time = state.stuck_for(boot_now(), settings))
    add<health::coordinator_stuck>(found, seconds_of(*time));
  table.set("cluster map", std::move(found), health::scope::cluster);
}

void health_monitor::check_links(health::problems& found) {
  auto& map = node_.map;
  auto self = node_.self.copy().node;
  for (auto& [region, id] : map.blocked()) // partitions of this node
    if (auto peer = map.node(id); peer && peer->liveness == liveness::up)
      add<health::replies_blocked>(found, region, name(), peer->name);
  auto state = map.state();
  for (auto& [from, to, region] : state.outages)
    if (region && from != self)
      add<health::replies_blocked>(found, map.name_of(region),
                                   map.name_of(from), map.name_of(to));
    else if (!region && (from < to || !state.outages.contains({to, from})))
      add<health::link_down>(found, map.name_of(from), map.name_of(to));
  if (auto leader = state.leadership.leader; leader && leader != self)
    for (auto& node : map.linked_and_down())
      add<health::node_not_readmitted>(found, node, name(),
                                       map.name_of(leader));
}

// -- this node ----------------------------------------------------------------

void health_monitor::check_node() {
  check_handlers();
  damage.check();
  std::lock_guard guard{node_checks_};
  // Other nodes ask the readers themselves, because errors may quote data.
  table.set("feeds", feeds.check(), health::scope::local);
  health::problems found;
  check_regions(found);
  check_detours(found);
  for (auto& [subject, tally] : outlets_)
    tally->check(boot_now(), for_people(subject), name(), found);
  if (auto* service = node_.actors->entities())
    health::check_backlog(name(), service->backlog(), found);
  check_credentials(found);
  table.set("node", std::move(found));
}

void health_monitor::check_handlers() {
  std::lock_guard guard{quick_checks_};
  health::problems found;
  for (auto& x : node_.map.hanging(boot_now()))
    if (auto time = seconds_of(x.lasted); x.is_constructor) {
      add<health::constructor_hangs>(found, x.partition, x.region, name(),
                                     time);
    } else {
      auto key = health::key_phrase(x.key);
      health::quoting(add<health::handler_hangs>(found, x.partition, x.region,
                                                 name(), key, time),
                      key, x.region);
    }
  table.set("handlers", std::move(found));
}

// Both ends know of a detour, and the one with the lower id reports it.
void health_monitor::check_detours(health::problems& found) {
  auto self = node_.self.copy().node;
  for (auto [peer, via] : node_.map.paths())
    if (via && self < peer)
      add<health::link_detoured>(found, name(), node_.map.name_of(peer),
                                 node_.map.name_of(via));
}

void health_monitor::check_regions(health::problems& found) {
  auto hot = view_.plane().meter().saturating_key();
  auto troubles =
      worst_of(summed_by_region(view_.plane().meter().troubles()), 3);
  for (auto& region : node_.map.regions()) {
    auto& region_name = region.settings.name;
    auto* here = view_.plane().find(region_name);
    if (auto error = here ? here->keys.problem() : ""; !error.empty())
      add<health::keys_outdated>(found, region_name, name(), error);
    if (hot && hot->region() == region.id.value) {
      auto key = ": '" + for_people(hot->key(), 100) + "'";
      health::quoting(add<health::hot_key>(found, hot->partition(), region_name,
                                           name(), key),
                      key, region_name);
    }
    for (auto& one : troubles)
      if (one.at.region == region.id)
        health::add_key_trouble(one, region_name, name(), found);
    if (std::uint64_t count = here ? here->meter->failing_timers.load() : 0)
      add<health::timers_fail>(found, count, region_name, name());
    if (std::uint64_t count =
            here ? here->meter->partitions_behind_timers.load() : 0)
      add<health::timers_fall_behind>(found, count, region_name, name());
    if (here && here->awaits && view_.plane().level() < map_level_turns)
      add<health::turns_await_upgrade>(found, name(), region_name);
  }
}

void health_monitor::check_credentials(health::problems& found) {
  using health::certificate_use;
  auto& [links, http, guests] = credentials_;
  if (auto why = guests ? guests->trouble() : failure{})
    add<health::access_rules_invalid>(found, name(), why.detail, why.hint);
  if (auto why = links->trouble(); !why.empty())
    add<health::certificate_invalid>(found, name(), "links", why);
  if (auto why = http ? http->trouble() : ""; !why.empty())
    add<health::certificate_invalid>(found, name(), "HTTP", why);
  auto now = tls::date_now();
  if (auto own = links->now().own)
    check_certificate(name(), certificate_use::links, own->period(), now,
                      found);
  if (auto period = http ? http->own_period() : std::nullopt)
    check_certificate(name(), certificate_use::http, *period, now, found);
}

void health_monitor::set_refusal(const std::string& region,
                                 const std::string& why) {
  health::problems found;
  if (!why.empty())
    add<health::region_refused>(found, name(), for_people(region), why);
  table.set("region " + region, std::move(found));
}

std::shared_ptr<outlet_tally>
health_monitor::outlet(const std::string& subject) {
  std::lock_guard guard{node_checks_};
  auto& tally = outlets_[subject];
  if (!tally)
    tally = std::make_shared<outlet_tally>(metrics_, subject);
  return tally;
}

// Other nodes learn of a full disk from the leader.
void health_monitor::check_disk_space(bool is_log_starved) {
  if (auto disk = disk_space_at(node_.data))
    table.set("disk space",
              disk_space_(name(), node_.data, disk->free, is_log_starved),
              health::scope::local);
}

void health_monitor::check_disk_speed(boot_time now, boot_time waiting_for,
                                      boot_time reading_for) {
  if (now < next_disk_check_)
    return;
  next_disk_check_ = now + std::chrono::milliseconds{500};
  bool reads_slowly = reading_for > std::chrono::milliseconds{20};
  slow_read_checks_ = reads_slowly ? slow_read_checks_ + 1 : 0;
  if (slow_read_checks_ >= 6)
    table.set_for(std::chrono::seconds{30}, "node reads",
                  health::make<health::reads_slow>(name()));
  table.set("node disk",
            health::check_disk_speed(name(), node_.data, waiting_for,
                                     node_.actors->has_slow_disk()));
}

} // namespace troupe
