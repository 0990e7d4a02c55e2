#include <troupe/runtime/node/health_monitor.hpp>

#include <algorithm>
#include <utility>

#include <troupe/cluster/map/pause_after.hpp>
#include <troupe/cluster/text.hpp>
#include <troupe/runtime/boot_clock.hpp>
#include <troupe/runtime/http/problems.hpp>
#include <troupe/runtime/logger.hpp>
#include <troupe/runtime/node/certificate_end.hpp>

namespace troupe {

// The key itself is data, which the role `read` must not see.
std::optional<http::problem> health_monitor::hot_key_problem() const {
  auto key = node_.actors->plane().meter().saturating_key();
  if (!key)
    return std::nullopt;
  for (auto& region : node_.mirror.regions())
    if (region.id.value == key->region())
      return http::problem{
          false,
          "a single key is too hot for any node: it keeps partition "
              + std::to_string(key->partition()) + " of region "
              + region.settings.name + " on " + node_.identity.name + " busy",
          "moves and splits cannot help; find the key with troupectl top "
          "--region "
              + region.settings.name
              + ", then spread its work over several keys or shorten its "
                "handler"};
  return std::nullopt;
}

std::vector<http::problem> health_monitor::own_problems() {
  std::vector<http::problem> out;
  for (auto& one : node_.mirror.hanging(boot_now()))
    out.push_back(http::problem_of(
        {one.region, one.partition,
         std::chrono::duration_cast<std::chrono::milliseconds>(one.lasted),
         one.is_constructor},
        node_.identity.name));
  for (auto& region : node_.mirror.regions()) {
    auto& name = region.settings.name;
    auto* here = node_.actors->plane().find(name);
    if (auto why = here != nullptr ? here->keys.problem() : ""; !why.empty())
      out.push_back({false,
                     "the keys of region " + name + " cannot be updated on "
                         + node_.identity.name + ": " + why,
                     "the update is retried every second"});
  }
  {
    std::lock_guard guard{mutex_};
    for (auto& [subject, tally] : outlets_)
      std::ranges::move(
          tally->problems(boot_now(), "the outlet to '" + for_people(subject)
                                          + "' on " + node_.identity.name),
          std::back_inserter(out));
  }
  if (auto* service = node_.actors->entities())
    for (auto& one : service->problems())
      out.push_back(
          {true, "on " + node_.identity.name + ", " + one.detail, one.hint});
  if (auto problem = hot_key_problem())
    out.push_back(std::move(*problem));
  if (auto problem = clock.problem())
    out.push_back(std::move(*problem));
  if (auto since = disk_hangs_.load(); since != boot_time{0})
    out.push_back({true,
                   "the disk of " + node_.identity.name
                       + " has not completed a write for "
                       + seconds_of(boot_now() - since),
                   "check the disk: " + node_.data});
  std::ranges::move(damage.problems(), std::back_inserter(out));
  std::ranges::move(node_.store.problems(), std::back_inserter(out));
  std::ranges::move(memory.problems(), std::back_inserter(out));
  // Links report these conditions once a minute.
  auto is_recent = [](boot_time last) {
    return last != boot_time{0} && boot_now() - last < std::chrono::seconds{90};
  };
  if (is_recent(duplicate_node_seen))
    out.push_back({false,
                   "two processes have claimed to be the same node within the "
                   "last 90 s: a copy of a data directory was started",
                   "check the log of " + node_.identity.name
                       + " for the address, and stop the copy: it replaces the "
                         "original node as soon as that node is down"});
  if (is_recent(foreign_node_seen))
    out.push_back({false,
                   "a node of another cluster expects a member of its own at "
                   "the address of "
                       + node_.identity.name,
                   "its log names the node: if both belonged to one cluster, "
                   "two clusters are now running, and one must be stopped"});
  if (is_recent(corrupt_frame_seen))
    out.push_back({false,
                   "corrupt network data reached " + node_.identity.name
                       + " within the last 90 s, and was discarded",
                   "find the sender in its log, and check the network between "
                   "the two nodes",
                   true});
  if (slow_disk_)
    out.push_back(
        {false,
         "the disk of " + node_.identity.name
             + " is ten times slower than those of other nodes, and delays the "
               "durable partitions that run there",
         "move them to other nodes: troupectl drain " + node_.identity.name});
  if (auto why = node_.guests ? node_.guests->trouble() : failure{})
    out.push_back({false,
                   node_.identity.name
                       + " keeps its previous HTTP access rules: " + why.detail,
                   why.hint});
  for (auto& [whose, why] :
       {std::pair{"links", node_.link_keys->trouble()},
        std::pair{"HTTP", node_.http_keys ? node_.http_keys->trouble()
                                          : std::string{}}})
    if (!why.empty())
      out.push_back({false,
                     node_.identity.name
                         + " keeps its previous certificate for " + whose + ": "
                         + why,
                     "correct the file; it is reloaded within ten seconds"});
  auto check_expiry = [&](tls::validity period, certificate_use use) {
    if (auto x =
            problem_of_end(node_.identity.name, period, tls::date_now(), use))
      out.push_back(std::move(*x));
  };
  if (auto own = node_.link_keys->now().own)
    check_expiry(own->period(), certificate_use::links);
  if (auto period =
          node_.http_keys ? node_.http_keys->own_period() : std::nullopt)
    check_expiry(*period, certificate_use::http);
  return out;
}

std::vector<http::problem> health_monitor::all_problems() {
  auto out = feeds.problems();
  std::ranges::move(own_problems(), std::back_inserter(out));
  auto waits = [&](const std::string& region, const std::string& owner,
                   const std::string& keeper) {
    out.push_back({true,
                   "replies of region " + region + " on " + owner
                       + " are waiting for the disk of " + keeper,
                   "check that the disk works and has free space, and that the "
                   "two nodes can reach each other"});
  };
  for (auto& [region, id] : node_.mirror.blocked()) // local owners only
    if (auto keeper = node_.mirror.node(id);
        keeper && keeper->liveness == liveness::up)
      waits(region, node_.identity.name, keeper->name);
  auto state = node_.mirror.state();
  auto& outages = state.outages;
  for (auto& [from, to, region] : outages)
    if (region && from != node_.identity.node)
      waits(node_.mirror.name_of(region), node_.mirror.name_of(from),
            node_.mirror.name_of(to));
    else if (!region && (from < to || !outages.contains({to, from})))
      out.push_back({true,
                     node_.mirror.name_of(from) + " and "
                         + node_.mirror.name_of(to)
                         + " are up, but have no link: messages from one to "
                           "the partitions of the other cannot be delivered",
                     "their logs say why; check that each can reach the "
                     "address that the other advertises"});
  if (auto leader = state.leadership.leader;
      leader && leader != node_.identity.node)
    for (auto& name : node_.mirror.linked_and_down())
      out.push_back({false,
                     name + " runs and has a link to " + node_.identity.name
                         + ", but the leader " + node_.mirror.name_of(leader)
                         + " has not marked it as up again",
                     "if this persists, check that the node and the leader can "
                     "reach each other; see their logs"});
  std::lock_guard guard{mutex_};
  for (auto& x : open_ports_)
    out.push_back({false, x.what, x.step, true});
  return out;
}

// -- observations -------------------------------------------------------------

void health_monitor::log(const std::optional<log_line>& line) const {
  if (line)
    logger().log(line->level, "{}: {}", node_.identity.name, line->text);
}

void health_monitor::watch_directory() {
  room_.emplace(node_.data);
  disk_watch_.emplace(node_.data);
}

std::shared_ptr<outlet_tally>
health_monitor::add_outlet(const std::string& subject,
                           std::shared_ptr<outlet_tally> tally) {
  std::lock_guard guard{mutex_};
  return outlets_.try_emplace(subject, std::move(tally)).first->second;
}

std::vector<open_port>
health_monitor::set_open_ports(std::vector<open_port> ports) {
  std::lock_guard guard{mutex_};
  return std::exchange(open_ports_, std::move(ports));
}

void health_monitor::check_disk_space(bool log_starved) {
  if (auto disk = room_at(node_.data)) {
    log(room_->look(boot_now(), disk->free, log_starved));
    has_little_room = room_->low();
  }
}

void health_monitor::check_disk(boot_time now,
                                std::optional<boot_time> writes_since) {
  log(disk_watch_->look(now, writes_since));
  disk_hangs_ = disk_watch_->hangs_since();
  slow_disk_ = node_.actors->has_slow_disk();
}

void health_monitor::check_quorum(const node_core& core, boot_time now,
                                  boot_time heard_until) {
  if (core.lease_end() == boot_time{0}
      || (now < heard_until && !quorum_.lost()))
    return;
  std::vector<std::string> voters;
  for (auto id : core.members().voters)
    voters.push_back(core.map().name_of(id));
  log(quorum_.look(now, heard_until, voters,
                   node_.mirror.voters_out_of_reach(node_.identity.node),
                   core.degraded_since() != boot_time{0}));
}

void health_monitor::check_drain(const node_core& core, boot_time now) {
  if (now < next_drain_check_)
    return;
  next_drain_check_ = now + pause_after(core.map().partitions());
  log(describe_drain(core));
}

std::optional<log_line> health_monitor::describe_drain(const node_core& core) {
  auto* self = core.map().node(node_.identity.node);
  bool drains = self != nullptr && self->liveness == liveness::up
                && self->intent == intent::drain;
  bool before = std::exchange(
      drained_, drains && (drained_ || !node_.mirror.is_needed(self->id)));
  if (!drained_ || before)
    return std::nullopt;
  if (auto region =
          node_.mirror.region_that_needs(self->id, core.map().level()))
    return log_line{
        spdlog::level::warn,
        "drained: it owns no partition, but region " + for_people(*region)
            + " cannot commit events without its disk: see troupectl health"};
  return log_line{spdlog::level::info,
                  "drained: it owns no partition, and may be stopped"};
}

bool health_monitor::is_ready_for_removal(const node_core& core) const {
  auto* self = core.map().node(node_.identity.node);
  return drained_ && self && self->decommissioned
         && !core.map().has_last_copy(self->id);
}

void health_monitor::happened(const proto::Event& event) {
  bool degraded = event.kind() == proto::EVENT_KIND_DEGRADED;
  if (degraded || event.kind() == proto::EVENT_KIND_RESTORED) {
    node_.mirror.happened(event, boot_now());
    auto& level =
        metrics_.level("troupe_degraded_level",
                       "Alert level of a region running without a lease: 0 "
                       "none, 1 notice, 2 warning, 3 critical.",
                       {{"region", event.region()}});
    level.set(degraded ? level.value() + 1 : 0);
  }
  if (event.kind() == proto::EVENT_KIND_BLOCKED
      || event.kind() == proto::EVENT_KIND_UNBLOCKED)
    node_.mirror.happened(event, boot_now());
}

void health_monitor::handler_hangs(const hanging_handler& which, bool still) {
  node_.mirror.handler_hangs(which, still, boot_now());
  auto where = "region '" + for_people(which.region) + "', partition "
               + std::to_string(which.partition);
  if (still && which.is_constructor)
    logger().warn("{}: {}: a constructor has not returned for {}, and no other "
                  "partition can start on this node: wait in on_start instead",
                  node_.identity.name, where, seconds_of(which.lasted));
  else if (still)
    logger().warn(
        "{}: {}: a handler has not returned for {}, and all messages to the "
        "partition are waiting: look for a blocking call in it",
        node_.identity.name, where, seconds_of(which.lasted));
  else
    logger().info("{}: {}: the {} has returned, after {}", node_.identity.name,
                  where, which.is_constructor ? "constructor" : "handler",
                  seconds_of(which.lasted));
}

} // namespace troupe
