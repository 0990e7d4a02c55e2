#include <troupe/cluster/map/shard_map.hpp>

#include <algorithm>

#include <troupe/cluster/assert.hpp>
#include <troupe/cluster/fit.hpp>
#include <troupe/cluster/map/apply_context.hpp>
#include <troupe/cluster/map/replicas_min.hpp>

namespace troupe {

shard_map shard_map::found(std::string cluster_id,
                           const std::vector<founder>& founders, log_index at,
                           std::size_t event_history, std::uint32_t level) {
  shard_map map{event_history};
  map.cluster_id_ = std::move(cluster_id);
  map.level_ = level;
  map.version_ = at;
  for (auto& f : founders) {
    node_record node;
    node.id = f.id;
    node.uuid = f.uuid;
    node.name = f.name;
    node.address = f.address;
    map.nodes_.emplace(f.id, std::move(node));
  }
  return map;
}

applied shard_map::apply(log_index at, const proto::MapEntry& entry) {
  TROUPE_ASSERT(at > version_, "entry {} applied to version {}", at, version_);
  version_ = at;
  apply_context ctx{at, entry.time_us(), {}};
  for (auto& command : entry.commands())
    ctx.out.results.push_back(level_ < map_level_oldest
                                  ? apply_old_command(ctx, command)
                                  : apply_command(ctx, command));
  publish(ctx);
  return std::move(ctx.out);
}

command_result shard_map::apply_old_command(apply_context& ctx,
                                            const proto::MapCommand& command) {
  auto old = upgrade::read_old_command(level_, command);
  ctx.old = old.rules;
  auto result =
      old.command ? apply_command(ctx, *old.command) : command_result{};
  ctx.old = {};
  deleted_names_.clear(); // those levels kept none
  return result;
}

command_result shard_map::apply_command(apply_context& ctx,
                                        const proto::MapCommand& command) {
  using one = proto::MapCommand;
  switch (command.command_case()) {
  case one::kAdmitNode:
    return on(ctx, command.admit_node());
  case one::kNodeUp:
    return on(ctx, command.node_up());
  case one::kNodeDown:
    return on(ctx, command.node_down());
  case one::kNodeLeft:
    return on(ctx, command.node_left());
  case one::kSetIntent:
    return on(ctx, command.set_intent());
  case one::kAnnounceRegion:
    return on(ctx, command.announce_region());
  case one::kConfigureRegion:
    return on(ctx, command.configure_region());
  case one::kDeleteRegion:
    return on(ctx, command.delete_region());
  case one::kPause:
    return on(ctx, command.pause());
  case one::kEndServing:
    return on(ctx, command.end_serving());
  case one::kAssign:
    return on(ctx, command.assign());
  case one::kStarted:
    return on(ctx, command.started());
  case one::kFailed:
    return on(ctx, command.failed());
  case one::kPlanMade:
    return on(ctx, command.plan_made());
  case one::kRaiseLevel:
    return on(ctx, command.raise_level());
  case one::kRest:
    return on(ctx, command.rest());
  case one::kKeep:
    return on(ctx, command.keep());
  case one::kPark:
    return on(ctx, command.park());
  case one::kReportCrash:
    return on(ctx, command.report_crash());
  case one::kSuspend:
    return on(ctx, command.suspend());
  case one::kSuspended:
    return on(ctx, command.suspended());
  case one::kRemoveNode:
    return on(ctx, command.remove_node());
  case one::kRestore:
    return on(ctx, command.restore());
  case one::kSplit:
    return on(ctx, command.split());
  case one::kBackupTaken:
    backup_time_ms_ = command.backup_taken().time_ms();
    backup_interval_ms_ = command.backup_taken().interval_ms();
    break;
  case one::COMMAND_NOT_SET:
    TROUPE_ASSERT(false, "entry {} has an unknown command", ctx.at);
  }
  return {};
}

applied shard_map::apply_members(log_index at,
                                 const raft::configuration& members) {
  version_ = std::max(version_, at);
  apply_context ctx{at, 0, {}};
  auto is_member = [&](node_id id) {
    auto in = [&](const std::vector<node_id>& xs) {
      return std::binary_search(xs.begin(), xs.end(), id);
    };
    return in(members.voters) || in(members.voters_outgoing)
           || in(members.learners) || in(members.learners_next);
  };
  for (auto i = nodes_.begin(); i != nodes_.end();) {
    auto& [id, node] = *i++;
    if (node.liveness == liveness::removed && !is_member(id))
      retire(ctx, id);
  }
  publish(ctx);
  return std::move(ctx.out);
}

command_result shard_map::on(apply_context& ctx, const proto::RaiseLevel& cmd) {
  if (cmd.level() <= level_)
    return {};
  level_ = cmd.level();
  auto& event = emit(ctx, proto::EVENT_KIND_LEVEL_RAISED);
  event.set_text(std::to_string(level_));
  if (!cmd.cause().empty())
    event.set_cause(cmd.cause());
  ctx.out.nodes = true;
  return {};
}

command_result shard_map::on(apply_context&, const proto::Rest& cmd) {
  rests_ = cmd.begins();
  return {};
}

const node_record* shard_map::node(node_id id) const {
  auto i = nodes_.find(id);
  return i == nodes_.end() ? nullptr : &i->second;
}

const node_record* shard_map::node(std::string_view name) const {
  for (auto& [id, record] : nodes_)
    if (record.name == name && record.liveness != liveness::removed)
      return &record;
  return nullptr;
}

std::string shard_map::name_of(node_id id) const {
  if (!id)
    return {};
  if (auto* record = node(id))
    return record->name;
  return "node " + std::to_string(id.value);
}

const region_record* shard_map::region(region_id id) const {
  auto i = regions_.find(id);
  return i == regions_.end() ? nullptr : &i->second;
}

const region_record* shard_map::region(std::string_view name) const {
  auto i = region_ids_.find(name);
  return i == region_ids_.end() ? nullptr : region(i->second);
}

const assignment* shard_map::find(partition_key key) const {
  auto* record = region(key.region);
  if (!record || key.partition >= record->partitions.size())
    return nullptr;
  return &record->partitions[key.partition];
}

assignment* shard_map::find_row(const proto::PartitionRow& row) {
  partition_key key{region_id{row.region()}, row.partition()};
  auto* a = find(key);
  return a && a->epoch.value == row.epoch()
             ? &regions_.at(key.region).partitions.change(key.partition)
             : nullptr;
}

bool shard_map::can_host(const region_record& region, const node_record& node) {
  auto& roles = region.settings.roles;
  return region.has_host(node.id)
         && std::includes(node.roles.begin(), node.roles.end(), roles.begin(),
                          roles.end());
}

void shard_map::count_partitions() {
  partitions_ = 0;
  for (auto& [id, region] : regions_)
    partitions_ += region.partitions.size();
}

std::size_t shard_map::replicas_min(const region_record& region) const {
  return troupe::replicas_min(region, nodes_);
}

bool shard_map::has_host_beside(node_id node,
                                const region_record& region) const {
  return std::any_of(nodes_.begin(), nodes_.end(), [&](auto& kv) {
    return kv.first != node && kv.second.available()
           && can_host(region, kv.second);
  });
}

bool shard_map::can_take(const region_record& region, partition_id p,
                         const node_record& node) {
  auto& settings = region.settings;
  return can_host(region, node)
         && (settings.spill != never_spills
             || fit_of(node, wanted_by(settings.wants, p)) == fit::good);
}

bool shard_map::has_successor(node_id node, const region_record& region,
                              partition_id p) const {
  return std::any_of(nodes_.begin(), nodes_.end(), [&](auto& kv) {
    return kv.first != node && kv.second.available()
           && can_take(region, p, kv.second);
  });
}

// -- events -------------------------------------------------------------------

// How long ago that was. Clocks may jump, and nothing is decided by it.
std::uint64_t shard_map::since(const apply_context& ctx, std::uint64_t us) {
  return us > 0 && ctx.time_us > us ? ctx.time_us - us : 0;
}

proto::Event& shard_map::emit(apply_context& ctx, proto::EventKind kind) {
  auto& event = ctx.out.events.emplace_back();
  event.set_seq(next_event_++);
  event.set_kind(kind);
  event.set_time_ms(ctx.time_us / 1000);
  event.set_epoch(ctx.at.value);
  return event;
}

proto::Event& shard_map::emit(apply_context& ctx, proto::EventKind kind,
                              const node_record& node) {
  auto& event = emit(ctx, kind);
  event.set_node(node.id.value);
  event.set_node_name(node.name);
  return event;
}

proto::Event& shard_map::emit(apply_context& ctx, proto::EventKind kind,
                              const proto::PartitionRow& row,
                              const assignment& a) {
  auto& event = emit(ctx, kind);
  event.set_region(region(region_id{row.region()})->settings.name);
  event.set_partition(row.partition());
  event.set_has_partition(true);
  event.set_epoch(a.epoch.value);
  event.set_node(a.owner.value);
  event.set_node_name(name_of(a.owner));
  if (a.cause)
    event.set_cause(*a.cause);
  event.set_duration_us(since(ctx, a.stage_time_us));
  return event;
}

void shard_map::publish(apply_context& ctx) {
  auto& changed = ctx.out.partitions;
  std::sort(changed.begin(), changed.end());
  changed.erase(std::unique(changed.begin(), changed.end()), changed.end());
  auto& regions = ctx.out.regions;
  std::sort(regions.begin(), regions.end());
  regions.erase(std::unique(regions.begin(), regions.end()), regions.end());
  if (!regions.empty())
    count_partitions();
  auto& lost = ctx.out.lost;
  std::sort(lost.begin(), lost.end());
  lost.erase(std::unique(lost.begin(), lost.end()), lost.end());
  auto& events = ctx.out.events;
  auto kept = std::min(events.size(), event_history_);
  events_.insert(events_.end(), events.end() - static_cast<long>(kept),
                 events.end());
  while (events_.size() > event_history_)
    events_.pop_front();
}

void shard_map::touch(apply_context& ctx, const proto::PartitionRow& row,
                      assignment& a) {
  a.version = ctx.at;
  a.stage_time_us = ctx.time_us;
  ctx.out.partitions.push_back({region_id{row.region()}, row.partition()});
}

} // namespace troupe
