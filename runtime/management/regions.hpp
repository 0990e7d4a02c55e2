#pragma once

#include <troupe/runtime/management/nodes.hpp>

/// Messages about regions, partitions and moves.
namespace troupe::management {

enum class partition_stage { unassigned, starting, running, pausing };

inline constexpr std::string_view stage_names[] = {"unassigned", "starting",
                                                   "running", "pausing"};
inline constexpr std::string_view overrun_names[] = {"wait", "fence", "exit"};

inline std::string_view to_string(partition_stage x) {
  return stage_names[static_cast<int>(x)];
}

struct settings_view {
  TROUPE_MESSAGE(settings_view, "RegionSettings");
  TROUPE_FIELD(std::uint32_t, partitions){};
  TROUPE_FIELD(std::string, strategy){};
  TROUPE_FIELD(by_name<std::string>, strategy_options){};
  TROUPE_FIELD(names, roles){};
  TROUPE_FIELD(bool, keep_running){};
  TROUPE_FIELD(std::string, overrun){"wait"};
  TROUPE_FIELD(std::string, durability){"none"};
  TROUPE_FIELD(by_name<std::string>, wants){}; // labels, by "10-63"
  TROUPE_FIELD(std::string, spill){"60s"};
  TROUPE_FIELD(std::uint32_t, copies_min){2};
  TROUPE_FIELD(std::optional<std::uint32_t>, grows_to, .if_default = omit){};

  bool is_durable() const { return durability != "none"; }
};

struct growth_view {
  TROUPE_MESSAGE(growth_view, "Growth");
  TROUPE_FIELD(std::uint32_t, partitions){}; // that have their keys
  TROUPE_FIELD(std::uint32_t, target){};
};

struct region_row {
  TROUPE_MESSAGE(region_row, "RegionSummary");
  TROUPE_FIELD(std::string, region){};
  TROUPE_FIELD(settings_view, settings){};
  TROUPE_FIELD(std::uint32_t, unassigned){};
  TROUPE_FIELD(std::uint32_t, starting){};
  TROUPE_FIELD(std::uint32_t, running){};
  TROUPE_FIELD(std::uint32_t, pausing){};
  TROUPE_FIELD(std::uint32_t, parked){}; // of the unassigned ones
  std::uint32_t unmet = 0;               // no node matches their affinity
  bool other_keys = false;  // the hosts disagree about the named keys
  bool has_crashes = false; // or suspended partitions
  TROUPE_FIELD(growth_view, growing, .if_default = omit){};
  /// Fewer of their in-sync replicas are up than the region's hosts can have.
  TROUPE_FIELD(std::uint32_t, under_replicated, .if_default = omit){};
};

struct region_rows {
  TROUPE_MESSAGE(region_rows, "RegionList");
  TROUPE_FIELD(std::vector<region_row>, regions){};
  TROUPE_FIELD(view_age, age, .is_inline = true){};
};

struct partition_row {
  TROUPE_MESSAGE(partition_row, "Partition");
  TROUPE_FIELD(partition_id, partition){};
  TROUPE_FIELD(std::string, owner, .if_default = null){};
  TROUPE_FIELD(troupe::epoch, epoch, .if_default = null){};
  TROUPE_FIELD(partition_stage, stage, .values = stage_names){};
  TROUPE_FIELD(std::string, next, .if_default = omit){}; // the move target
  TROUPE_FIELD(std::uint32_t, weight, .if_default = omit){1};
  TROUPE_FIELD(bool, quarantined, .if_default = omit){};
  TROUPE_FIELD(std::string, suspended, .if_default = omit){}; // the reason
  TROUPE_FIELD(std::string, blocked, .if_default = omit){};   // by this crash
  TROUPE_FIELD(std::string, failure, .if_default = omit){};   // of a start
  TROUPE_FIELD(std::string, state_on, .if_default = omit){};
  TROUPE_FIELD(names, replicas, .key = "keepers", .if_default = omit){};
  TROUPE_FIELD(names, replicas_left, .key = "keepers_left",
               .if_default = omit){};
  TROUPE_FIELD(std::string, learner, .if_default = omit){};
  TROUPE_FIELD(std::string, wants, .if_default = omit){}; // a label
  TROUPE_FIELD(std::string, unmet, .if_default = omit){}; // the reason
  TROUPE_FIELD(bool, parked, .if_default = omit){};
  bool awaits_restore = false;
  bool was_unreadable = false; // that is why its start failed
  bool is_new = false;         // a growing region has just added it

