#pragma once

#include <troupe/runtime/management/fields.hpp>

/// Messages about measured load and activity.
namespace troupe::management {

/// Of a node, a partition or a key.
struct load_row {
  TROUPE_MESSAGE(load_row, "LoadRow");
  TROUPE_FIELD(std::string, node, .if_default = null){};
  TROUPE_FIELD(double, calls_per_second){};
  TROUPE_FIELD(double, busy){}; // seconds in handlers, per second
  TROUPE_FIELD(std::string, region, .if_default = omit){};
  TROUPE_FIELD(std::optional<partition_id>, partition, .if_default = omit){};
  TROUPE_FIELD(std::optional<std::uint64_t>, stored_bytes,
               .if_default = omit){};
  TROUPE_FIELD(std::string, key, .if_default = omit){};
};

struct trouble_row {
  TROUPE_MESSAGE(trouble_row, "KeyTrouble");
  TROUPE_FIELD(std::string, node){}; // that has noticed it
  TROUPE_FIELD(std::string, region){};
  TROUPE_FIELD(partition_id, partition){};
  // hangs, blocked, holds_move, overloaded, deadlocked or lacks_room
  TROUPE_FIELD(std::string, trouble){};
  TROUPE_FIELD(std::uint64_t, messages){};  // that wait, or were refused
  TROUPE_FIELD(std::uint64_t, waited_ms){}; // by the handler
  TROUPE_FIELD(std::string, key, .if_default = omit){};
};

struct load_view {
  TROUPE_MESSAGE(load_view, "Load");
  TROUPE_FIELD(std::vector<load_row>, nodes){};
  TROUPE_FIELD(std::vector<load_row>, partitions){};
  TROUPE_FIELD(std::vector<load_row>, keys){};
  TROUPE_FIELD(std::vector<trouble_row>, troubles){};
};

struct call_rates {
  TROUPE_MESSAGE(call_rates, "Rates");
  TROUPE_FIELD(double, calls_per_second){};
  TROUPE_FIELD(double, errors_per_second){};
  TROUPE_FIELD(std::optional<double>, p50_ms, .if_default = null){};
  TROUPE_FIELD(std::optional<double>, p99_ms, .if_default = null){};
};

struct activity_point {
  TROUPE_MESSAGE(activity_point, "ActivityPoint");
  TROUPE_FIELD(std::uint64_t, time_ms){};
  TROUPE_FIELD(call_rates, rates, .is_inline = true){};
};

struct region_activity {
  TROUPE_MESSAGE(region_activity, "RegionActivity");
  TROUPE_FIELD(std::string, region){};
  TROUPE_FIELD(std::uint64_t, outbox_messages){};
  TROUPE_FIELD(std::uint64_t, parked_messages){};
  TROUPE_FIELD(std::uint64_t, late_timers){};
  TROUPE_FIELD(call_rates, rates, .is_inline = true){};
  TROUPE_FIELD(std::uint64_t, entities, .if_default = omit){};
  TROUPE_FIELD(bool, counting, .if_default = omit){}; // `entities` is too low
};

struct type_activity {
  TROUPE_MESSAGE(type_activity, "TypeActivity");
  TROUPE_FIELD(std::string, type){};
  TROUPE_FIELD(call_rates, rates, .is_inline = true){};
  TROUPE_FIELD(std::optional<double>, handler_p99_ms, .if_default = null){};
};

struct node_activity {
  TROUPE_MESSAGE(node_activity, "NodeActivity");
  TROUPE_FIELD(std::string, node){};
  TROUPE_FIELD(double, cpu){};
  TROUPE_FIELD(double, calls_per_second){};
  TROUPE_FIELD(std::uint64_t, memory_bytes){};
  TROUPE_FIELD(std::uint64_t, memory_limit_bytes){};
  TROUPE_FIELD(std::uint64_t, disk_free_bytes){};
  TROUPE_FIELD(std::uint64_t, disk_bytes){};
};

struct activity_view {
  TROUPE_MESSAGE(activity_view, "Activity");
  TROUPE_FIELD(std::uint64_t, step_ms){};
  TROUPE_FIELD(std::vector<activity_point>, points){};
  TROUPE_FIELD(std::vector<region_activity>, regions){};
  TROUPE_FIELD(std::vector<node_activity>, nodes){};
  TROUPE_FIELD(std::vector<type_activity>, types, .if_default = omit){};
};

} // namespace troupe::management
