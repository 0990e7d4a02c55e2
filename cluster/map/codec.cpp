#include <troupe/cluster/map/codec.hpp>

#include <algorithm>

#include <troupe/cluster/map/unknown_field.hpp>

namespace troupe {

std::chrono::milliseconds time_of(std::uint64_t ms) {
  constexpr std::uint64_t year = 365ull * 24 * 3600 * 1000;
  return std::chrono::milliseconds{std::min(ms, year)};
}

std::string unknown_part(const proto::MapEntry& entry) {
  for (auto& command : entry.commands())
    if (command.command_case() == proto::MapCommand::COMMAND_NOT_SET)
      return "a command";
  return unknown_field(entry);
}

void to_proto(const std::map<std::string, std::string>& from, named_texts& to) {
  for (auto& [name, value] : from) {
    auto& row = *to.Add();
    row.set_name(name);
    row.set_value(value);
  }
}

std::map<std::string, std::string> from_proto(const named_texts& from) {
  std::map<std::string, std::string> to;
  for (auto& row : from)
    to[row.name()] = row.value();
  return to;
}

void to_proto(const partition_wishes& from, wish_rows& to) {
  for (auto& wish : from) {
    auto& row = *to.Add();
    row.set_first(wish.of.first);
    row.set_last(wish.of.last);
    row.set_label(wish.label);
  }
}

partition_wishes from_proto(const wish_rows& from) {
  partition_wishes to;
  for (auto& row : from)
    to.push_back({{row.first(), row.last()}, row.label()});
  return to;
}

std::chrono::milliseconds spill_of(std::uint64_t ms) {
  auto time = time_of(ms);
  return static_cast<std::uint64_t>(time.count()) == ms ? time : never_spills;
}

void to_proto(const region_settings& from, proto::RegionSettings& to) {
  to.set_name(from.name);
  to.set_partitions(from.partitions);
  to.set_strategy(from.strategy);
  to_proto(from.strategy_options, *to.mutable_strategy_options());
  for (auto& role : from.roles)
    to.add_roles(role);
  to.set_keep_running(from.keep_running);
  to.set_overrun(static_cast<std::uint32_t>(from.overrun));
  to.set_durability(static_cast<std::uint32_t>(from.durability));
  to_proto(from.wants, *to.mutable_wants());
  if (from.spill != region_settings::spill_default)
    to.set_spill_ms(static_cast<std::uint64_t>(from.spill.count()));
  if (from.copies_min != region_settings::copies_min_default)
    to.set_copies_min(from.copies_min);
  to.set_entities(from.entities);
  to.set_grows_to(from.grows_to);
}

region_settings from_proto(const proto::RegionSettings& from) {
  region_settings to;
  to.name = from.name();
  to.partitions = std::clamp(from.partitions(), 1u, partitions_max);
  to.strategy = from.strategy();
  to.strategy_options = from_proto(from.strategy_options());
  to.roles.assign(from.roles().begin(), from.roles().end());
  std::sort(to.roles.begin(), to.roles.end());
  to.keep_running = from.keep_running();
  to.overrun = from.overrun() <= 2 ? static_cast<overrun_policy>(from.overrun())
                                   : overrun_policy::wait;
  to.durability =
      from.durability() != 0 ? durability::replicated : durability::none;
  to.wants = from_proto(from.wants());
  if (from.has_spill_ms())
    to.spill = spill_of(from.spill_ms());
  if (from.copies_min() > 0)
    to.copies_min = std::min(from.copies_min(), region_settings::copies);
  to.entities = from.entities();
  to.grows_to = std::min(from.grows_to(), partitions_max);
  return to;
}

void to_proto(const region_growth& from, proto::Growth& to) {
  to.set_base(from.layout.base);
  to.set_count(from.layout.count);
  to.set_target(from.target);
  to.set_phase(static_cast<std::uint32_t>(from.phase));
  to.set_attempt(from.attempt);
}

std::optional<region_growth> from_proto(const proto::Growth& from) {
  region_growth to{{from.base(), from.count()},
                   from.target(),
                   static_cast<split_phase>(from.phase()),
                   from.attempt()};
  if (from.phase() > 2 || from.base() == 0 || from.count() < from.base()
      || from.count() > from.target() || from.target() > partitions_max
      || to.child() < from.base() || to.partitions() > from.target())
    return std::nullopt;
  return to;
}

void to_proto(const region_record& from, proto::Region& to) {
  to.set_id(from.id.value);
  to_proto(from.settings, *to.mutable_settings());
  to.set_durability_unstated(from.is_durability_unstated);
  to.set_rewound_at(from.rewound_at.value);
  if (from.announced)
    to_proto(*from.announced, *to.mutable_announced());
  if (from.settings.entities)
    to_proto(from.growth, *to.mutable_growth());
  to.set_version(from.version.value);
}

void to_proto(const node_record& from, proto::NodeRecord& to) {
  to.set_id(from.id.value);
  to.set_uuid(from.uuid);
  to.set_name(from.name);
  to.set_address(from.address);
  to.set_http_address(from.http_address);
  to.set_incarnation(from.incarnation.value);
  to.set_boot_id(from.boot_id);
  for (auto& role : from.roles)
    to.add_roles(role);
  to_proto(from.labels, *to.mutable_labels());
  to.set_weight(from.weight);
  to.set_liveness(
      static_cast<proto::Liveness>(static_cast<int>(from.liveness)));
  to.set_intent(static_cast<proto::Intent>(static_cast<int>(from.intent)));
  to.set_intent_time_us(from.intent_time_us);
  to.set_version(from.version);
  to.set_since_us(from.since_us);
  to.set_lease_ms(static_cast<std::uint64_t>(from.lease.count()));
  to.set_margin_ms(static_cast<std::uint64_t>(from.margin.count()));
  to.set_keeps_disk(from.keeps_disk);
  to.set_reserved(from.reserved);
  to.set_stopped(from.stopped);
  to.set_decommissioned(from.decommissioned);
  to.set_release(from.release);
}

std::optional<node_record> from_proto(const proto::NodeRecord& from) {
  auto liveness = static_cast<int>(from.liveness());
  auto intent = static_cast<int>(from.intent());
  if (from.id() == 0 || liveness < 1 || liveness > 5 || intent < 0
      || intent > 2)
    return std::nullopt;
  node_record to;
  to.id = node_id{from.id()};
  to.uuid = from.uuid();
  to.name = from.name();
  to.address = from.address();
  to.http_address = from.http_address();
  to.incarnation = incarnation{from.incarnation()};
  to.boot_id = from.boot_id();
  to.roles.assign(from.roles().begin(), from.roles().end());
  to.labels = from_proto(from.labels());
  to.weight = from.weight();
  to.liveness = static_cast<troupe::liveness>(liveness);
  to.intent = static_cast<troupe::intent>(intent);
  to.intent_time_us = from.intent_time_us();
  to.version = from.version();
  to.since_us = from.since_us();
  to.lease = time_of(from.lease_ms());
  to.margin = time_of(from.margin_ms());
  to.keeps_disk = from.keeps_disk();
  to.reserved = from.reserved();
  to.stopped = from.stopped();
  to.decommissioned = from.decommissioned();
  to.release = from.release();
  return to;
}

void to_proto(const replica_set& from, proto::Keepers& to) {
  for (auto node : from.nodes)
    to.add_nodes(node.value);
  to.set_learner(from.learner.value);
  to.set_changed_at(from.changed_at.value);
  to.set_is_provisional(from.is_provisional);
}

replica_set from_proto(const proto::Keepers& from) {
  replica_set to;
  for (auto node : from.nodes())
    to.nodes.push_back(node_id{node});
  to.learner = node_id{from.learner()};
  to.changed_at = log_index{from.changed_at()};
  to.is_provisional = from.is_provisional();
  return to;
}

static void to_proto(const containment& from, proto::Assignment& to) {
  to.set_suspension(from.suspension);
  for (auto& crash : from.crashes) {
    auto& row = *to.add_crashes();
    row.set_node(crash.node.value);
    row.set_incarnation(crash.incarnation.value);
    row.set_message(crash.message);
    row.set_text(crash.text);
    row.set_time_us(crash.time_us);
  }
}

crash_record from_proto(const proto::Crash& from) {
  return {node_id{from.node()}, incarnation{from.incarnation()}, from.message(),
          from.text(), from.time_us()};
}

void to_proto(const assignment& from, proto::Assignment& to) {
  if (from.containment)
    to_proto(*from.containment, to);
  if (from.replicas)
    to_proto(*from.replicas, *to.mutable_keepers());
  to.set_stage(static_cast<proto::Stage>(static_cast<int>(from.stage)));
  to.set_owner(from.owner.value);
  to.set_owner_incarnation(from.owner_incarnation.value);
  to.set_epoch(from.epoch.value);
  to.set_target(from.target.value);
  to.set_source(from.source.value);
  to.set_source_epoch(from.source_epoch.value);
  to.set_failures(from.failures);
  if (from.failure)
    to.set_failure(*from.failure);
  to.set_quarantined(from.quarantined);
  to.set_parked(from.parked);
  to.set_serves(from.serves);
  to.set_stage_time_us(from.stage_time_us);
  to.set_move_time_us(from.move_time_us);
  if (from.cause)
    to.set_cause(*from.cause);
  to.set_weight(from.weight);
  to.set_version(from.version.value);
}

std::optional<assignment> from_proto(const proto::Assignment& from) {
  auto stage = static_cast<int>(from.stage());
  if (stage < 1 || stage > 4)
    return std::nullopt;
  assignment to;
  to.stage = static_cast<troupe::stage>(stage);
  to.owner = node_id{from.owner()};
  to.owner_incarnation = incarnation{from.owner_incarnation()};
  to.epoch = epoch{from.epoch()};
  to.target = node_id{from.target()};
  to.source = node_id{from.source()};
  to.source_epoch = epoch{from.source_epoch()};
  to.failures = from.failures();
  if (!from.failure().empty())
    to.failure = from.failure();
  to.quarantined = from.quarantined();
  to.parked = from.parked();
  to.serves = from.serves() && to.stage == troupe::stage::pausing;
  to.stage_time_us = from.stage_time_us();
  to.move_time_us = from.move_time_us();
  if (!from.cause().empty())
    to.cause = from.cause();
  to.weight = std::max(1u, from.weight());
  to.version = log_index{from.version()};
  if (from.has_keepers())
    to.replicas = from_proto(from.keepers());
  if (!from.suspension().empty())
    to.containment.own().suspension = from.suspension();
  for (auto& crash : from.crashes())
    to.containment.own().crashes.push_back(from_proto(crash));
  return to;
}

} // namespace troupe