  bool awaits_restart() const {
    return stage == partition_stage::pausing && next == owner;
  }
};

struct region_view {
  TROUPE_MESSAGE(region_view, "Region");
  TROUPE_FIELD(std::string, region){};
  TROUPE_FIELD(std::uint64_t, version){}; // of the settings
  TROUPE_FIELD(settings_view, settings){};
  TROUPE_FIELD(names, hosts){};
  TROUPE_FIELD(std::vector<partition_row>, partitions){};
  TROUPE_FIELD(names, other_keys, .if_default = omit){}; // hosts
  TROUPE_FIELD(growth_view, growing, .if_default = omit){};
  TROUPE_FIELD(view_age, age, .is_inline = true){};
};

struct region_map {
  TROUPE_MESSAGE(region_map, "RegionMap");
  TROUPE_FIELD(std::string, region){};
  TROUPE_FIELD(names, nodes){};
  TROUPE_FIELD(std::vector<int>, owners){}; // indexes of `nodes`, or -1
  TROUPE_FIELD(std::string, stages){};      // one letter each
};

/// Omitted options stay as they are.
struct region_change {
  TROUPE_MESSAGE(region_change, "RegionChange");
  using weight_table = std::map<partition_id, std::uint32_t>;
  TROUPE_FIELD(std::uint32_t, partitions, .if_default = omit, .min = 1,
               .hint = "write a number from 1"){};
  TROUPE_FIELD(weight_table, weights, .if_default = omit, .min = 1,
               .max = 1'000'000,
               .hint = R"(write {"PARTITION": WEIGHT}, 1 to 1000000)"){};
  TROUPE_FIELD(std::string, strategy, .if_default = omit,
               .hint = "write a strategy's name"){};
  TROUPE_FIELD(by_name<std::string>, strategy_options, .if_default = omit,
               .hint = R"(write {"NAME": "VALUE"})"){};
  TROUPE_FIELD(std::optional<names>, roles, .if_default = omit,
               .hint = R"(write ["NAME"], or [] for every node)"){};
  TROUPE_FIELD(std::optional<bool>, keep_running, .if_default = omit){};
  TROUPE_FIELD(std::string, overrun, .if_default = omit,
               .values = overrun_names,
               .hint = R"(write "wait", "fence" or "exit")"){};
  TROUPE_FIELD(
      std::optional<by_name<std::string>>, wants, .if_default = omit,
      .hint = R"(write {"10-63": "gpu=a100"}, all of them, or {} for none)"){};
  TROUPE_FIELD(std::string, spill, .if_default = omit,
               .hint = R"(write a time, as "60s", or "never")"){};
  TROUPE_FIELD(std::uint32_t, copies_min, .if_default = omit, .min = 1,
               .max = 3, .hint = "write 1, 2 or 3"){};
  TROUPE_FIELD(
      std::optional<std::uint32_t>, grows_to, .if_default = omit,
      .hint = "write a number of partitions, or 0 for no automatic growth"){};
  TROUPE_FIELD(std::uint64_t, if_version, .if_default = omit, .min = 1,
               .hint = R"(GET the region, and write its "version")"){};
  TROUPE_FIELD(bool, force, .if_default = omit){};
  TROUPE_FIELD(bool, dry_run, .if_default = omit){};

  bool changes_nothing() const {
    return *this
           == region_change{
               .if_version = if_version, .force = force, .dry_run = dry_run};
  }
};

struct region_deletion {
  TROUPE_MESSAGE(region_deletion, "RegionDeletion");
  static constexpr auto usage = R"(send no body, or {"force": true})";
  TROUPE_FIELD(bool, force, .if_default = omit, .hint = usage){};
};

struct move_request {
  TROUPE_MESSAGE(move_request, "MoveRequest");
  TROUPE_FIELD(std::string, region){};
  TROUPE_FIELD(json_text<partition_id>, partition){};
  TROUPE_FIELD(std::string, to){};
  TROUPE_FIELD(bool, empty, .if_default = omit){}; // discards the state
  TROUPE_FIELD(bool, accept_loss, .if_default = omit){};
};

struct move_origin {
  TROUPE_MESSAGE(move_origin, "MoveOrigin");
  TROUPE_FIELD(troupe::epoch, epoch, .if_default = null){}; // before the move
};

struct move_view {
  TROUPE_MESSAGE(move_view, "Move");
  TROUPE_FIELD(std::string, region){};
  TROUPE_FIELD(partition_id, partition){};
  TROUPE_FIELD(std::string, from, .if_default = null){};
  TROUPE_FIELD(std::string, to, .if_default = null){};
  TROUPE_FIELD(std::string, reason, .if_default = omit){};
  TROUPE_FIELD(std::optional<move_origin>, started, .is_inline = true){};
};

struct planned_moves {
  TROUPE_MESSAGE(planned_moves, "Moves");
  TROUPE_FIELD(std::string, waiting_for, .if_default = null){};
  TROUPE_FIELD(std::vector<move_view>, moves){};
};

struct plan_view {
  TROUPE_MESSAGE(plan_view, "Plan");
  TROUPE_FIELD(std::uint64_t, map_version){};
  TROUPE_FIELD(planned_moves, plan, .is_inline = true){};
};

/// The optional fields describe what a dry run would do.
struct region_reply {
  TROUPE_MESSAGE(region_reply, "RegionChanged");
  TROUPE_FIELD(std::string, region){};
  TROUPE_FIELD(bool, dry_run, .if_default = omit){};
  TROUPE_FIELD(std::optional<std::string>, change, .if_default = omit){};
  TROUPE_FIELD(std::uint64_t, map_version){};
  TROUPE_FIELD(std::optional<planned_moves>, plan, .is_inline = true){};
};

} // namespace troupe::management
